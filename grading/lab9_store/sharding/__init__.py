"""The promises and points of part 9C, single keys and moving partitions."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Part, Promise, all_of
from distlab.grade.rules import with_rules
from distlab.grade.unit_tests import unit_test
from grading.lab9_store import failure_models
from grading.lab9_store.sharding import judges, unit_tests
from grading.lab9_store.sharding.cluster import cluster
from grading.lab9_store.sharding.generate import generate
from grading.lab9_store.sharding.one_node import MOVES
from grading.lab9_store.sharding.rules import MoveRules
from grading.lab9_store.sharding.schedules import SCHEDULES
from grading.lab9_store.simulation import judges as common
from grading.lab9_store.simulation.facts import RECORD

_PART = Part(
    code="C",
    title="Moving partitions",
    page="labs/lab9-sharding.md",
    modules=("root", "moves"),
    cluster=cluster,
    failure_model=failure_models.STORE,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.POWER)),
    runs=14,
    stress_runs=5,
    smaller={"roots": 1},
    record=RECORD,
    promises=(
        Promise(
            "OB-S5",
            "Operations on single keys must be linearizable, across moves and changes of leader.",
            10,
            "linearizability",
            judge=all_of(common.is_linearizable, common.replicas_agree),
            needs=(judges.MOVED_ROWS,),
        ),
        Promise(
            "OB-S6",
            "A retried write must take effect once and receive its original result, even if its "
            "partition has moved in between.",
            8,
            "retries",
            judge=judges.writes_execute_once,
            needs=(judges.MOVED_ROWS,),
        ),
        Promise(
            "OB-S7",
            "At most one group may serve a partition at a time, and the old owner must keep its copy "
            "until the new owner has committed all of it.",
            10,
            "one-owner",
            judge=all_of(
                judges.changes_come_from_the_log,
                judges.one_owner_at_a_time,
                judges.old_owner_keeps_its_copy,
            ),
            needs=(judges.MOVED_ROWS,),
        ),
        Promise(
            "OB-L2",
            "Once the system is stable, every move and every operation must complete. A blocked move "
            "must not delay other partitions.",
            7,
            "moves-complete",
            judge=all_of(
                common.moves_complete,
                common.operations_complete,
                judges.other_partitions_are_served,
            ),
        ),
        Promise(
            "OB-C3",
            "Balancing must give each group an equal share with the fewest possible moves, and old "
            "copies must be deleted.",
            5,
            "balance",
            judge=judges.old_copies_are_deleted,
            needs=(judges.MOVED_ROWS,),
            unit_tests=(
                unit_test("groups join and leave", unit_tests.examples, "root"),
                unit_test("any owners and groups", unit_tests.any_owners, "root"),
            ),
        ),
    ),
)
PART = with_rules(_PART, MoveRules, one_node=MOVES)
