"""The base class of the narrators of parts 9B to 9E."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import cached_property
from typing import Any

from distlab.core import Ok
from distlab.grade.narrator import ProtocolNarrator, first_of_each, listed
from distlab.trace import Event, Kind
from grading.lab9_store.narrators import captions
from grading.lab9_store.simulation import facts
from grading.lab9_store.simulation.cluster import keys_of
from grading.lab9_store.simulation.judges import unfinished
from labs.lab9_store import entries as e
from labs.lab9_store.caller import Get, Transact
from labs.lab9_store.observed import ServerView
from labs.lab9_store.protocol import Call, Layout, Reply
from labs.lab9_store.replica import Committed
from labs.lab9_store.rows import LATEST, partition_of

MOST_ENTRIES = 9
MOST_CALLS = 4


class StoreNarrator(ProtocolNarrator):
    """Tells a run as the clients' operations and the entries that the groups' logs commit."""

    state_steps = 4

    @cached_property
    def partitions(self) -> list[int]:
        """Return the partitions that the evidence names or, if there are none, those of the scenario's keys."""
        named = {each.fields["partition"] for each in self.cited() if "partition" in each.fields}
        used = {partition_of(key.encode()) for key in keys_of(self.run.scenario)}
        return sorted(named | used)

    @cached_property
    def entries(self) -> list[tuple[Event, Any]]:
        """Return the entries that concern the story, each with the event in which its log committed it."""
        found: dict[tuple[str, str], tuple[Event, Any]] = {}
        for (group, index), (event, entry) in facts.commits(self.run).items():
            if event.id <= self.until and group != "root" and self._matters(entry, index):
                # A retried write is repeated, because executing it again is a common bug.
                identity = repr((index, entry) if isinstance(entry, e.Write) else entry)
                found.setdefault((group, identity), (event, entry))
        return [*found.values()]

    def _matters(self, entry: Any, index: int) -> bool:
        if isinstance(entry, e.Lead):
            return index > 1
        if isinstance(entry, e.Adopt) and not entry.source:
            return False
        return not hasattr(entry, "partition") or entry.partition in self.partitions

    def committed(self, *types: type) -> list[Any]:
        return [entry for _, entry in self.entries if isinstance(entry, types)]

    def cited(self, *texts: str) -> list[facts.Observation]:
        """Return the observations in the evidence that have one of these texts, or all of them."""
        return [
            facts.Observation(event.id, event.time, event.node, event.what.fields)
            for event in self.evidence
            if event.kind == Kind.LOG and (not texts or event.what.text in texts)
        ]

    def seen(self, text: str, node: str = "") -> list[facts.Observation]:
        """Return the observations with this text up to the violation."""
        found = facts.observed(self.run, text)
        return [each for each in found if each.id <= self.until and node in ("", each.node)]

    def name(self, message: Any) -> str:
        return captions.message(message)

    def operation(self, operation: Any) -> str:
        return captions.operation(operation)

    def result(self, operation: Any, value: Any) -> str:
        if isinstance(operation, Transact):
            return "Ok" + (f", having read {listed([*map(repr, value)])}" if value else "")
        return repr(value)

    def phrase(self, event: Event) -> str:
        what = event.what
        if event.kind == Kind.LOG and what.subsystem == "store":
            return captions.observation(what.text, what.fields)
        if event.kind == Kind.SEND and isinstance(what, Committed):
            return self._commit(event)
        if event.kind == Kind.DELIVER and isinstance(what, Committed) and what.entries:
            kinds = captions.some(dict.fromkeys(type(entry).__name__ for entry in what.entries))
            return f"receives {captions.indexes(what)} ({kinds})"
        if event.kind == Kind.DELIVER and not isinstance(what, Call):
            is_routine = isinstance(what, Reply | Layout) or "log-" in event.node + event.peer
            return "" if is_routine else super().phrase(event)
        if event.kind == Kind.RETURN and self._found_no_value(event):
            return "finishes Get with no value"
        if event.kind == Kind.JOB_END:
            is_failure = type(what[1]).__name__ == "Failed"
            return f"learns that its {type(what[0]).__name__} job has {'failed' if is_failure else 'finished'}"
        return super().phrase(event)

    def _found_no_value(self, end: Event) -> bool:
        ticket, outcome = end.what
        calls = (call.what[1] for call in self.find(Kind.CALL) if call.what[0] == ticket)
        return outcome == Ok(None) and isinstance(next(calls, None), Get)

    def _commit(self, event: Event) -> str:
        entries = [entry for each, entry in self.entries if each.id == event.id]
        if entries and isinstance(entries[0], e.Lead):
            return f"appoints {entries[0].leader} as the leader"
        return f"commits {captions.some(map(self.name, entries or event.what.entries))}"

    def proof(self) -> Iterable[Event]:
        calls = [c for c in self.find(Kind.CALL) if c.node != "admin" or self._is_move(c)]
        calls = [call for call in calls if self.operation(call.what[1])]
        commits = first_of_each((event for event, _ in self.entries), lambda event: event.id)
        return [*calls[-MOST_CALLS:], *commits[-MOST_ENTRIES:], *self.evidence[-1:]]

    @staticmethod
    def _is_move(call: Event) -> bool:
        return hasattr(call.what[1], "group")

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        if not isinstance(probe, ServerView):
            return {}
        role = "repairing" if probe.is_suspended else "leader" if probe.is_leader else "follower"
        rows = {key: facts.newest(r, LATEST) for key, r in facts.by_key(probe.contents).items()}
        values = (captions.pair(key, row.value) for key, row in rows.items() if row)
        return {"role": role, **self.columns(probe), "newest rows": captions.some(values) or "none"}

    def columns(self, probe: ServerView) -> Mapping[str, str]:
        """Return the columns of the state table that are specific to the part."""
        return {}

    def phases(self, probe: ServerView) -> Mapping[str, str]:
        """Return a column for each partition that the scenario moves."""
        keys = (
            call.arguments["key"] for call in self.run.scenario.calls if call.operation == "Move"
        )
        numbers = sorted({partition_of(key.encode()) for key in keys})
        return {f"partition {n}": "{}, epoch {}".format(*probe.phases[n]) for n in numbers}

    def waiting(self) -> Iterable[str]:
        sentences = []
        for entry in [each for each in unfinished(self.run) if each.client != "admin"][:2]:
            replies = self.find(Kind.SEND, Reply, peer=entry.client)
            last = [reply for reply in replies if reply.id > entry.call and reply.node[0] == "g"]
            answer = (
                f"The last reply was {self.name(last[-1].what)}" if last else "No server replied"
            )
            sentences.append(f"{entry.client} is waiting for {entry.operation!r}. {answer}.")
        return [*self.blocked(), *sentences] or ["No client is waiting for a result."]

    def blocked(self) -> Iterable[str]:
        """Return sentences about the servers' unfinished work at the end of the run."""
        return ()
