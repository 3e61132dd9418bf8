"""Part 2F as real processes: two producers and three brokers over ZeroMQ, on a bad network, with a kill and a stop.

``make live LAB=2 PART=f``. b1 is killed (-9) in the act of writing, b2 is stopped and wakes up as a zombie. A proxy
loses and repeats messages. What counts is what was reported, and what is in the logs in the end.
"""

from __future__ import annotations

from typing import Any, Final

from msgspec import structs

from distlab.core import MS, SECOND, Address, Operation
from distlab.core.cluster import Cluster, Member
from distlab.faults import Noise
from distlab.grade.live import LiveStage, judged_by, killed, patient, stopped
from distlab.grade.live_progress import Operations, sends
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.live import Line
from grading.lab2_log.producer import PART
from grading.lab2_log.producer import cluster as simulated
from grading.lab2_log.producer.fakes import Registry
from labs.lab2_log.brokers import Alive
from labs.lab2_log.producing import Flush, Send

ROUNDS: Final = 30
SENDS: Final = 8
FAULTS: Final = (
    killed("b1", "sync", "orders-0/", 20, 1_200 * MS),
    stopped("b2", "sync", "orders-1/", 40, 900 * MS),
)
NOISE = Noise(seed=1, delay=(1 * MS, 6 * MS), loss=0.05, duplicate=0.08)
SHAPE: Final[dict[str, Any]] = {
    "brokers": 3,
    "partitions": 2,
    "producer": {
        "linger": 15,
        "batch_size": 150,
        "request_timeout": 500,
        "delivery_timeout": 20_000,
        "metadata_retry": 150,
    },
}
JUDGED: Final = ("PR-S1", "PR-S2", "PR-S3", "PR-S4")
"""The others promise times, which a busy machine need not keep."""


class PatientRegistry(Registry):
    """The controller, with patience for a busy machine, where living brokers are silent for long.

    A broker that was taken for dead and is heard again in the same life may be silent twice as long from then on (the
    failure detector of Chandra and Toueg, 1996). So leaders stop changing.
    """

    allowed: dict[str, int]
    """Broker -> how long it may be silent."""

    def on_start(self) -> None:
        self.allowed = dict.fromkeys(self.config.brokers, self.config.dead_after)
        super().on_start()

    def lives_on(self, broker: str) -> bool:
        return self.now() - self.last[broker] <= self.allowed[broker]

    def on_alive(self, word: Alive, sender: Address) -> None:
        if self.lives.get(sender) == word.life and not self.lives_on(sender):
            self.allowed[sender] *= 2
        super().on_alive(word, sender)


def patient_cluster(solution: Solution) -> Cluster:
    """The simulator's cluster, with time for slow answers: the controller alone decides who is out of sync."""
    there = simulated.stage(solution, Scenario(shape=SHAPE)).cluster.members
    members: dict[str, Member] = {str(name): member for name, member in there.items()}
    members["controller"] = structs.replace(members["controller"], program=PatientRegistry)
    return patient(Cluster(members), lag_time=10 * SECOND, retry=600 * MS)


def stage(solution: Solution) -> LiveStage:
    """Two producers, again and again; at the end of each round they flush."""
    rounds = [round_of(number) for number in range(ROUNDS)]
    return LiveStage(
        about=[
            f"two producers send {ROUNDS * SENDS} records to two partitions on three brokers",
        ],
        dangers=[
            "b1 will be killed (SIGKILL) during a write, and b2 will be paused (SIGSTOP)",
        ],
        cluster=patient_cluster(solution),
        faults=FAULTS,
        noise=NOISE,
        rounds=rounds,
        progress=Batches(rounds),
        judge=judged_by(PART.promises, JUDGED),
        shape=SHAPE,
    )


def round_of(number: int) -> list[tuple[str, Operation]]:
    """What is asked for at once: records with and without keys, and a flush behind them."""
    asked: list[tuple[str, Operation]] = []
    for n in range(SENDS):
        key = f"k{n % 3}" if n % 2 else None
        asked.append(("p2" if n % 4 == 3 else "p1", Send(f"{number}.{n}", key)))
    return [*asked, ("p1", Flush())]


class Batches(Operations):
    """And how many batches were sent."""

    batches = 0

    def see(self, line: Line) -> None:
        """Something happened."""
        super().see(line)
        self.batches += sends(line, "Produce")

    def lines(self) -> list[str]:
        return [self.ended(), f"batches sent {self.batches}  messages lost {self.lost}"]
