"""The failure model of each part of lab 9."""

from distlab.core import MS
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    Calls,
    FailureModel,
    crashes,
    killed_jobs,
    pauses,
    slow_nodes,
)

NODES = "g* root* c*"
_FAULTS = (*UNRELIABLE_NETWORK, crashes(NODES), pauses(NODES), killed_jobs("g*"), slow_nodes("g*"))

MERGING = FailureModel(*_FAULTS, calls=[Calls("RequestMajorMerge")], latency=5 * MS)
STORE = FailureModel(
    *_FAULTS,
    calls=[
        Calls("Put Append", fresh="value", may_repeat=True),
        Calls("Get Delete Move StartMajorMerge"),
    ],
    expectations="unaffected",
    latency=10 * MS,
)


def _operations(nodes: str, *calls: Calls) -> FailureModel:
    return FailureModel(
        *UNRELIABLE_NETWORK, crashes(nodes), pauses(nodes), calls=calls, latency=60 * MS
    )


DRAIN = _operations("drainer", Calls("FailMachine"))
WEIGHTS = _operations("publisher gw*", Calls("Idle"))
