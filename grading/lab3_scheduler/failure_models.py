"""The failure model of each part of lab 3."""

from distlab.core import MS
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    Calls,
    FailureModel,
    clock_jumps,
    crashes,
    killed_jobs,
    pauses,
)

_ALWAYS = (*UNRELIABLE_NETWORK, pauses(), clock_jumps(), killed_jobs("node-*"))
_APPLICATIONS = [Calls("RunApp", fresh="spec.name", may_repeat=True), Calls("KillApp")]

CONTAINERS = FailureModel(*_ALWAYS, crashes("node-*"), calls=_APPLICATIONS, latency=20 * MS)
ALLOCATION = FailureModel(latency=6 * MS)
RM_RESTART = FailureModel(*_ALWAYS, crashes("node-* rm*"), calls=_APPLICATIONS, latency=20 * MS)
AM_RESTART = FailureModel(
    *_ALWAYS,
    crashes("node-* am-*"),
    calls=[Calls("PreemptMaster")],
    expectations="attempts ends_well",
    latency=15 * MS,
)
OFFERS = FailureModel(*_ALWAYS, crashes("node-* master"), latency=15 * MS)
