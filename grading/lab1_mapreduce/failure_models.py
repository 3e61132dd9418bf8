"""The failure model of each part of lab 1."""

from distlab.core import MS, SECOND
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    Calls,
    Condition,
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
from distlab.grade.scenario import Scenario
from grading.lab1_mapreduce.jobs.cluster import document_keys


def _are_valid(scenario: Scenario) -> bool:
    specs = [call.arguments["spec"] for call in scenario.calls]
    exist = all({*spec["inputs"]} <= {*document_keys(scenario.shape)} for spec in specs)
    return exist and (
        not scenario.shape.get("poison") or all(spec["app"] == "Fragile" for spec in specs)
    )


_VALID = [
    Condition("A job's inputs exist, and only the program Fragile gets poison records.", _are_valid)
]
NODES = "master-* worker-*"
_JOBS = [Calls("RunJob", fresh="spec.name")]
_WITHOUT_CRASHES = (*UNRELIABLE_NETWORK, clock_jumps(), pauses(), killed_jobs(NODES))

NO_FAULTS = FailureModel(calls=_JOBS, conditions=_VALID, latency=MS)
NO_CRASHES = FailureModel(*_WITHOUT_CRASHES, calls=_JOBS, conditions=_VALID, ends_by=20 * SECOND)
CRASHES = FailureModel(
    *_WITHOUT_CRASHES,
    crashes(NODES),
    twins(NODES),
    slow_nodes("worker-*"),
    full_disks(NODES),
    failed_syncs(NODES),
    calls=_JOBS,
    conditions=_VALID,
    ends_by=8 * SECOND,
    expectations="straggler within kills extra",
)
