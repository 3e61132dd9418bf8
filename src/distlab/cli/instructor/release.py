"""``distlab release``: creates a student repository, and checks that no solution leaks and that its docs build."""

from __future__ import annotations

from pathlib import Path

import click
from click.core import ParameterSource

from distlab.cli.instructor.edition import describe, edition_options, require_no_edition
from distlab.cli.instructor.skeleton import style_option
from distlab.cli.paths import Typed
from distlab.cli.program import FAILED, PASSED, NotReady, usage
from distlab.cli.state_folder import shown
from distlab.cli.terminal.screen import Screen, plural
from distlab.cli.views.delivery import say_delivery
from distlab.course.assignments.loading import load_course
from distlab.course.assignments.model import Course
from distlab.course.publish import release as cutting
from distlab.course.publish.edition_choice import chosen_edition
from distlab.course.publish.release_checks import (
    SHOWN,
    checks,
)
from distlab.course.publish.skeleton import Style
from distlab.course.updates.delivery import deliver, foreign
from distlab.grade.project import released
from distlab.grade.project.layout import (
    by_number,
    has_readable_solutions,
    lab_names,
    lab_number,
    lab_of,
    root,
)


@click.command()
@click.option("--through", type=click.IntRange(0), help="the last lab to include")
@edition_options
@click.option("--out", type=Typed(file_okay=False, path_type=Path), required=True)
@style_option
def release(
    through: int | None, assignment: str, solutions: str, early: bool, out: Path, style: str
) -> int:
    """Create a student repository. With a course.toml, it has no solutions of open assignments."""
    project, screen = root(), Screen()
    if not has_readable_solutions(project):
        raise NotReady("this is a release already: it has no reference solutions")
    if out.exists() and any(out.iterdir()) and not (out / cutting.MANIFEST).exists():
        usage(f"{shown(out)} is not empty and is not a release: name another folder")
    click.get_current_context().with_resource(screen.working("building and checking the release"))
    course, edition, selection = load_course(project), None, None
    if course is None:
        require_no_edition(assignment, solutions, early)
        if through is None:
            usage("which labs? Add THROUGH=0 (--through 0), for example")
    else:
        _check_options(course, assignment, style)
        edition = chosen_edition(
            course, assignment, solutions, early, out, screen.warn, through or 0
        )
        selection = edition.selection(out) if through is None else None
        earlier = (int(lab_of(name)) for name in released.selected_parts(out) or ())
        through, style = max(through or 0, edition.through, *earlier), edition.style
    tree = cutting.release_tree(project, through, Style(style), edition, selection)
    labs = by_number({path.split("/")[1] for path in tree if path.startswith("labs/lab")})
    if not labs or lab_number(labs[-1]) < through:
        usage(f"there is no lab {through}; there are {', '.join(lab_names())}")
    screen.say(f"{shown(out)}: {plural(len(tree), 'file')}, {', '.join(labs)}")
    if selection is not None:
        count = plural(sum(path.startswith("labs/") for path in tree), "file")
        screen.say(f'  only the assigned parts, with {count} in labs/; files = "all" adds the rest')
    screen.say("  readable: skeletons, given files, graders, hints, pages")
    if edition is None:
        screen.say(
            "  packed, without comments: both solutions and the known bugs of these labs", "odd"
        )
        screen.say(
            "  students can unpack them; distlab class flags submissions that copy them", "odd"
        )
    else:
        describe(edition, screen, through)
        if (out / cutting.MANIFEST).exists() and not (out / released.FILE).exists():
            screen.say(
                "  the earlier release in OUT had all solutions, and its git history keeps them",
                "odd",
            )
    say_delivery(screen, deliver(tree, out))
    others = list(foreign(tree, out))
    for path in others[:SHOWN]:
        screen.say(f"  kept      {path}: not part of the release", "dim")
    if len(others) > SHOWN:
        screen.say(f"            and {len(others) - SHOWN} more", "dim")
    faults = 0
    with checks(project, out, tree, edition) as results:
        for claim, wrong in results:
            screen.say(f"  {'ok  ' if not wrong else 'BAD '}  {claim}", "" if not wrong else "bad")
            for line in wrong[:SHOWN]:
                screen.say(f"        {line}", "bad")
            faults += len(wrong)
    if faults and edition is not None:
        screen.say(f"Do not publish {shown(out)} until these checks pass.", "bad")
    return FAILED if faults else PASSED


def _check_options(course: Course, assignment: str, style: str) -> None:
    if not assignment:
        ids = ", ".join(each.id for each in course.assignments)
        usage(
            "this project has a course.toml, and THROUGH alone would hand out the solutions of open assignments. "
            f"Name the last assignment to release with ASSIGNMENT (--assignment): {ids}"
        )
    source = click.get_current_context().get_parameter_source("style")
    if source is not ParameterSource.DEFAULT and style != course.style:
        usage(f'the course has the style {course.style}: write style = "{style}" in course.toml')
