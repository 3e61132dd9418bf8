"""The failure model of each part of lab 13."""

from distlab.core import MS
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    Allowance,
    Calls,
    FailureModel,
    crashes,
    pauses,
    slow_disks,
    splits,
    stalls,
)


def _model(
    servers: str, *calls: Calls, paused: str = "", more: tuple[Allowance, ...] = ()
) -> FailureModel:
    faults = (
        *UNRELIABLE_NETWORK,
        crashes(servers),
        pauses(f"{servers} {paused}"),
        slow_disks(servers),
    )
    return FailureModel(*faults, *more, calls=calls, latency=5 * MS)


REPLICATION = _model(
    "s*", Calls("Append", fresh="value"), Calls("Get"), more=(stalls("s*"), splits("s*"))
)
CAUSALITY = _model("r*", Calls("Put", fresh="value"), Calls("Get"))
COMPACTION = _model("s*", Calls("Swap", fresh="value", may_repeat=True))
SHARDING = _model("g*", Calls("Swap", fresh="value", may_repeat=True), paused="log-*")
