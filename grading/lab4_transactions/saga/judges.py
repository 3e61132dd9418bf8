"""Judges of part 4D, on each saga's messages in the order in which the orchestrator saw them.

A crash may take what the orchestrator had heard and not stored. So a decline counts only in the life that heard it, and
after a crash one step may be undone that was never begun.
"""

from __future__ import annotations

from collections import Counter

from msgspec import Struct

from distlab.check import Entry, Verdict, broken, kept
from distlab.core import MS, Address
from distlab.grade.facts import once_per_run, stated
from distlab.grade.lab import Run
from distlab.grade.unit_tests import MOMENT
from distlab.trace import Event, Kind
from grading.lab4_transactions.saga.cluster import IN_TIME, SERVICES, STOCK
from grading.lab4_transactions.twophase.judges.expected import late
from labs.lab4_transactions import saga as m
from labs.lab4_transactions.saga_service import Books

FREE = 300 * MS
"""Time within which a short saga ends if its services are well and its subject is free, whatever other sagas do."""
PATIENCE = 200 * MS
"""Time after which the orchestrator gives up a service that does not answer, as configured."""


class SagaFacts(Struct):
    """The messages of one saga at the orchestrator."""

    begun: dict[int, int] = {}
    """Step -> event of its first Do."""
    asked_at: int = 0
    """Time of its first Begin."""
    done: set[int] = set()
    declined: dict[int, Event] = {}
    """Step -> last delivery of its Declined."""
    undoing: dict[int, int] = {}
    undone: set[int] = set()

    @property
    def in_effect(self) -> set[int]:
        """Steps that are done or may be, and are not undone."""
        return set(self.begun) - set(self.declined) - self.undone

    def is_over(self, steps: int) -> bool:
        return len(self.done) == steps or not self.in_effect


class Violation(Struct, frozen=True):
    code: str
    verdict: Verdict


def bookings(run: Run) -> dict[str, m.Book]:
    """Name -> the saga that ran under it. Missing where two were asked for and the messages fit both."""
    asked: dict[str, list[Entry]] = {}
    for entry in run.history.of_type(m.Book):
        asked.setdefault(_op(entry).saga, []).append(entry)
    dos = run.trace.sent(m.Do)
    found: dict[str, m.Book] = {}
    for name, entries in asked.items():
        begun = {
            (e.what.step, e.peer, e.what.item, e.what.amount) for e in dos if e.what.saga == name
        }
        fitting = [
            entry
            for entry in entries
            if begun <= {(n, s.service, s.item, s.amount) for n, s in enumerate(_op(entry).steps)}
        ]
        likely = [entry for entry in fitting if entry.is_ok] or fitting
        if likely and all(entry.operation == likely[0].operation for entry in likely):
            found[name] = _op(likely[0])
    return found


def _op(entry: Entry) -> m.Book:
    assert isinstance(entry.operation, m.Book)
    return entry.operation


@once_per_run
def violations(run: Run) -> list[Violation]:
    """All violations of TX2-S8 to S10 in the orchestrator's messages, in their order."""
    found: list[Violation] = []
    sagas: dict[str, SagaFacts] = {}
    books = bookings(run)
    asked: dict[tuple[str, int], m.Begin] = {}
    has_crashed = False
    for event in run.trace.of(Kind.SEND, Kind.DELIVER, Kind.START):
        if event.node != "orchestrator":
            continue
        if event.kind == Kind.START:
            has_crashed = has_crashed or event.incarnation > 0
            continue
        what = event.what
        if isinstance(what, m.Begin):
            asked[event.peer, what.number] = what
            sagas.setdefault(what.saga, SagaFacts(asked_at=event.time))
        if isinstance(what, m.Ended) and what.completed:
            found += _told(event, asked.get((event.peer, what.number)), sagas)
        if isinstance(what, m.Begin | m.Ended | m.NotNow):
            continue
        known = sagas.setdefault(what.saga, SagaFacts())
        op = books.get(what.saga)
        match event.kind, what:
            case Kind.DELIVER, m.Done():
                known.done.add(what.step)
                if op is not None and not _is_saga(op):
                    reason = (
                        f"Saga {what.saga!r} has an unknown service or an invalid amount and must be "
                        f"rejected, but its step {what.step} was executed."
                    )
                    found.append(_violation("TX2-S8", reason, event.id))
            case Kind.DELIVER, m.Declined():
                known.declined[what.step] = event
            case Kind.DELIVER, m.Undone():
                known.undone.add(what.step)
            case Kind.SEND, m.Do():
                if what.step not in known.begun and op is not None:
                    found += _forward(event, what, known, sagas, books)
                if known.undoing:
                    reason = (
                        f"The orchestrator sent Do for step {what.step} of saga {what.saga!r} after it had "
                        "started compensating that saga."
                    )
                    found.append(_violation("TX2-S8", reason, *known.undoing.values(), event.id))
                known.begun.setdefault(what.step, event.id)
            case Kind.SEND, m.Undo():
                if op is not None:
                    found += _back(event, what, known, op, has_crashed)
                known.undoing.setdefault(what.step, event.id)
    return found


def _is_saga(op: m.Book) -> bool:
    """Whether it may be begun: it has steps, at services that there are, and of amounts that are some."""
    return bool(op.steps) and all(
        step.service in SERVICES and 0 < step.amount <= m.MAX_AMOUNT for step in op.steps
    )


def _forward(
    event: Event, do: m.Do, known: SagaFacts, sagas: dict[str, SagaFacts], books: dict[str, m.Book]
) -> list[Violation]:
    found = []
    if missing := [i for i in range(do.step) if i not in known.done]:
        reason = (
            f"The orchestrator sent Do for step {do.step} of saga {do.saga!r} before it had received Done for "
            f"step {missing[0]}."
        )
        found.append(_violation("TX2-S8", reason, event.id))
    subject = books[do.saga].subject
    for name, other in sagas.items():
        if name == do.saga or name not in books or books[name].subject != subject:
            continue
        if do.step == 0 and not other.is_over(len(books[name].steps)):
            reason = (
                f"The orchestrator started saga {do.saga!r} before saga {name!r} had finished. They must "
                f"run one at a time, because both work on {subject!r}."
            )
            found.append(_violation("TX2-S9", reason, *list(other.begun.values())[:1], event.id))
    return found


def _back(
    event: Event, undo: m.Undo, known: SagaFacts, op: m.Book, has_crashed: bool
) -> list[Violation]:
    step, found = undo.step, []
    newest = max(known.begun, default=-1)
    if step > newest + (1 if has_crashed else 0):
        reason = (
            f"The orchestrator sent Undo for step {step} of saga {undo.saga!r}, although it had never started "
            "that step."
        )
        found.append(_violation("TX2-S8", reason, event.id))
    declined = known.declined.get(step)
    # Only a decline counts that this life had heard before the handler ran. (A disk may delay what the handler sends.)
    if (
        declined
        and declined.incarnation == event.incarnation
        and declined.id <= event.cause
        and not known.undoing
        and not _may_have_crossed(event, declined, known.asked_at + PATIENCE)
    ):
        reason = (
            f"The orchestrator sent Undo for step {step} of saga {undo.saga!r}, although the service had "
            "declined that step, so there was nothing to compensate."
        )
        found.append(_violation("TX2-S8", reason, event.id))
    if later := [i for i in known.in_effect if i > step]:
        reason = (
            f"The orchestrator sent Undo for step {step} of saga {undo.saga!r} before it had compensated "
            f"the later step {max(later)}, which {'was' if max(later) in known.done else 'may have been'} "
            "executed."
        )
        found.append(_violation("TX2-S8", reason, event.id))
    if op.pivot in known.in_effect:
        reason = (
            f"The orchestrator sent Undo for step {step} of saga {undo.saga!r}, but no step may be undone "
            f"after the pivot step. The pivot, step {op.pivot}, "
        ) + ("had been executed." if op.pivot in known.done else "may have been executed.")
        found.append(_violation("TX2-S10", reason, event.id))
    return found


def _may_have_crossed(undo: Event, declined: Event, overdue: int) -> bool:
    """Whether the step may have been given up just before its decline came, and the Undo has waited for a timer."""
    return undo.cause != declined.id and overdue <= declined.time > undo.time - MOMENT


def _told(event: Event, begin: m.Begin | None, sagas: dict[str, SagaFacts]) -> list[Violation]:
    done = sagas[begin.saga].done if begin and begin.saga in sagas else set[int]()
    missing = [step for step in range(len(begin.steps)) if step not in done] if begin else []
    if not begin or not missing:
        return []
    reason = (
        f"The orchestrator reported saga {begin.saga!r} as completed before it had received Done for step "
        f"{missing[0]}."
    )
    return [_violation("TX2-S8", reason, event.id)]


def _violation(code: str, reason: str, *events: int) -> Violation:
    return Violation(code, broken(reason, *events))


def _first(run: Run, code: str) -> Verdict:
    return next((found.verdict for found in violations(run) if found.code == code), kept())


# -- the promises -----------------------------------------------------------------------------------------------------


def compensates_exactly(run: Run) -> Verdict:
    """TX2-S8: steps are done and undone in order, and at the end the services hold what the answers say."""
    verdict = _first(run, "TX2-S8")
    return _ends_match(run) if verdict.is_kept else verdict


def one_saga_per_subject(run: Run) -> Verdict:
    """TX2-S9: of sagas about one subject, one runs at a time."""
    return _first(run, "TX2-S9")


def no_way_back(run: Run) -> Verdict:
    """TX2-S10: no step is undone once the pivot is done or may be."""
    return _first(run, "TX2-S10")


def _ends_match(run: Run) -> Verdict:
    """The services hold exactly the steps of the sagas that were answered Ok."""
    books: dict[str, Books] = {s: run.probes[Address(s)] for s in SERVICES if s in run.probes}
    if len(books) < len(SERVICES) or any(entry.is_open for entry in run.history):
        return kept()
    wanted = bookings(run)
    outcomes: dict[str, Entry] = {}
    for entry in run.history.of_type(m.Book):
        op = _op(entry)
        first = outcomes.setdefault(op.saga, entry)
        if entry.operation == first.operation and entry.is_ok != first.is_ok:
            return broken(
                f"Two identical requests for saga {op.saga!r} got different results: one returned Ok and the "
                "other Fail.",
                first.ret,
                entry.ret,
            )
        if entry.is_ok and not op.steps:
            return broken(
                f"Saga {op.saga!r} returned Ok, but a saga without steps must be rejected.",
                entry.ret,
            )
        if entry.is_ok and not all(0 < step.amount <= m.MAX_AMOUNT for step in op.steps):
            return broken(
                f"Saga {op.saga!r} returned Ok, but one of its amounts is below 1 or above MAX_AMOUNT.",
                entry.ret,
                got=op.steps,
            )
        if entry.is_ok and op != wanted.get(op.saga):
            return broken(
                f"A request for saga {op.saga!r} returned Ok, but the orchestrator ran a different saga "
                "with the same name.",
                entry.ret,
            )
        if entry.is_ok:
            outcomes[op.saga] = entry
    left = Counter({(s, item): count for s in SERVICES for item, count in STOCK})
    for entry in outcomes.values():
        op = _op(entry)
        for number, step in enumerate(op.steps):
            deeds = _deeds(books, step.service)
            state = deeds.get((op.saga, number), "not done")
            if entry.is_ok and state != "done":
                return broken(
                    f"Saga {op.saga!r} returned Ok, but the service shows its step {number} as {state!r}.",
                    entry.ret,
                    expected="every step done",
                )
            if entry.is_failed and state == "done" and op == wanted.get(op.saga):
                return broken(
                    f"Saga {op.saga!r} returned Fail, but its step {number} was executed and never "
                    "compensated.",
                    entry.ret,
                    expected="no step left in effect",
                )
            if entry.is_ok:
                left[step.service, step.item] -= step.amount
    for service, shown in books.items():
        for stock in shown.stock:
            if stock.left != left[service, stock.item]:
                return broken(
                    f"Service '{service}' has {stock.left} of item {stock.item!r} left, which does not "
                    "match the sagas that returned Ok.",
                    expected=f"{left[service, stock.item]}",
                    got=stock.left,
                )
    return kept()


def _deeds(books: dict[str, Books], service: str) -> dict[tuple[str, int], str]:
    return {(d.saga, d.step): d.state for d in books[service].deeds} if service in books else {}


def ends_in_time(run: Run) -> Verdict:
    """TX2-L8: every saga is answered in time."""
    heal_at = run.well_from
    for entry in run.history:
        op = _op(entry)
        deadline, what = max(heal_at, entry.began) + IN_TIME, ""
        if op.subject in (stated(run, "free") or ()):
            deadline, what = (
                entry.began + FREE,
                ", although it did not have to wait for another saga that works on the same object",
            )
        if (entry.ended or run.time) > deadline or entry.is_open:
            return late(f"Saga {op.saga!r} did not finish in time{what}.", entry, deadline)
        if stated(run, "fine") and entry.is_failed:
            return broken(
                "A saga failed, although all of its steps could have been executed.",
                entry.ret,
                expected="Ok",
                got=entry.outcome,
            )
    return kept()


# -- situations -------------------------------------------------------------------------------------------------------


def several_undone(run: Run) -> bool:
    return any(e.what.step >= 1 for e in run.trace.sent(m.Undo))


def outcome_unknown(run: Run) -> bool:
    """A step before the pivot had no answer for longer than the orchestrator's patience."""
    pivots = {op.saga: op.pivot for op in bookings(run).values()}
    asked: dict[tuple[str, int], int] = {}
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        if event.kind == Kind.SEND and isinstance(event.what, m.Do):
            if event.what.step < pivots.get(event.what.saga, 0):
                asked.setdefault((event.what.saga, event.what.step), event.time)
        elif event.kind == Kind.DELIVER and isinstance(event.what, (m.Done, m.Declined)):
            name = event.what.saga, event.what.step
            if name in asked and event.time - asked.pop(name) > PATIENCE:
                return True
    return any(run.time - time > PATIENCE for time in asked.values())


def died_going_back(run: Run) -> bool:
    is_going_back = False
    for event in run.trace.of(Kind.SEND, Kind.CRASH):
        is_going_back = is_going_back or isinstance(event.what, m.Undo)
        if event.kind == Kind.CRASH and event.node == "orchestrator" and is_going_back:
            return True
    return False


def waited_for_subject(run: Run) -> bool:
    """Two sagas about one subject were under way at once."""
    entries = run.history.of_type(m.Book)
    return any(
        a.operation.subject == b.operation.subject
        and a.operation.saga != b.operation.saga
        and a.ended is not None
        and a.began <= b.began < a.ended
        for a in entries
        for b in entries
    )


def pivot_in_doubt(run: Run) -> bool:
    """A pivot was asked for again and again: its outcome was unknown."""
    pivots = {op.saga: op.pivot for op in bookings(run).values()}
    asked = Counter(
        e.what.saga for e in run.trace.sent(m.Do) if pivots.get(e.what.saga) == e.what.step
    )
    return any(count > 6 for count in asked.values())


def refused_to_undo(run: Run) -> bool:
    """A compensation was answered NotNow."""
    undoing: set[tuple[str, int]] = set()
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        if event.kind == Kind.SEND and isinstance(event.what, m.Undo):
            undoing.add((event.what.saga, event.what.step))
        is_mood = event.kind == Kind.DELIVER and isinstance(event.what, m.NotNow)
        if is_mood and (event.what.saga, event.what.step) in undoing:
            return True
    return False
