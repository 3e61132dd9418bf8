"""The failure model of each part of lab 14. The client never retries, so its links never fail."""

from distlab.core import MS, SECOND
from distlab.grade.failure_model import (
    Allowance,
    FailureModel,
    crashes,
    cuts,
    delays,
    losses,
    pauses,
    permanent_crashes,
    stalls,
)


def _model(programs: str, *faults: Allowance) -> FailureModel:
    stall = stalls(programs, longest=50 * MS)
    return FailureModel(*faults, stall, latency=10 * MS, ends_by=15 * SECOND)


def _unreliable(nodes: str, peers: str) -> list[Allowance]:
    return [losses(nodes, peers), delays(nodes, peers), cuts(nodes, peers)]


TICKETS = _model(
    "kiosk* office", *_unreliable("kiosk*", "office"), crashes("kiosk*"), pauses("kiosk* office")
)
JOBS = _model(
    "broker",
    delays("broker", "worker*"),
    cuts("broker", "worker*"),
    crashes("worker*"),
    pauses("worker*"),
)
SCORES = _model("mirror", *_unreliable("mirror", "board"), crashes("mirror"), pauses("mirror"))
BIDS = _model("auction", *_unreliable("auction", "notary*"), crashes("notary*"), pauses("notary*"))
MAPREDUCE = _model(
    "coordinator worker*",
    losses("coordinator", "worker*"),
    delays("coordinator store", "worker*"),
    crashes("worker*"),
    permanent_crashes("worker1 worker2"),
    pauses("worker*"),
)
