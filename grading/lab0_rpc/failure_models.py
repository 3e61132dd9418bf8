"""The failure model of each part of lab 0."""

from distlab.core import MS, SECOND
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    Calls,
    FailureModel,
    bit_flips,
    clock_jumps,
    crashes,
    failed_syncs,
    full_disks,
    pauses,
)

NODES = "* !console"
_FAULTS = (
    *UNRELIABLE_NETWORK,
    pauses(NODES),
    clock_jumps(NODES),
    full_disks(NODES),
    failed_syncs(NODES),
)

FRAMES = FailureModel(
    *UNRELIABLE_NETWORK, bit_flips(), calls=[Calls("Ask")], latency=40 * MS, ends_by=8 * SECOND
)
CALLS = FailureModel(*_FAULTS, crashes(NODES), calls=[Calls("Add Tune")])
CLOCKS = FailureModel(*_FAULTS, calls=[Calls("Add")])
