"""The leak check accepts the release of every plan and of every part, and rejects even a small leak."""

import textwrap
from datetime import date
from functools import cache
from zoneinfo import ZoneInfo

import pytest
from hypothesis import given
from hypothesis import strategies as st

from distlab.course.assignments.loading import parse_course
from distlab.course.assignments.plan import PLANS, plan_text
from distlab.course.publish.edition import Edition
from distlab.course.publish.obscure import obscured
from distlab.course.publish.release import _known_bugs, _pack, _solution_packs, release_tree
from distlab.course.publish.shapes import ShapeIndex, are_similar
from distlab.grade.project.layout import lab_number
from distlab.grade.solution import lab_names, load_definition
from tests.course.test_withheld_solutions import PROJECT, SOLUTIONS, edition_of

pytestmark = pytest.mark.system

LABS = lab_names()
PARTS = [lab.name_of(part) for lab in map(load_definition, LABS) for part in lab.parts]


@cache
def common_files():
    """Return a release of all labs without any solution. Other releases add only solutions and known bugs to it."""
    return release_tree(PROJECT, lab_number(LABS[-1]), edition=edition_of(" ".join(PARTS)))


def packs_of(lab, edition):
    bugs = list(_known_bugs(PROJECT, [lab]))
    bugs = edition.known_bugs(lab, bugs) if edition else bugs
    return _solution_packs(PROJECT, lab, edition) | _pack(PROJECT, bugs)


complete_packs = cache(lambda lab: packs_of(lab, None))


def exposures(edition):
    """Check the edition's release of all labs. A lab whose complete packs reveal nothing needs no new packs."""
    files = common_files() | edition.readable_solutions(LABS)
    for lab in LABS:
        packs = complete_packs(lab)
        files |= packs_of(lab, edition) if edition.secrets.in_files(packs) else packs
    return list(map(str, edition.secrets.in_files(files)))


@pytest.mark.parametrize("name", PLANS)
def test_every_assignment_of_a_plan_passes_the_leak_check(name):
    course = parse_course(plan_text(name, date(2028, 2, 7), ZoneInfo("UTC")))
    ids = [each.id for each in course.assignments]
    # All assignments stay withheld until they are published, so the solutions alone decide what is secret.
    for number, assignment in enumerate(course.assignments):
        edition = Edition(PROJECT, course, assignment, ids[:number], text=b"")
        assert exposures(edition) == [], assignment.id


@pytest.mark.parametrize("part", PARTS)
def test_a_release_with_one_open_part_passes_the_leak_check(part):
    assert exposures(edition_of(part)) == []


def lines_of(path, start, count):
    """Return ``count`` lines of a reference module, from the first that begins with ``start``."""
    lab, module = path.split("/")
    lines = (SOLUTIONS / lab / "reference" / module).read_text().splitlines(keepends=True)
    first = next(n for n, line in enumerate(lines) if line.strip().startswith(start))
    return "".join(lines[first : first + count])


AUDIT, JUDGE = "lab12_pipeline/audit.py", "grading/lab12_pipeline/job/judges.py"
RULE = lines_of(AUDIT, "return Problem.WRONG if", 1)
CALL = lines_of(AUDIT, "found[total.user", 1)
SIGNATURE = lines_of(AUDIT, "def _problem", 1)


@pytest.mark.parametrize(
    ("path", "text"),
    [
        (JUDGE, RULE),
        (JUDGE, CALL + lines_of(AUDIT, "found = defaultdict", 1)),
        ("docs/labs/lab0.md", lines_of(AUDIT, "wanted = {", 3).replace("wanted", "expected")),
        ("src/distlab/public.py", obscured(textwrap.dedent(lines_of(AUDIT, "def _problem", 6)))),
    ],
    ids=["one line of logic", "two plain lines", "three renamed lines", "a renamed function"],
)
def test_a_planted_leak_fails_the_check(monkeypatch, path, text):
    monkeypatch.setitem(common_files(), path, common_files()[path] + b"\n" + text.encode())
    assert exposures(edition_of("12D")) == [f"{path} contains solution code of part 12D"]


def test_a_signature_and_a_lone_call_are_not_a_leak():
    assert edition_of("12D").secrets.in_files({JUDGE: (SIGNATURE + CALL).encode()}) == []


FEATURES = st.frozensets(st.tuples(st.sampled_from("abcd"), st.integers(0, 4)), max_size=6)


@given(st.lists(FEATURES, min_size=1))
def test_the_index_finds_the_same_shapes_as_comparing_all_pairs(gaps):
    shapes = [frozenset((name, n) for name in "abcd" for n in range(5)) - gap for gap in gaps]
    shape, *known = shapes
    assert ShapeIndex(known).similar_to(shape) == {one for one in known if are_similar(shape, one)}
