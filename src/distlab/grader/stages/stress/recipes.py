"""Draws the scenario and the tactics of a stress run, within the faults that the part allows."""

from __future__ import annotations

from collections.abc import Callable
from random import Random

from msgspec.structs import replace

from distlab.core.cluster import Cluster
from distlab.core.values import MS, Address
from distlab.faults import At, Crash, Plan
from distlab.grade.failure_model.expectations import EXTRA_FAULT
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Part
from distlab.grade.scenario import Scenario
from distlab.grader.stages.redelivery import allows_redelivery
from distlab.grader.stages.stress.echoes import Echoes
from distlab.grader.stages.stress.effects import NODE_FAULTS, UnluckyEffects
from distlab.grader.stages.stress.messages import LateDuplicates, StarvedBroadcasts, UnluckyClasses
from distlab.grader.stages.stress.plans import FinalPowerCut, RestartsBetweenCalls, with_storm
from distlab.grader.stages.stress.recording import Recording, Tactic

SHORTEST = 200 * MS
"""The time for which faults may continue after the last planned event, if the scenario sets no time to heal."""


def draw_stress(
    part: Part, random: Random, targets: Callable[[Cluster], set[Address]]
) -> Recording:
    """Return a stress run that is ready to start. ``targets`` selects the student's nodes."""
    assert part.generate is not None
    start, faults = _healing(part.generate(random)), part.faults
    tactics: list[Tactic] = []
    has_messages, has_power = FaultKind.MESSAGES in faults, FaultKind.POWER in faults
    has_effects = not faults.isdisjoint(NODE_FAULTS)
    weights = {"starve": 2 * has_messages, "aim": 5 * (has_messages or has_effects), "storm": 1}
    weights["echo"] = 2 * allows_redelivery(faults, part.failure_model)
    (recipe,) = random.choices(list(weights), list(weights.values()))
    if recipe == "storm":
        start = with_storm(random, start)
    elif recipe != "echo" and random.random() < 0.5:
        start = _calm(start)
    if recipe == "starve":
        tactics.append(StarvedBroadcasts(random))
        if has_power and random.random() < 0.5:
            tactics.append(RestartsBetweenCalls())
    if recipe == "aim":
        aims = [UnluckyClasses(random)] * has_messages + [
            UnluckyEffects(random, faults)
        ] * has_effects
        tactics += random.choice([aims, aims, aims[:1], aims[-1:]])
    if has_power and random.random() < 0.3:
        tactics.append(FinalPowerCut())
    if allows_redelivery(faults, part.failure_model) and (
        recipe == "echo" or random.random() < 0.4
    ):
        late = Echoes if recipe == "echo" or random.random() < 0.5 else LateDuplicates
        tactics.insert(0, late(random))
    if not part.redelivers_across_restarts:
        start, tactics = _without_restarts_or_late_messages(random, start, tactics)
    return Recording(start, tactics, random, targets, part.failure_model)


def _healing(scenario: Scenario) -> Scenario:
    """Return the scenario with a time to heal, and with the mark that tells the judges of added faults."""
    plan = scenario.plan
    times = [call.at for call in scenario.calls]
    times += [fault.when.time for fault in plan.faults if isinstance(fault.when, At)]
    plan = Plan(plan.faults, plan.heal_at or max(times, default=0) + SHORTEST)
    return replace(scenario, plan=plan, shape={**scenario.shape, EXTRA_FAULT: True})


def _calm(scenario: Scenario) -> Scenario:
    """Remove the scenario's own faults and random losses, which would keep the program from making progress."""
    return replace(scenario.with_faults(()), noise=replace(scenario.noise, loss=0.0))


def _without_restarts_or_late_messages(
    random: Random, start: Scenario, tactics: list[Tactic]
) -> tuple[Scenario, list[Tactic]]:
    on_messages = [each for each in tactics if type(each).fate is not Tactic.fate]
    if random.random() < 0.5:
        return start, [each for each in tactics if each not in on_messages]
    faults = tuple(fault for fault in start.plan.faults if not isinstance(fault.do, Crash))
    return start.with_faults(faults), on_messages
