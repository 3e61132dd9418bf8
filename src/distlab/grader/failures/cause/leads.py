"""Reads from a recorded run which function handled a step, and which dealt with a fault.

This needs no reference solution, and executes none of the student's code. It yields facts, and not causes.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from distlab.core import Address
from distlab.grade.runs.perform import Performance
from distlab.grader.failures.cause.coverage import Function
from distlab.grader.failures.cause.syntax import Syntax
from distlab.trace import Event, Kind
from distlab.trace.event import TRIGGERS

Leads = dict[Function, str]
"""Functions, each with a sentence about what it did in the run."""


class FailedRun:
    """Relates the events of a run to the functions in ``sources``."""

    def __init__(
        self,
        performance: Performance,
        sources: Mapping[Function, Syntax],
        *,
        is_sandboxed: bool = False,
    ) -> None:
        assert performance.run is not None
        self._run, self._calls = performance.run, performance.calls
        self._sources = sources
        self._is_sandboxed = is_sandboxed
        self._events = self._run.trace.by_id()

    def leads(self) -> Leads:
        """Return the functions that dealt with a crash, a late reply or a duplicate."""
        found = self.unsynced_writers()
        for function, note in (*self._late_reply(), *self._duplicate()):
            found.setdefault(function, note)
        return found

    def unsynced_writers(self) -> Leads:
        """Return the last function that wrote a file which its node had not asked to sync when it crashed."""
        pending: dict[tuple[str, str], Event] = {}
        found: Leads = {}
        for event in self._run.trace.of(Kind.WRITE, Kind.SYNC, Kind.CRASH):
            if event.kind == Kind.WRITE:
                _, path, size = event.what
                pending.pop((event.node, path), None)
                if size:
                    pending[event.node, path] = event
            elif event.kind == Kind.SYNC:
                for path in event.what:
                    pending.pop((event.node, path), None)
            else:
                for node, path in [key for key in pending if key[0] == event.node]:
                    note = f"It wrote {path!r:.60}, which was not synced when {node} crashed."
                    found = dict.fromkeys(self._authors(pending.pop((node, path))), note) or found
        return found

    def handler_of(self, number: int) -> list[Function]:
        """Return the student's handler in which the event occurred, if there is one."""
        if (event := self._events.get(number)) is None:
            return []
        is_effect = event.kind not in TRIGGERS
        return self._handlers(self._events.get(event.cause, event) if is_effect else event)

    def _duplicate(self) -> Iterator[tuple[Function, str]]:
        """Yield the handler of the messages that were delivered twice, if they all have the same one."""
        found = {
            handler: f"It handled the same {type(event.what).__name__} twice on {event.node}."
            for event in self._run.trace.duplicates().values()
            for handler in self._handlers(event)
        }
        if len(found) == 1:
            yield from found.items()

    def _late_reply(self) -> Iterator[tuple[Function, str]]:
        """Yield the handler of a reply that its node may have taken for the reply to a newer request.

        That request never arrived, and the node did not send it again after the reply.
        """
        deliveries = list(self._run.trace.of(Kind.DELIVER))
        arrived = {event.cause for event in deliveries}
        lost = {event.cause for event in self._run.trace.of(Kind.DROP)} - arrived
        newest = {(e.node, e.peer, type(e.what)): e for e in self._run.trace.of(Kind.SEND)}
        late: dict[int, tuple[Function, str]] = {}
        for reply in deliveries:
            if (request := self._request_of(reply)) is None:
                continue
            newer = newest[request.node, request.peer, type(request.what)]
            if newer.id in lost and newer.id < reply.id and newer.what != request.what:
                name = type(request.what).__name__
                note = f"It handled {reply.peer}'s reply to an old {name}; the newest one was lost."
                for handler in self._handlers(reply):
                    late[newer.id] = handler, note
        if late:
            yield late[max(late)]

    def _request_of(self, reply: Event) -> Event | None:
        """Return the send by the reply's receiver whose handler sent the reply, or None if there is none."""
        event = reply
        for kind in (Kind.SEND, Kind.DELIVER, Kind.SEND):
            if (cause := self._events.get(event.cause)) is None or cause.kind != kind:
                return None
            event = cause
        return event if event.node == reply.node else None

    def _authors(self, effect: Event) -> list[Function]:
        """Return the innermost of the student's functions that performed the effect, if there is one."""
        for file, line, _ in reversed(self._calls.get(effect.id, ())):
            if above := [f for f in self._sources if f.file == file and f.line <= line]:
                return above[-1:]
        return []

    def _handlers(self, event: Event) -> list[Function]:
        """Return the student's handler of the event, if there is one."""
        members = self._run.cluster.members
        if not (name := self._run.handler_name(event)):
            return []
        program = members[Address(event.node)].program
        by_class = {f.name.rpartition(".")[0]: f for f in self._sources if f.short_name == name}
        bases = [each.__name__ for each in program.__mro__]
        # A method may only pass the event on to a function of the same name, as Raft's do.
        owners = [base for base in ("", *bases) if base in by_class]
        # A sandbox proxy lacks the program's base classes.
        if not owners and self._is_sandboxed:
            owners = [*by_class.keys() - {member.program.__name__ for member in members.values()}]
            return [by_class[owners[0]]] if len(owners) == 1 else []
        return [by_class[owner] for owner in owners[:1]]
