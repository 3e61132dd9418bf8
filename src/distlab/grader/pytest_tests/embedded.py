"""Runs pytest inside a grading process, to score a student's test files or to replay one test's counterexample."""

from __future__ import annotations

import ast
import os
import shlex
from collections.abc import Callable, Generator, Sequence
from pathlib import Path
from typing import Any

import hypothesis
import pytest
from hypothesis import Phase

from distlab.grade.lab import Lab
from distlab.grade.laws import fixed_settings, ignoring_source_constants
from distlab.grade.limits.cpu_limit import RUN_LIMIT, Stuck, processor_time
from distlab.grade.project.layout import NoSuchThing, root
from distlab.grader.engine.replay import Replayed, replay
from distlab.grader.failures.counterexample import Counterexample
from distlab.grader.pytest_tests.examples import Example, attach_test, node_id, with_promise
from distlab.grader.pytest_tests.loading import load_part, start
from distlab.grader.pytest_tests.plugin import StudentTests, around_body, body_of
from distlab.grader.pytest_tests.simulation import state

SCORED_EXAMPLES = 30
"""The maximum number of examples that Hypothesis generates for one test and one solution during scoring."""

_OPTIONS = (
    # Ignore the project's configuration and the installed plugins, which differ from machine to machine.
    *("-c", os.devnull, "--disable-plugin-autoload"),
    # These features need files or threads, which the sandbox refuses.
    *("--capture=no", "-pno:cacheprovider", "-pno:faulthandler", "-pno:logging"),
    *("-pno:unraisableexception", "--import-mode=importlib", "--tb=no", "-qq"),
)


def _run_pytest(lab: Lab, targets: Sequence[str], plugin: StudentTests) -> None:
    chdir = os.chdir

    def chdir_if_elsewhere(path: str) -> None:
        if Path(path) != Path.cwd():
            chdir(path)

    with pytest.MonkeyPatch.context() as patch:
        # pytest ends by returning to its start directory, and the sandbox refuses even a chdir that changes nothing.
        patch.setattr(os, "chdir", chdir_if_elsewhere)
        patch.delenv("PYTEST_ADDOPTS", raising=False)
        patch.delenv("PYTEST_PLUGINS", raising=False)
        places = (f"--rootdir={root()}", f"--confcutdir={root() / 'labs' / lab.name}")
        pytest.main([*_OPTIONS, *places, *(f"{root()}/{target}" for target in targets)], [plugin])


# -- scoring ----------------------------------------------------------------------------------------------------------


class Scoring(StudentTests):
    """The outcome of a student's test files on one solution. Only tests that call ``simulate`` count."""

    def __init__(self, lab: Lab, only: Sequence[str] | None) -> None:
        self._lab, self._only = lab, only
        self._has_run = False
        self._parts: set[str] = set()
        self.tests: dict[str, list[str]] = {}
        """For each part: the pytest node IDs of the tests that simulate it."""
        self.failure = ""
        """The first failure, or empty if there is none."""

    def settings_for(self, chosen: hypothesis.settings) -> hypothesis.settings:
        phases = [phase for phase in chosen.phases if phase in (Phase.explicit, Phase.generate)]
        return fixed_settings(min(chosen.max_examples, SCORED_EXAMPLES), phases)

    @pytest.hookimpl(wrapper=True)
    def pytest_make_collect_report(self) -> Generator[None, object, object]:
        self._has_run = True
        with processor_time():
            return (yield)

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        items[:] = [item for item in items if self._only is None or node_id(item) in self._only]

    @pytest.hookimpl(wrapper=True)
    def pytest_pyfunc_call(self, pyfuncitem: pytest.Function) -> Generator[None, object, object]:
        def call_limited(call: Callable[[], object], arguments: dict[str, Any]) -> object:
            try:
                with processor_time():
                    return call()
            finally:
                self._parts.update(c.part.code for c in state.calls if c.lab is self._lab)
                state.calls = []

        self._parts = set()
        # Otherwise a test could detect bugs with only our scenarios and our promises, without any student work.
        state.ignores_promises = hypothesis.is_hypothesis_test(pyfuncitem.obj)
        try:
            with ignoring_source_constants(), around_body(pyfuncitem, call_limited):
                return (yield)
        finally:
            state.ignores_promises = False
            for part in self._parts:
                self.tests.setdefault(part, []).append(node_id(pyfuncitem))

    def pytest_exception_interact(
        self, node: pytest.Item | pytest.Collector, call: pytest.CallInfo[Any]
    ) -> None:
        if call.when == "call" and not self._parts:
            return
        assert call.excinfo is not None
        error = call.excinfo.value
        if isinstance(error, pytest.Collector.CollectError):
            error = error.__cause__ or error
        text = f"{type(error).__name__}: {error}".partition("\n")[0]
        if isinstance(error, Stuck):
            text = f"it did not return within {RUN_LIMIT:g} s of CPU time"
        self.failure = self.failure or f"{node.nodeid}: {text}"
        node.session.shouldfail = self.failure

    def run(self, files: Sequence[Path], solution: str) -> Scoring:
        """Run the files on the solution, up to the first failure."""
        start(solution, "reference", 1)
        _run_pytest(self._lab, [str(file.relative_to(root())) for file in files], self)
        if not self._has_run:
            self.failure = "pytest could not start; run pytest yourself to see why"
        return self


# -- replaying --------------------------------------------------------------------------------------------------------


class CannotReplay(NoSuchThing):
    """The test that found a counterexample cannot be called again."""

    def __init__(self, saved: Counterexample, reason: str) -> None:
        super().__init__("replay", saved.id, [])
        self.args = (f"there is no way to replay {saved.id}, because {reason}",)


def replay_test(
    lab: Lab,
    saved: Counterexample,
    solution: str,
    neighbours: int,
    progress: Callable[[int, int], None],
) -> Replayed:
    """Replay a counterexample to an assertion in a student's test, using the current version of that test."""
    test = saved.test
    assert test is not None
    advice = f"Run `pytest {shlex.quote(test.node)}`"
    if test.arguments is None:
        reason = f"the test's other arguments are not literals. {advice} instead"
        raise CannotReplay(saved, reason)
    drawn, call, parameter = ast.literal_eval(test.arguments), test.call, test.parameter
    answers: list[Replayed] = []

    class Replaying(StudentTests):
        @pytest.hookimpl(tryfirst=True)
        def pytest_pyfunc_call(self, pyfuncitem: pytest.Function) -> bool:  # type: ignore[override]
            names = pyfuncitem._fixtureinfo.argnames
            arguments = {name: pyfuncitem.funcargs[name] for name in names} | drawn
            example = Example(pyfuncitem, body_of(pyfuncitem), arguments, call, parameter)
            part = with_promise(lab.part(saved.part), example.as_promise())
            code = load_part(lab, part)
            answers.append(replay(lab, part, code, saved, neighbours=neighbours, progress=progress))
            return True

    start(solution, saved.prior, saved.seed)
    _run_pytest(lab, [test.node], Replaying())
    if not answers:
        raise CannotReplay(saved, f"its test is missing or does not start. {advice}")
    found = answers[0].broken
    if found is not None and found.problem is None and found.counterexample != saved.id:
        attach_test(found.counterexample, test)
    return answers[0]
