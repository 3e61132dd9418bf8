"""Every lab's definition agrees with its handouts and its hints."""

import re
from random import Random

import pytest
from markdown import markdown

from distlab.course.teaching.hints import key_of, load
from distlab.grade.solution import lab_names, load_lab, root

POINTS = {
    "0": {"A": 15, "B": 15, "C": 10, "D": 10},
    "1": {"A": 25, "B": 25, "C": 45, "D": 25, "E": 30},
    "2": {"D1": 30, "D2": 30, "D3": 20, "D4": 12, "D5": 8},
    "3": {"A": 30, "B": 35, "C": 35, "D": 30, "E1": 20, "E2": 10, "F": 20},
    "4": {"A": 50, "B": 25, "C": 35, "D": 20, "E1": 10, "E2": 8, "E3": 7},
}


@pytest.mark.parametrize("name", POINTS)
def test_points_are_those_of_the_curriculum(name):
    lab = load_lab(name)
    parts = map(lab.part, POINTS[name])
    assert [(part.code, part.points) for part in parts] == list(POINTS[name].items())


@pytest.mark.parametrize("name", ["1", "2", "4"])
def test_the_listed_parts_have_random_scenarios(name):
    assert all(part.generate for part in map(load_lab(name).part, POINTS[name]))


@pytest.mark.parametrize("name", lab_names())
def test_every_promise_has_three_hints_and_a_place_in_the_handout(name):
    hints = load(root() / "grading" / name / "hints.toml")
    for part in load_lab(name).parts:
        for promise in part.promises:
            page, _, section = part.page_of(promise).partition("#")
            handout = (root() / "docs" / page).read_text()
            headings = "\n".join(re.findall("^##.*", handout, re.MULTILINE))
            assert f' id="{section}"' in markdown(headings, extensions=["toc", "attr_list"]), (
                promise.code
            )
            assert len(hints[key_of(hints, promise.code, part.code)]) == 3
            alone = rf"{promise.points} points?"
            shared = (
                rf"[^)]*\b{promise.points} (points,|(points |more )?(here|in \d*{part.code}))[^)]*"
            )
            points = rf"\*\*{promise.code}\*\* \(({alone}|{shared})\): "
            assert re.search(points + re.escape(promise.title), " ".join(handout.split()))


@pytest.mark.parametrize("name", lab_names())
def test_random_scenarios_are_deterministic(name):
    for draw in (part.generate for part in load_lab(name).parts if part.generate):
        assert draw(Random(5)) == draw(Random(5)) != draw(Random(6))
