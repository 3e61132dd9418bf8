"""Varies the timing of a scenario for a replay, without making it unfair to a correct program.

A judge relies on the part's failure model, and also on properties of the workload that no model states. For example, a
client may create numbered names in ascending order. A variation therefore keeps the order of the calls and faults, and
must stay within the model. The replay also asks the reference, but a release may withhold that.
"""

from __future__ import annotations

from collections.abc import Iterable
from random import Random

from msgspec.structs import replace

from distlab.core.values import MS
from distlab.faults import At, Fault
from distlab.grade.failure_model.expectations import is_unchanged
from distlab.grade.lab import Part, Run
from distlab.grade.runs.allowed import outlasts_healing, why_not
from distlab.grade.scenario import Scenario

SHIFT = 10 * MS
"""The maximum time by which a neighbor's calls and faults are shifted, in microseconds."""


def neighbour(scenario: Scenario, random: Random, part: Part | None = None) -> Scenario:
    """Return the scenario with different delays, and with each call and timed fault slightly earlier or later.

    The delays do not grow beyond the failure model of ``part``.
    """
    model = None if part is None else part.failure_model
    if model is not None and is_unchanged(scenario):
        # An old counterexample lacks the checksum that keeps its expectations from applying to other timings.
        scenario = model.sign(scenario)

    plan = scenario.plan
    times = [call.at for call in scenario.calls]
    times += [fault.when.time for fault in plan.faults if isinstance(fault.when, At)]
    shifted = _shifted(times, plan.heal_at, random)
    calls = tuple(replace(call, at=shifted[call.at]) for call in scenario.calls)
    faults = tuple(
        Fault(At(shifted[fault.when.time]), fault.do) if isinstance(fault.when, At) else fault
        for fault in plan.faults
    )

    least, most = scenario.noise.delay
    longest = 5 * least
    if model is not None:
        longest = min(longest, model.latency)
    noise = replace(scenario.noise, seed=random.getrandbits(30), delay=(least, max(most, longest)))
    return replace(scenario, calls=calls, plan=replace(plan, faults=faults), noise=noise)


def _shifted(times: Iterable[int], heal_at: int | None, random: Random) -> dict[int, int]:
    """Map each time to a nearby one. No time overtakes another, or the end of the faults."""
    shifted: dict[int, int] = {}
    # Each time stays below the next one's original value, so that the next one always has room.
    ordered = sorted({*times} if heal_at is None else {*times, heal_at})
    earliest = 0
    for index, time in enumerate(ordered):
        latest = time + SHIFT
        if index + 1 < len(ordered):
            latest = min(latest, ordered[index + 1] - 1)
        if time == heal_at:
            shifted[time] = time
        else:
            shifted[time] = random.randint(max(earliest, time - SHIFT), latest)
        earliest = shifted[time] + 1
    return shifted


def is_as_fair(part: Part, similar: Run, original: Run) -> bool:
    """Return whether a neighbor's run respects the limits that the original does. A student's test may exceed them."""
    if original.well_from and outlasts_healing(similar) and not outlasts_healing(original):
        return False
    if why_not(part, original.scenario, original.cluster) is not None:
        return True
    return why_not(part, similar.scenario, similar.cluster) is None
