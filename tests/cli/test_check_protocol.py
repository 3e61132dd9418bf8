"""``check_protocol`` finds, explains, saves and replays failures of nodes that belong to no lab."""

import importlib
import itertools
import re
import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest

from distlab.core import Message, Node, Ok, Operation, Timer
from distlab.core.errors import DistlabError
from distlab.testing import check_protocol
from tests.command_line import COMMAND

DOCS = Path(__file__).resolve().parents[2] / "docs"
NUMBERS = itertools.count()


class Go(Operation):
    pass


class Again(Timer):
    pass


class Plain(Node):
    def on_go(self, go: Go, ticket):
        self.finish(ticket, Ok())


class Varying(Node):
    def on_go(self, go: Go, ticket):
        self.finish(ticket, Ok(next(NUMBERS)))


class Endless(Plain):
    def on_start(self):
        self.set_timer(Again(), 1)

    def on_again(self, timer: Again):
        self.set_timer(timer, 1)


class Items(Message):
    items: list[int]


class Changing(Node):
    def on_go(self, go: Go, ticket):
        self.send("a", Items(items := [1]))
        items.append(2)
        self.finish(ticket, Ok())

    def on_items(self, message: Items):
        pass


@pytest.fixture(autouse=True)
def elsewhere(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.chdir(tmp_path)


def search(node=Plain, workload=lambda random: [("a", Go())], check=lambda run: True, **options):
    return check_protocol({"a": node, "b": Plain}, workload, check, runs=10, **options)


@pytest.mark.system
def test_the_first_example_is_minimized_replayed_drawn_and_tried_first(tmp_path):
    def run(*words):
        done = subprocess.run(words, capture_output=True, text=True)
        return done.returncode, " ".join((done.stdout + done.stderr).split())

    code = re.search(r"(?s)```python\n(.*?)```", (DOCS / "own-protocol.md").read_text())[1]
    (tmp_path / "test_counter.py").write_text(code)
    report = run(sys.executable, "-m", "pytest")[1]
    assert "Smallest failing run: 1 operation and" in report
    assert "self.count: 1 -> 2" in report
    assert "saved as" in run(sys.executable, "-m", "pytest")[1]
    assert "still broken" in run(*COMMAND, "replay")[1]
    assert (tmp_path / run(*COMMAND, "show")[1]).is_file()
    (tmp_path / "test_counter.py").write_text(code.replace("count += 1", "count = 1"))
    assert run(*COMMAND, "replay")[0] == 0


@pytest.mark.parametrize("name", ["test_chain", "test_lease", "test_swim"])
def test_an_example_fails_only_with_its_bug(name, monkeypatch):
    monkeypatch.syspath_prepend(DOCS / "examples")
    example = importlib.import_module(name)
    monkeypatch.setattr(example, "check_protocol", partial(check_protocol, runs=30))
    with pytest.raises(AssertionError, match="Smallest failing run"):
        getattr(example, name)(example.Buggy)
    getattr(example, name)(example.Buggy.__base__)


@pytest.mark.parametrize(
    ("mistake", "message"),
    [
        ({"node": Varying}, "NOT DETERMINISTIC"),
        ({"node": Endless}, "Livelock"),
        ({"check": lambda run: {}["x"]}, "check itself raised KeyError.*test_check_protocol.py"),
        ({"check": lambda run: []}, "must return a Verdict"),
        ({"node": Changing, "check": lambda run: not run.history}, r"sends Items\(items=\[1\]"),
        ({"faults": ["crash"]}, "no kind of fault 'crash'"),
        ({"workload": lambda random: [Go()]}, r"must be \(node, operation\)"),
        ({"workload": lambda random: itertools.repeat(("a", Go()))}, "at most 1,000"),
    ],
)
def test_a_mistake_is_named(mistake, message):
    with pytest.raises((AssertionError, DistlabError), match=message):
        search(**mistake)


def test_only_the_allowed_faults_occur():
    def spares_b(run):
        return all(event.node == "a" for event in run.trace.of("crash"))

    assert {*search(check=spares_b, faults=["crashes"], spare=["b"]).faults} - {"down"} == {"crash"}
    with pytest.warns(UserWarning, match="No operation"):
        assert not search(workload=lambda random: [], faults=()).faults


@pytest.mark.system
def test_the_cluster_runs_live(monkeypatch):
    monkeypatch.syspath_prepend(Path(__file__).parents[1])
    assert search(faults=["messages"], live=True).succeeded == 1
