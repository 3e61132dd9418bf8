"""Runs a user's own job on the solution's MapReduce. No points depend on this package.

``splits`` copies the input into the store, ``programs`` gives every kind of job one interface, and ``adapter``
presents that to the solution as an ``App``. ``launch`` prepares the cluster, and ``driver`` submits the job's steps.
"""

PARTS = ("A", "B", "C")
