"""The narrators of lab 6, which explain failures with sessions, znodes, watches, locks and leases."""

from grading.lab6_coordination.narrators.patterns import Pod, ScatterGather, WorkQueue
from grading.lab6_coordination.narrators.recipes import Leases, Recipes
from grading.lab6_coordination.narrators.service import Service

NARRATORS = {
    **dict.fromkeys(("A2", "B", "C1"), Service),
    **dict.fromkeys(("C2", "D1", "D2"), Recipes),
    "E1": Leases,
    "E2": WorkQueue,
    "E3": ScatterGather,
    "E4": Pod,
}
