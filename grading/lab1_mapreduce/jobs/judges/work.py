"""Judges for the inputs of reduce tasks (MR-S4), counters (MR-S7), and unnecessary work (MR-C2, MR-C4, MR-C5)."""

from __future__ import annotations

from collections import Counter, defaultdict
from itertools import product

from distlab.check import Verdict, broken, kept
from distlab.core import MS
from distlab.faults import Delay, Pause
from distlab.grade.lab import Run
from distlab.grade.stability import is_fault_free
from distlab.trace import Event, Kind
from grading.lab1_mapreduce.jobs.facts import (
    SubmittedJob,
    changes,
    counters_in_words,
    executions,
    jobs,
    phase_of,
    was_killed,
)
from labs.lab1_mapreduce.attempts import ReduceAttempt
from labs.lab1_mapreduce.protocol import (
    Ask,
    Fetch,
    Gone,
    MapDone,
    Noted,
    Piece,
    RunReduce,
)
from labs.lab1_mapreduce.sequential import lines_of


def accepted(run: Run, job: SubmittedJob) -> dict[int, list[MapDone]]:
    """Return, for each map task, the completion reports that masters accepted, in the order of acceptance."""
    reports = {event.what.attempt: event.what for event in run.trace.sent(MapDone)}
    found: dict[int, list[MapDone]] = defaultdict(list)
    for event in run.trace.sent(Noted):
        report = reports.get(event.what.attempt)
        if not event.what.accepted or report is None or report.attempt.job != job.spec.name:
            continue
        if report not in found[report.attempt.task]:
            found[report.attempt.task].append(report)
    return found


def perhaps_accepted(run: Run, job: SubmittedJob) -> dict[int, list[MapDone]]:
    """Return the reports of :func:`accepted`, preceded by those that a master received but crashed before answering.

    The master may have accepted such a report: its reply waits for the disk, and a pending disk write may survive
    the crash. The restarted master then knows the report, even if the worker never resends it.
    """
    died = {(e.node, e.incarnation) for e in run.trace.of(Kind.CRASH, Kind.STOP)}
    answered = {(e.node, e.incarnation, e.what.attempt) for e in run.trace.sent(Noted)}
    found: dict[int, list[MapDone]] = defaultdict(list)
    for event in run.trace.delivered(MapDone):
        who, report = (event.node, event.incarnation), event.what
        if (
            who in died
            and (*who, report.attempt) not in answered
            and report.attempt.job == job.spec.name
        ):
            found[report.attempt.task].append(report)
    for task, reports in accepted(run, job).items():
        found[task] = [each for each in found[task] if each not in reports] + reports
    return found


def one_output_of_each_map(run: Run) -> Verdict:
    """Check that each reduce task read exactly one accepted output of each map task (MR-S4, and MR-S7 in part 1D).

    This applies only to ``Census`` jobs, whose outputs list the map attempts that they were built from.
    """
    for job in jobs(run):
        if job.spec.app != "Census" or not job.is_ok or job.may_lack_records:
            continue
        numbers = {
            dict(report.counters).get("number"): report.attempt
            for reports in perhaps_accepted(run, job).values()
            for report in reports
        }
        expected = [b"census %d" % doc for doc in range(len(job.spec.inputs))]
        for part, key in enumerate(job.parts):
            if expected and key not in run.store:
                reason = (
                    f"The job succeeded, but the output of reduce task {part} is not in the store."
                )
                return broken(reason, job.entry.ret, expected=repr(key), got="no such object")
            consumed: dict[bytes, list[bytes]] = {}
            for line in lines_of(run.store.get(key, b"")):
                name, _, values = line.partition(b"\t")
                consumed[name] = values.split(b",")
            for name in expected:
                values_of = consumed.get(name, [])
                if len(values_of) != 1:
                    return broken(
                        f"Reduce task {part} read {len(values_of)} copies of one map task's output, but "
                        f"it must read exactly one. That map task's input starts with the line "
                        f"{name.decode()!r}.",
                        job.entry.ret,
                        *_how_it_came(run, key, job.maps),
                        expected="1 copy",
                        got=f"{len(values_of)} copies",
                    )
                if int(values_of[0]) not in numbers:
                    return broken(
                        f"Reduce task {part} read the output of a map attempt that no master had accepted "
                        f"as that task's result. The map task's input starts with the line "
                        f"{name.decode()!r}.",
                        job.entry.ret,
                        *_how_it_came(run, key, job.maps),
                        expected="output from an accepted attempt",
                        got="output from an attempt that was not accepted",
                    )
    return kept()


def _how_it_came(run: Run, key: str, maps: int) -> list[int]:
    """Return the event IDs of an output's commit, of its attempt's assignment, and of that attempt's start.

    The assignment comes last if it caused the failure, that is, if it does not list one output of each map task.
    """
    commit = next(iter(changes(run, key)), None)
    started = {event.id: (event, attempt) for event, attempt in executions(run, "reduce")}
    if commit is None or commit.cause not in started:
        return []
    job, attempt = started[commit.cause]
    order = next((e for e in run.trace.sent(RunReduce) if e.what.attempt == attempt), None)
    if order is None:
        return [commit.id, job.id]
    tasks = [output.attempt.task for output in order.what.inputs]
    last = [job, order] if sorted(tasks) != list(range(maps)) else [order, job]
    return [commit.id, *(event.id for event in last)]


def counters_of_accepted(run: Run) -> Verdict:
    """Check that a job's counters are the sum over one accepted attempt of each map task (MR-S7)."""
    for job in jobs(run):
        if not job.is_ok:
            continue
        if job.is_deterministic:
            got = {name: value for name, value in job.entry.value.items() if value}
            expected = {name: value for name, value in job.answer.counters.items() if value}
            if got != expected:
                return broken(
                    "The job's counters differ from those of a sequential run, in which each map task is "
                    "counted exactly once.",
                    job.entry.ret,
                    expected=counters_in_words(expected, got),
                    got=counters_in_words(got, expected),
                )
        elif job.spec.app == "Census":
            choices = [
                [dict(report.counters)["number"] for report in reports]
                for reports in perhaps_accepted(run, job).values()
            ]
            sums = {sum(choice) for choice in product(*(c[-4:] for c in choices))}
            if job.entry.value.get("number", 0) not in sums:
                return broken(
                    "The job reported the wrong total for its counter 'number'. In this test, each "
                    "run of a map task adds a random amount to that counter. The total must include "
                    "exactly one run of each task: the one that the master accepted.",
                    job.entry.ret,
                    expected=f"a total of {' or '.join(map(str, sorted(sums)[:2]))}",
                    got=f"a total of {job.entry.value.get('number', 0)}",
                )
    return kept()


def no_record_counts_twice(run: Run) -> Verdict:
    """Check that a job counts no more records than its input has, as it would if a task counted twice (MR-S3)."""
    for job in jobs(run):
        if job.is_ok:
            most = job.answer.counters["records"] + job.answer.counters["skipped"]
            if (counted := job.entry.value.get("records", 0)) > most:
                return broken(
                    f"Job {job.spec.name!r} counted more input records than its input has. If a map task "
                    "runs several times, only one attempt's counters may be added to the total.",
                    job.entry.ret,
                    expected=f"a record count of at most {most}",
                    got=f"a record count of {counted}",
                )
    return kept()


def once_without_deaths(run: Run) -> Verdict:
    """Check that each task is executed only once when no node fails, despite message faults (MR-C2)."""
    killed = {event.cause for event in run.trace.of(Kind.JOB_END) if was_killed(event)}
    asked = {event.peer for event in run.trace.of(Kind.SEND) if event.node == "client"}
    may_fail_over = len(asked) > 1 and not is_fault_free(run, allow_duplicates=True)
    for phase in ("map", "reduce"):
        first: dict[tuple[str, int, str], Event] = {}
        for event, attempt in executions(run, phase):
            task = (attempt.job, attempt.task, attempt.master if may_fail_over else "")
            if event.id in killed:
                continue
            if task in first:
                return broken(
                    f"Although no node had failed, {phase_of(attempt)} was executed twice: on "
                    f"{first[task].node} and then {'again ' * (first[task].node == event.node)}on "
                    f"{event.node}.",
                    first[task].id,
                    event.id,
                    expected="1 execution",
                    got="2 executions",
                )
            first[task] = event
    return kept()


def fetches_few(run: Run) -> Verdict:
    """Check that reducers do not send too many ``Fetch`` requests (MR-C4).

    The limit is 10, plus three per piece, three per lost message, and one per 20 ms of injected pause or delay.
    The pieces count again for each reduce attempt that was killed.
    """
    faults = [fault.do for fault in run.scenario.plan.faults]
    silence = sum(do.duration for do in faults if isinstance(do, Pause))
    silence += sum(do.by for do in faults if isinstance(do, Delay))
    submitted = jobs(run)
    if not all(job.is_ok for job in submitted):
        return kept()
    piece = run.scenario.shape.get("piece", 300)
    needed = sum(
        -(-size // piece)
        for job in submitted
        for reports in accepted(run, job).values()
        for r in reports
        for size in r.sizes
    )
    ends = run.trace.of(Kind.JOB_END)
    needed *= 1 + sum(was_killed(end) and isinstance(end.what[0], ReduceAttempt) for end in ends)
    lost = sum(isinstance(e.what[0], (Fetch, Gone, Piece)) for e in run.trace.of(Kind.DROP))
    asked = len(run.trace.sent(Fetch))
    most = 3 * needed + 3 * lost + silence // (20 * MS) + 10
    if asked > most:
        return broken(
            f"The reducers sent {asked} requests to fetch {needed} pieces of map output. The limit for "
            f"this run, which leaves room for retries, is {most}. The network lost {lost or 'none'} of "
            "the requests and replies.",
            run.trace.sent(Fetch)[-1].id,
            expected=f"at most {most} requests",
            got=f"{asked} requests",
        )
    return kept()


def idle_workers_rest(run: Run) -> Verdict:
    """Check that workers do not ask for work too often (MR-C5).

    A worker's limit for each master is four requests, plus one per 8 ms and three per attempt that it starts.
    """
    end = max([0, *(entry.ended or run.time for entry in run.history)])
    started = Counter(event.node for event in run.trace.of(Kind.JOB))
    asked: dict[tuple[str, str], list[Event]] = defaultdict(list)
    for event in run.trace.sent(Ask):
        if event.time <= end:
            asked[event.node, event.peer].append(event)
    for (worker, master), asks in asked.items():
        most = end // (8 * MS) + 3 * started[worker] + 4
        if len(asks) > most:
            return broken(
                f"Node {worker} asked {master} for work {len(asks)} times in {end // MS} ms, but an "
                "idle worker must wait between requests.",
                asks[-1].id,
                expected=f"at most {most} requests",
                got=f"{len(asks)} requests",
            )
    return kept()
