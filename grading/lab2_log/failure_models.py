"""The failure model of each part of lab 2."""

from distlab.core import MS, SECOND
from distlab.faults import At, Crash, FailSync, FillDisk, JumpClock, Rot
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    Allowance,
    Calls,
    Condition,
    FailureModel,
    clock_jumps,
    crashes,
    failed_reads,
    failed_syncs,
    full_disks,
    pauses,
    rot,
    slow_disks,
    slow_nodes,
)
from distlab.grade.scenario import Scenario


def _flips_are_in_old_records(scenario: Scenario) -> bool:
    """The role ``keeper`` is vacant whenever a flip would strike anything else."""
    flips = [(f.when, f.do.node) for f in scenario.plan.faults if isinstance(f.do, Rot)]
    return all(isinstance(when, At) and node == "@keeper" for when, node in flips)


def _values_differ_in_each_partition(scenario: Scenario) -> bool:
    values = [(c.client, value) for c in scenario.calls for value in c.arguments.get("values", ())]
    return len({*values}) == len(values)


def _clocks_order_incarnations(scenario: Scenario) -> bool:
    actions = [fault.do for fault in scenario.plan.faults]
    jumped = {a.node for a in actions if isinstance(a, JumpClock) and not 0 <= a.by <= 5 * SECOND}
    restarted = {a.node for a in actions if isinstance(a, Crash | FailSync | FillDisk)}
    restarted |= {call.client for call in scenario.calls if call.operation == "ShutDown"}
    brokers = {node for node in jumped if node.startswith("b")}
    return not brokers or restarted.isdisjoint({*brokers, "@leader", "@follower"})


_RECORDS = Calls("Append", fresh="values", may_repeat=True)

STORAGE = FailureModel(
    *UNRELIABLE_NETWORK,
    crashes("broker"),
    pauses("broker"),
    slow_disks("broker"),
    full_disks("broker"),
    failed_syncs("broker"),
    failed_reads("broker"),
    rot("broker"),
    calls=[_RECORDS, Calls("Read LookUp")],
    conditions=[
        Condition(
            "A bit flips only in the records of a batch below the recovery point.",
            _flips_are_in_old_records,
        )
    ],
)


def _of_servers(nodes: str) -> tuple[Allowance, ...]:
    return (
        *UNRELIABLE_NETWORK,
        crashes(nodes),
        pauses(nodes),
        clock_jumps(nodes),
        full_disks(nodes),
        failed_syncs(nodes),
    )


REPLICATION = FailureModel(
    *_of_servers("b*"), calls=[Calls("Append", fresh="values"), Calls("Poll Rotate")], sync=10 * MS
)

QUORUM = FailureModel(
    *_of_servers("s*"),
    slow_nodes("s*"),
    slow_disks("s*"),
    calls=[Calls("Put Append Cas", fresh="value new", may_repeat=True), Calls("Get")],
    latency=40 * MS,
    script="play",
    ends_by=70 * SECOND,
    expectations="idle pace steady",
)

CONTROLLER = FailureModel(
    *_of_servers("b* k*"),
    slow_disks("b* k*"),
    calls=[_RECORDS, Calls("Poll ShutDown ElectPreferred")],
    conditions=[
        Condition(
            "The clock of a broker that restarts jumps only forward, and by at most 5 s.",
            _clocks_order_incarnations,
        ),
        Condition(
            "The records of a partition have different values.", _values_differ_in_each_partition
        ),
    ],
    expectations="able calm untouched",
    latency=20 * MS,
    sync=10 * MS,
)

PRODUCER = FailureModel(
    *UNRELIABLE_NETWORK,
    crashes("b* p*"),
    pauses("b* p*"),
    slow_nodes("b*"),
    full_disks("b*"),
    failed_syncs("b*"),
    calls=[Calls("Send", fresh="value"), Calls("Flush Rotate")],
    latency=25 * MS,
    sync=8 * MS,
)

GROUPS = FailureModel(
    *UNRELIABLE_NETWORK,
    crashes("k* m*"),
    pauses("k* m*"),
    calls=[Calls("Produce Stall ElectCoordinator")],
    expectations="fine",
)
