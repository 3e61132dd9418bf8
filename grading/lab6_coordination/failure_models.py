"""The failure model of each part of lab 6."""

from distlab.core import MS
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    Allowance,
    Calls,
    FailureModel,
    clock_jumps,
    crashes,
    failed_syncs,
    full_disks,
    pauses,
)


def _faults(nodes: str) -> tuple[Allowance, ...]:
    return (*UNRELIABLE_NETWORK, crashes(nodes), pauses(nodes), clock_jumps(nodes))


def _model(nodes: str, *calls: Calls, more: tuple[Allowance, ...] = ()) -> FailureModel:
    return FailureModel(*_faults(nodes), *more, calls=calls, latency=10 * MS)


_REQUESTS = "Create Delete Exists GetChildren GetData SetData Sync Move Leave Appoint"

SERVICE = _model("c* s*", Calls(_REQUESTS))
CHILDREN = _model("c* s* w*", Calls("Create Delete"))
LOCK = _model(
    "c* s* resource", Calls("Work"), more=(full_disks("resource"), failed_syncs("resource"))
)
ELECTION = _model("c* o* s* w*", Calls("Work"))
SIDECAR = _model("p* s*", Calls("Resign"))
QUEUE = _model("queue w*", Calls("Submit", fresh="item"))
GATHERING = FailureModel(*_faults("root"), calls=[Calls("Search", fresh="term")], sync=2 * MS)
ENDING = FailureModel(*UNRELIABLE_NETWORK, clock_jumps(), calls=[Calls("IsReady Serve")])
