"""``check_protocol`` with the tools of an ordinary project: decorators, logging, test runners and mypy."""

import functools
import logging
import os
import re
import shutil
import subprocess
import sys
import warnings
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import pytest

from distlab.testing import ProtocolFailure
from tests.cli.test_protocol_claims import Counter, Forgetful, Raise, counters, only_grows
from tests.command_line import COMMAND

ROOT = Path(__file__).resolve().parents[2]
BLOCKS = re.findall(r"(?s)```python\n(.*?)```", (ROOT / "docs/own-protocol.md").read_text())
PYTEST = (sys.executable, "-m", "pytest", "--tb=short")
UNITTEST = """
import unittest
search = test_counter
del test_counter
class Case(unittest.TestCase):
    def test_it(self):
        search()
"""


@pytest.fixture(autouse=True)
def elsewhere(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.chdir(tmp_path)


def output(*words, **variables):
    done = subprocess.run(words, capture_output=True, text=True, env=os.environ | variables)
    return " ".join((done.stdout + done.stderr).split())


def traced(function):
    @functools.wraps(function)
    def wrapper(*arguments, **options):
        return function(*arguments, **options)

    return wrapper


@pytest.mark.parametrize("decorator", [traced, functools.partial, mock.patch("os.nice", None)])
def test_a_decorated_invariant_gets_its_memory_and_is_reported_at_its_own_line(decorator):
    counters(always=decorator(only_grows), runs=2)
    with pytest.raises(ProtocolFailure, match=r"^test_protocol_claims.py:\d+: assert"):
        counters(Forgetful, always=decorator(only_grows))


def test_a_decorated_function_may_take_the_run_or_an_argument_from_its_decorator():
    injected = mock.patch("os.nice")(lambda nodes, nice: not nice.called)
    assert counters(always=injected, eventually=traced(lambda run: run.time > 0), runs=2).runs


def test_a_decorator_may_supply_its_own_memory():
    @functools.wraps(only_grows)
    def forgetting(*arguments):
        only_grows(*arguments, memory={})

    assert counters(always=[forgetting, traced(lambda nodes, *, memory=None: True)], runs=2).runs


def test_a_decorator_that_hides_the_parameters_gets_advice():
    with pytest.raises(ProtocolFailure, match=r"functools\.wraps"):
        counters(always=lambda *arguments: only_grows(*arguments))  # noqa: PLW0108


def below(limit, nodes):
    return nodes["a"].count < limit


def test_an_invariant_without_a_name_is_quoted():
    with pytest.raises(ProtocolFailure, match=r"project.py:\d+: below\(1, nodes\)\n"):
        counters(always=[lambda nodes: below(9, nodes), lambda nodes: below(1, nodes)])
    with pytest.raises(ProtocolFailure, match=r"project.py:\d+: def below"):
        counters(always=functools.partial(below, 1))


class Chatty(Counter):
    def on_raise(self, operation: Raise, ticket):
        logging.getLogger("shop").warning("logged %d", self.count)
        print("written", self.count, file=sys.stderr)
        super().on_raise(operation, ticket)


def test_logging_and_standard_error_show_only_the_reported_run(caplog, capsys):
    with pytest.raises(ProtocolFailure, match=r"(?s)WARNING:shop:logged 0.*written 0"):
        counters(Chatty, always=functools.partial(below, 1))
    assert counters(Chatty).walks
    logging.getLogger("shop").warning("afterward")
    assert caplog.messages == ["afterward"]
    assert not capsys.readouterr().err


class ChattyProbe(Counter):
    def probe(self):
        logging.getLogger("shop").warning("probed")
        return self.count


@pytest.mark.parametrize("argument", ["check", "eventually"])
def test_checks_and_probes_log_only_in_the_reported_run(argument, caplog):
    def nothing_is_counted(run):
        total = sum(run.probes.values())
        logging.getLogger("shop").warning("total %d", total)
        return total == 0

    with pytest.raises(ProtocolFailure):
        counters(ChattyProbe, **{argument: nothing_is_counted})
    assert caplog.messages == ["probed"] * 3 + ["total 1"]


def test_other_logging_is_untouched(caplog):
    def in_a_thread(nodes):
        with ThreadPoolExecutor() as pool:
            pool.submit(logging.getLogger("shop").warning, "thread")

    before = sys.stderr, logging.Logger.callHandlers
    counters(always=in_a_thread, runs=1, walks=False)
    assert set(caplog.messages) == {"thread"}
    assert (sys.stderr, logging.Logger.callHandlers) == before


def expects_an_error(nodes):
    with pytest.raises(ZeroDivisionError):
        assert 1 / nodes["a"].count


class FailingProbe(Counter):
    def probe(self):
        return self.count and pytest.fail("not this")


class Failing(Counter):
    def save(self):
        pytest.fail("not this")


@pytest.mark.parametrize(
    "options",
    [
        {"check": lambda run: not run.history or pytest.fail("not this")},
        {"always": expects_an_error},
        {"eventually": expects_an_error},
        {"node": Failing},
        {"node": FailingProbe},
    ],
)
def test_pytests_failures_are_minimized(options):
    with pytest.raises(ProtocolFailure, match=r"not this|DID NOT RAISE") as failure:
        counters(**options)
    assert len(failure.value.scenario.calls) == 1
    assert "itself raised" not in str(failure.value)


@pytest.mark.parametrize("end", [pytest.skip, pytest.xfail])
def test_pytests_other_outcomes_end_the_test(end):
    with pytest.raises(end.Exception):
        counters(always=lambda nodes: end("enough"))


@pytest.mark.system
def test_a_timeout_of_pytest_is_not_blamed_on_the_check():
    slow = "__import__('signal').raise_signal(14); assert run"
    Path("test_it.py").write_text(BLOCKS[0].replace("assert run", slow))
    shown = output(*PYTEST, "--timeout=100", "--timeout-method=signal")
    assert "Failed: Timeout" in shown
    assert "ProtocolFailure" not in shown


def leader(nodes):
    return next((name for name, node in nodes.items() if node.count > 9), None)


def true_if_led(nodes):  # noqa: RET503
    if leader(nodes):
        return True


def false_if_led(nodes):  # noqa: RET503
    if leader(nodes):
        return False


def is_not_led(nodes):
    if not nodes:
        return
    assert not leader(nodes)


traced_assertion = traced(is_not_led)


@pytest.mark.parametrize(
    ("condition", "count"),
    [
        (leader, 1),
        (traced(leader), 1),
        (true_if_led, 1),
        (lambda nodes: "a" if leader(nodes) else None, 1),
        (lambda nodes: is_not_led(nodes) or leader(nodes), 1),
        (lambda nodes: traced_assertion(dict(nodes)), 0),
        (false_if_led, 0),
        (is_not_led, 0),
        (lambda nodes: is_not_led(dict(nodes)), 0),
        (lambda nodes: leader(nodes) is None, 0),
    ],
    ids=range(10),
)
def test_a_condition_whose_none_means_no_gets_a_warning(condition, count):
    with warnings.catch_warnings(record=True) as found:
        warnings.simplefilter("always")
        counters(eventually=condition, runs=1)
    assert sum("counts as a pass" in str(each.message) for each in found) == count


@pytest.fixture
def clone(tmp_path, monkeypatch):
    """An editable installation, used from another project."""
    clone = tmp_path / "clone"
    shutil.copytree(ROOT / "src", clone / "src")
    (clone / "grading").symlink_to(ROOT / "grading")
    (tmp_path / "mine").mkdir()
    monkeypatch.chdir(tmp_path / "mine")
    monkeypatch.delenv("DISTLAB_ROOT")
    monkeypatch.delenv("PYTEST_CURRENT_TEST")
    monkeypatch.setenv("PYTHONPATH", str(clone / "src"))
    return clone


@pytest.mark.system
def test_a_run_stays_in_its_project_and_replays_after_unittest(clone):
    moving = UNITTEST.replace(" search()", " __import__('os').chdir('..'); search()")
    Path("test_it.py").write_text(BLOCKS[0] + moving)
    assert "distlab replay --id" in output(sys.executable, "-m", "unittest")
    assert "still broken" in output(*COMMAND, "replay")
    assert Path(output(*COMMAND, "show")).resolve().parent == Path.cwd() / ".distlab/pictures"
    assert not (clone / ".distlab").exists()


@pytest.mark.system
def test_a_run_that_an_earlier_release_saved_in_the_clone_replays(clone):
    Path("test_it.py").write_text(BLOCKS[0])
    output(*PYTEST, DISTLAB_ROOT=str(clone))
    assert "still broken" in output(*COMMAND, "replay")


@pytest.mark.system
def test_an_inherited_test_replays():
    Path("base.py").write_text(BLOCKS[0] + UNITTEST.replace("(unittest.TestCase)", ""))
    Path("test_it.py").write_text("import base\nclass TestMine(base.Case): pass")
    output(*PYTEST)
    assert "still broken" in output(*COMMAND, "replay")


@pytest.mark.system
@pytest.mark.parametrize(
    ("start", "reading"),
    [
        (["mine/search.py"], "assert sys.argv[1:] == ['a b', '--x']"),
        (["mine/search.py"], "assert (sys.argv.pop(), sys.argv.pop()) == ('--x', 'a b')"),
        (["-m", "mine.search"], "from . import sibling\nassert sys.argv[1:] == ['a b', '--x']"),
    ],
    ids=["arguments", "removed arguments", "module"],
)
def test_a_script_is_replayed_as_it_was_started(start, reading):
    Path("mine").mkdir()
    Path("mine/sibling.py").touch()
    Path("mine/search.py").write_text(f"import sys\n{reading}\n{BLOCKS[0]}\ntest_counter()")
    assert "BROKEN" in output(sys.executable, *start, "a b", "--x", PYTEST_CURRENT_TEST="")
    assert "still broken" in output(*COMMAND, "replay", PYTEST_CURRENT_TEST="")


@pytest.mark.system
def test_a_summary_survives_the_serialization_of_its_report():
    """A worker of pytest-xdist sends its reports in this way, and shares no memory."""
    Path("conftest.py").write_text("""
import pytest
from distlab.cli.protocol_test import SUMMARIES
@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport(item):
    config = item.config
    data = config.hook.pytest_report_to_serializable(config=config, report=(yield))
    SUMMARIES.clear()
    return config.hook.pytest_report_from_serializable(config=config, data=data)
""")
    Path("test_it.py").write_text(BLOCKS[0].replace("counts_at_most_once)", "runs=2)"))
    assert output(*PYTEST).count("operations succeeded") == 1


@pytest.mark.system
def test_the_pages_examples_pass_mypy():
    Path("page.py").write_text("\n".join([*BLOCKS, "class Peer(Node): pass"]))
    examples = (ROOT / "docs/examples").glob("test_*.py")
    shown = output(sys.executable, "-m", "mypy", "--check-untyped-defs", "page.py", *examples)
    assert shown == "Success: no issues found in 4 source files"
