"""Facts extracted from the trace of a MapReduce run: jobs, assignments, executions, and changes to the store.

The facts come only from observable events: messages, store calls, background jobs, starts and crashes. They never
depend on a solution's private fields.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache

from msgspec import Struct

from distlab.check import Entry
from distlab.core import EnvironmentFault, Failed
from distlab.faults import Doing
from distlab.grade.lab import Run
from distlab.grade.simulated import Objects
from distlab.trace import Event, Kind
from grading.lab1_mapreduce.jobs.cluster import POISON, documents
from labs.lab1_mapreduce import protocol as p
from labs.lab1_mapreduce.attempts import MapAttempt, ReduceAttempt
from labs.lab1_mapreduce.sequential import run_sequentially

FAULT_ERRORS = ("killed", *(error.__name__ for error in EnvironmentFault.__subclasses__()))
"""The prefixes of the error messages of background jobs that failed because of an injected fault, not a record."""


class Answer(Struct, frozen=True):
    """The outputs and counters of a sequential run."""

    outputs: tuple[bytes, ...]
    counters: dict[str, int]


class SubmittedJob(Struct, frozen=True):
    """A job that a client submitted."""

    entry: Entry
    spec: p.JobSpec
    texts: dict[str, bytes]
    """The contents of the input objects, by key."""
    known: Answer | None = None
    """The result of the sequential run, if it was computed in advance, as it is for live runs on real files."""
    may_lack_records: bool = False
    """Whether faults killed two attempts at the same record, which the master may then skip as a poison record."""

    @property
    def is_ok(self) -> bool:
        return self.entry.is_ok

    @property
    def maps(self) -> int:
        """Return the number of map tasks."""
        sizes = [len(self.texts[key]) for key in self.spec.inputs]
        return sum(-(-size // self.spec.split_size) for size in sizes)

    @property
    def parts(self) -> list[str]:
        """Return the store keys of the job's outputs."""
        return [p.part_key(self.spec.name, part) for part in range(self.spec.reduces)]

    @property
    def is_deterministic(self) -> bool:
        """Return whether the job's outputs must equal those of a sequential run."""
        return self.spec.app not in ("Census", "Repartition") and not self.may_lack_records

    @property
    def answer(self) -> Answer:
        """Return the outputs and counters of a sequential run that skips the records containing ``POISON``."""
        return self.known or _answer(self.spec, tuple((k, self.texts[k]) for k in self.spec.inputs))

    def record(self, run: Run) -> p.JobRecord | None:
        """Return the job's outcome as recorded in the store, or None if there is no record."""
        blob = run.store.get(p.outcome_key(self.spec.name))
        return p.JobRecord.from_bytes(blob) if blob is not None else None


def jobs(run: Run) -> list[SubmittedJob]:
    """Return the jobs of the run, in the order of their submission."""
    texts = documents(run.scenario.shape)
    answers = run.notes.get("answers", {})
    blamed = _killed_twice_at_a_record(run)
    found = []
    for entry in run.history.of_type(p.RunJob):
        spec = entry.operation.spec
        known = answers.get(spec.name)
        found.append(SubmittedJob(entry, spec, texts, known, spec.name in blamed))
    return found


def _killed_twice_at_a_record(run: Run) -> set[str]:
    """Return the names of the jobs in which faults killed two careful attempts at the same record."""
    triggers = [fault.when for fault in run.scenario.plan.faults]
    if all(isinstance(when, Doing) and when.verb == "sync" for when in triggers):
        return set()  # an attempt that is syncing is not processing a record, whatever it reported
    killed = Counter[tuple[str, int, int]]()
    for event in run.trace.of(Kind.JOB_END):
        match event.what:
            case MapAttempt(order), Failed(error, int(record)) if (
                order.careful and record != p.NO_RECORD and error.startswith(FAULT_ERRORS)
            ):
                killed[order.attempt.job, order.attempt.task, record] += 1
    return {job for (job, _, _), times in killed.items() if times > 1}


def attempt_ends(run: Run) -> list[Event]:
    """Return the ends of the map and reduce attempts, without those of a worker's other background jobs."""
    ends = run.trace.of(Kind.JOB_END)
    return [end for end in ends if isinstance(end.what[0], MapAttempt | ReduceAttempt)]


def was_killed(end: Event) -> bool:
    """Return whether a background job ended because its process was killed."""
    outcome = end.what[1]
    return isinstance(outcome, Failed) and outcome.error.startswith("killed")


def executions(run: Run, phase: p.Phase) -> list[tuple[Event, p.Attempt]]:
    """Return the start event and the attempt for each attempt of this phase that a worker started."""
    found = []
    for event in run.trace.of(Kind.JOB):
        match event.what:
            case MapAttempt(order) if phase == "map":
                found.append((event, order.attempt))
            case ReduceAttempt(attempt) if phase == "reduce":
                found.append((event, attempt))
    return found


def orders(run: Run) -> Iterator[tuple[Event, p.Attempt]]:
    """Yield the send event and the attempt for each assignment, ignoring retransmissions."""
    seen = set()
    for event in run.trace.sent(p.RunMap, p.RunReduce):
        if event.what.attempt not in seen:
            seen.add(event.what.attempt)
            yield event, event.what.attempt


def changes(run: Run, *keys: str) -> list[Event]:
    """Return the store calls that changed the objects under these keys."""
    visible: set[str] = set()
    found = []
    for event in run.trace.of(Kind.STORE):
        verb, key, worked = event.what[:3]
        if key not in keys or not worked or (verb == "delete" and key not in visible):
            continue
        (visible.discard if verb == "delete" else visible.add)(key)
        found.append(event)
    return found


def making(run: Run, key: str) -> list[Event]:
    """Return the starts of the attempts that created an object, followed by those attempts' store calls.

    The calls on the object itself come last.
    """
    worked = [event for event in run.trace.of(Kind.STORE) if event.what[2]]
    final = [event for event in worked if event.what[1] == key]
    makers = {event.cause for event in final}
    before = [e for e in worked if e.cause in makers and e.what[1] != key]
    return [*(e for e in run.trace.of(Kind.JOB) if e.id in makers), *before, *final]


def ended(run: Run, job: SubmittedJob) -> list[Event]:
    """Return the store calls that changed the record of the job's outcome."""
    return changes(run, p.outcome_key(job.spec.name))


def counters_in_words(counters: Mapping[str, int], others: Mapping[str, int]) -> str:
    """Describe the counters that differ from ``others``, for a failure message."""
    names = sorted(name for name in {*counters, *others} if counters.get(name) != others.get(name))
    return ", ".join(
        f"counter {name!r} = {counters[name]}" if name in counters else f"no counter {name!r}"
        for name in names
    )


def phase_of(attempt: p.Attempt) -> str:
    """Name the attempt's task for a failure message, for example ``map task 3``."""
    return f"{attempt.phase} task {attempt.task}"


def name_of(attempt: p.Attempt) -> str:
    """Name an attempt for a failure message, for example ``attempt 7 of reduce task 0``.

    After a master's first epoch, the number includes the epoch, as in ``attempt 2.7``.
    """
    epoch = f"{attempt.epoch}." if attempt.epoch != 1 else ""
    return f"attempt {epoch}{attempt.number} of {phase_of(attempt)}"


@lru_cache(maxsize=256)
def _answer(spec: p.JobSpec, inputs: Sequence[tuple[str, bytes]]) -> Answer:
    store = Objects()
    for key, text in inputs:
        store.put_if_absent(key, text)
    outputs, counters = run_sequentially(store, spec, poison=lambda line: POISON in line)
    return Answer(tuple(outputs), counters)
