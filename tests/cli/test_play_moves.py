"""``distlab play`` offers only moves that the part's failure model allows, so it never blames our solutions."""

import json
import subprocess
import sys
from random import Random

import pytest
from msgspec.structs import replace

from distlab.cli.play.session import Request, Session, Subject
from distlab.core.errors import ScenarioError
from distlab.grade.solution import load_definition, root, tutorial_and_lab_names


class Page:
    def __init__(self, lab, part, solution="reference"):
        lab = load_definition(lab) if isinstance(lab, str) else lab
        self.session, self.view = Session(lab, Subject(lab.name, part, solution)), {}
        self.act()

    def act(self, *move, wait=0):
        time = self.view.get("time", 0) + int(wait * 1000)
        request = Request(self.session.subject, self.view.get("scenario", ""), time, move)
        self.view = self.session.answer(request)
        return self

    def load(self, name):
        return self.act("schedule", self.view["schedules"].index(name))

    def row(self, rows, text):
        return next(row for row in self.view[rows] if text in row["text"])

    def press(self, label, rows, text):
        return self.act(self.row(rows, text)["key"], label)

    def call(self, example):
        return self.act("call", example.client, example.operation, json.dumps(example.arguments))

    def statuses(self):
        self.act("finish")
        assert self.view["problem"] is None
        return {promise["code"]: promise["status"] for promise in self.view["promises"]}

    def is_clean(self):
        return {*self.statuses().values()} == {"holds"}


@pytest.mark.parametrize(
    ("lab", "part", "time", "label", "rows", "text"),
    [
        ("5", "E1", 190, "Crash", "nodes", "chain-0"),
        ("5", "E2", 132, "Crash", "nodes", "chain-0"),
        ("4", "A", 13, "Fire", "timers", "ap1: Leave"),
        ("4", "E3", 6, "Isolate", "nodes", "initiator"),
        ("3", "E2", 46, "Isolate", "nodes", "rm"),
        ("10", "C", 20, "Crash", "nodes", "r1"),
    ],
)
def test_a_long_fault_breaks_no_promise_and_leaves_none_pending(lab, part, time, label, rows, text):
    assert Page(lab, part).act(wait=time).press(label, rows, text).is_clean()


def test_an_idle_worker_may_ask_each_of_two_masters():
    page = Page("1", "B").load("a long job runs with two masters available").act(wait=207)
    assert page.press("Pause", "nodes", "worker-1").is_clean()


def test_a_liveness_promise_is_decided_at_the_end(monkeypatch):
    page = Page("tutorial", "T")
    page.act("step")
    monkeypatch.setattr(sys.modules["labs.tutorial.atm"].Atm, "on_retry", lambda *_: None)
    page.press("Drop", "messages", "")
    assert page.statuses()["TUT-L1"] == "broken"


def test_only_nodes_that_may_crash_have_the_button():
    page = Page("3", "A").act(wait=50)
    assert "Crash" in page.row("nodes", "node-1")["moves"]
    assert "Crash" not in page.row("nodes", "am-1")["moves"]


@pytest.mark.parametrize(("lab", "part"), [("1", "B"), ("4", "E1"), ("5", "A2"), ("8", "C")])
def test_an_example_call_has_a_new_name_which_cannot_be_used_twice(lab, part):
    page = Page(lab, part).act(wait=20)
    example = page.view["examples"][0]
    page.call(example)
    with pytest.raises(ScenarioError, match="used twice"):
        page.call(example)
    assert page.call(page.view["examples"][0]).is_clean()


def test_a_schedule_with_scripted_peers_takes_no_move():
    part = load_definition("2").part("D1")
    page = Page("2", "D1").load(next(s.name for s in part.schedules if "play" in s.scenario.shape))
    assert not any(row["moves"] for row in page.act(wait=5).view["nodes"])
    assert page.view["examples"] == []
    with pytest.raises(ScenarioError, match="only as it is written"):
        page.act("partition", ["s1"], ["s2"])


def test_a_part_without_a_model_offers_the_faults_and_calls_of_its_grader():
    lab = load_definition("3")
    part = replace(lab.part("E2"), failure_model=None)
    page = Page(replace(lab, parts=[part]), "E2").act(wait=50)
    assert {"Crash", "Pause", "Isolate"} <= {*page.row("nodes", "am-1")["moves"]}
    assert "Crash" not in page.row("nodes", "rm")["moves"]
    assert "RunTasks" in {call.operation for call in page.view["examples"]}


@pytest.mark.system
@pytest.mark.timeout(1800)
def test_random_moves_never_break_a_promise_of_our_solution():
    labs = map(load_definition, tutorial_and_lab_names())
    parts = [(lab.name, part.code) for lab in labs for part in lab.parts if part.cluster]
    # Lab 12 keeps the classes of earlier labs, so it must be loaded after their solutions were last replaced.
    program = f"import tests.cli.test_play_moves as moves; moves.make_random_moves({parts})"
    subprocess.run([sys.executable, "-c", program], cwd=root(), check=True)


def make_random_moves(parts):
    for name, code in parts:
        lab = load_definition(name)
        part = lab.part(code)
        random, page = Random(lab.name_of(part)), Page(lab, part.code)
        for _ in range(4):
            view = page.act(wait=random.uniform(1, 60)).view
            rows = view[random.choice(["nodes", "messages", "timers"])]
            moves = [(row["key"], label) for row in rows for label in row["moves"]]
            if view["examples"] and random.random() < 0.3:
                page.call(random.choice(view["examples"]))
            elif moves:
                page.act(*random.choice(moves))
        assert page.is_clean(), (lab.name_of(part), page.view["scenario"])
