"""The promises and points of part 0B, in which remote procedure calls take effect exactly once."""

from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from distlab.grade.unit_tests import unit_test
from grading.lab0_rpc import failure_models
from grading.lab0_rpc.calls import unit_tests
from grading.lab0_rpc.calls.cluster import cluster
from grading.lab0_rpc.calls.generate import SMALLER, generate
from grading.lab0_rpc.calls.judges import costs, effects
from grading.lab0_rpc.calls.judges import situations as seen
from grading.lab0_rpc.calls.schedules import SCHEDULES
from grading.lab0_rpc.calls.steps import STEPS

PARTS = (
    Part(
        code="B",
        title="Exactly-once effects",
        page="labs/lab0.md#part-0b-exactly-once-effects",
        modules=("client", "server"),
        enumerates_crashes=True,
        cluster=cluster,
        failure_model=failure_models.CALLS,
        generate=generate,
        schedules=SCHEDULES,
        steps=STEPS,
        faults=ALL_FAULTS,
        runs=180,
        stress_runs=90,
        smaller=SMALLER,
        record=RECORD_MESSAGES,
        promises=(
            Promise(
                "RPC-S3",
                "Exactly-once effects: an operation must not be lost or applied twice, despite retries "
                "and crashes.",
                5,
                judge=effects.each_effect_once,
                needs=(seen.CAME_AGAIN, seen.AGAIN_AFTER_CRASH, seen.CLIENT_CRASHED),
                unit_tests=(
                    unit_test(
                        "a client restarts often", unit_tests.incarnations_increase, "client"
                    ),
                    unit_test(
                        "calls arrive in any order", unit_tests.any_order_applies_once, "server"
                    ),
                ),
            ),
            Promise(
                "RPC-S4",
                "A client must report success (Ok) only if the operation took effect, and failure "
                "(Fail) only if the operation can never take effect.",
                3,
                judge=effects.outcomes_are_true,
                needs=(seen.UNKNOWN_AND_DONE, seen.REFUSED_AGAIN),
            ),
            Promise(
                "RPC-S5",
                "The reply to a deposit or withdrawal must show the account's balance right after "
                "that operation, even if the request was retried.",
                1,
                judge=effects.answers_are_true,
                needs=(seen.CAME_AGAIN,),
                unit_tests=(
                    unit_test(
                        "a duplicate of each kind of call",
                        unit_tests.duplicates_get_the_same_reply,
                        "server",
                    ),
                ),
            ),
            Promise(
                "RPC-C1",
                "A server's memory must be bounded: it must discard replies that clients can no longer "
                "ask for.",
                2,
                judge=costs.memory_is_bounded,
                needs=(seen.SMALL_WINDOW,),
                unit_tests=(
                    unit_test("memory after a restart", unit_tests.memory_after_restart, "server"),
                    unit_test("memory in long use", unit_tests.memory_in_long_use, "server"),
                ),
            ),
            Promise(
                "RPC-C2",
                "A client must limit its number of retries, and must wait between them for a time "
                "that grows (backoff) and is partly random (jitter).",
                2,
                judge=costs.attempts_do_no_harm,
                needs=(seen.RETRIED_OFTEN, seen.MANY_CLIENTS),
            ),
            Promise(
                "RPC-L2",
                "An operation must end by its deadline, and must get a reply if the network allows it.",
                2,
                judge=costs.answered_in_time,
                needs=(seen.HEALED_UNDER_WAY,),
            ),
        ),
    ),
)
