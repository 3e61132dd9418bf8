"""Finds the violations in the order of a saga's steps and compensations."""

from __future__ import annotations

from msgspec import Struct

from distlab.check import Entry, Verdict, broken, kept
from distlab.core import MS
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.grade.unit_tests import MOMENT
from distlab.trace import Event, Kind
from grading.lab4_transactions.saga.cluster import SERVICES
from labs.lab4_transactions import saga as m

FREE = 300 * MS
"""The time limit for a short saga whose services are available and whose subject is not locked."""
PATIENCE = 200 * MS
"""The orchestrator's configured timeout for a service that does not reply."""


class SagaFacts(Struct):
    """The messages that the orchestrator sent and received for one saga."""

    begun: dict[int, int] = {}
    """The event ID of the first Do for each step."""
    asked_at: int = 0
    """The time at which the saga's first Begin arrived."""
    done: set[int] = set()
    declined: dict[int, Event] = {}
    """The last delivery of Declined for each step."""
    undoing: dict[int, int] = {}
    undone: set[int] = set()

    @property
    def in_effect(self) -> set[int]:
        """Return the steps that may have been executed and have not been undone."""
        return set(self.begun) - set(self.declined) - self.undone

    def is_over(self, steps: int) -> bool:
        return len(self.done) == steps or not self.in_effect


class Violation(Struct, frozen=True):
    code: str
    verdict: Verdict


def bookings(run: Run) -> dict[str, m.Book]:
    """Return the saga that ran under each name. A name is omitted if its messages fit two different requests."""
    asked: dict[str, list[Entry]] = {}
    for entry in run.history.of_type(m.Book):
        asked.setdefault(booking_of(entry).saga, []).append(entry)
    dos = run.trace.sent(m.Do)
    found: dict[str, m.Book] = {}
    for name, entries in asked.items():
        begun = {
            (e.what.step, e.peer, e.what.item, e.what.amount) for e in dos if e.what.saga == name
        }
        fitting = [
            entry
            for entry in entries
            if begun
            <= {(n, s.service, s.item, s.amount) for n, s in enumerate(booking_of(entry).steps)}
        ]
        likely = [entry for entry in fitting if entry.is_ok] or fitting
        if likely and all(entry.operation == likely[0].operation for entry in likely):
            found[name] = booking_of(likely[0])
    return found


def booking_of(entry: Entry) -> m.Book:
    assert isinstance(entry.operation, m.Book)
    return entry.operation


@once_per_run
def violations(run: Run) -> list[Violation]:
    """Return all violations of TX2-S8, TX2-S9 and TX2-S10 in the orchestrator's messages, in order."""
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
                if op is not None and not is_saga(op):
                    reason = (
                        f"The orchestrator executed step {what.step} of the saga named {what.saga!r}, "
                        "although that saga names an unknown service or an amount out of range. It must "
                        "reject such a saga before it executes any step."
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
                        f"The orchestrator asked a service to execute step {what.step} of saga "
                        f"{what.saga!r} after it had started to undo that saga. Once it starts to undo a "
                        "saga, it must execute no more steps."
                    )
                    found.append(_violation("TX2-S8", reason, *known.undoing.values(), event.id))
                known.begun.setdefault(what.step, event.id)
            case Kind.SEND, m.Undo():
                if op is not None:
                    found += _back(event, what, known, op, has_crashed)
                known.undoing.setdefault(what.step, event.id)
    return found


def is_saga(op: m.Book) -> bool:
    """Return whether the saga is valid: it has steps, and each step has a known service and an amount in range."""
    return bool(op.steps) and all(
        step.service in SERVICES and 0 < step.amount <= m.MAX_AMOUNT for step in op.steps
    )


def _forward(
    event: Event, do: m.Do, known: SagaFacts, sagas: dict[str, SagaFacts], books: dict[str, m.Book]
) -> list[Violation]:
    found = []
    if missing := [i for i in range(do.step) if i not in known.done]:
        reason = (
            f"The orchestrator started step {do.step} of saga {do.saga!r} before it had received the "
            f"reply that step {missing[0]} was done. Steps must run one after another."
        )
        found.append(_violation("TX2-S8", reason, event.id))
    subject = books[do.saga].subject
    for name, other in sagas.items():
        if name == do.saga or name not in books or books[name].subject != subject:
            continue
        if do.step == 0 and not other.is_over(len(books[name].steps)):
            reason = (
                f"The orchestrator started saga {do.saga!r} before saga {name!r} had finished. They must "
                f"run one at a time, because both work on the object {subject!r}."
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
            f"The orchestrator asked a service to undo step {step} of saga {undo.saga!r}, although that "
            "step had never been started."
        )
        found.append(_violation("TX2-S8", reason, event.id))
    declined = known.declined.get(step)
    # A Declined counts only if this incarnation received it before the handler that sent the Undo ran. The send time
    # is not enough, because a disk sync may delay the Undo.
    if (
        declined
        and declined.incarnation == event.incarnation
        and declined.id <= event.cause
        and not known.undoing
        and not _may_have_crossed(event, declined, known.asked_at + PATIENCE)
    ):
        reason = (
            f"The orchestrator asked a service to undo step {step} of saga {undo.saga!r}. The service had "
            "declined to execute that step, so there was nothing to undo."
        )
        found.append(_violation("TX2-S8", reason, event.id))
    if later := [i for i in known.in_effect if i > step]:
        reason = (
            f"The orchestrator began to undo step {step} of saga {undo.saga!r} before it had undone step "
            f"{max(later)}, which {'was' if max(later) in known.done else 'may have been'} executed. "
            "Steps must be undone in reverse order."
        )
        found.append(_violation("TX2-S8", reason, event.id))
    if op.pivot in known.in_effect:
        reason = (
            f"The orchestrator began to undo step {step} of saga {undo.saga!r}. No step may be undone "
            f"after the saga's point of no return (its pivot step). That point is step {op.pivot}, which "
        ) + (
            "had already been executed."
            if op.pivot in known.done
            else "may already have been executed."
        )
        found.append(_violation("TX2-S10", reason, event.id))
    return found


def _may_have_crossed(undo: Event, declined: Event, overdue: int) -> bool:
    """Return whether the step may have timed out just before its Declined arrived, with a timer delaying the Undo."""
    return undo.cause != declined.id and overdue <= declined.time > undo.time - MOMENT


def _told(event: Event, begin: m.Begin | None, sagas: dict[str, SagaFacts]) -> list[Violation]:
    done = sagas[begin.saga].done if begin and begin.saga in sagas else set[int]()
    missing = [step for step in range(len(begin.steps)) if step not in done] if begin else []
    if not begin or not missing:
        return []
    reason = (
        f"The orchestrator reported saga {begin.saga!r} as completed before it had received the reply "
        f"that step {missing[0]} was done."
    )
    return [_violation("TX2-S8", reason, event.id)]


def _violation(code: str, reason: str, *events: int) -> Violation:
    return Violation(code, broken(reason, *events))


def first_violation(run: Run, code: str) -> Verdict:
    return next((found.verdict for found in violations(run) if found.code == code), kept())
