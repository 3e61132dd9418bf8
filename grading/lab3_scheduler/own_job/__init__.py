"""Runs a user's MapReduce job on the kept cluster, as one array for each phase. No points depend on this package."""

SOLUTION_OF = "lab1_mapreduce"
PARTS = ("A", "C")
STORED_BY = ()
RESUMES = False
ONLY_FOR_CRASHES = ()
OPTIONS = ("args", "reduces", "skip", "check", "queue")
