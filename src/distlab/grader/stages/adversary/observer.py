"""The adversary's means of watching a run: its messages, replies, timers and disks, but no node's fields."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Literal, NamedTuple

from msgspec import Struct

from distlab.core.codec import encode
from distlab.core.values import MS, Address, Ok, Outcome, Ticket
from distlab.faults import Fault, Split, Stall
from distlab.grader.stages.adversary.kinds import Kinds
from distlab.hosted.members import programs_of
from distlab.sim import Simulation
from distlab.sim.network import Parcel
from distlab.trace import Kind

RECENT = 30
"""The number of messages between servers that decide which server is the busiest."""

Role = Literal["leader", "follower", "candidate", "voter"]
"""What a server seems to be, from the messages that it sends."""


class Profile(Struct, frozen=True):
    """What the adversary has measured about a program."""

    timeout: int = 300 * MS
    """The time that the program takes to recover from the crash of its busiest server. It scales all durations."""
    common: frozenset[str] = frozenset()
    """The classes of the messages between servers in a run without faults. All others are *rare*."""
    of_leader: frozenset[str] = frozenset()
    """The common classes that only the busiest server sends."""
    replies: frozenset[str] = frozenset()
    """The classes of the messages with which servers complete a client's operation."""
    stores_values: bool = False
    """Whether acknowledged values appear literally on the disks of a majority."""
    handling: int = 7 * MS
    """Enough time for a server to answer a message that makes it sync twice."""
    has_programs: bool = False
    gaps: tuple[Stall, ...] = ()
    """The places at which a program's threads use shared state without a lock, or are between two locks."""
    gaps_by_role: Mapping[Role, tuple[Stall, ...]] = {}
    """The gaps that a server passes in each role."""
    idle_gaps: tuple[Stall, ...] = ()
    """The gaps that every server passes without any message, such as those of the thread that begins elections."""
    writes: tuple[Split, ...] = ()
    """The lines at which a program writes to a TCP socket."""


class Sent(NamedTuple):
    """A message that a node has sent."""

    time: int
    source: Address
    to: Address
    name: str
    """The name of its class, or the kind of a program's packet."""
    encoded: bytes
    skip: int
    """The number of earlier messages with the same time, link and class."""
    cls: type

    @property
    def route(self) -> tuple[Address, Address, str]:
        return self[1:4]

    @property
    def content(self) -> tuple[Address, Address, str, bytes]:
        """A key that is equal for a message and its retransmissions."""
        return self[1:5]


class Observer:
    """A simulation that advances only while the adversary waits."""

    returns_previous = False

    def __init__(
        self, simulation: Simulation, servers: Sequence[Address], profile: Profile
    ) -> None:
        self._simulation, self.servers, self.profile = simulation, servers, profile
        simulation.network.keep_history()
        simulation.network.on_send, simulation.on_return = self._note_send, self._note_return
        self.majority = len(servers) // 2 + 1
        self.sent: list[Sent] = []
        """The messages between servers so far."""
        self.requests: list[Sent] = []
        """The messages from other nodes to the servers so far."""
        self.reply_classes: set[str] = set()
        """The classes of the last message to a client before each return."""
        self._last_to_client = ""
        self._kinds = Kinds()
        self._returns = 0
        self.acknowledged: list[bytes] = []
        """The values that successful operations have written or returned, in order."""
        self._values: list[bytes] = []
        self._is_wanted: Callable[[Sent], bool] | None = None
        self._stops_at_reply = False
        self._was_stopped = False

    @property
    def now(self) -> int:
        return self._simulation.time

    @property
    def stalled_until(self) -> int:
        """The end of the last stall that has struck."""
        return self._simulation.injector.in_programs.stalled_until

    def busiest(self) -> Address:
        """Return the server that sent most of the recent messages. In a protocol with a leader, that is the leader."""
        recent = self.sent[-RECENT:]
        if (
            self.profile.has_programs
        ):  # a call to a single follower has as many packets as its reply
            recent = [sent for sent in recent if sent.name in self.profile.of_leader] or recent
        return max(self.servers, key=[sent.source for sent in recent].count)

    def is_writing(self, server: Address) -> bool:
        process = self._simulation.up.get(server)
        return process is not None and bool(process.device.files.unsynced())

    def survey(self, possible: list[Fault]) -> bool:
        """Collect the gaps and writes of the servers' code. Return whether they are programs."""
        self._simulation.injector.in_programs.survey(possible, only_gaps=True)
        return self.servers[0] in programs_of(self._simulation.cluster)

    def lacking(self, value: bytes) -> list[Address]:
        """Return the servers on whose durable files the value does not appear. It is no basis for a verdict."""
        devices = self._simulation.devices
        return [server for server in self.servers if not devices[server].files.has_durable(value)]

    def timers(self, *servers: Address) -> list[int]:
        """Return the time that is left on each pending timer of these servers."""
        running = filter(None, map(self._simulation.up.get, servers))
        return [due - self.now for process in running for due, _, _ in process.timers.values()]

    def unacknowledged(self) -> list[bytes]:
        return [value for value in self._values if value not in self.acknowledged]

    def sleep(self, duration: int) -> None:
        self._simulation.run(self.now + duration)

    def wait(
        self, limit: int, is_wanted: Callable[[Sent], bool] | None = None, *, or_reply: bool = False
    ) -> bool:
        """Run until just after such a message between servers, or until a reply is sent or arrives.

        Return False if ``limit`` passes first.
        """
        self._is_wanted, self._stops_at_reply, self._was_stopped = is_wanted, or_reply, False
        self.sleep(limit)
        self._is_wanted, self._stops_at_reply = None, False
        return self._was_stopped

    def wait_for_reply(self, limit: int) -> bool:
        """Run until an operation has returned. Return False if ``limit`` passes first."""
        end, before = self.now + limit, self._returns
        while self._returns == before and self.now < end:
            self.wait(end - self.now, or_reply=True)
        return self._returns > before

    def wait_for_send(
        self, limit: int, senders: Sequence[str] = (), *, is_rare: bool = True
    ) -> Sent | None:
        """Wait for a message between servers, and return it."""
        seen = len(self.sent)

        def is_wanted(sent: Sent) -> bool:
            is_of_sender = not senders or sent.source in senders
            return is_of_sender and not (is_rare and sent.name in self.profile.common)

        return next(filter(is_wanted, self.sent[seen:])) if self.wait(limit, is_wanted) else None

    def _note_send(self, parcel: Parcel) -> None:
        link, cls, encoded, _ = parcel
        name = self._kinds.of(cls, encoded)
        if link.to not in self.servers:
            self._last_to_client = name
            if self._stops_at_reply and name in self.profile.replies:
                self._stop()
        elif link.source != link.to:
            now, skip = self._simulation.time, -1
            for time, earlier in reversed(link.history):
                if time < now:
                    break
                skip += earlier[1] is cls
            sent = Sent(now, link.source, link.to, name, encoded, skip, cls)
            if link.source not in self.servers:
                self.requests.append(sent)
                return
            self.sent.append(sent)
            if self._is_wanted is not None and self._is_wanted(sent):
                self._stop()

    def _note_return(self, ticket: Ticket, outcome: Outcome) -> None:
        self._returns += 1
        self.reply_classes.add(self._last_to_client)
        if isinstance(outcome, Ok):
            calls = (e for e in reversed(self._simulation.trace.events) if e.kind == Kind.CALL)
            operation = next(event.what[1] for event in calls if event.what[0] == ticket)
            shown = self._values_in(encode(outcome)) or self._values_in(encode(operation))
            if self.returns_previous:
                shown = self._values_in(encode(operation))
            self.acknowledged += [value for value in shown if value not in self.acknowledged]
        if self._stops_at_reply:
            self._stop()

    def _values_in(self, encoded: bytes) -> list[bytes]:
        return [value for value in self._values if value in encoded]

    def _stop(self) -> None:
        self._was_stopped = True
        self._simulation.interrupt()
