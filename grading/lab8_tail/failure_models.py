"""The failure model of each part of lab 8."""

from distlab.core import MS, SECOND
from distlab.grade.failure_model import (
    Calls,
    FailureModel,
    clock_jumps,
    crashes,
    cuts,
    delays,
    losses,
)


def _model(nodes: str, calls: Calls, links: str = "*", latency: int = 8 * MS) -> FailureModel:
    network = (kind(links, links) for kind in (losses, delays, cuts))
    return FailureModel(
        *network,
        crashes(nodes),
        clock_jumps(nodes),
        calls=[calls],
        latency=latency,
        ends_by=15 * SECOND,
    )


HEDGING = _model("root leaf*", Calls("Searches", fresh="name"), latency=4 * MS)
QUEUES = _model("leaf*", Calls("Queries", fresh="name"), links="root leaf*", latency=3 * MS)
OVERLOAD = _model("front s*", Calls("Requests Stall", fresh="name"), links="front s*")
PARTITIONS = _model("balancer", Calls("SetLoad SetSlowdown FailCopies"), latency=MS)
CACHING = _model("controller", Calls("ReportRequests"), latency=80 * MS)
