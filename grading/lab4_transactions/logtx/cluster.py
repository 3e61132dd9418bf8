"""The cluster of parts 4F2 and 4F3: partitions, two transaction coordinators and their log, and applications.

Part 4F3 adds a consumer group, which stores offsets, and ``shape["processors"]`` stream processors.
"""

from __future__ import annotations

from collections import Counter

from distlab.core import MS, SECOND
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grade.stability import healed_at
from grading.lab4_transactions.logtx.fakes import Elect, KeeperConfig, LogKeeper
from grading.lab4_transactions.shared.families import TIMED
from labs.lab4_transactions.logtx import (
    MAX_EPOCH,
    GroupConfig,
    PartitionConfig,
    ProcessorConfig,
    ProducerConfig,
    Transact,
    TxnCoordinatorConfig,
)

COORDINATORS = ("c1", "c2")
INPUTS = ("in-0", "in-1")
OUTPUTS = ("out-0", "out-1")
PARTITIONS = (*INPUTS, *OUTPUTS)
GROUP = "offsets"
LOG = "log"
APPLICATIONS = {"a1": "orders", "a2": "orders", "a3": "points"}
"""The transactional ID of each application. ``a1`` and ``a2`` share one."""
READER = "reader"
"""An application that only reads."""
PROCESSORS = ("p1", "p2")

TIMEOUT = 300 * MS
"""The transaction timeout, unless ``shape["timeouts"]`` sets another one for the application."""
IN_TIME = 6 * SECOND
"""The time limit for finishing every transaction after the faults stop (TX-L1)."""
SHORT_QUEUE = 4
"""The number of transactions with one transactional ID that must fit into ``IN_TIME``. They run one at a time."""
TURN = 500 * MS
"""The extra time for each further transaction with that ID."""


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    partition_of = solution.module("txn_partition")
    coordinator = solution.module("txn_coordinator").Coordinator
    application = solution.module("txn_client").Application
    shape = scenario.shape
    max_epoch = shape.get("max_epoch", MAX_EPOCH)
    config = TxnCoordinatorConfig(LOG, max_epoch=max_epoch)
    members = {LOG: Member(LogKeeper, KeeperConfig(COORDINATORS), "log")}
    members |= {name: Member(coordinator, config, "coordinator") for name in COORDINATORS}
    partition = PartitionConfig(max_epoch)
    members |= {name: Member(partition_of.Partition, partition, "partition") for name in PARTITIONS}
    for name, txn_id in {**APPLICATIONS, READER: READER}.items():
        timeout = shape.get("timeouts", {}).get(name, TIMEOUT)
        producer = ProducerConfig(txn_id, COORDINATORS, timeout)
        members[name] = Member(application, producer, "application")
    if shape.get("processors"):
        group = GroupConfig(max_epoch, inputs=INPUTS)
        members[GROUP] = Member(partition_of.Group, group, "group")
        processor = solution.module("txn_processor").Processor
        for name in PROCESSORS[: shape["processors"]]:
            told = ProcessorConfig(name, COORDINATORS, GROUP, OUTPUTS, TIMEOUT)
            members[name] = Member(processor, told, "processor")
    return Stage(
        cluster=Cluster(members),
        operations=(Transact, Elect),
        until=shape.get("until", writes_end_at(scenario) + IN_TIME + SECOND),
        settle=None,
    )


def writes_end_at(scenario: Scenario) -> int:
    """Return the time from which all faults have ended and the applications have nothing more to write."""
    calls = [call for call in scenario.calls if call.client != READER]
    thinking = sum(call.arguments.get("think", 0) for call in calls)
    last_call = max((call.at for call in calls), default=0)
    return healed_at(scenario, not_before=last_call) + thinking + queueing(scenario)


def queueing(scenario: Scenario) -> int:
    """Return the extra time for a drawn scenario, whose transactions may all begin at once."""
    if TIMED not in scenario.shape:
        return 0
    queues = Counter(APPLICATIONS[c.client] for c in scenario.calls if c.client in APPLICATIONS)
    return TURN * max(0, max(queues.values(), default=0) - SHORT_QUEUE)
