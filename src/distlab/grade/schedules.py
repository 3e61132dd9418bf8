"""Schedules written by hand: a scenario for one known danger each, with its name and a reason.

::

    SCHEDULES = (
        schedule("all is well", "nothing fails", Call(5 * MS, "client", "Ask"), workers=2),
        schedule(
            "the answer is lost, and the server dies",
            "it must not do twice what it is asked twice",
            Call(5 * MS, "client", "Ask"),
            faults=[
                (nth("server", "client", "Answer"), Drop()),
                (At(50 * MS), Crash("server", 20 * MS)),
            ],
            heal_at=100 * MS,
            workers=2,
        ),
    )

A lab that fills in more for itself hands :func:`named` a function of its own.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import cache
from importlib.resources import files
from typing import Any, Concatenate, ParamSpec

import msgspec

from distlab.core.values import MS
from distlab.faults import AnyAction, Crash, Doing, Fault, Noise, Nth, Plan, Survival, Trigger
from distlab.grade.lab import Schedule
from distlab.grade.scenario import Call, Scenario

Given = ParamSpec("Given")


def scenario(
    *calls: Call,
    faults: Iterable[Fault | tuple[Trigger, AnyAction]] = (),
    heal_at: int | None = None,
    noise: Noise | None = None,
    **shape: Any,
) -> Scenario:
    """What is asked, what goes wrong, when that is mended, and the lab's own sizes. Times in microseconds."""
    if "plan" in shape:
        raise TypeError("a schedule has no plan: give its faults as faults=..., and heal_at=...")
    plan = Plan(tuple(f if isinstance(f, Fault) else Fault(*f) for f in faults), heal_at)
    return Scenario(calls, plan, noise or Noise(), shape)


def named(scenario: Callable[Given, Scenario]) -> Callable[Concatenate[str, str, Given], Schedule]:
    """Makes schedules: of a name, a sentence about the danger, and what ``scenario`` takes."""

    def schedule(name: str, about: str, /, *args: Given.args, **kwargs: Given.kwargs) -> Schedule:
        return Schedule(name, about, scenario(*args, **kwargs))

    return schedule


schedule = named(scenario)


@cache
def renamed_schedules(lab_name: str) -> dict[str, str]:
    """The current name of each schedule of the lab that had another one in distlab 0.1, by that old name."""
    names = files("distlab.old_names").joinpath("schedule_names.json").read_bytes()
    return msgspec.json.decode(names, type=dict[str, dict[str, str]]).get(lab_name, {})


def exact(schedule: Schedule) -> Schedule:
    """The schedule, never run with one more fault: it proves something only if all else goes well."""
    return msgspec.structs.replace(schedule, is_exact=True)


def nth(source: str, to: str, message: str, n: int = 1) -> Nth:
    """The n-th message of that class from one node to another."""
    return Nth(source, to, n, message)


def power_cut(
    node: str,
    verb: str,
    what: str = "",
    n: int = 1,
    *,
    back: int | None = 30 * MS,
    unsynced: Survival = Survival.NOTHING,
) -> Fault:
    """Right before the node does that for the n-th time, it loses power, and all that was not synced."""
    return Fault(Doing(node, verb, what, n), Crash(node, back, unsynced))
