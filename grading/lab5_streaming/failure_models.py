"""The failure model of each part of lab 5."""

from distlab.core import MS, SECOND
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    WHILE_SESSIONS_LAST,
    Calls,
    Condition,
    FailureModel,
    clock_jumps,
    crashes,
    cuts,
    delays,
    duplicates,
    losses,
    pauses,
    session_delays,
    slow_nodes,
)

TASKS = "* !console"
_SLOWNESS = (session_delays(), cuts(), pauses(TASKS), slow_nodes(TASKS))
_CHECKPOINTS_CAN_COMPLETE = Condition(
    "Without faults, a checkpoint's timeout exceeds the time for six messages.",
    lambda scenario: scenario.shape["timeout"] * MS > 6 * scenario.noise.delay[1],
)

CHANNELS = FailureModel(*_SLOWNESS, clock_jumps(TASKS), ends_by=WHILE_SESSIONS_LAST)
STATE = FailureModel(*_SLOWNESS, ends_by=WHILE_SESSIONS_LAST)
ACKING = FailureModel(
    *UNRELIABLE_NETWORK,
    crashes("bolt-* acker-*"),
    pauses(TASKS),
    slow_nodes(TASKS),
    clock_jumps(TASKS),
    calls=[Calls("Emit", fresh="message")],
)
CHECKPOINTS = FailureModel(
    *_SLOWNESS, crashes(TASKS), clock_jumps("coordinator"), conditions=[_CHECKPOINTS_CAN_COMPLETE]
)
END_TO_END = FailureModel(
    *(kind("chain-*") for kind in (losses, duplicates, delays)),
    crashes("chain-*"),
    latency=5 * MS,
    ends_by=20 * SECOND,
)
