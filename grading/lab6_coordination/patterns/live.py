"""Part 6E2 as real processes: a queue and three workers on a bad network, with poison, kills and a stop."""

from __future__ import annotations

from distlab.core import MS, Address, Operation
from distlab.core.cluster import Cluster, Member
from distlab.grade.live import LOSSY, LiveStage, judged_by, killed, stopped
from distlab.grade.live_progress import sends
from distlab.grade.solution import Solution
from distlab.live import Line
from grading.lab6_coordination.patterns import QUEUEING
from grading.lab6_coordination.patterns.fakes import Await, Producer, Receiver, Submit
from labs.lab6_coordination.items import QueueConfig

ITEMS = [f"{'poison' if n in (7, 33) else 'item'}{n}" for n in range(60)]
JUDGED = ("PT-S5", "PT-L4", "PT-L1")
"""The others promise times, which a busy machine need not keep."""


def stage(solution: Solution) -> LiveStage:
    """All items are submitted; the run ends when each has had its effect, or is a dead letter."""
    config = QueueConfig(dead_letters=Address("sink"), lease=1_000 * MS, retry=200 * MS)
    module = solution.module("work_queue")
    worker = Member(module.Worker, config, "worker", restart_after=200 * MS)
    members = {
        "producer": Member(Producer, config),
        "queue": Member(module.Queue, config, "queue"),
        **dict.fromkeys(("w1", "w2", "w3"), worker),
        "sink": Member(Receiver),
    }
    rounds: list[list[tuple[str, Operation]]] = [[("producer", Submit(item))] for item in ITEMS]
    return LiveStage(
        about=[
            f"3 workers process {len(ITEMS)} items from a queue; two poison items crash their workers"
        ],
        dangers=[
            "the queue and w1 will be killed (SIGKILL), and w2 will be paused (SIGSTOP) while it holds an "
            "item"
        ],
        cluster=Cluster(members),
        faults=(
            killed("queue", "sync", "", 60, 500 * MS),
            killed("w1", "send", "Done", 2, 500 * MS),
            stopped("w2", "send", "Apply", 2, 1_500 * MS),
        ),
        noise=LOSSY,
        rounds=[*rounds, [("sink", Await(len(ITEMS)))]],
        progress=Attempts(),
        judge=judged_by(QUEUEING.promises, JUDGED),
    )


class Attempts:
    """Progress: what the queue has handed out, and what has come back."""

    leased = done = 0

    def see(self, line: Line) -> None:
        self.leased += sends(line, "Leased")
        self.done += sends(line, "Done")

    def lines(self) -> list[str]:
        return [f"items {len(ITEMS)}  leases {self.leased}  done {self.done}"]
