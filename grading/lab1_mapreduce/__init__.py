"""Lab 1: MapReduce."""

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import Jobs, System
from grading.lab1_mapreduce import jobs

LAB = Lab(
    number=1,
    name="lab1_mapreduce",
    title="MapReduce",
    parts=jobs.PARTS,
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    live={"B": "jobs.live"},
    system=System(
        jobs=Jobs(
            options=("args", "maps", "reduces", "skip", "check"),
            only_for_crashes=("C",),
            preloaded=("own_job.launch",),
        ),
        modules=("own_job", "shared"),
    ),
)
