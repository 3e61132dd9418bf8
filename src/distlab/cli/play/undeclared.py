"""Stands in for the failure model of an instructor's part that declares none, with the faults that its grader uses."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from itertools import permutations, product

from distlab.core.cluster import Cluster
from distlab.faults import (
    Clog,
    Crash,
    Cut,
    Delay,
    Drop,
    Duplicate,
    Fault,
    Nth,
    Partition,
    Pause,
    Survival,
)
from distlab.faults.actions import Action
from distlab.grade.failure_model import Allowance, Calls, FailureModel
from distlab.grade.failure_model.model import FOREVER, NOISE
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Lab, Part
from distlab.grade.scenario import Scenario
from distlab.grader.stages.one_more_fault import OneMoreFault

Seen = tuple[type[Action], tuple[str, ...]]


def observed_model(
    lab: Lab, part: Part, cluster: Cluster, scenarios: Sequence[Scenario]
) -> FailureModel:
    targets = OneMoreFault.of(lab, part).targets_in(cluster)
    planned = [fault for scenario in scenarios for fault in scenario.plan.faults]
    seen = {entry for fault in planned for entry in _entries(fault)}
    unsynced = {fault.do.survival for fault in planned if isinstance(fault.do, Crash)}
    for rate, action in NOISE.items():
        if any(getattr(scenario.noise, rate) for scenario in scenarios):
            seen.add((action, ("*", "*")))
    if FaultKind.MESSAGES in part.faults:
        seen.update(product((Drop, Duplicate, Delay), [("@", "*")]))
    if FaultKind.POWER in part.faults:
        seen.add((Crash, ("@",)))
        unsynced.add(Survival.NOTHING)
    if FaultKind.PAUSE in part.faults:
        seen.add((Pause, ("@",)))

    def pattern(action: type[Action], name: str) -> str:
        """Treat names that differ only in numbers alike, except for crashes, which one such node may be spared."""
        if name.startswith("@"):
            name = " ".join(cluster.with_role(name[1:].partition(":")[0]) or targets)
        return name if action is Crash else re.sub(r"\d+[a-z]?", "[0-9]*", name)

    allowances = {
        Allowance(
            "",
            (action,),
            pattern(action, names[0]),
            pattern(action, names[-1]),
            unsynced=(*unsynced,),
        )
        for action, names in seen
    }
    operations = " ".join({call.operation for scenario in scenarios for call in scenario.calls})
    calls = Calls(operations, "value values", may_repeat=True)
    return FailureModel(*allowances, calls=[calls], ends_by=FOREVER)


def _entries(fault: Fault) -> Iterable[Seen]:
    match fault.when, fault.do:
        case Nth(source, to), action:
            yield type(action), (source, to)
        case _, Partition(groups):
            links = [link for pair in permutations(groups, 2) for link in product(*pair)]
            yield from product((Partition, Cut, Drop), links)
        case _, Cut(source, to):
            yield from product((Cut, Drop), [(source, to)])
        case _, Clog(source, to):
            yield from product((Clog, Delay), [(source, to)])
        case _, action if hasattr(action, "node"):
            yield type(action), (action.node,)
