"""``distlab classroom50``: creates the folder of a Classroom 50 autograder."""

from __future__ import annotations

from pathlib import Path

import click

from distlab.cli.instructor.edition import edition_options, require_no_edition
from distlab.cli.paths import Typed
from distlab.cli.program import FAILED, PASSED, NotReady, usage
from distlab.cli.state_folder import shown
from distlab.cli.targets import chosen, list_option, single_option
from distlab.cli.terminal.screen import Screen, plural
from distlab.cli.views.delivery import say_delivery
from distlab.course.assignments.loading import load_course
from distlab.course.autograders.classroom50 import autograder_files
from distlab.course.publish.edition_choice import chosen_edition
from distlab.course.publish.release import MANIFEST, release_tree
from distlab.course.publish.release_pages import lab_number
from distlab.course.updates.delivery import deliver
from distlab.grade.project.layout import draft_names, root


@click.command()
@single_option("--lab", "the assignment's lab, if there is no course.toml")
@edition_options
@list_option("--part", "only this part: c or 1c")
@click.option("--seed", default=1, help="public seed of the random schedules")
@click.option(
    "--out", type=Typed(file_okay=False, path_type=Path), required=True,
    help="CLASSROOM/autograders/ASSIGNMENT in your classroom50 repository",
)  # fmt: skip
def classroom50(
    lab: str, assignment: str, solutions: str, early: bool, part: str, seed: int, out: Path
) -> int:
    """Create an autograder for Classroom 50."""
    if (root() / MANIFEST).exists():
        raise NotReady(
            "this is a release: run this command in the project from which it was created"
        )
    if out.exists() and any(out.iterdir()) and not (out / MANIFEST).exists():
        usage(f"{shown(out)} is not empty and is not a distlab autograder: name another folder")
    course, screen, edition = load_course(), Screen(), None
    if course is None:
        require_no_edition(assignment, solutions, early)
        request = chosen(lab, part, "", seed, "own", "reference")
        if len(request.labs) != 1:
            usage("which lab? Say LAB=0")
        options = ["--lab", request.labs[0], "--part", request.part]
        if request.labs[0] in draft_names():
            usage(f"{request.labs[0]} is a draft, which no release contains. Choose another lab")
        released = release_tree(root(), lab_number(request.labs[0]))
    else:
        if not assignment or lab or part:
            ids = ", ".join(each.id for each in course.assignments)
            usage(f"this project has a course.toml: use ASSIGNMENT ({ids}) instead of LAB and PART")
        edition = chosen_edition(course, assignment, solutions, early, out, screen.warn)
        options = ["--assignment", edition.assignments[-1].id]
        released = release_tree(root(), edition.through, edition.style, edition)
    tree = autograder_files(released, options, seed)
    if edition is not None and (exposed := edition.secrets.in_files(tree)):
        for exposure in exposed:
            screen.say(f"  BAD   {exposure}", "bad")
        screen.say(
            f"{shown(out)} was not written, because students can read the autograder.", "bad"
        )
        return FAILED
    screen.say(
        f"{shown(out)}: {plural(len(tree), 'file')}, with no more solutions than a student release"
    )
    say_delivery(screen, deliver(tree, out))
    return PASSED
