"""The handouts and the table of labs show the course's assignments and points."""

import html
import re
import sys
from pathlib import Path

import pytest
from markdown import markdown

import labs  # noqa: F401
from distlab.course.assignments.loading import load_course, parse_course
from distlab.course.assignments.points import points_as_toml
from distlab.course.publish.course_pages import with_course
from distlab.grade.solution import lab_names, load_lab, root

DOCS = root() / "docs"
NAME = "<script>x</script> *a* _b_ [c](d) `e` | {#f} &amp; \\"
COURSE = f"""\
name = '{NAME}'
[[assignment]]
id = "hw1"
title = '{NAME}'
parts = ["0A", "0B"]
due = 2027-02-05T23:59:00Z
points = {{ 0A = 20, RPC-S3 = 1 }}
[[assignment]]
id = "rest"
parts = ["1", "2", "3", "4", "5", "6"]
due = 2027-03-05T23:59:00Z
points = 9999
"""


@pytest.fixture
def page(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    for name in ("grading", "solutions"):
        (tmp_path / name).symlink_to(root() / name)
    (tmp_path / "course.toml").write_text(COURSE)
    for name in lab_names():  # later tests must find these modules in the real project
        load_lab(name)
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    course = load_course()

    def page(name: str) -> str:
        text = with_course((DOCS / name).read_text(), name, course)
        assert with_course(text, name, course) == text
        return text

    return page


def test_tables_and_sections_show_the_assignments(page) -> None:
    assert re.search(r"\| \[0 RPC\].*\| 31 \|", page("labs/index.md"))
    handout = page("labs/lab0.md") + page("labs/lab0-tracing.md")
    assert re.findall(r"^\| \[0.*\| (.*) \|$", handout, re.M)[:4] == [
        "11",
        "20",
        "not assigned",
        "not assigned",
    ]
    assert "**RPC-S3** (1 point):" in handout
    section = handout.partition("## Part 0B")[2].partition("## Part 0C")[0]
    assert "worth 11 points and is due **Fri 2027-02-05 23:59 UTC**" in section
    assert "Part 0C is in no [assignment]" in handout


def test_a_course_does_not_tell_its_students_to_skip_parts(page) -> None:
    assert "core path skips" in (DOCS / "labs/lab5.md").read_text()
    assert "core path skips" not in page("labs/lab5.md")


def test_every_handout_has_the_points_of_every_promise(page) -> None:
    parts = [(lab.name_of(part), part) for lab in map(load_lab, lab_names()) for part in lab.parts]
    pages = {name: page(name) for name in {part.page.partition("#")[0] for _, part in parts}}
    for name, part in parts:
        text = pages[part.page.partition("#")[0]]
        assert len(re.findall(rf"^Part {name} (belongs|is in no)", text, re.M)) == 1
        assert not re.search(r"this part checks .*\(\d+ point", text)
        for p in part.promises:
            text = pages[part.page_of(p).partition("#")[0]]
            alone, shared = rf"{p.points} points?\)", rf"[^)]*\b{p.points}( points?)? in {name}\b"
            assert re.search(rf"\*\*{p.code}\*\* \(({alone}|{shared})", text), (name, p.code)


def test_the_points_for_the_workbench_need_no_other_lab(page, tmp_path: Path) -> None:
    expected = [promise.points for part in load_lab("2").parts for promise in part.promises]
    (tmp_path / "course.toml").write_text(points_as_toml(map(load_lab, lab_names())))
    (tmp_path / "grading").unlink()
    (tmp_path / "grading").mkdir()
    (tmp_path / "grading/lab2_log").symlink_to(DOCS.parent / "grading/lab2_log")
    assert [promise.points for part in load_lab("2").parts for promise in part.promises] == expected


def test_a_release_that_lacks_labs_keeps_the_points_of_its_pages(page) -> None:
    text = page("labs/assignments.md")
    partial = parse_course(COURSE.replace('"6"', '"98"'), is_release=True)
    assert "| 9999 |" in with_course(text, "labs/assignments.md", partial)


def test_the_table_marks_assignments_that_are_not_released(page) -> None:
    course = parse_course(COURSE)
    text = with_course("# Assignments\n", "labs/assignments.md", course, released=["hw1"])
    marked = ["(not released yet)" in row for row in text.splitlines() if row.startswith("| `")]
    assert marked == [False] + [True] * (len(course.assignments) - 1)
    assert "not released yet" not in page("labs/assignments.md")


def test_names_and_titles_stay_text(page) -> None:
    rendered = markdown(page("labs/assignments.md"), extensions=["tables", "attr_list"])
    (name,) = re.findall(r"assignments of <strong>([^<]*)</strong>", rendered)
    (title,) = re.findall(r"<td><code>hw1</code>: ([^<]*)</td>", rendered)
    assert html.unescape(name) == html.unescape(title) == NAME
