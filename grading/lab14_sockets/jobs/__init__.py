"""Part 14B: a broker that passes jobs to workers, which may die."""

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from grading.lab14_sockets import failure_models
from grading.lab14_sockets.jobs import judges
from grading.lab14_sockets.jobs.cluster import PATIENCE, cluster
from grading.lab14_sockets.jobs.generate import generate
from grading.lab14_sockets.jobs.schedules import SCHEDULES
from grading.lab14_sockets.shared.judges import answers_within, replied

PART = Part(
    code="B",
    title="A broker with heartbeats",
    page="labs/lab14.md",
    modules=("broker",),
    has_scripts=True,
    has_free_design=True,
    cluster=cluster,
    targets=("broker",),
    failure_model=failure_models.JOBS,
    schedules=SCHEDULES,
    generate=generate,
    runs=57,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "SK-S3",
            "A client must get the result of its own job.",
            5,
            "b-requirements",
            judge=all_of(judges.is_well_formed, judges.returns_own_results),
            needs=(replied("broker", "result"),),
        ),
        Promise(
            "SK-S4",
            "A job must go only to an idle worker, and move only if its worker falls silent.",
            7,
            "b-requirements",
            judge=all_of(
                judges.is_well_formed, judges.spares_busy_workers, judges.repeats_only_lost_jobs
            ),
            needs=(replied("broker", "result"),),
        ),
        Promise(
            "SK-C1",
            "The broker must refuse a job if, and only if, it is full.",
            5,
            "b-requirements",
            judge=all_of(judges.is_well_formed, judges.keeps_its_limit),
            needs=(replied("broker", "result"),),
        ),
        Promise(
            "SK-L2",
            "Every job must be answered, and must not wait while a worker is idle.",
            8,
            "b-requirements",
            judge=all_of(judges.is_well_formed, judges.uses_idle_workers, answers_within(PATIENCE)),
        ),
    ),
)
