"""Runs lab 1 as real processes, which count and index the words in real files while workers are killed and paused.

Start it with ``make live LAB=1 INPUT=directory``.

The outputs are compared with those of :func:`alone`, which runs the same program in one process. That function
reads the input in batches and keeps only the distinct words, so the input need not fit in memory.
"""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from random import Random
from typing import Any, Final

from distlab.check import Verdict, broken, kept
from distlab.core import MS, SECOND, Finished
from distlab.core.cluster import Cluster, Member
from distlab.core.errors import HarnessBug
from distlab.grade.lab import Promise, Run
from distlab.grade.live import LIMIT, Judged, LiveStage, killed, stopped
from distlab.grade.solution import Solution
from distlab.live import FolderStore, Line, as_event
from distlab.trace import Kind
from grading.lab1_mapreduce import LAB
from grading.lab1_mapreduce.jobs.facts import Answer, jobs
from grading.lab1_mapreduce.jobs.judges import commits, outputs, reexecution, work
from grading.lab1_mapreduce.shared import corpus
from labs.lab1_mapreduce.apps import find
from labs.lab1_mapreduce.attempts import MapAttempt, ReduceAttempt
from labs.lab1_mapreduce.client import Client
from labs.lab1_mapreduce.protocol import (
    ClientConfig,
    JobSpec,
    MasterConfig,
    RunJob,
    WorkerConfig,
    part_key,
)
from labs.lab1_mapreduce.sequential import partitions, reduced

WORKERS: Final = 3
REDUCES: Final = 6
MAPS: Final = 24
"""The minimum number of map tasks, if the input is large enough. It ensures that a kill interrupts a busy worker."""
LARGEST_SPLIT: Final = 32 * 1024 * 1024

LEASE: Final = 2 * SECOND
# Backups are disabled, because the judge of MR-S5 would report a backup as an unjustified re-execution.
MASTER = MasterConfig(lease=LEASE, backups=False)
WORKER = WorkerConfig(
    masters=("master",),
    retry=500 * MS,
    heartbeat=250 * MS,
    fetch_patience=5 * SECOND,
    piece=1024 * 1024,
    batch=4 * 1024 * 1024,
)
CLIENT = ClientConfig(masters=("master",), retry=500 * MS)

KILLED, STOPPED = "worker-2", "worker-3"
FAULTS: Final = (
        # When this worker starts its second map task, it holds the output of its first.
        killed(KILLED, "job", "MapAttempt", 2, 2 * LEASE),
        # This worker is paused just before it commits an output, is presumed dead, and resumes as a zombie.
        stopped(STOPPED, "store", "out/", 1, 2 * LEASE),
)  # fmt: skip

JOBS: Final = {"words": corpus.WORDS, "index": corpus.INDEX}
"""The program of each job, by job name."""


def stage(solution: Solution, folder: Path | None, workspace: Path) -> LiveStage:
    """Set up jobs that count and index the words of all files under ``folder`` (by default, Python's own library)."""
    shown, total, about = corpus.pack(folder, workspace)
    split = max(1, min(total // MAPS, LARGEST_SPLIT))
    specs = [JobSpec(name, app, tuple(shown), REDUCES, split) for name, app in JOBS.items()]
    members = {
        "client": Member(Client, CLIENT, "client"),
        "master": Member(solution.module("master").Master, MASTER, "master"),
    }
    program = solution.module("worker").Worker
    members |= {f"worker-{n + 1}": Member(program, WORKER, "worker") for n in range(WORKERS)}
    return LiveStage(
        about=[
            f"counts the words of {folder or 'the Python library'}, then indexes them",
            *about,
        ],
        dangers=[
            f"{KILLED} will be killed (SIGKILL) when it starts its second map task, and then restarted",
            f"{STOPPED} will be paused (SIGSTOP) just before it commits, and resumed after its lease has "
            "expired",
        ],
        cluster=Cluster(members),
        faults=FAULTS,
        rounds=[[("client", RunJob(spec))] for spec in specs],
        mounts=shown,
        limit=LIMIT + total // 100_000,
        progress=JobsProgress(specs, shown, workspace / "store"),
        judge=lambda run: judged(run, specs, shown),
        keep=lambda run: keep(run, specs, workspace),
    )


# -- progress ---------------------------------------------------------------------------------------------------------


class JobProgress:
    """The progress of one job."""

    def __init__(self, maps: int, reduces: int) -> None:
        self.tasks = {"map": maps, "reduce": reduces}
        self.running: set[tuple[str, Any]] = set()
        """The worker and the attempt of each running attempt."""
        self.done: dict[str, set[int]] = {"map": set(), "reduce": set()}
        self.again = 0
        """The number of attempts that started after another attempt of the same task."""
        self.begun: set[tuple[str, int]] = set()
        self.read = self.shuffled = self.written = 0

    def line(self, name: str) -> str:
        counts = [
            f"{phase} {len(self.done[phase])}/{total}"
            + (f" +{running}" if (running := self._running(phase)) else "")
            for phase, total in self.tasks.items()
        ]
        sizes = [f"{size / 1e6:.1f}" for size in (self.read, self.shuffled, self.written)]
        again = f"  {self.again} rerun" if self.again else ""
        return (
            f"{name:<6} {counts[0]:<13} {counts[1]:<13} "
            f"MB: {sizes[0]} read, {sizes[1]} moved, {sizes[2]} out{again}"
        )

    def _running(self, phase: str) -> int:
        return sum(attempt.phase == phase for _, attempt in self.running)


class JobsProgress:
    """The progress of all jobs, derived from the events that the processes log."""

    def __init__(self, specs: Sequence[JobSpec], files: Mapping[str, Path], store: Path) -> None:
        self.store = FolderStore(store)
        self.jobs = {}
        for spec in specs:
            maps = sum(-(-files[key].stat().st_size // spec.split_size) for key in spec.inputs)
            self.jobs[spec.name] = JobProgress(maps, spec.reduces)

    def see(self, line: Line) -> None:
        """Update the progress with one logged event."""
        if line.kind == Kind.DELIVER:
            self._see_piece(line.what)
        elif line.kind in (Kind.CRASH, Kind.START):
            for job in self.jobs.values():
                job.running = {(w, a) for w, a in job.running if w != line.node}
        elif line.kind == Kind.STORE:
            self._see_output(*as_event(line).what)
        elif line.kind == Kind.JOB:
            self._begun(line.node, as_event(line).what)
        elif line.kind == Kind.JOB_END:
            self._ended(line.node, *as_event(line).what)

    def lines(self) -> list[str]:
        return [job.line(name) for name, job in self.jobs.items()]

    def _see_piece(self, what: dict[str, str]) -> None:
        """Add the size of a ``Piece`` message to its job's shuffled bytes, without decoding the message."""
        if what.get("$blob", "").endswith(":Piece"):
            for name, job in self.jobs.items():
                if job.tasks["reduce"] > len(job.done["reduce"]) or name == list(self.jobs)[-1]:
                    job.shuffled += len(what["bytes"]) * 3 // 4
                    return

    def _see_output(self, verb: str, key: str, worked: bool) -> None:
        """Add the size of a newly committed output to its job's written bytes."""
        _, _, rest = key.partition("out/")
        name, _, part = rest.partition("/")
        if verb == "rename" and worked and part.startswith("part-"):
            self.jobs[name].written += self.store.size(key)

    def _begun(self, worker: str, job: object) -> None:
        if not isinstance(job, MapAttempt | ReduceAttempt):
            return
        attempt = job.order.attempt if isinstance(job, MapAttempt) else job.attempt
        progress = self.jobs[attempt.job]
        progress.running.add((worker, attempt))
        task = (attempt.phase, attempt.task)
        progress.again += task in progress.begun
        progress.begun.add(task)

    def _ended(self, worker: str, job: object, outcome: Any) -> None:
        if not isinstance(job, MapAttempt | ReduceAttempt):
            return
        attempt = job.order.attempt if isinstance(job, MapAttempt) else job.attempt
        progress = self.jobs[attempt.job]
        progress.running.discard((worker, attempt))
        if isinstance(outcome, Finished):
            progress.done[attempt.phase].add(attempt.task)
            if isinstance(job, MapAttempt):
                progress.read += job.order.split.length


# -- checks -----------------------------------------------------------------------------------------------------------


def alone(spec: JobSpec, files: Mapping[str, Path], batch: int = 1 << 20) -> Answer:
    """Return the outputs and counters of a sequential run, like given/sequential.py but in bounded memory."""
    app = find(spec.app)(spec.params, Random(0))
    counters: Counter[str] = Counter(records=0, skipped=0)
    groups: dict[bytes, list[Any]] = {}
    for key in spec.inputs:
        with files[key].open("rb") as file:
            while lines := file.readlines(batch):
                counters["records"] += len(lines)
                _fold(groups, app.map_batch([line.removesuffix(b"\n") for line in lines], key))
                if app.combines:
                    _shorten(app, groups)
    counters.update(app.counters)
    parts = partitions(app, sorted(groups), spec.reduces)
    texts = (reduced(app, [(key, groups[key]) for key in part]) for part in parts)
    return Answer(tuple(texts), dict(counters))


def _fold(groups: dict[bytes, list[Any]], pairs: Iterable[tuple[bytes, Any]]) -> None:
    for key, value in pairs:
        groups.setdefault(key, []).append(value)


def _shorten(app: Any, groups: dict[bytes, list[Any]]) -> None:
    for key, values in groups.items():
        if len(values) > 64:
            groups[key] = app.combine(key, values)


def judged(run: Run, specs: Sequence[JobSpec], files: Mapping[str, Path]) -> list[Judged]:
    """Check the promises that apply to a live run.

    Raise ``HarnessBug`` if a job is missing from the trace, because the judges would then pass without checking
    it.
    """
    if {job.spec.name for job in jobs(run)} != {spec.name for spec in specs}:
        raise HarnessBug("The trace of the live run does not contain the jobs that were submitted.")
    run.notes["answers"] = {spec.name: alone(spec, files) for spec in specs}
    return [Judged(_promise(code), judge(run)) for code, judge in JUDGES.items()]


def every_job_ended(run: Run) -> Verdict:
    """Check that every job finished successfully (MR-L1). There is no time limit, because real machines vary in
    speed.
    """
    for job in jobs(run):
        if not job.is_ok:
            return broken(
                f"Job {job.spec.name!r} did not finish successfully.",
                job.entry.call,
                got=job.entry.outcome,
            )
    return kept()


JUDGES: Final = {
    "MR-L1": every_job_ended,
    "MR-S1": outputs.equals_sequential_run,
    "MR-S2": commits.whole_or_absent,
    "MR-S3": commits.one_attempt_counts,
    "MR-S5": reexecution.done_stays_done,
    "MR-S6": outputs.in_order_and_in_place,
    "MR-S7": work.counters_of_accepted,
    "MR-S8": commits.one_master_ends_the_job,
}


def _promise(code: str) -> Promise:
    return next(p for part in LAB.parts for p in part.promises if p.code == code)


# -- results ----------------------------------------------------------------------------------------------------------


def keep(run: Run, specs: Sequence[JobSpec], workspace: Path) -> list[str]:
    """Copy the outputs to the workspace's ``output`` directory, and return one summary line per job."""
    lines = []
    for spec in specs:
        folder = workspace / "output" / spec.name
        folder.mkdir(parents=True, exist_ok=True)
        size = 0
        for part in range(spec.reduces):
            if (text := run.store.get(part_key(spec.name, part))) is not None:
                size += (folder / f"part-{part:05}").write_bytes(text)
        lines.append(f"{os.path.relpath(folder)}/part-*  ({size / 1e6:.1f} MB)")
    return lines
