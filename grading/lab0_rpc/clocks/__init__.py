"""The promises and points of part 0D, which adds logical clocks as a layer around the nodes of part 0B."""

from functools import partial

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from distlab.grade.unit_tests import unit_test
from distlab.trace import Kind
from grading.lab0_rpc import failure_models
from grading.lab0_rpc.calls.cluster import cluster
from grading.lab0_rpc.calls.generate import SMALLER
from grading.lab0_rpc.calls.judges.costs import is_transparent
from grading.lab0_rpc.calls.judges.situations import HEALED_UNDER_WAY
from grading.lab0_rpc.clocks import judges, unit_tests
from grading.lab0_rpc.clocks.schedules import SCHEDULES, generate

PARTS = (
    Part(
        code="D",
        title="Time and order",
        page="labs/lab0-tracing.md#part-0d-time-and-order",
        modules=("clocks", "clocked"),
        cluster=partial(cluster, layer="Clocked"),
        failure_model=failure_models.CLOCKS,
        generate=generate,
        schedules=SCHEDULES,
        faults=frozenset((FaultKind.MESSAGES, FaultKind.DISK, FaultKind.PAUSE)),
        runs=70,
        stress_runs=30,
        smaller=SMALLER,
        record=RECORD_MESSAGES | {Kind.TIMER},
        promises=(
            Promise(
                "RPC-S7",
                "If one event happened before another, it must have the smaller Lamport timestamp.",
                3,
                judge=judges.numbers_rise,
                needs=(judges.JUMPED_BACK, judges.CAME_LATE),
            ),
            Promise(
                "RPC-S8",
                "Vector clocks must show exactly which events happened before which others.",
                3,
                judge=judges.vectors_agree,
                needs=(judges.CONCURRENT,),
            ),
            Promise(
                "RPC-S9",
                "The functions that compare logical timestamps must tell whether one event happened "
                "before another or the two were concurrent.",
                3,
                unit_tests=(
                    unit_test(
                        "the Lamport timestamp increases with every event",
                        unit_tests.clock_only_grows,
                    ),
                    unit_test(
                        "received() keeps the maximum of each vector entry",
                        unit_tests.nothing_is_forgotten,
                    ),
                    unit_test(
                        "a node that is missing from a vector counts as zero",
                        unit_tests.not_listed_is_zero,
                    ),
                    unit_test(
                        "an earlier event has a smaller Lamport timestamp",
                        unit_tests.pairs(unit_tests.lamport_law),
                    ),
                    unit_test(
                        "vector clocks identify ordered and concurrent events",
                        unit_tests.pairs(unit_tests.vector_law),
                    ),
                    unit_test(
                        "the total order is consistent with happened-before",
                        unit_tests.pairs(unit_tests.order_law),
                    ),
                    unit_test(
                        "the total order breaks ties between nodes", unit_tests.ties_are_broken
                    ),
                ),
            ),
            Promise(
                "RPC-L4",
                "Adding logical clocks to a program must not change its behavior.",
                1,
                judge=is_transparent,
                needs=(HEALED_UNDER_WAY,),
            ),
        ),
    ),
)
