"""The promises, points and required situations of part 7E, actors."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.unit_tests import unit_test
from grading.lab7_tasks import failure_models
from grading.lab7_tasks.actors import judges
from grading.lab7_tasks.actors import unit_tests as tests
from grading.lab7_tasks.actors.generate import generate
from grading.lab7_tasks.actors.schedules import SCHEDULES
from grading.lab7_tasks.runtime import judges as shared
from grading.lab7_tasks.runtime.cluster import cluster
from grading.lab7_tasks.runtime.generate import SMALLER

PART = Part(
    code="E",
    title="Actors",
    page="labs/lab7-cluster.md",
    modules=("actors", "assembly"),
    cluster=cluster,
    failure_model=failure_models.CRASHES,
    generate=generate,
    schedules=SCHEDULES,
    runs=90,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "RY-S12",
            "An actor must receive each caller's calls in the order in which they were made, and no call "
            "twice between two restarts.",
            5,
            "call-order",
            judge=judges.calls_keep_their_order,
            needs=(judges.RESTARTED,),
        ),
        Promise(
            "RY-S13",
            "Restarts and retries of calls must stay within the actor's limits, and a killed actor must stop.",
            4,
            "restart-limits",
            judge=all_of(judges.limits_hold, judges.kills_take_effect),
            needs=(judges.KILLED,),
            unit_tests=(
                unit_test(
                    "the task of an actor's argument crashes", tests.argument_crashed, "actors"
                ),
                unit_test("an actor is killed twice", tests.killed_twice, "actors"),
            ),
        ),
        Promise(
            "RY-S14",
            "An actor with checkpoints must recover its exact state after a restart, so that each call "
            "takes effect exactly once.",
            5,
            "recovery",
            judge=all_of(judges.log_is_replayed, judges.state_is_recovered),
            needs=(judges.RESTARTED,),
            unit_tests=(
                unit_test(
                    "a checkpoint arrives during a replay", tests.checkpoint_during_replay, "actors"
                ),
            ),
        ),
        Promise(
            "RY-L5",
            "Every call must end with its result, or with an actor error if the actor's limits allow no retry.",
            4,
            "every-call-ends",
            judge=all_of(judges.calls_have_one_outcome, shared.operations_return),
            needs=(judges.RESTARTED,),
        ),
        Promise(
            "RY-C5",
            "An actor must restart from its newest checkpoint, and a call's arguments must be released "
            "once a checkpoint includes the call or the actor is dead.",
            2,
            "short-replay",
            judge=all_of(judges.replay_is_short, shared.nothing_is_left),
            needs=(judges.CHECKPOINTED,),
            unit_tests=(
                unit_test(
                    "a logged call refers to its actor", tests.call_refers_to_its_actor, "actors"
                ),
            ),
        ),
    ),
)
