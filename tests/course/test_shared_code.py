"""A release withholds code that parts share, also across labs and when it is written differently."""

import json
import re
import shutil
import zlib
from datetime import date
from zoneinfo import ZoneInfo

import pytest

from distlab.cli.program import PASSED, run
from distlab.core.overlay import packed_texts
from distlab.course.assignments.loading import parse_course
from distlab.course.assignments.plan import PLANS, plan_text
from distlab.course.publish.dependencies import check_dependencies
from distlab.course.publish.edition import Edition
from distlab.course.publish.edition_choice import chosen_edition
from distlab.course.publish.obscure import obscured
from distlab.course.publish.release import _solution_packs
from distlab.course.publish.secrets import Secrets
from distlab.grade.solution import lab_names, load_definition
from tests.course.test_withheld_solutions import PROJECT, SOLUTIONS, course_text, edition_of

CRC = (SOLUTIONS / "lab2_log/reference/checksum.py").read_text()


def test_these_are_all_parts_that_share_code():
    parts = [lab.name_of(part) for lab in map(load_definition, lab_names()) for part in lab.parts]
    secrets = Secrets(PROJECT, parts, ())
    pairs = {" ".join(sorted((a, b))) for a in parts for b in secrets.revealed_by(a)}
    assert pairs == {"0A 2A", "4A 4B", "4C 4D", "13C 13D"}, "update docs/instructors/release.md"


@pytest.mark.parametrize(
    ("assigned", "other", "lab", "module"),
    [("0A", "2A", "lab2_log", "checksum.py"), ("2A", "0A", "lab0_rpc", "framing.py")],
)
def test_the_same_function_in_another_lab_is_withheld(assigned, other, lab, module):
    edition = edition_of(assigned)
    assert set(edition.withheld) == {assigned, other}
    packs = _solution_packs(PROJECT, lab, edition)
    assert list(packs) == [f"grading/{lab}/reference.pack"]
    assert "0xFF]" not in json.loads(zlib.decompress(*packs.values()))[module]
    assert edition.secrets.in_files(packs) == []
    assert edition_of(assigned, solutions=("hw1",)).withheld == {}


@pytest.mark.parametrize(
    ("path", "content"),
    [
        ("grading/lab5_streaming/reference.pack", packed_texts({"x.py": obscured(CRC)})),
        ("grading/lab3_scheduler/fakes/x.py", CRC.replace("\n", "\r\n").encode()),
        ("docs/x.md", f"An example:\n\n```python\n{CRC}```\n\nMore text.".encode()),
        ("workbench/x.js", f"load({json.dumps(CRC)});".encode()),
        ("src/x.py", (SOLUTIONS / "lab0_rpc/alternative/framing.py").read_bytes()),
    ],
    ids=["pack", "fake", "page", "script", "second solution"],
)
def test_a_rewritten_function_is_found_in_any_file(path, content):
    assert {each.part for each in Secrets(PROJECT, ["0A"], ()).in_files({path: content})} == {"0A"}


def test_the_code_of_an_unassigned_withheld_part_is_searched_for():
    text = (SOLUTIONS / "lab2_log/reference/batch.py").read_text()
    assert edition_of("0A").secrets.in_text(text) == {"2A"}


@pytest.mark.parametrize("lab", ["lab0_rpc", "lab1_mapreduce"])
def test_a_copy_in_a_provided_file_does_not_make_a_solution_public(tmp_path, lab):
    for name in ("lab0_rpc", "lab1_mapreduce"):
        for folder in ("grading", "solutions"):
            shutil.copytree(PROJECT / folder / name, tmp_path / folder / name)
    text = (SOLUTIONS / "lab0_rpc/reference/framing.py").read_text()
    (tmp_path / "grading" / lab / "given/copy.py").write_text(text)
    assert Secrets(tmp_path, ["0A"], ()).in_text(text) == {"0A"}


def test_a_part_that_needs_shared_code_waits_for_the_earlier_solutions():
    course = parse_course(course_text("0A", "2B 2C"))

    def errors(**options):
        return [each.text for each in check_dependencies(course, **options) if each.is_error]

    assert errors() == errors(published=["hw1"]) == []
    assert re.search("needs part 2A.*reveal part 0A.*SOLUTIONS=hw1", errors(published=[])[0])


def test_publishing_code_of_a_withheld_part_is_a_warning(tmp_path, monkeypatch, capsys):
    for name in ("grading", "solutions"):
        (tmp_path / name).symlink_to(PROJECT / name)
    (tmp_path / "course.toml").write_text(text := course_text("0A", "2A"))
    monkeypatch.setattr("distlab.course.publish.edition_choice.root", lambda: tmp_path)
    chosen_edition(parse_course(text), "hw2", "hw1", True, tmp_path / "out", print)
    assert "0A has code that also solves some of 2A" in " ".join(capsys.readouterr().out.split())


@pytest.mark.parametrize(
    ("assignments", "in_course", "in_first_release"),
    [
        (["13A"], "2D1, 2D2, 2D3, 2D4, 10F", "2D1, 2D2, 2D3, 2D4, 10F"),
        (["2A", "13A"], "2D1, 2D2, 2D3, 2D4, 10F", "2D1, 2D2, 2D3, 2D4"),
        (["2D", "13A 10F"], "2D1, 2D2, 2D3, 2D4", None),
        (["13A 2D 10F"], None, None),
        (["10F"], None, None),
        (["10F 13B"], "13A", "13A"),
    ],
)
def test_a_solution_that_can_be_adapted_to_an_open_part_is_a_warning(
    tmp_path, monkeypatch, capsys, assignments, in_course, in_first_release
):
    def named():
        found = re.search("solutions of (.*?), which", " ".join(capsys.readouterr().out.split()))
        return found and found[1]

    for name in ("grading", "solutions"):
        (tmp_path / name).symlink_to(PROJECT / name)
    (tmp_path / "course.toml").write_text(text := course_text(*assignments, late='files = "all"'))
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    assert (run(["course"]), named()) == (PASSED, in_course)
    chosen_edition(parse_course(text), "hw1", "", False, tmp_path / "out", print)
    assert named() == in_first_release


def test_a_course_with_all_of_lab_13_keeps_its_total_and_its_secrets():
    course = parse_course(course_text("13", "13D"))
    assert [(one.parts, one.total) for one in course.assignments] == [
        (("13A", "13B"), 100),
        (("13D",), 50),
    ]
    assert "13C" in Edition(PROJECT, course, course.assignments[0], set(), text=b"").withheld


def test_parts_are_adaptable_only_from_parts_that_exist():
    parts = {
        lab.name_of(one): one for lab in map(load_definition, lab_names()) for one in lab.parts
    }
    assert {name for one in parts.values() for name in one.adaptable_from} <= parts.keys()


@pytest.mark.parametrize("name", PLANS)
def test_a_plan_can_be_released_without_any_solutions(name):
    course = parse_course(plan_text(name, date(2028, 2, 7), ZoneInfo("UTC")))
    assert [each.text for each in check_dependencies(course, published=()) if each.is_error] == []


@pytest.mark.parametrize(
    ("assignments", "published", "expected"),
    [
        (["11A"], None, []),
        (["4C 4D", "11A"], None, [False]),
        (["4C 4D", "11A"], ["hw1"], []),
        (["11A", "4C 4D"], None, [True]),
        (["11A", "4D"], None, [True]),
    ],
)
def test_a_capstone_needs_the_solutions_of_earlier_labs(assignments, published, expected):
    found = check_dependencies(parse_course(course_text(*assignments)), PROJECT, published)
    assert [each.is_error for each in found if each.part == "11A"] == expected
