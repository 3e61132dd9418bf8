"""The narrators of lab 3, which explain failures in the terms of each protocol."""

from distlab.grade.narrator import Narrator
from grading.lab3_scheduler.narrators.managers import Attempts, Containers, Offers
from grading.lab3_scheduler.narrators.queues import FairShares, Gangs, Preemption

NARRATORS: dict[str, type[Narrator]] = {
    "A": Containers,
    "B": FairShares,
    "C": Preemption,
    "D": Gangs,
    "E1": Containers,
    "E2": Attempts,
    "F": Offers,
}
