"""Repeats a failure in this process, to get the stack of the student's code for a post-mortem debugger."""

from __future__ import annotations

import contextlib
import sys
import traceback
from collections.abc import Callable
from types import FrameType, TracebackType
from typing import Any, NoReturn

from distlab.check import Verdict
from distlab.grade.lab import Part, Promise, UnitTest
from distlab.grade.limits.cpu_limit import PATIENCE, RUN_LIMIT, Stuck
from distlab.grade.runs.perform import frame_at, judge, perform, set_up
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.failures.failure_location import decisive_line
from distlab.sim import ProgramError, Simulation
from distlab.sim.timeline import Calls
from distlab.trace import EVERYTHING


class _Stop(BaseException):
    """Ends a run at the point that the debugger will show."""


def stack_of_error(
    solution: Solution, action: Callable[[], object], limit: float = RUN_LIMIT
) -> TracebackType | None:
    """Return the stack at which ``action`` raises or hangs, up to the student's last frame, or None if it returns."""
    try:
        with solution.limited(limit):
            action()
    except (Exception, SystemExit, Stuck, _Stop) as error:
        cause = error.__cause__ if isinstance(error, ProgramError) else None
        frames = list(traceback.walk_tb((cause or error).__traceback__))
        own = [n for n, (frame, _) in enumerate(frames) if _is_in(solution, frame)]
        stack = None
        for frame, line in reversed(frames[: own[-1] + 1] if own else frames):
            stack = TracebackType(stack, frame, _instruction_at(frame, line), line)
        return stack
    return None


def stack_of_unit_test(solution: Solution, unit_test: UnitTest) -> TracebackType | None:
    """Repeat a test that is known to end, and return the frame of the student's function that returned last."""
    last: FrameType | None = None

    def watch(frame: FrameType, event: str, value: Any) -> None:
        nonlocal last
        is_outermost = frame.f_back is not None and not _is_in(solution, frame.f_back)
        if event == "return" and is_outermost and _is_in(solution, frame):
            last = frame

    with contextlib.ExitStack() as cleanup:
        cleanup.callback(sys.setprofile, sys.getprofile())
        sys.setprofile(watch)
        stack = stack_of_error(solution, lambda: unit_test.check(solution), RUN_LIMIT * PATIENCE)
    if stack is None and last is not None:
        return TracebackType(None, last, last.f_lasti, last.f_lineno)
    return stack


def stack_of_run(
    part: Part, solution: Solution, scenario: Scenario, promise: Promise | None
) -> TracebackType | None:
    """Return the stack of the run's crash, or else of the step that violates the promise.

    If no step is responsible, return one frame with the variables ``nodes``, ``run`` and ``verdict`` at the run's
    end.
    """
    locate = solution.locator()
    located: list[Calls] = []
    stop_at = -1
    simulations: list[Simulation] = []

    def locate_or_stop() -> Calls:
        if len(located) == stop_at:
            raise _Stop
        located.append(locate())
        return located[-1]

    def run() -> None:
        assert part.cluster is not None
        located.clear()
        stage = part.cluster(solution, scenario)
        simulations.append(simulation := set_up(stage, scenario, EVERYTHING))
        simulation.locate = locate_or_stop
        simulation.run(stage.until, settle=stage.settle)
        simulation.probes()

    if (stack := stack_of_error(solution, run)) is not None or promise is None:
        return stack
    performance = perform(part, solution, scenario, record=EVERYTHING)
    if performance.problem is not None or not (verdict := judge(promise, performance)).is_broken:
        return None
    decisive = decisive_line(performance, verdict, solution)
    calls = simulations[0].calls
    events = [
        event
        for event, its in calls.items()
        if its and decisive and event <= max(verdict.events) and frame_at(*its[-1]) == decisive[-1]
    ]
    if events:
        event = max(events, key=lambda event: (event in verdict.events, event))
        stop_at = next(n for n, each in enumerate(located) if each is calls[event])
        return stack_of_error(solution, run)
    nodes = {address: process.node for address, process in simulations[0].up.items()}
    return stack_of_error(solution, lambda: end_of_run(nodes, performance.run, verdict))


def end_of_run(nodes: object, run: object, verdict: Verdict) -> NoReturn:
    """Provide the frame that the debugger shows if no line of student code is responsible."""
    raise _Stop  # The run has ended. Inspect `nodes`, `run` and `verdict`.


def _is_in(solution: Solution, frame: FrameType) -> bool:
    return frame.f_code.co_filename.startswith(tuple(map(str, solution.folders)))


def _instruction_at(frame: FrameType, line: int) -> int:
    return next((start for start, _, at in frame.f_code.co_lines() if at == line), frame.f_lasti)
