"""The picture of lab 2 agrees with the run."""

import json
import re

import pytest

from distlab.cli.play.session import Request, Session, Subject
from distlab.grade.solution import load_definition
from tests.cli.kept_log import Project, until
from tests.pictures.pages import MARKUP, opened, picture, picture_when, press, seek


def with_label(lanes, label):
    return [name for name, lane in lanes.items() if label in lane["labels"]]


def boxes(lane):
    return [(bar["detail"], bar["isTentative"]) for bar in lane["bars"]]


@pytest.mark.system
def test_an_isolated_leaders_entry_stays_uncommitted_and_is_replaced(browser, tmp_path):
    with opened(browser, tmp_path, "play", "--lab", "2", "--scene", "raft") as (page, _):
        seek(page, 500_000)
        (old,) = with_label(picture(page)["Raft logs"], "leader")
        page.locator("#arguments").fill(json.dumps({"key": MARKUP, "value": "v"}))
        press(page, "Call C")
        seek(page, 700_000)
        press(page, f"Isolate {old}")
        press(page, "Call C")
        seek(page, 1_100_000)
        assert with_label(picture(page)["Raft logs"], "stale leader") == [old]
        seek(page, 2_000_000)
        logs = picture(page)["Raft logs"]
        (new,) = with_label(logs, "leader")
        committed = [
            ("index 1, term 1: no-op", False),
            (f"index 2, term 1: Put({MARKUP}, v)", False),
        ]
        assert boxes(logs[old])[:2] == boxes(logs[new])[:2] == committed
        assert boxes(logs[old])[2][1]
        assert boxes(logs[new])[2] == ("index 3, term 2: no-op", False)
        assert logs[old]["markers"] == ["commit index: 2", "leader's match index: 0"]

        press(page, "Heal all H")
        seek(page, 2_500_000)
        assert boxes(picture(page)["Raft logs"][old]) == boxes(logs[new])


@pytest.mark.parametrize("solution", ["reference", "alternative"])
def test_terms_and_epochs_are_found_in_any_structure(solution):
    session = Session(
        load_definition("2"), Subject("2", solution=solution, prior=solution, scene="isr")
    )
    shown = "".join(session.answer(Request(session.subject))["picture"])
    assert shown.count("offset 0, epoch 1") == shown.count("index 1, term 1: no-op") == 3


@pytest.mark.system
def test_a_killed_leader_is_replaced_and_catches_up(browser, tmp_path):
    command = "live", "--lab", "2", "--keep", "--solution", "reference"
    with opened(browser, tmp_path, *command) as (page, _):
        project = Project(tmp_path)
        until((project.run / "door").exists)
        project.log("topics", "create", "orders", "--partitions", "1")
        shown = picture_when(page, lambda shown: with_label(shown["orders-0"], "leader"))
        old = with_label(shown["orders-0"], "leader")[0]
        press(page, f"Kill {old}")
        picture_when(page, lambda shown: shown["orders-0"][old]["condition"] == "down")
        assert "1,000 records" in project.log("produce", "orders", "--quiet", given="x\n" * 1000)

        def has_recovered(shown):
            lanes = shown["orders-0"]
            is_committed = all(
                lane["markers"] == ["high watermark: 1,000"] for lane in lanes.values()
            )
            return is_committed and with_label(lanes, "in ISR") == ["b1", "b2", "b3"]

        lanes = picture_when(page, has_recovered)["orders-0"]
        assert boxes(lanes["b1"]) == boxes(lanes["b2"]) == boxes(lanes["b3"])
        detail, is_tentative = boxes(lanes[old])[-1]
        assert detail.startswith("offset 999, ")
        assert not is_tentative


def test_either_all_entries_name_their_commands_or_none():
    session = Session(load_definition("2"), Subject("2", "D2", solution="reference"))
    scenario = session.answer(Request(session.subject))["scenario"]
    styles = set()
    for time in range(400_000, 1_400_000, 10_000):
        [logs] = session.answer(Request(session.subject, scenario, time))["picture"]
        styles.add(frozenset(":" in text for text in re.findall(r'y="50%">(\d.*?)<', logs)))
    assert styles - {frozenset()} == {frozenset([True]), frozenset([False])}
