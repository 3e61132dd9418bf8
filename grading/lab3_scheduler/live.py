"""Runs lab 1's MapReduce jobs on a cluster of real processes, while killing an RM, an NM and an AM in turn.

Start it with ``make live LAB=3 INPUT=directory``. Two jobs read the same files. Each job has its own AM and
queue, and one queue has twice the weight of the other. The map and reduce tasks run in containers on three NMs,
and each container is a process with its own resource limits.

Lab 1's judges compare the output with that of a sequential run. The cluster's behavior is checked as in the
simulator.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from msgspec import structs

from distlab.check import History, Verdict, broken, kept
from distlab.core import MS, SECOND, Address, Finished, Operation
from distlab.core.cluster import Cluster, Member
from distlab.faults import Crash, Doing, Fault, KillJob, Noise, Survival
from distlab.grade.lab import Run
from distlab.grade.live import LIMIT, Judged, LiveStage, killed, stopped
from distlab.grade.live_progress import sends
from distlab.grade.runs.earlier_labs import load_beside
from distlab.grade.solution import Solution
from distlab.live import Line, as_event, from_plain
from distlab.trace import Kind
from grading.lab3_scheduler import LAB
from grading.lab3_scheduler.containers.facts import facts
from grading.lab3_scheduler.containers.judges import words
from labs.lab3_scheduler.cluster import Books, Lease, ManagerConfig, NodeConfig, RunApp
from labs.lab3_scheduler.scheduling import Queue, Resources

KEY: Final = b"cluster key"
QUEUES: Final = (Queue("root"), Queue("search", "root", weight=2), Queue("reports", "root"))
QUEUE_OF: Final = {"words": "search", "index": "reports"}
"""The queue of each job."""
REDUCES: Final = 6
MAPS: Final = 24
"""The approximate number of map tasks per job."""

CONTAINER: Final = Resources(768, 1)
"""The resources of each task. A task's process fails if it needs more memory."""
MACHINE: Final = CONTAINER.times(3)
NODES: Final = ("node-1", "node-2", "node-3")
RMS: Final = ("rm-1", "rm-2")

LEASE: Final = 1_500 * MS
BEAT: Final = 100 * MS
FAULTS: Final = (
    killed("node-1", "job", "RunContainer", 4, LEASE),
    Fault(Doing("node-2", "job", "RunContainer", 5), Crash("rm-1", 3 * SECOND, Survival.ALL)),
    killed("am-2", "send", "StartContainer", 12, SECOND),
    Fault(Doing("node-3", "job", "RunContainer", 6), KillJob("node-3")),
    stopped("node-2", "job", "RunContainer", 9, 2 * LEASE),
)
NOISE: Final = Noise(seed=1, delay=(1 * MS, 3 * MS), loss=0.02, duplicate=0.02)
JUDGED: Final = ("SC-S1", "SC-S2", "SC-S4", "SC-S7", "SC-L2", "SC-C1")
"""The promises that this live run checks.

The others depend on timing, which is unreliable on a busy machine, or on labels and preferred nodes, which only
``PART=a`` uses.
"""


def stage(solution: Solution, folder: Path | None, workspace: Path) -> LiveStage:
    """Return a live run of two jobs over all files under ``folder``, which defaults to Python's standard library."""
    missing = load_beside("lab1_mapreduce", solution.name)
    from grading.lab1_mapreduce import live as files  # This import needs lab 1 to be loaded.
    from grading.lab1_mapreduce.shared import corpus
    from labs.lab1_mapreduce.protocol import JobSpec, RunJob

    shown, total, about = corpus.pack(folder, workspace)
    split = max(1, min(total // MAPS, files.LARGEST_SPLIT))
    specs = [JobSpec(name, app, tuple(shown), REDUCES, split) for name, app in files.JOBS.items()]
    masters = {f"am-{n + 1}": spec for n, spec in enumerate(specs)}
    asked: list[tuple[str, Operation]] = [(am, RunJob(spec)) for am, spec in masters.items()]
    parts = ", ".join(part.code for part in missing)
    return LiveStage(
        about=[
            f"two jobs from lab 1 read {folder or 'the Python library'} on "
            f"{len(NODES)} machines with room for three containers each",
            *about,
            *(
                [f"the reference solution replaces these unwritten parts of lab 1: {parts}"]
                if missing
                else []
            ),
        ],
        dangers=[
            "node-1 and its containers, the active RM, and one job's AM will be killed (SIGKILL) and "
            "restarted",
            "node-2 will be paused (SIGSTOP) for longer than its lease",
            "a single container on node-3 will be killed",
        ],
        cluster=Cluster(_cast(solution, masters)),
        faults=FAULTS,
        noise=NOISE,
        rounds=[asked],
        is_insistent=True,
        mounts=shown,
        limit=LIMIT + total // 100_000,
        progress=Containers(specs),
        table=leader,
        judge=lambda run: judged(run, specs, shown),
        keep=lambda run: files.keep(run, specs, workspace),
    )


def _cast(solution: Solution, masters: Mapping[str, Any]) -> dict[str, Member]:
    manager = solution.module("sharing_manager").SharingManager
    node = solution.module("node_manager").NodeManager
    jobs = solution.module("job_master")
    first, *others = RMS
    cast = {}
    for number, rm in enumerate(RMS):
        config = ManagerConfig(
            KEY,
            QUEUES,
            node_lease=LEASE,
            unused_lease=2 * LEASE,
            peers=tuple(peer for peer in RMS if peer != rm),
            watch=BEAT,
            election=LEASE + 5 * number * BEAT,
            recovery=LEASE,
        )
        cast[rm] = Member(manager, config, "manager")
    for name in NODES:
        told = NodeConfig(first, KEY, MACHINE, heartbeat=BEAT, standby=tuple(others))
        cast[name] = Member(node, told, "node")
    for am, spec in masters.items():
        queue = QUEUE_OF[spec.name]
        config = jobs.JobMasterConfig(first, BEAT, tuple(others), queue=queue, container=CONTAINER)
        cast[am] = Member(jobs.JobMaster, config, "master")
    return cast


# -- Progress display --------------------------------------------------------------------------------------------


def leader(probes: Mapping[Address, Any]) -> list[str]:
    """Return a status line that names the active RM."""
    led = {probe.epoch: rm for rm, probe in probes.items() if isinstance(probe, Books)}
    epoch = max(led, default=0)
    return [f"{led[epoch]} is the active RM, in epoch {epoch}" if epoch else "no RM is active"]


class Containers:
    """Tracks each job's running containers and its share of the cluster for the progress display."""

    def __init__(self, specs: Sequence[Any]) -> None:
        self.reduces = {spec.name: spec.reduces for spec in specs}
        self.maps: dict[str, int] = {}
        self.done: dict[str, set[tuple[str, ...]]] = {spec.name: set() for spec in specs}
        self.leases: dict[int, Lease] = {}
        """Maps each started container to its lease."""
        self.running: dict[str, set[int]] = {name: set() for name in NODES}
        """Maps each node to the running containers in its latest heartbeat."""
        self.ended = 0

    def see(self, line: Line) -> None:
        """Update the display's state with one trace event."""
        if line.kind == Kind.CRASH and line.node in self.running:
            self.running[line.node] = set()
        elif sends(line, "NodeHeartbeat"):
            self.running[line.node] = set(from_plain(line.what).running)
        elif line.kind == Kind.CALL:
            _, operation = from_plain(line.what)
            if isinstance(operation, RunApp) and ".map." in operation.spec.name:
                self.maps.setdefault(operation.spec.name.split(".")[0], len(operation.spec.tasks))
        elif line.kind == Kind.JOB:
            container = as_event(line).what
            self.leases[container.lease.container] = container.lease
            self.running[line.node].add(container.lease.container)
        elif line.kind == Kind.JOB_END:
            container, outcome = as_event(line).what
            self.ended += 1
            self.running[line.node].discard(container.lease.container)
            if isinstance(outcome, Finished):
                phase, job, task = container.task.command
                self.done[job].add((phase, task))

    def lines(self) -> list[str]:
        """Return one status line for each queue, and one line for all machines."""
        lines = ["queue     weight  share  containers  job"]
        everywhere = [n for here in self.running.values() for n in here if n in self.leases]
        for name, queue in QUEUE_OF.items():
            mine = sum(self.leases[number].app.split(".")[0] == name for number in everywhere)
            share = mine * CONTAINER.memory / (len(NODES) * MACHINE.memory)
            weight = next(each.weight for each in QUEUES if each.name == queue)
            done = self.done[name]
            maps, reduces = (sum(p == phase for p, _ in done) for phase in ("map", "reduce"))
            lines.append(
                f"{queue:<10}{weight:>6}{share:>7.0%}{mine:>12}  {name}: map {maps}/{self.maps.get(name, '?')}, "
                f"reduce {reduces}/{self.reduces[name]}"
            )
        here = "  ".join(f"{name} {len(running)}" for name, running in self.running.items())
        return [*lines, f"containers: {here}  started {len(self.leases)}, ended {self.ended}"]


# -- Verdicts ----------------------------------------------------------------------------------------------------


def judged(run: Run, specs: Sequence[Any], shown: Mapping[str, Path]) -> list[Judged]:
    """Return the verdicts for the cluster's promises and for lab 1's promises about the output."""
    from grading.lab1_mapreduce import LAB as LAB_1
    from grading.lab1_mapreduce import live as files
    from grading.lab1_mapreduce.jobs.judges import outputs

    run.notes["answers"] = {spec.name: files.alone(spec, shown) for spec in specs}
    run = structs.replace(run, history=without_the_dead(run))
    # Where both parts have a promise, 3E1's counts, because 3A's judge may assume one RM that never fails.
    promises = {each.code: each for each in (*LAB.part("A").promises, *LAB.part("E1").promises)}
    first = {promise.code: promise for part in LAB_1.parts for promise in part.promises}
    return [
        Judged(promises["SC-L1"], every_job_ended(run, specs)),
        *(
            Judged(promises[code], judge(run))
            for code in JUDGED
            if (judge := promises[code].judge) is not None
        ),
        Judged(first["MR-S1"], outputs.equals_sequential_run(run)),
        Judged(first["MR-S6"], outputs.in_order_and_in_place(run)),
    ]


def without_the_dead(run: Run) -> History:
    """Return the history without the operations that never completed because their AM crashed."""
    crashes = list(run.trace.of(Kind.CRASH))
    return History(
        entry
        for entry in run.history
        if entry.ended is not None
        or not any(crash.node == entry.client and crash.id > entry.call for crash in crashes)
    )


def every_job_ended(run: Run, specs: Sequence[Any]) -> Verdict:
    """Check SC-L1 without its deadline: every job succeeded, and so did each of the applications that it submitted."""
    from labs.lab1_mapreduce.protocol import RunJob

    done = {entry.operation.spec.name for entry in run.history.of_type(RunJob) if entry.is_ok}
    for spec in specs:
        if spec.name not in done:
            return broken(f"Job {spec.name!r} did not complete successfully.")
    for entry, app in facts(run).entries:
        if not entry.is_ok:
            return broken(
                f"Application {app.name!r} did not complete successfully.",
                entry.call,
                expected="success",
                got=words.outcome(entry.outcome) if entry.outcome is not None else "no result",
            )
    return kept()
