"""The functions with which a student's test runs a part's cluster."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from distlab.core.errors import ScenarioError
from distlab.grade.lab import RECORD_MESSAGES, Lab, Part, Run
from distlab.grade.limits.cpu_limit import processor_time
from distlab.grade.project.layout import NoSuchThing, lab_names
from distlab.grade.rules.own_invariants import watching
from distlab.grade.runs.perform import judge, perform, set_up
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution, load_definition
from distlab.grader.failures.explain import Found, as_break
from distlab.grader.pytest_tests.loading import load_part, using_part
from distlab.grader.reports.result import Break, State
from distlab.sim import Simulation
from distlab.trace import NOTICED

if TYPE_CHECKING:
    from hypothesis.strategies import SearchStrategy


class RunFailed(AssertionError):
    """A simulated run broke a promise, crashed or did not end."""

    def __init__(self, found: Found) -> None:
        subject = found.promise.code if found.promise else "the run failed"
        super().__init__(f"{subject}: {found.shown.reason}")
        self.found = found


class Simulated(NamedTuple):
    """One call of :func:`simulate`."""

    lab: Lab
    part: Part
    scenario: Scenario


@dataclass
class _State:
    calls: list[Simulated] = field(default_factory=list)
    """The calls of :func:`simulate` in the current test or Hypothesis example."""
    replacements: dict[int, Scenario] = field(default_factory=dict)
    """The replacement scenario for each index in ``calls``, while a failure is minimized or replayed."""
    ignores_promises: bool = False
    """Whether only the test's own assertions count, as when a test with generated scenarios is scored."""


state = _State()


def scenarios(part: str) -> SearchStrategy[Scenario]:
    """Return a Hypothesis strategy that generates the cluster, operations and faults for a part, such as ``"2D2"``."""
    from distlab.grader.stages.strategy import generated

    generate = _find_part(part)[1].generate
    if generate is None:
        raise ScenarioError(f"part {part} has no random scenarios; write a Scenario by hand")
    return generated(generate)


def simulate(part: str, scenario: Scenario, *, check_promises: bool = True) -> Run:
    """Run the scenario on your code for a part, such as ``"2D2"``, and return the record of the run.

    Raises ``AssertionError`` if your code crashes or, unless ``check_promises`` is false, breaks a promise of the
    part. Raises ``NotImplementedError`` if the part is not started.
    """
    __tracebackhide__ = True
    lab, definition = _find_part(part)
    if not isinstance(scenario, Scenario):
        raise TypeError(f"simulate() needs a Scenario, not {type(scenario).__name__}")
    scenario = state.replacements.get(len(state.calls), scenario)
    state.calls.append(Simulated(lab, definition, scenario))
    with using_part(lab, definition) as solution:
        return _run(definition, solution, scenario, check_promises and not state.ignores_promises)


def _run(part: Part, solution: Solution, scenario: Scenario, check_promises: bool) -> Run:
    __tracebackhide__ = True
    with processor_time.lifted():
        performance = perform(watching(part), solution, scenario, record=_recorded(part))
    if (problem := performance.problem) is not None:
        if problem.state is State.NOT_STARTED:
            raise NotImplementedError(problem.text)
        raise RunFailed(Found(Break(problem.text, "", problem=problem), scenario))
    for promise in part.promises if check_promises else ():
        if promise.judge is not None and (verdict := judge(promise, performance)).is_broken:
            raise RunFailed(Found(as_break(verdict, ""), scenario, promise))
    assert performance.run is not None
    return performance.run


def build_cluster(part: str, scenario: Scenario | None = None) -> Simulation:
    """Return a simulation of the part's cluster at time 0, with the scenario's parameters, operations and faults."""
    lab, definition = _find_part(part)
    assert definition.cluster is not None
    scenario = scenario or Scenario()
    stage = definition.cluster(load_part(lab, definition), scenario)
    return set_up(stage, scenario, _recorded(definition))


def _recorded(part: Part) -> frozenset[str]:
    return NOTICED | RECORD_MESSAGES | part.record


def _find_part(name: str) -> tuple[Lab, Part]:
    __tracebackhide__ = True
    found = re.fullmatch(r"(\d+)([A-Z]\d*)", str(name).upper())
    if found:
        lab = load_definition(found[1])
        for part in lab.parts:
            if part.code == found[2]:
                if part.cluster is None:
                    raise ScenarioError(f"part {name} has no cluster; test its functions directly")
                return lab, part
    labs = [lab] if found else map(load_definition, lab_names())
    raise NoSuchThing("part", str(name), [f"{x.number}{p.code}" for x in labs for p in x.parts])
