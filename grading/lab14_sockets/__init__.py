"""Lab 14: Sockets and concurrency. Each subpackage defines one part, and ``shared`` has what they all use."""

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import System
from grading.lab14_sockets import bids, jobs, mapreduce, scores, tickets

LAB = Lab(
    number=14,
    name="lab14_sockets",
    title="Sockets and concurrency",
    parts=(tickets.PART, jobs.PART, scores.PART, bids.PART, mapreduce.PART),
    live={
        "A": "tickets.live",
        "B": "jobs.live",
        "C": "scores.live",
        "D": "bids.live",
        "E": "mapreduce.live",
    },
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    system=System(),
)
