"""The failure model of each part of lab 4."""

from distlab.core import MS
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    Calls,
    FailureModel,
    clock_jumps,
    crashes,
    failed_syncs,
    full_disks,
    pauses,
    slow_disks,
    slow_nodes,
)

EXPECTATIONS = "cost dead fine free in_vain patient prompt"


def _model(nodes: str, *calls: Calls, latency: int = 30 * MS) -> FailureModel:
    kinds = (crashes, pauses, slow_nodes, clock_jumps, slow_disks, full_disks, failed_syncs)
    return FailureModel(
        *UNRELIABLE_NETWORK,
        *(kind(nodes) for kind in kinds),
        calls=calls,
        latency=latency,
        expectations=EXPECTATIONS,
    )


TWO_PHASE = _model("tm* rm*", Calls("Transact"))
GATEWAYS = _model("tm* rm* detector", Calls("Transact Interfere"))
TCC = _model("manager bank-*", Calls("Transfer Look"))
SAGA = _model("* !client", Calls("Book"))
OUTBOX = _model("*", Calls("Order", fresh="value"))
MESSAGES = _model("*", Calls("Sell", fresh="id"))
XTS = _model("*", Calls("Pay SetPeak"))
LOG = _model("* !log !reader", Calls("Elect"), latency=40 * MS)
