"""Runs a user's own job on the solution's MapReduce. No points depend on this package.

``adapter`` presents each kind of program (:mod:`distlab.jobs.mapreduce`) to the solution as an ``App``.
``launch`` prepares the cluster, and ``driver`` submits the job's steps.
"""

PARTS = ("A", "B", "C")
