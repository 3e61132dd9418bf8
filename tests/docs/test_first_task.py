"""A core handout reaches its first task soon, and leads past the parts that the core path skips."""

import re

import pytest

from distlab.cli.views.explained import explained
from distlab.cli.views.lab_page import first_step
from distlab.course.publish.first_task import first_function
from distlab.course.teaching.steps import stubs_of
from distlab.grade.solution import load_definition, root
from distlab.grader.processes.skeleton_results import read_results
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


@pytest.mark.parametrize("task", list(first_tasks()))
def test_the_readme_the_grader_and_the_steps_begin_with_the_handouts_function(task) -> None:
    lab, code = load_definition(task["number"]).name, task["part"].upper()
    function, file = task["name"], f"{task['module']}.py"
    readme = (root() / "labs" / lab / "README.md").read_text()
    entry = readme.partition(f"**{task['number']}{code}:")[2]
    first = re.search(r"(?:Begin with|1\. .*?:) `(?:\w+\.)?(\w+)`.*? in `(\w+\.py)`", entry)
    assert first.groups() == (function, file)
    result = read_results(root(), lab)[code]
    place, name = first_step(result.promises[0], result)[0].split()
    assert (place.partition(":")[0], name) == (f"labs/{lab}/{file}", f"({function})")
    assert function in explained(result)
    with_steps = [stub.name for stub in stubs_of(lab) if stub.part == code]
    assert with_steps[:1] in ([], [first_function(lab, code)])


@pytest.mark.parametrize(
    ("page", "heading", "target"),
    [
        ("lab1.md", "# Lab 1", "#part-1b-master-and-workers"),
        ("lab1.md", "## Part 1B", None),
        ("lab1.md", "## Part 1D", "lab2.md"),
        ("lab2-quorum.md", "# Lab 2D", None),
        ("lab5.md", "# Lab 5", "lab5-time.md"),
        ("lab5-checkpoints.md", "## Part 5D3", "index.md"),
    ],
)
def test_only_a_skipped_part_links_to_the_next_one(
    page: str, heading: str, target: str | None
) -> None:
    below = handout(page).partition(heading)[2].split("\n\n")[1]
    note = re.match(r"> The core path skips .*\]\((.*)\)", below)
    assert (note and note[1]) == target
