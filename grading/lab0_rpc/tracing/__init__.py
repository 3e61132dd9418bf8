"""The promises and points of part 0C, which adds tracing and log levels as a layer around the nodes of part 0B."""

from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from distlab.grade.unit_tests import unit_test
from distlab.trace import Kind
from grading.lab0_rpc import failure_models
from grading.lab0_rpc.calls.generate import SMALLER
from grading.lab0_rpc.calls.judges.costs import is_transparent
from grading.lab0_rpc.calls.judges.situations import HEALED_UNDER_WAY
from grading.lab0_rpc.tracing import unit_tests
from grading.lab0_rpc.tracing.generate import cluster, generate
from grading.lab0_rpc.tracing.judges import levels, spans
from grading.lab0_rpc.tracing.judges import situations as seen
from grading.lab0_rpc.tracing.schedules import SCHEDULES

PARTS = (
    Part(
        code="C",
        title="Tracing",
        page="labs/lab0-tracing.md#part-0c-tracing",
        modules=("tracing", "traced"),
        cluster=cluster,
        failure_model=failure_models.CALLS,
        generate=generate,
        schedules=SCHEDULES,
        faults=ALL_FAULTS,
        runs=100,
        stress_runs=40,
        smaller=SMALLER,
        record=RECORD_MESSAGES | {Kind.TIMER, Kind.LOG},
        promises=(
            Promise(
                "OP-S1",
                "Each step in handling a request must be logged as a span (a record that names the "
                "step that caused it). A request's spans must form a single tree.",
                4,
                judge=spans.logs_tell_the_story,
                needs=(seen.WHOLE_STORY, seen.RETRIED_AT_INFO),
            ),
            Promise(
                "RPC-S6",
                "A request's ID must be propagated across messages, queues, timers and retries.",
                3,
                judge=spans.ids_stay_with_their_work,
                needs=(seen.RETRIED, seen.GATHERED),
                unit_tests=(
                    unit_test(
                        "a timer that is set again belongs to the later request",
                        unit_tests.a_timer_is_moved,
                    ),
                    unit_test(
                        "a timer that is set outside a request belongs to none",
                        unit_tests.a_timer_of_nobody,
                    ),
                ),
            ),
            Promise(
                "OP-S2",
                "Changing a subsystem's log level must take effect immediately, without a restart.",
                2,
                judge=levels.levels_are_obeyed,
                needs=(seen.LOWERED, seen.RAISED),
            ),
            Promise(
                "RPC-L3",
                "Adding request tracing (request IDs and log lines) to a program must not change the "
                "program's behavior.",
                1,
                judge=is_transparent,
                needs=(HEALED_UNDER_WAY,),
                unit_tests=(
                    unit_test(
                        "the layer keeps no state for completed operations",
                        unit_tests.nothing_is_kept,
                    ),
                    unit_test(
                        "the layer keeps no state for operations that timed out",
                        unit_tests.nothing_is_kept_of_the_unanswered,
                    ),
                ),
            ),
        ),
    ),
)
