"""The hours follow the documented method, the tracks respect the prerequisites, and students are led along them."""

import re
from datetime import date
from zoneinfo import ZoneInfo

import pytest

from distlab.cli.views.route import Welcome
from distlab.course.assignments.loading import parse_course
from distlab.course.assignments.plan import PLANS, plan_text
from distlab.course.teaching.route import efforts, in_route_order, next_parts, shortcuts, tracks
from distlab.grade.solution import lab_names, load_definition, root
from distlab.grader.reports.result import Report

BASE_HOURS = {"easy": 1, "medium": 2, "hard": 4}


def lines_of_parts():
    """Count each module's lines for the first part that grades it."""
    for lab in map(load_definition, lab_names()):
        seen = set()
        for part in lab.parts:
            folder = root() / "solutions" / lab.name / "reference"
            text = "".join((folder / f"{m}.py").read_text() for m in {*part.modules} - seen)
            seen.update(part.modules)
            code = "".join(re.findall(r"BEGIN SOLUTION.*?\n(.*?)# END SOLUTION", text, re.DOTALL))
            yield lab.name_of(part), len(re.findall(r"^ *[^#\s]", code, re.MULTILINE))


def test_every_part_has_the_hours_of_the_documented_method():
    known = efforts()
    for name, lines in lines_of_parts():
        effort = known[name]
        hours = BASE_HOURS[effort.difficulty] + lines * (1 + effort.designs_messages) / 60
        assert effort.hours == pytest.approx(hours, abs=0.75), name
        assert set(effort.after) <= known.keys()


def test_each_track_has_the_prerequisites_of_its_parts():
    known, (afternoon, core, *others) = efforts(), tracks()
    assert 60 <= sum(known[part].hours for part in core.parts) <= 80
    for track in others:
        order = afternoon.parts + core.parts + track.parts
        assert not [p for n, p in enumerate(order) if not set(known[p].after) <= set(order[:n])]


def suggested(*done):
    return [part for _, part in next_parts(done, efforts())]


def test_the_suggestions_follow_the_core_and_then_the_chosen_track():
    afternoon, core, *others = tracks()
    done = []
    while len(choices := suggested(*done)) == 1:
        done += choices
    assert done == afternoon.parts + core.parts
    assert choices == [track.parts[0] for track in others]
    assert suggested(*done, "9A") == ["9B"]
    assert suggested(*efforts()) == []


def test_a_student_who_skips_the_core_gets_only_the_missing_prerequisite():
    assert suggested("0A", "0B", "9A", "9B", "9C") == ["4A"]


def test_the_shortcut_to_raft_needs_no_other_part_and_leads_back_to_the_start():
    (raft,) = shortcuts()
    assert {p for part in raft.parts for p in efforts()[part].after} <= set(raft.parts)
    assert suggested("2D1") == ["2D2"]
    assert suggested("2D1", "2D2") == ["2D3"]
    assert suggested(*raft.parts) == ["0B"]


def test_the_welcome_offers_the_shortcut_after_the_first_part():
    lines = Welcome(Report((), "0.2.0", 1, "own", "reference"), offers_tutorial=True).render(100)
    offered = re.findall(r"LAB=(.*)", "\n".join(map(str, lines)))
    assert offered == ["tutorial", "0 PART=b", "2 PART=d1"]


def test_a_part_that_is_not_released_is_never_suggested():
    released = {name: each for name, each in efforts().items() if name.startswith("0")}
    assert next_parts(["0A", "0B"], released) == []


@pytest.mark.parametrize("name", PLANS)
def test_the_points_of_a_plan_follow_the_hours(name):
    known = efforts()
    for each in parse_course(plan_text(name, date(2028, 2, 7), ZoneInfo("UTC"))).assignments:
        assert each.total == 10 * sum(known[part].hours for part in each.parts)


def test_only_the_parts_on_the_common_route_are_reordered():
    assert in_route_order(["0A", "0C", "0B", "1A", "1B"], str) == ["0B", "0C", "0A", "1A", "1B"]
