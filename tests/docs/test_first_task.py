"""A core handout reaches its first task soon, and leads past the parts that the core path skips."""

import re

import pytest

from distlab.cli.views.explained import explained
from distlab.cli.views.lab_page import first_step
from distlab.course.publish.first_task import first_function
from distlab.course.teaching.route import handout_of, tracks
from distlab.course.teaching.steps import stubs_of
from distlab.grade.solution import lab_names, load_definition, root
from distlab.grader.processes.runner import Request, grade
from tools.route_pages import RoutePages

MOST_WORDS = 500
FIRST_TASK = re.compile(
    r"\*\*First task\b.*?`labs/(?P<lab>\w+)/(?P<module>\w+)\.py`.*?`(?P<name>\w+)`"
    r".*?make grade LAB=(?P<number>\d+) PART=(?P<part>\w+)",
    re.DOTALL,
)
OTHER_FIRST_TASK = re.compile(
    r"For \[(?P<number>\d+)(?P<part>\w+)\]\S+ begin with `(?P<name>[\w.]+)`(?: in `(?P<module>\w+)\.py`)?"
)


def handout(page: str) -> str:
    return (root() / "docs/labs" / page).read_text()


def test_each_core_handout_names_a_file_a_function_and_their_command_within_500_words() -> None:
    pages = RoutePages().core_handouts()
    assert "lab2-quorum.md" in pages
    for page in pages:
        task = FIRST_TASK.search(handout(page))
        assert task, page
        assert len(task.string[: task.end()].split()) <= MOST_WORDS, page
        part = load_definition(task["number"]).part(task["part"].upper())
        assert task["module"] in part.modules, page
        skeleton = (root() / "labs" / task["lab"] / f"{task['module']}.py").read_text()
        assert f"def {task['name']}(" in skeleton, page


def first_tasks():
    for page in sorted(root().glob("docs/labs/*.md")):
        for pattern in (FIRST_TASK, OTHER_FIRST_TASK):
            for task in pattern.finditer(page.read_text()):
                yield pytest.param(task, id=task["number"] + task["part"].upper())


@pytest.mark.system
@pytest.mark.parametrize("task", list(first_tasks()))
def test_the_readme_the_grader_and_the_steps_begin_with_the_handouts_function(task) -> None:
    lab, code = load_definition(task["number"]).name, task["part"].upper()
    function, file = task["name"], f"{task['module']}.py"
    readme = (root() / "labs" / lab / "README.md").read_text()
    entry = readme.partition(f"**{task['number']}{code}:")[2]
    first = re.search(r"(?:Begin with|1\. .*?:) `(?:\w+\.)?(\w+)`.*? in `(\w+\.py)`", entry)
    assert first.groups() == (function, file)
    (result,) = grade(Request(labs=(lab,), parts=(code,), defers=True)).labs[0].parts
    place, name = first_step(result.promises[0], result)[0].split()
    assert (place.partition(":")[0], name) == (f"labs/{lab}/{file}", f"({function})")
    assert function in explained(result)
    with_steps = [stub.name for stub in stubs_of(lab) if stub.part == code]
    assert with_steps[:1] in ([], [first_function(lab, code)])


def test_a_core_page_has_only_core_parts():
    core = {part for track in tracks()[:2] for part in track.parts}
    pages = {True: set(), False: set()}
    for lab in map(load_definition, lab_names()):
        for part in lab.parts:
            pages[lab.name_of(part) in core].add(handout_of(lab.number, part))
    assert not pages[True] & pages[False]


def test_each_page_leads_to_the_next_core_part():
    assert "route: [2B](lab2.md)" in handout("lab1.md")
    assert "route: [All five systems together](lab5-together.md)" in handout("lab5-checkpoints.md")
    assert "skips this page. Go to [5B1](lab5-time.md)" in handout("lab5.md")
    assert "core path skips" not in handout("lab1.md")
