"""Lab 0 as real processes: part 0B's clients and servers over ZeroMQ, on a bad network, with a kill and a stop.

``make live LAB=0``. A proxy between the nodes loses and repeats messages; one server is killed (-9) in the act of
writing, the other one is stopped and wakes up with stale beliefs. What counts is what the accounts say in the end.
"""

from __future__ import annotations

from typing import Final

from distlab.core import MS
from distlab.faults import Noise
from distlab.grade.live import LiveStage, judged_by, killed, stopped
from distlab.grade.live_progress import Operations, sends
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.live import Line
from grading.lab0_rpc import LAB
from grading.lab0_rpc.calls.cluster import cluster
from labs.lab0_rpc.protocol import Add

ROUNDS, CLIENTS, SERVERS = 12, 2, 2
ACCOUNTS: Final = "abcd"
FAULTS: Final = (
    # Right before its third write is safe: nobody was told of it yet, but it stands in the file.
    killed("s0", "sync", "", 4, 600 * MS),
    stopped("s1", "sync", "", 4, 800 * MS),
)
NOISE = Noise(seed=1, delay=(1 * MS, 10 * MS), loss=0.15, duplicate=0.15)
JUDGED: Final = ("RPC-S3", "RPC-S4", "RPC-S5", "RPC-C1")
"""The others promise times, which a busy machine need not keep."""


def stage(solution: Solution) -> LiveStage:
    """Two clients add to four accounts on two servers, again and again."""
    shape = {"clients": CLIENTS, "servers": SERVERS, "window": 8}
    rounds = [
        [(f"c{n}", Add(ACCOUNTS[(turn + n) % len(ACCOUNTS)], 10**turn)) for n in range(CLIENTS)]
        for turn in range(ROUNDS)
    ]
    return LiveStage(
        about=[
            f"{CLIENTS} clients make {CLIENTS * ROUNDS} deposits in total, to {len(ACCOUNTS)} accounts on "
            f"{SERVERS} servers",
        ],
        dangers=[
            "s0 will be killed (SIGKILL) during a write, and s1 will be paused (SIGSTOP)",
        ],
        cluster=cluster(solution, Scenario(shape=shape)).cluster,
        faults=FAULTS,
        noise=NOISE,
        rounds=rounds,
        progress=Attempts(rounds),
        judge=judged_by(LAB.part("B").promises, JUDGED),
        shape=shape,
    )


class Attempts(Operations):
    """And how often clients asked."""

    calls = 0

    def see(self, line: Line) -> None:
        """Something happened."""
        super().see(line)
        self.calls += sends(line, "Call") and line.node.startswith("c")

    def lines(self) -> list[str]:
        return [self.ended(), f"attempts {self.calls}  messages lost {self.lost}"]
