"""The rules of a server that runs alone in part 9C, on its replicated state and its messages."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from distlab.grade.lab import Run
from distlab.grade.rules import Breach, Rules, note, rule
from distlab.grade.scenario import ONE_NODE
from distlab.trace import Event, Kind
from grading.lab9_store.sharding.facts import Step, is_served, read, steps
from labs.lab9_store.entries import (
    Adopt,
    Completed,
    Discard,
    Freeze,
    Metadata,
    Phase,
    Write,
    decode_metadata,
)
from labs.lab9_store.observed import PartitionView
from labs.lab9_store.protocol import NOT_AN_INTEGER, Assignment, Chunk, Layout, Reply, Request
from labs.lab9_store.replica import Committed, Confirmed, Propose
from labs.lab9_store.rows import LATEST, partition_of

ONLY_IN_ENTRIES = "You must change the replicated state only while you apply an entry."
ONLY_ON_THE_ENTRY = "The change must depend only on that entry and on the replicated state"


class ServerRules(Rules):
    """What the rules of parts C and D share. Entries are checked when the ``Committed`` that carries them arrives."""

    nodes = "g1a"

    def __init__(self, run: Run, node: str) -> None:
        super().__init__(run, node)
        self.of_partition = defaultdict[int, list[Step]](list)
        self._of_handler = defaultdict[int, list[Step]](list)
        self._previous: dict[tuple[int, int], Step] = {}
        self._first: dict[tuple[int, int], Step] = {}
        for step in steps(run):
            for last in self.of_partition[step.number][-1:]:
                self._previous[step.event.id, step.number] = last
            self.of_partition[step.number].append(step)
            self._of_handler[step.event.cause].append(step)
            if step.entry:
                self._first.setdefault((step.position, step.number), step)
        self._deliveries = {event.id for event in run.trace.of(Kind.DELIVER)}

    @classmethod
    def apply_to(cls, run: Run) -> bool:
        return ONE_NODE in run.scenario.shape

    def subject(self, message: Any) -> object:
        return (message.session, message.seq) if hasattr(message, "session") else None

    def applied(self, *classes: type) -> list[Step]:
        """Return the steps of the current handler whose entries have these classes, or all of them."""
        own = self._of_handler.get(self.event.id, ())
        return [step for step in own if step.entry and isinstance(step.entry, classes or object)]

    def past(self, number: int) -> list[Step]:
        """Return the partition's steps up to the end of the handler that sent the current message."""
        return [step for step in self.of_partition[number] if step.event.cause <= self.event.cause]

    def views(self, number: int) -> list[PartitionView]:
        """Return the states on which the current message may be based. A timer may send one that is older."""
        past, cause = self.past(number), self.event.cause
        if cause not in self._deliveries:
            return [step.after for step in past]
        own = [step for step in past if step.event.cause == cause]
        return [own[0].before, *(s.after for s in own)] if own else [s.after for s in past[-1:]]

    def request(self, *classes: type) -> Event | None:
        """Return the first arrival of the request that the current reply answers, if it has one of these classes."""
        return next(iter(self.received(*classes)), None)

    def changed_between_entries(self) -> Breach | None:
        for step in self._of_handler.get(self.event.id, ()):
            if (old := self._previous[step.event.id, step.number].after.state) != step.before.state:
                did = f"changed partition {step.number} before it applied entry {step.position}"
                return Breach(did, expected=old, got=step.before.state)
        return None

    def changed_differently(self) -> Breach | None:
        for step in self.applied():
            if (old := self._first[step.position, step.number].after.state) != step.after.state:
                did = f"{step}, with another effect than before its restart"
                return Breach(did, expected=old, got=step.after.state)
        return None


class MoveRules(ServerRules):
    def __init__(self, run: Run, node: str) -> None:
        super().__init__(run, node)
        self.executed: dict[tuple[str, int], Step] = {}

    @rule("OB-S7", ONLY_IN_ENTRIES, receives=Committed)
    def only_in_entries(self, _: Committed) -> Breach | None:
        return self.changed_between_entries()

    @rule("OB-S5", ONLY_ON_THE_ENTRY, receives=Committed)
    def only_on_the_entry(self, _: Committed) -> Breach | None:
        return self.changed_differently()

    @rule(
        "OB-S7",
        "A repeated or outdated `Adopt`, `Freeze` or `Discard` must have no effect.",
        receives=Committed,
    )
    def outdated_steps(self, _: Committed) -> Breach | None:
        for step in self.applied(Adopt, Freeze, Discard):
            state = step.before.state
            is_due = isinstance(step.entry, Discard) and state.phase is Phase.LEAVING
            if step.has_effect and step.entry.epoch + is_due <= state.epoch:
                return Breach(f"{step}, and changed it", expected=state, got=step.after.state)
        return None

    @rule(
        "OB-S7", "The group stops serving it, and records the new owner's epoch", receives=Committed
    )
    def freezes(self, _: Committed) -> Breach | None:
        for step in self.applied(Freeze):
            old, new = step.before.state, step.after.state
            is_due = is_served(step.before) and step.entry.epoch == old.epoch + 1
            wanted = Phase.LEAVING, old.epoch + 1, old.metadata
            if is_due and (new.phase, new.epoch, new.metadata) != wanted:
                return Breach(str(step), expected=wanted, got=(new.phase, new.epoch, new.metadata))
        return None

    @rule(
        "OB-S7",
        "The group serves the partition, and the layout has a newer epoch",
        receives=Committed,
    )
    def freezes_for_a_move(self, _: Committed) -> Breach | None:
        for step, known in self._own_changes(Freeze):
            if all(each.epoch < step.entry.epoch for each in known):
                return Breach(f"{step}, although the root had not begun epoch {step.entry.epoch}")
        return None

    @rule(
        "OB-S7",
        "The partition is absent, and the layout assigns it to `self.config.group` in a newer epoch",
        receives=Committed,
    )
    def adopts_as_assigned(self, _: Committed) -> Breach | None:
        for step, known in self._own_changes(Adopt):
            owners = {(each.epoch, each.owner) for each in known}
            if (step.entry.epoch, "g1") not in owners:
                return Breach(f"{step}, although no layout had assigned it to g1 in that epoch")
        return None

    def _own_changes(self, cls: type) -> Iterator[tuple[Step, list[Assignment]]]:
        """Yield each step that this server proposed and that had an effect, with what it could have known then."""
        for step in (step for step in self.applied(cls) if step.has_effect):
            if proposals := [e for e in self.sent(Propose) if step.entry in e.what.entries]:
                yield step, self._published(step.number, proposals[0])

    def _published(self, number: int, before: Event) -> list[Assignment]:
        """Return the partition's assignments in the layouts that the root sent before an event."""
        sent = self.run.trace.sent(Layout)
        return [event.what.assignments[number] for event in sent if event.id < before.id]

    @rule(
        "OB-S7",
        "The old owner must not call `drop_rows` until the new owner has committed the last chunk.",
        receives=Committed,
    )
    def discards_late_enough(self, _: Committed) -> Breach | None:
        for step in self.applied(Discard):
            known = self._published(step.number, self.event)
            needed = step.before.state.epoch, True
            if step.has_effect and all((each.epoch, each.is_settled) < needed for each in known):
                return Breach(f"{step}, although that move had not settled")
        return None

    @rule(
        "OB-S7",
        "The group drops its rows and metadata, but remembers the epoch",
        receives=Committed,
    )
    def remembers_the_epoch(self, _: Committed) -> Breach | None:
        for step in self.applied(Discard):
            if step.after.state.epoch < step.before.state.epoch:
                return Breach(f"{step}, and forgot the epoch", got=step.after.state)
        return None

    @rule("OB-C3", "The group drops its rows and metadata", receives=Committed)
    def discards_everything(self, _: Committed) -> Breach | None:
        for step in self.applied(Discard):
            if step.has_effect and (step.after.rows or step.after.state.metadata != Metadata()):
                return Breach(f"{step}, but kept data", got=step.after.rows or step.after.state)
        return None

    @rule(
        "OB-S7",
        "The new owner must install a chunk only if it has the expected epoch and cursor.",
        receives=Committed,
    )
    def expected_chunks(self, _: Committed) -> Breach | None:
        for step in self.applied(Chunk):
            state, got = step.before.state, (Phase.RECEIVING, step.entry.epoch, step.entry.cursor)
            if step.has_effect and (state.phase, state.epoch, state.cursor) != got:
                return Breach(f"{step} with the cursor {state.cursor}, and installed it")
        return None

    @rule(
        "OB-S5",
        "The new owner must have all rows, and the metadata from the last chunk, before it serves the partition.",
        receives=Committed,
    )
    def complete_chunks(self, _: Committed) -> Breach | None:
        for step in (step for step in self.applied(Chunk) if step.has_effect):
            chunk, got = step.entry, step.after.state.metadata
            if missing := [row for row in chunk.rows if row not in step.after.rows]:
                return Breach(f"{step}, but did not store {missing[0]}")
            if is_served(step.after) and chunk.metadata is None:
                return Breach(f"{step}, and served the partition before its last chunk")
            if is_served(step.after) and (wanted := decode_metadata(chunk.metadata)) != got:
                return Breach(f"{step}, and kept other metadata", expected=wanted, got=got)
        return None

    @rule(
        "OB-S7",
        "The old owner must answer a `Pull` only if the partition is leaving in exactly that epoch, and "
        "`self.may_hand_over` returns true.",
        sends=Chunk,
    )
    def hands_over(self, chunk: Chunk) -> Breach | None:
        views = self.views(chunk.partition)
        states = [(each.state.phase.value, each.state.epoch, each.may_hand_over) for each in views]
        if (Phase.LEAVING, chunk.epoch, True) not in states:
            got = "'{}' in epoch {}, and may_hand_over is {}".format(*states[-1])
            return Breach(
                f"sent rows of partition {chunk.partition} for epoch {chunk.epoch}", got=got
            )
        return None

    @rule(
        "OB-S7",
        "A group must execute writes only while it serves the partition",
        receives=Committed,
    )
    def writes_at_the_owner(self, _: Committed) -> Breach | None:
        for step in self.applied(Write):
            if step.has_effect and not is_served(step.before):
                return Breach(f"{step}, and changed it")
        return None

    @note(receives=Committed)
    def note_writes(self, _: Committed) -> None:
        for step in self.applied(Write):
            if step.results:
                self.executed.setdefault((step.entry.request.session, step.entry.request.seq), step)

    @rule(
        "OB-S6",
        "You must call `self.execute` for a request in at most one entry, across all groups.",
        receives=Committed,
    )
    def executes_once(self, _: Committed) -> Breach | None:
        for step in (step for step in self.applied(Write) if step.results):
            first = self.executed[step.entry.request.session, step.entry.request.seq]
            if first.position != step.position or len(step.results) > 1:
                return Breach(f"{step}, and executed the request of entry {first.position} again")
        return None

    @rule(
        "OB-S6",
        "Record each session's latest write in the partition's `metadata.sessions`",
        receives=Committed,
    )
    def records_sessions(self, _: Committed) -> Breach | None:
        for step in self.applied(Write):
            request, got = step.entry.request, step.after.state.metadata.sessions
            new = {request.session: Completed(request.seq, step.results[0])} if step.results else {}
            if got != (wanted := step.before.state.metadata.sessions | new):
                return Breach(f"{step}, and then had the wrong sessions", expected=wanted, got=got)
        return None

    @rule(
        "OB-S6",
        "A retry of the session's latest write must receive the original `Result`, including its version.",
        sends=Reply,
    )
    def original_result(self, reply: Reply) -> Breach | None:
        request, result = self.request(Request), reply.result
        if not request or request.what.verb == "get" or (result.error and result != NOT_AN_INTEGER):
            return None
        step = self.executed.get((reply.session, reply.seq))
        if step is None or step.results != [result]:
            wanted = step.results[0] if step else "no result, because it has not executed the write"
            return Breach(f"answered {request.what}", request, expected=wanted, got=result)
        return None

    @rule(
        "OB-S5",
        "The group must be serving the partition at the moment of the read or the write",
        sends=Reply,
    )
    def reads_at_the_owner(self, reply: Reply) -> Breach | None:
        if get := self._answered_get(reply):
            key, got = get.what.row.key, (reply.result.version, reply.result.value)
            wanted = [read(v, key, LATEST) for v in self.views(partition_of(key)) if is_served(v)]
            if got not in wanted:
                expected = wanted[-1] if wanted else "MOVED"
                return Breach(f"answered {get.what}", get, expected=expected, got=got)
        return None

    @rule("OB-S5", 'A "get" must go through `self.read_index`', sends=Reply)
    def reads_are_confirmed(self, reply: Reply) -> Breach | None:
        get = self._answered_get(reply)
        if get and all(each.id < get.id for each in self.received(Confirmed, about=None)):
            return Breach(f"answered {get.what} before the log had confirmed that it leads", get)
        return None

    def _answered_get(self, reply: Reply) -> Event | None:
        request = self.request(Request)
        return (
            request if request and request.what.verb == "get" and not reply.result.error else None
        )
