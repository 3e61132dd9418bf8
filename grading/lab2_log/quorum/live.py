"""Runs part 2D as real processes (``make live LAB=2``): three servers and two clients on a lossy ZeroMQ network.

Two servers are killed with SIGKILL during a write, one after the other. The third is paused and resumes with
stale state. One of the three is probably the leader when its fault occurs. Clients write, append and read
throughout. The judges check the clients' results, the messages between servers and the servers' final states.
"""

from __future__ import annotations

from typing import Final

from distlab.core import MS, Address, Operation
from distlab.core.cluster import Cluster, Member
from distlab.faults import Noise
from distlab.grade.live import LiveStage, judged_by, killed, stopped
from distlab.grade.live_progress import Operations, sends
from distlab.grade.solution import Solution
from distlab.live import Line
from grading.lab2_log import quorum
from labs.lab2_log.kv_client import KvClient
from labs.lab2_log.quorum import Append, Cas, ClientConfig, Get, Put, ServerConfig

ROUNDS: Final = 40
SERVERS: Final = (Address("s1"), Address("s2"), Address("s3"))
CLIENTS: Final = ("c1", "c2")
FAULTS: Final = (
    killed("s1", "sync", "", 12, 700 * MS),
    stopped("s2", "sync", "", 24, 900 * MS),
    killed("s3", "sync", "", 36, 700 * MS),
)
NOISE = Noise(seed=1, delay=(1 * MS, 6 * MS), loss=0.05, duplicate=0.1)
JUDGED: Final = ("RF-S1", "RF-S6", "RF-S4", "RF-S3", "RF-S5", "RF-S7", "RF-C1", "RF-C2")
"""The promises that a live run checks. Promises with deadlines are left out, because a busy machine may miss them."""
PROMISES: Final = [promise for part in quorum.PARTS for promise in part.promises]
SNAPSHOT_AFTER: Final = 20


def stage(solution: Solution) -> LiveStage:
    """Build the live cluster, in which two clients repeatedly send commands to three servers."""
    # Real processes on a busy machine are slower than simulated nodes, so the election timeouts are three times as
    # long.
    config = ServerConfig(
        SERVERS,
        heartbeat=100 * MS,
        election=(450 * MS, 900 * MS),
        snapshot_after=SNAPSHOT_AFTER,
    )
    program = solution.module("raft").Raft
    members: dict[str, Member] = {s: Member(program, config, "server") for s in SERVERS}
    clients = ClientConfig(SERVERS, retry=300 * MS, patience=30_000 * MS)
    members |= {name: Member(KvClient, clients, "client") for name in CLIENTS}
    rounds = [_round(number) for number in range(ROUNDS)]
    return LiveStage(
        about=[
            f"{len(CLIENTS)} clients run {sum(map(len, rounds))} writes, appends and reads against "
            f"{len(SERVERS)} servers",
        ],
        dangers=[
            "s1 and s3 will be killed (SIGKILL) during a disk write, and s2 will be paused (SIGSTOP)",
        ],
        cluster=Cluster(members),
        faults=FAULTS,
        noise=NOISE,
        rounds=rounds,
        progress=Terms(rounds),
        judge=judged_by(PROMISES, JUDGED),
        shape={"snapshot_after": SNAPSHOT_AFTER, "live": True},
    )


def _round(number: int) -> list[tuple[str, Operation]]:
    """Return one round of concurrent operations, in which both clients write and read."""
    one, other = CLIENTS[number % 2], CLIENTS[(number + 1) % 2]
    asked: list[tuple[str, Operation]] = [
        (one, Put("r1", f"v{number}")),
        (other, Append("l1", f"a{number} ")),
    ]
    if number % 3 == 0:
        asked.append((other, Cas("r1", f"v{number - 1}" if number else None, f"w{number}")))
    return [*asked, (one, Get("l1")), (other, Get("r1"))]


class Terms(Operations):
    """The live status display, extended with the current leader and the number of leaders so far."""

    leader = ""
    changes = 0

    def see(self, line: Line) -> None:
        """Update the display's counters with one event of the run."""
        super().see(line)
        if sends(line, "AppendEntries"):
            self.changes += line.node != self.leader
            self.leader = line.node

    def lines(self) -> list[str]:
        leads = f"leader {self.leader or 'none'}  leaders so far {self.changes}"
        return [self.ended(), f"{leads}  messages lost {self.lost}"]
