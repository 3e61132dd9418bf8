"""A pytest plugin that skips tests that have already passed with the same inputs.

Only tools/check.py and the second tier enable it. A test that failed, was skipped or was interrupted runs again.
Each result is stored at once, so it survives a kill.

With ``--seconds``, a test does not start if its previous duration exceeds the remaining time. The last line of
output reports how many tests ran.
"""

import json
import time
from collections import defaultdict
from pathlib import Path

import pytest

from tools.cache import ROOT, Tree, add_to_past, forget, past_of, with_changed_inputs
from tools.steps import PARTLY

_BEFORE = pytest.StashKey[Tree]()
_BEGAN = time.monotonic()
_inputs: dict[str, str] = {}
"""The hash of each test file's inputs at the start of the run."""
_past: dict[str, tuple[float, str]] = {}
"""Each test's previous result, from :func:`past_of`."""
_to_run: dict[str, float] = {}
"""The start time of each unfinished test, or 0 if it has not started."""
_seconds: defaultdict[str, float] = defaultdict(float)
_not_passed: set[str] = set()
_found: list[str] = []
"""All collected tests, including those that passed earlier."""


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options. With ``--inputs``, the caller hashes the project, once for many runs of pytest."""
    parser.addoption("--seconds", type=float, default=float("inf"))
    parser.addoption("--inputs", type=Path, help="a JSON file with each test file's input hash")


def pytest_configure(config: pytest.Config) -> None:
    """Get the hashes before the tests are imported."""
    if given := config.getoption("inputs"):
        _inputs.update(json.loads(given.read_text()))
    else:
        config.stash[_BEFORE] = Tree(ROOT)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the tests that have already passed with the same inputs."""
    _found.extend(item.nodeid for item in items)
    for file in {_file_of(item.nodeid) for item in items}:
        if _BEFORE in config.stash:
            _inputs[file] = config.stash[_BEFORE].inputs_of_tests(file)
        _past.update(past_of(file))
    passed = {i for i in items if _past.get(i.nodeid, (0, ""))[1] == _inputs[_file_of(i.nodeid)]}
    config.hook.pytest_deselected(items=[*passed])
    items[:] = [item for item in items if item not in passed]
    _to_run.update({item.nodeid: 0.0 for item in items})


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> bool | None:
    """Skip the test if too little time remains. Returning True stops pytest from running it."""
    now = time.monotonic()
    if now - _BEGAN + _past.get(item.nodeid, (0, ""))[0] > item.config.getoption("seconds"):
        return True
    _to_run[item.nodeid] = now
    return None


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """Record the duration and outcome of a test's setup, call or teardown."""
    _seconds[report.nodeid] += report.duration
    if not report.passed:
        _not_passed.add(report.nodeid)
    if report.failed:  # pytest may be killed before its own report
        print(f"\nfailed: {report.nodeid}", flush=True)
    if report.when == "teardown":
        _to_run.pop(report.nodeid, None)
        _store(report.nodeid, _seconds[report.nodeid], report.nodeid not in _not_passed)


def _store(test: str, seconds: float, has_passed: bool) -> None:
    passed_with = _inputs[_file_of(test)] if has_passed else _past.get(test, (0, ""))[1]
    add_to_past(test, seconds, passed_with)


def pytest_sessionfinish(session: pytest.Session, exitstatus: int) -> None:
    """Keep the results of the test files whose inputs did not change during the run, and set the exit status."""
    for test, began in _to_run.items():
        if began:  # the test was interrupted
            _store(test, time.monotonic() - began, has_passed=False)
    if _BEFORE in session.config.stash:
        forget(with_changed_inputs(_inputs))
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and _found:  # all passed earlier
        session.exitstatus = pytest.ExitCode.OK
    is_stopped = exitstatus == pytest.ExitCode.INTERRUPTED
    if _is_timed(session.config) and (is_stopped or (_to_run and not exitstatus)):
        session.exitstatus = pytest.ExitCode.TESTS_FAILED if session.testsfailed else PARTLY


def pytest_unconfigure(config: pytest.Config) -> None:
    """Print how many tests ran, if the run had a time limit."""
    if _is_timed(config):
        files = list(dict.fromkeys(map(_file_of, _to_run)))
        rest = f"; no time for those of {len(files)} files, from {files[0]} on" if files else ""
        print(f"{len(_found) - len(_to_run)} of {len(_found)} tests have run{rest}", flush=True)


def _is_timed(config: pytest.Config) -> bool:
    return bool(config.getoption("seconds") < float("inf"))


def _file_of(nodeid: str) -> str:
    return nodeid.partition("::")[0]
