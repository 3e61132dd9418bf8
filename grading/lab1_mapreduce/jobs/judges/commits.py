"""Judges of commits: outputs appear whole (MR-S2), once (MR-S3), and so does the end of a job (MR-S8)."""

from __future__ import annotations

from collections import defaultdict

from distlab.check import Verdict, broken, kept
from distlab.grade.lab import Run, all_of
from distlab.trace import Event, Kind
from grading.lab1_mapreduce.jobs.facts import changes, ended, executions, jobs, name_of, orders
from grading.lab1_mapreduce.jobs.judges.reexecution import first_completion_counts
from labs.lab1_mapreduce.protocol import Attempt, JobOver, part_key


def whole_or_absent(run: Run) -> Verdict:
    """MR-S2. An output appears in one step, and no store call changes it afterwards."""
    for job in jobs(run):
        for key in job.parts:
            first = None
            for event in changes(run, key):
                verb = event.what[0]
                if first is not None:
                    return broken(
                        f"{event.node} modified the output {key!r} with {verb}() after the output had "
                        "become visible in the store. A visible output must never change.",
                        first.id,
                        event.id,
                        expected="an output that appears atomically and never changes",
                        got=f"{first.what[0]} on {first.node}, then {verb} on {event.node}",
                    )
                first = event
        if job.is_deterministic and job.entry.outcome is None:
            for key, text in zip(job.parts, job.answer.outputs, strict=True):
                if run.store.get(key, text) != text:
                    return broken(
                        f"The output {key!r} is visible in the store, but its contents are incomplete or "
                        "wrong.",
                        *[event.id for event in changes(run, key)],
                        expected=f"{len(text)} bytes, or nothing",
                        got=f"{len(run.store[key])} bytes",
                    )
    return kept()


def _one_attempt_commits(run: Run) -> Verdict:
    """Each output appears once, by a store call that refuses where another attempt was first."""
    writers = {event.id: attempt for event, attempt in _attempts(run)}
    parts = {key for job in jobs(run) for key in job.parts}
    committed: dict[str, Event] = {}
    for event in run.trace.of(Kind.STORE):
        verb, key, result = event.what[:3]
        if not result or key not in parts or verb == "delete":
            continue
        by = _by(event, writers)
        if verb == "append":
            # The attempt may have looked whether the output exists, but time has passed since.
            for other, attempt in _under_way(run, key, event):
                return broken(
                    f"The output {key!r} was written with append() instead of being committed atomically, "
                    f"so two attempts could both write it. The writer was {by}, while attempt "
                    f"{attempt.number} of the same task was running on {other.node}.",
                    other.id,
                    event.id,
                    expected="rename or put_if_absent, which fail if the key exists",
                    got=f"append, by {by}",
                )
        elif key in committed:
            first = committed[key]
            return broken(
                f"Two attempts both committed the output {key!r}.",
                first.id,
                event.id,
                expected=f"only the first commit, by {_by(first, writers)}",
                got=f"a second {verb}, by {by}",
            )
        committed.setdefault(key, event)
    return kept()


def _each_writes_its_own(run: Run) -> Verdict:
    """No two attempts write to one object."""
    attempts = {event.id: attempt for event, attempt in _attempts(run)}
    parts = {key for job in jobs(run) for key in job.parts}
    writers: dict[str, Event] = {}
    for event in run.trace.of(Kind.STORE):
        verb, key, result = event.what[:3]
        if not result:
            continue
        if verb == "rename":
            # The source is not in the trace: it is an object of this attempt, or of any, if a handler renames.
            own = [k for k, writer in writers.items() if writer.cause == event.cause]
            for moved in own or list(writers):
                del writers[moved]
        elif verb == "delete":
            writers.pop(key, None)
        elif event.cause in attempts and key not in parts:
            before = writers.setdefault(key, event)
            if before.cause != event.cause:
                return broken(
                    f"Two attempts wrote to the same object, {key!r}, so they can corrupt each other's "
                    "output.",
                    before.id,
                    event.id,
                    expected="a separate object for each attempt",
                    got=f"{_by(before, attempts)}, then {_by(event, attempts)}",
                )
    return kept()


def _attempts(run: Run) -> list[tuple[Event, Attempt]]:
    return executions(run, "map") + executions(run, "reduce")


def _by(event: Event, writers: dict[int, Attempt]) -> str:
    """The attempt and node that made the store call, for reports."""
    attempt = writers.get(event.cause)
    return f"{name_of(attempt)} on {event.node}" if attempt is not None else event.node


def _under_way(run: Run, key: str, at: Event) -> list[tuple[Event, Attempt]]:
    """Other attempts of the task with this output that had begun before that event, and had not ended or died."""
    over = {e.cause for e in run.trace.of(Kind.JOB_END) if e.id < at.id}
    dead = {(e.node, e.incarnation) for e in run.trace.of(Kind.CRASH, Kind.STOP) if e.id < at.id}
    return [
        (event, attempt)
        for event, attempt in executions(run, "reduce")
        if part_key(attempt.job, attempt.task) == key
        and event.id < at.id
        and event.id != at.cause
        and event.id not in over
        and (event.node, event.incarnation) not in dead
    ]


def one_master_ends_the_job(run: Run) -> Verdict:
    """MR-S8. The record of a job's end is put there once, after all outputs; masters and client say the same."""
    for job in jobs(run):
        name = job.spec.name
        ends = ended(run, job)
        steps = [event for event in ends if event.what[0] != "delete"]
        if len(ends) > 1:
            first, second = ends[:2]
            return broken(
                f"The outcome of job {name!r} was written to the store by {first.node} and then changed "
                f"by {second.node}. It must be written only once.",
                first.id,
                second.id,
                expected="one record, written once",
                got=f"a later {second.what[0]}",
            )
        record = job.record(run)
        if record is not None and steps:
            visible = {
                event.what[1] for event in changes(run, *job.parts) if event.id < steps[0].id
            }
            if not record.failure and (missing := sorted(set(job.parts) - visible)):
                return broken(
                    f"Job {name!r} was recorded as successful before its output {missing[0]!r} was in the "
                    "store.",
                    steps[0].id,
                    expected=f"{len(job.parts)} outputs before the outcome is recorded",
                    got=f"{len(job.parts) - len(missing)} outputs",
                )
            late = [e for e in changes(run, *job.parts) if e.id > steps[0].id]
            if late and not record.failure:
                return broken(
                    f"An output of job {name!r} changed after the job had been recorded as finished.",
                    steps[0].id,
                    late[0].id,
                    expected="no change after the outcome is recorded",
                    got=f"{late[0].what[0]} of {late[0].what[1]} on {late[0].node}",
                )
        for told in run.trace.sent(JobOver):
            if told.what.record.job == name and told.what.record != record:
                return broken(
                    f"{told.node} announced an outcome for job {name!r} that differs from the outcome "
                    "recorded in the store.",
                    *[step.id for step in steps],
                    told.id,
                    expected=record,
                    got=told.what.record,
                )
        if job.entry.is_ok and (record is None or job.entry.value != dict(record.counters)):
            return broken(
                f"The client received a result for job {name!r} that does not match the outcome recorded "
                "in the store.",
                job.entry.ret,
                expected=dict(record.counters) if record else "a record in the store",
                got=job.entry.value,
            )
    return kept()


def no_work_after_the_end(run: Run) -> Verdict:
    """MR-C3. A master that knows a job to be over orders no more of it."""
    known: dict[tuple[str, int, str], int] = {}
    ends: dict[str, int] = defaultdict(int)
    for job in jobs(run):
        ends[job.spec.name] = next((event.id for event in ended(run, job)), 0)
    for event in run.trace.sent(JobOver):
        known.setdefault((event.node, event.incarnation, event.what.record.job), event.id)
    started = {(e.node, e.incarnation): e.id for e in run.trace.of(Kind.START)}
    for event, attempt in orders(run):
        told = known.get((event.node, event.incarnation, attempt.job))
        over = ends[attempt.job]
        if told is not None and event.id > told:
            return broken(
                f"{event.node} assigned a task of job {attempt.job!r} after it had announced that the job "
                "was finished.",
                told,
                event.id,
                expected="no new attempt",
                got=name_of(attempt),
            )
        if over and started.get((event.node, event.incarnation), 0) > over:
            return broken(
                f"{event.node} assigned a task of job {attempt.job!r}, although the job had finished "
                "before this master started.",
                over,
                event.id,
                expected="no new attempt",
                got=name_of(attempt),
            )
    return kept()


one_attempt_counts = all_of(_one_attempt_commits, _each_writes_its_own, first_completion_counts)
"""MR-S3. The store shows it for reduce tasks, the messages of masters for map tasks."""
