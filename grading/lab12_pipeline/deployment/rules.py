"""The rules of the master, on its own messages and the contents of the store."""

from __future__ import annotations

from typing import Any

from distlab.core import Address
from distlab.faults import Pause, SlowDisk, SlowNode
from distlab.grade.facts import ms
from distlab.grade.lab import Run
from distlab.grade.rules import Breach, Rules, note, rule
from distlab.trace import Event
from grading.lab12_pipeline.deployment.judges import described
from grading.lab12_pipeline.system.facts import completions
from labs.lab12_pipeline.deployment import (
    Checkpoint,
    Fence,
    Fenced,
    Granted,
    Launch,
    Launched,
    MasterConfig,
    Poll,
)

SERVICES = ("topic", "table")
MISSED_RETRIES = 4
"""The number of periods after which a message counts as never resent."""


def _rank(checkpoint: Checkpoint | None) -> tuple[int, int]:
    return (checkpoint.attempt, checkpoint.number) if checkpoint else (0, 0)


def _attempt(message: Fence | Launch) -> int:
    return message.attempt if isinstance(message, Fence) else message.lease.attempt


class MasterRules(Rules):
    nodes = "master"

    def __init__(self, run: Run, node: str) -> None:
        super().__init__(run, node)
        self.requests: dict[str, Event] = {}
        """The last ``Fence`` or ``Launch`` to each peer since the last restart."""

    def subject(self, message: Any) -> type:
        return type(message)

    def _grants(self) -> list[Event]:
        return [event for event in self.received(Granted, about=Granted) if event.what.lease]

    def _confirmation(self, service: str, attempt: int) -> Event | None:
        replies = (e for e in self.received(Fenced, about=Fenced) if e.peer == service)
        return next((event for event in replies if event.what.attempt >= attempt), None)

    @rule(
        "EO-S7",
        "The master must launch the job only with its newest lease, on that lease's site.",
        sends=Launch,
    )
    def granted_lease(self, launch: Launch) -> Breach | None:
        lease = launch.lease
        if all(grant.what.lease != lease for grant in self._grants()):
            return Breach("launched the job with a lease that it was never granted")
        if self.event.peer != lease.site:
            did = f"sent the lease of attempt {lease.attempt} to the wrong site"
            return Breach(did, expected=lease.site, got=self.event.peer)
        return None

    @rule(
        "EO-S7",
        "Once you have received a lease, you must not use one with a lower attempt until you restart.",
        sends=Launch,
    )
    def newest_lease(self, launch: Launch) -> Breach | None:
        for grant in self.knew(self._grants()):
            newer, used = grant.what.lease.attempt, launch.lease.attempt
            if grant.incarnation == self.event.incarnation and newer > used:
                return Breach(
                    f"launched attempt {used} after it had received the lease {newer}", grant
                )
        return None

    @rule(
        "EO-S5",
        "You must not send a `Launch` until both the topic and the table have confirmed a fence for its attempt, "
        "or for a higher one.",
        sends=Launch,
    )
    def fenced_first(self, launch: Launch) -> Breach | None:
        attempt = launch.lease.attempt
        replies = {service: self._confirmation(service, attempt) for service in SERVICES}
        for service, reply in replies.items():
            if reply is None:
                did = f"launched attempt {attempt} before the {service} had confirmed its fence"
                return Breach(did, *replies.values())
        return None

    @rule(
        "EO-S5",
        "You must choose the last checkpoint of the newest attempt that has one, or `None` if there is none.",
        sends=Launch,
    )
    def last_checkpoint(self, launch: Launch) -> Breach | None:
        """The master may have read the store at any time since the confirmations."""
        attempt, chosen, stored = launch.lease.attempt, launch.checkpoint, completions(self.run)
        replies = [e for service in SERVICES if (e := self._confirmation(service, attempt))]
        fenced_at = max(reply.id for reply in replies)
        earlier = (c for c, e in stored.items() if e.id < fenced_at and c.attempt < attempt)
        latest, did = max(earlier, key=_rank, default=None), f"launched attempt {attempt} from"
        expected, got = f"{described(latest)} or later", described(chosen)
        if chosen is not None and (chosen not in stored or stored[chosen].id > self.event.id):
            return Breach(f"{did} a checkpoint that was not complete", expected=expected, got=got)
        if latest is not None and _rank(chosen) < _rank(latest):
            did += " a point that the outputs may have passed"
            return Breach(did, stored[latest], *replies, expected=expected, got=got)
        return None

    @note(sends=(Fence, Launch), restarts=True)
    def note_request(self, request: Fence | Launch | None) -> None:
        if request is None:
            self.requests.clear()
        else:
            self.requests[self.event.peer] = self.event

    @rule(
        "EO-L3",
        "You must poll, and resend unanswered messages, every `config.retry` microseconds.",
        sends=Poll,
    )
    def resends(self, poll: Poll) -> Breach | None:
        config = self.run.cluster.members[Address(self.node)].config
        assert isinstance(config, MasterConfig)
        for peer, request in list(self.requests.items()):
            waited = self.event.time - request.time
            if waited > MISSED_RETRIES * config.retry and self._is_open(self.requests.pop(peer)):
                name = f"{type(request.what).__name__} {_attempt(request.what)}"
                did = f"did not resend {name} to {peer}, which had not answered for {ms(waited)}"
                return Breach(did, request)
        return None

    def _is_open(self, request: Event) -> bool:
        """Return whether the request has no answer, and the master has no sign that it has become pointless."""
        attempt, faults = _attempt(request.what), self.run.scenario.plan.faults
        replies = [*self.received(Fenced, about=Fenced), *self.received(Launched, about=Launched)]
        grants = self.received(Granted, about=Granted)
        leases = [event.what.lease for event in grants if event.id > request.cause]
        return not (
            any(e.what.attempt >= attempt + (e.peer != request.peer) for e in replies)
            or any(grant.what.lease.attempt > attempt for grant in self._grants())
            or not leases
            or None in leases
            or any(
                c.attempt >= attempt and e.id < self.event.id
                for c, e in completions(self.run).items()
            )
            or any(isinstance(fault.do, Pause | SlowDisk | SlowNode) for fault in faults)
        )
