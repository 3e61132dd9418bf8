"""A pytest plugin that skips tests that have already passed with the same inputs.

Only tools/check.py enables it, and not for tests of real processes, whose results depend on the machine's load. A
test that failed, was skipped or was interrupted runs again.

With ``--seconds``, a test does not start if its previous duration exceeds the remaining time. The last line of
output reports how many tests ran.
"""

import json
import time
from collections import defaultdict

import pytest

from tools.cache import PAST, ROOT, Tree, past_of
from tools.steps import PARTLY

_BEFORE = Tree(ROOT)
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
    """Add the ``--seconds`` option."""
    parser.addoption("--seconds", type=float, default=float("inf"))


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the tests that have already passed with the same inputs."""
    _found.extend(item.nodeid for item in items)
    for file in {_file_of(item.nodeid) for item in items}:
        _inputs[file] = _BEFORE.inputs_of_tests(file)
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
    if report.when == "teardown":
        _to_run.pop(report.nodeid, None)


def pytest_sessionfinish(session: pytest.Session, exitstatus: int) -> None:
    """Save the results of the test files whose inputs did not change during the run, and set the exit status."""
    for test, began in _to_run.items():
        if began:  # the test was interrupted
            _seconds[test] = time.monotonic() - began
    now = Tree(ROOT)
    news: dict[str, dict[str, tuple[float, str]]] = defaultdict(dict)
    for test, seconds in _seconds.items():
        file = _file_of(test)
        is_good = test not in _not_passed and test not in _to_run
        passed_with = _inputs[file] if is_good else _past.get(test, (0, ""))[1]
        news[file][test] = (round(seconds, 2), passed_with)
    for file, told in news.items():
        if now.inputs_of_tests(file) == _inputs[file]:
            (PAST / file).parent.mkdir(parents=True, exist_ok=True)
            (PAST / f"{file}.json").write_text(json.dumps(past_of(file) | told))
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and _inputs:  # all passed earlier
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
