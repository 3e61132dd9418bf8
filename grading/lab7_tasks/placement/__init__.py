"""The promises, points and required situations of part 7C, forwarding and the global scheduler."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.unit_tests import unit_test
from grading.lab7_tasks import failure_models
from grading.lab7_tasks.placement import judges
from grading.lab7_tasks.placement import unit_tests as tests
from grading.lab7_tasks.placement.generate import generate
from grading.lab7_tasks.placement.schedules import SCHEDULES
from grading.lab7_tasks.runtime import judges as shared
from grading.lab7_tasks.runtime.cluster import cluster
from grading.lab7_tasks.runtime.generate import SMALLER

PART = Part(
    code="C",
    title="Bottom-up scheduling",
    page="labs/lab7-cluster.md",
    modules=("placement", "assembly"),
    cluster=cluster,
    failure_model=failure_models.CRASHES,
    generate=generate,
    schedules=SCHEDULES,
    runs=70,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "RY-S9",
            "A task must be placed on only one node at a time, and that node must have the resources "
            "that the task needs.",
            4,
            "one-placement",
            judge=judges.placed_once,
            needs=(judges.PLACED,),
            unit_tests=(
                unit_test(
                    "an actor holds a node's CPU", tests.actor_keeps_its_resources, "placement"
                ),
            ),
        ),
        Promise(
            "RY-L3",
            "A task that some live node can run must finish, and a task that no node can run must not "
            "delay other tasks.",
            4,
            "infeasible-tasks",
            judge=all_of(judges.placed_promptly, shared.operations_return),
            needs=(judges.JOINED_LATE,),
        ),
        Promise(
            "RY-C2",
            "A node must run a new task itself if it has the task's resources and arguments and is not "
            "overloaded, and must forward the task otherwise.",
            3,
            "local-decisions",
            judge=judges.decides_locally,
        ),
        Promise(
            "RY-C3",
            "The global scheduler must choose a node whose estimated queueing and transfer time is at "
            "most twice the best node's.",
            4,
            "global-choice",
            judge=judges.places_well,
            needs=(judges.PLACED,),
            unit_tests=(
                unit_test(
                    "a task has a large nested reference",
                    tests.nested_references_cost_nothing,
                    "placement",
                ),
                unit_test("an actor holds most CPUs of a node", tests.all_cpus_count, "placement"),
            ),
        ),
    ),
)
