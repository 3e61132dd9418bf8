"""The failure model of each part of lab 1."""

from distlab.core import MS, SECOND
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    Calls,
    FailureModel,
    clock_jumps,
    crashes,
    failed_syncs,
    full_disks,
    killed_jobs,
    pauses,
    slow_nodes,
    twins,
)

NODES = "master-* worker-*"
_JOBS = [Calls("RunJob", fresh="spec.name")]
_WITHOUT_CRASHES = (*UNRELIABLE_NETWORK, clock_jumps(), pauses(), killed_jobs(NODES))

NO_FAULTS = FailureModel(calls=_JOBS, latency=MS)
NO_CRASHES = FailureModel(*_WITHOUT_CRASHES, calls=_JOBS, ends_by=20 * SECOND)
CRASHES = FailureModel(
    *_WITHOUT_CRASHES,
    crashes(NODES),
    twins(NODES),
    slow_nodes("worker-*"),
    full_disks(NODES),
    failed_syncs(NODES),
    calls=_JOBS,
    ends_by=8 * SECOND,
    expectations="straggler within kills extra",
)
