"""The promises and points of part 3E2 (ApplicationMaster restarts)."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab3_scheduler import failure_models
from grading.lab3_scheduler.master_restart import generate, unit_tests
from grading.lab3_scheduler.master_restart.cluster import cluster
from grading.lab3_scheduler.master_restart.judges import attempts, safety
from grading.lab3_scheduler.master_restart.schedules import SCHEDULES

REPLACED = Situation("an AM was replaced while tasks were running", safety.was_replaced)
WOKE_UP = Situation("a replaced AM sent a heartbeat", safety.spoke_when_replaced)
CARRIED_OUT = Situation(
    "one AM wrote the commit decision and another wrote the results", safety.was_finished_by_another
)
PREEMPTED = Situation("an AM was preempted", attempts.was_preempted)
GIVEN_UP = Situation("an application reached the limit of failed attempts", attempts.was_given_up)

PART_E2 = Part(
    code="E2",
    title="Attempts of an ApplicationMaster",
    page="labs/lab3-failover.md",
    modules=("app_keeper", "app_attempt"),
    cluster=cluster,
    failure_model=failure_models.AM_RESTART,
    generate=generate.draw,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
    runs=100,
    stress_runs=50,
    smaller=generate.SMALLER,
    promises=(
        Promise(
            "SC-S9",
            "An application must have at most one active ApplicationMaster (the process that coordinates "
            "its tasks) at a time.",
            4,
            "one-master-one-commit",
            judge=safety.one_master_one_commit,
            needs=(REPLACED, WOKE_UP, CARRIED_OUT),
            unit_tests=(
                unit_test(
                    "two attempts race to write the commit decision",
                    unit_tests.another_decision_comes_first,
                    "app_attempt",
                    "SC-S9",
                ),
                unit_test(
                    "the RM uses its configured lease duration",
                    unit_tests.rm_uses_configured_lease,
                    "app_keeper",
                ),
                unit_test(
                    "the AM uses its configured lease duration",
                    unit_tests.am_uses_configured_lease,
                    "app_attempt",
                ),
            ),
        ),
        Promise(
            "SC-S15",
            "A restarted ApplicationMaster (an application's coordinator) must not start a task that a "
            "worker has reported as running or done.",
            2,
            "nothing-twice",
            judge=safety.nothing_twice,
            unit_tests=(
                unit_test(
                    "a new attempt finds the previous attempt's tasks",
                    unit_tests.finds_tasks_of_the_first,
                    "app_attempt",
                ),
                unit_test(
                    "a new attempt waits for a slow worker",
                    unit_tests.waits_for_a_slow_worker,
                    "app_attempt",
                ),
            ),
            needs=(REPLACED,),
        ),
        Promise(
            "SC-S16",
            "When an application's coordinator (ApplicationMaster) fails, that must count toward its "
            "retry limit. Being stopped to free resources (preemption) must not.",
            2,
            "who-counts",
            judge=attempts.attempts_count,
            unit_tests=(
                unit_test(
                    "attempt numbers start at 1", unit_tests.numbers_begin_with_one, "app_keeper"
                ),
                unit_test(
                    "every attempt is preempted", unit_tests.preempted_without_end, "app_keeper"
                ),
                unit_test(
                    "the RM uses its configured retry limit",
                    unit_tests.configured_limit,
                    "app_keeper",
                ),
            ),
            needs=(PREEMPTED, GIVEN_UP),
        ),
        Promise(
            "SC-L1",
            "Even if its ApplicationMaster crashes, an application must finish after the last fault: "
            "within 1.5 s, plus its tasks' total running time, plus 60 ms per task.",
            2,
            "every-application-ends_1",
            judge=attempts.ends_in_time,
            needs=(REPLACED,),
        ),
    ),
    record=RECORD_MESSAGES,
)
