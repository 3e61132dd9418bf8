"""A solution whose modules are proxies. For example, ``module("worker").Worker`` is a node that runs in the sandbox.

Given modules are imported normally. All other modules of the lab are proxies, even when a checker, a unit test or
a given file imports them.
"""

from __future__ import annotations

import contextlib
import sys
import weakref
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager
from functools import cache, partial
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import ModuleType
from typing import Any

from distlab.core.node import Node
from distlab.core.overlay import overlay
from distlab.grade.lab import Lab, Part, UnitTest
from distlab.grade.limits import meters
from distlab.grade.limits.cpu_limit import RUN_LIMIT
from distlab.grade.solution import CHANGED, Solution, layers_of
from distlab.grader.reports.result import Problem, State
from distlab.grader.sandbox.frames import Prepare
from distlab.grader.sandbox.outside import Outside, Remote
from distlab.grader.sandbox.standins import (
    StandIn,
    StandInModule,
    extended,
    function,
    subclass_inside,
)
from distlab.sim.timeline import Calls

UNIT_TEST_LIMIT = 12 * RUN_LIMIT
"""The CPU seconds allowed for a unit test. Each call goes to another process, so the longest test takes eight
seconds.
"""

TIMED_LIMIT = 1.5 * RUN_LIMIT
"""The CPU seconds allowed for a performance test, whose calls take about a second."""


class SandboxedSolution(Solution):
    """A submission in a process of its own."""

    is_sandboxed = True

    def __init__(self, lab: Lab, name: str, folders: Sequence[Path], outside: Outside) -> None:
        super().__init__(lab, name, folders)
        self._outside = outside
        self._end = weakref.finalize(self, outside.close)
        self._subclass_inside = cache(partial(subclass_inside, outside))

    def beside(self, ours: Callable[..., Any]) -> Callable[..., Any]:
        return function(self._outside, f"{ours.__module__}:{ours.__name__}")

    def node_beside(self, ours: type[Node]) -> type[Node]:
        return self._subclass_inside(ours)

    def entries(self, node: Node) -> int:
        # A given node runs here, and may keep objects of the program.
        here, inside = meters.entries_besides([node], (StandIn, Remote))
        there: int = self.beside(meters.entries)(*inside)
        return here + there

    def extended(self, program: type[Node], given: type[Node]) -> type[Node]:
        return extended(self._outside, program, given)

    def limited(self, seconds: float = RUN_LIMIT) -> AbstractContextManager[None]:
        return self._outside.limited(seconds)

    def restart_limit(self) -> None:
        super().restart_limit()
        self._outside.restart_clocks()

    def unit_test_limit(self, unit_test: UnitTest) -> float:
        return TIMED_LIMIT if unit_test.is_timed else UNIT_TEST_LIMIT

    def limit_lines(self, most: int) -> meters.LimitedLines:
        lines = super().limit_lines(most)
        self._outside.link.allow_long_calls()  # counting makes the program several times slower
        return lines

    def locator(self) -> Callable[[], Calls]:
        return self._outside.calls

    def blame(self, error: BaseException) -> Problem | None:
        """Attribute unexpected exceptions to the submission, because a strange return value must not abort the
        grading.
        """
        text = f"the grader could not interpret a value that the program returned: {error}"
        return Problem(State.CRASHED, text)

    @contextlib.contextmanager
    def lives_apart(self) -> Iterator[None]:
        self._outside.lives_apart = True
        try:
            yield
        finally:
            self._outside.lives_apart = False

    def close(self) -> None:
        self._end()


def load_sandboxed(
    lab: Lab, part: Part, name: str = "own", prior: str = "reference"
) -> SandboxedSolution:
    """Like :func:`~distlab.grade.solution.load_solution`, with the solution in another process."""
    layers = layers_of(lab, part, name, prior)
    given = [f"{lab.package}.{file.stem}" for file in layers.given.glob("*.py")]
    packs = [] if name == "own" else [folder.with_suffix(".pack") for folder in layers.folders]
    readable = (layers.given, *layers.folders, *packs)
    prepare = Prepare(
        package=lab.package,
        given=tuple(given),
        folders=tuple(map(str, (layers.given, *layers.folders))),
        students=tuple(map(str, layers.folders)),
        pins={module: str(file) for module, file in layers.pins.items()},
        readable=tuple(str(path) for path in readable if path.exists()),
        mutant=(lab.name, part.code, name) if name.startswith(CHANGED) else (),
    )
    outside = Outside(prepare)
    overlay(lab.package, [layers.given], keep=[module.rpartition(".")[2] for module in given])
    # After the file finder, which finds the given modules.
    sys.meta_path.append(_StandIns(lab.package, given, outside))
    return SandboxedSolution(lab, name, layers.folders, outside)


class _StandIns(MetaPathFinder, Loader):
    """An import hook that creates a proxy for each module of the lab that is not given. The next overlay removes it."""

    def __init__(self, package: str, given: Sequence[str], outside: Outside) -> None:
        self.package = package
        self._given = frozenset(given)
        self._outside = outside

    def find_spec(self, fullname: str, path: object, target: object = None) -> ModuleSpec | None:
        if not fullname.startswith(f"{self.package}.") or fullname in self._given:
            return None
        return ModuleSpec(fullname, self)

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        return StandInModule(spec.name)

    def exec_module(self, module: ModuleType) -> None:
        assert isinstance(module, StandInModule)
        module.fill(self._outside)
