"""Part 0B: remote procedure calls that take effect exactly once, between clients, a front and servers."""

from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from grading.lab0_rpc.calls.cluster import cluster
from grading.lab0_rpc.calls.generate import SMALLER, generate
from grading.lab0_rpc.calls.judges import costs, effects
from grading.lab0_rpc.calls.judges import situations as seen
from grading.lab0_rpc.calls.schedules import SCHEDULES

PARTS = (
    Part(
        code="B",
        title="Exactly-once effects",
        page="labs/lab0.md#part-0b-exactly-once-effects",
        modules=("client", "server"),
        cluster=cluster,
        generate=generate,
        schedules=SCHEDULES,
        faults=ALL_FAULTS,
        runs=200,
        smaller=SMALLER,
        record=RECORD_MESSAGES,
        promises=(
            Promise(
                "RPC-S3",
                "each effect happens once, however often it is asked for and whoever crashes",
                5,
                judge=effects.each_effect_once,
                needs=(seen.CAME_AGAIN, seen.AGAIN_AFTER_CRASH, seen.CLIENT_CRASHED),
            ),
            Promise(
                "RPC-S4",
                "outcomes are true: Fail means never, unknown is Info, and what is known is said",
                3,
                judge=effects.outcomes_are_true,
                needs=(seen.UNKNOWN_AND_DONE, seen.REFUSED_AGAIN),
            ),
            Promise(
                "RPC-S5",
                "an answer says the balance right after its own effect, also when it is repeated",
                1,
                judge=effects.answers_are_true,
                needs=(seen.CAME_AGAIN,),
            ),
            Promise(
                "RPC-C1",
                "a server remembers no more than what can still be asked for again",
                2,
                judge=costs.memory_is_bounded,
                needs=(seen.SMALL_WINDOW,),
            ),
            Promise(
                "RPC-C2",
                "attempts are few, end with the outcome, and are spread out",
                2,
                judge=costs.attempts_do_no_harm,
                needs=(seen.RETRIED_OFTEN, seen.MANY_CLIENTS),
            ),
            Promise(
                "RPC-L2",
                "an operation ends by its deadline, and with an answer if the network lets it",
                2,
                judge=costs.answered_in_time,
                needs=(seen.HEALED_UNDER_WAY,),
            ),
        ),
    ),
)
