"""Faults whose times are known before a stress run starts."""

from __future__ import annotations

from itertools import pairwise
from random import Random

from msgspec.structs import replace

from distlab.core.values import MS, Address
from distlab.faults import AnyAction, At, Crash, Fault, Survival
from distlab.grade.draw import logarithmic
from distlab.grade.scenario import Scenario
from distlab.grader.stages.stress.recording import Recording, Tactic


def with_storm(random: Random, scenario: Scenario) -> Scenario:
    """Replace the scenario's timed faults by many brief ones of one or two of their kinds, each soon after a call."""
    end = scenario.plan.heal_at or 0
    timed = [fault.do for fault in scenario.plan.faults if isinstance(fault.when, At)]
    if not timed:
        return scenario
    kinds = {type(action) for action in random.choices(timed, k=random.randint(1, 2))}
    actions = [action for action in timed if type(action) in kinds]
    moments = [call.at for call in scenario.calls if call.at < end]
    if len(moments) < 3:  # the nodes work on their own, as in a batch job
        moments = [random.randrange(end) for _ in range(20)]
    count = 2 + len(moments) * logarithmic(random, 5, 50) // 100
    times = sorted(random.choice(moments) + logarithmic(random, MS, 30 * MS) for _ in range(count))
    storm = [Fault(At(t), _brief(random, random.choice(actions))) for t in times if t < end]
    others = [fault for fault in scenario.plan.faults if not isinstance(fault.when, At)]
    return scenario.with_faults((*storm, *others))


def _brief(random: Random, action: AnyAction) -> AnyAction:
    if isinstance(action, Crash):
        return replace(action, restart_after=logarithmic(random, MS, 20 * MS))
    if hasattr(action, "duration"):
        return replace(action, duration=logarithmic(random, 5 * MS, 100 * MS))
    return action


class RestartsBetweenCalls(Tactic):
    """Cuts the power briefly just before some calls: at the previous caller, at any node or at all nodes."""

    def begin(self, run: Recording) -> None:
        random, nodes = run.random, run.nodes
        share = random.choice([0.1, 0.3, 0.6])
        gaps = [(a, b) for a, b in pairwise(run.start.calls) if a.at + 3 * MS < b.at < run.end]
        for previous, call in random.sample(gaps, min(12, round(share * len(gaps)))):
            anyone = random.choice(nodes)
            caller = Address(previous.client) if previous.client in nodes else anyone
            for node in random.choice([nodes, [anyone], [caller]]):
                run.at(call.at - 2 * MS, Crash(node, MS, Survival.NOTHING))


class FinalPowerCut(Tactic):
    """Restarts all of the student's nodes without their unsynced data, soon after the last call before the healing."""

    def begin(self, run: Recording) -> None:
        calls = (call.at for call in run.start.calls if call.at < run.end)
        last = max(calls, default=run.random.randrange(run.end))
        time = min(last + logarithmic(run.random, 5 * MS, 200 * MS), run.end - 2 * MS)
        for node in run.nodes if time > 0 else ():
            run.at(time, Crash(node, MS, Survival.NOTHING))
