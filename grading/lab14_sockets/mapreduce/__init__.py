"""Part 14E: a MapReduce whose protocol the student designs."""

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from grading.lab14_sockets import failure_models
from grading.lab14_sockets.mapreduce import judges
from grading.lab14_sockets.mapreduce.cluster import WORKERS, cluster, smaller_jobs
from grading.lab14_sockets.mapreduce.generate import generate
from grading.lab14_sockets.mapreduce.schedules import SCHEDULES, STEPS

PART = Part(
    code="E",
    title="MapReduce from an empty file",
    page="labs/lab14-mapreduce.md",
    modules=("mr_coordinator", "mr_worker"),
    has_scripts=True,
    has_free_design=True,
    cluster=cluster,
    targets=("coordinator", *WORKERS),
    failure_model=failure_models.MAPREDUCE,
    # The extra faults of that stage are shorter than any timeout, so they would rarely repeat a task.
    faults=frozenset(),
    schedules=SCHEDULES,
    steps=STEPS,
    generate=generate,
    simpler=smaller_jobs,
    runs=45,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "SK-S8",
            "From the reply on, every output must exist and be right.",
            12,
            "promises",
            judge=all_of(judges.reply_means_right, judges.is_mapreduce),
            needs=(judges.FINISHED,),
        ),
        Promise(
            "SK-S9",
            "An output must be right whenever it exists, and no file may have two writers.",
            10,
            "promises",
            judge=all_of(
                judges.is_mapreduce, judges.outputs_appear_whole, judges.files_have_one_writer
            ),
            needs=(judges.FINISHED,),
        ),
        Promise(
            "SK-C4",
            "The workers must work in parallel, and repeat a call only after a fault.",
            6,
            "promises",
            judge=all_of(
                judges.is_mapreduce, judges.repeats_only_lost_work, judges.works_in_parallel
            ),
            needs=(judges.FINISHED,),
        ),
        Promise(
            "SK-L5",
            "The job must end within 20 seconds once the faults have ended.",
            12,
            "promises",
            judge=all_of(judges.is_mapreduce, judges.finishes, judges.replaces_a_dead_worker),
        ),
    ),
)
