"""``distlab update``: installs a new release over an old one, and merges it with the student's work."""

from __future__ import annotations

from pathlib import Path

import click

from distlab import __version__
from distlab.cli.paths import Typed
from distlab.cli.program import PASSED, NotReady, usage
from distlab.cli.state_folder import require_project, shown
from distlab.cli.terminal.screen import Screen, plural
from distlab.cli.views.delivery import say_delivery
from distlab.course.publish.course import course_tree, read_settings
from distlab.course.publish.release import MANIFEST
from distlab.course.updates.arrivals import arrivals, installed
from distlab.course.updates.completeness import defect
from distlab.course.updates.delivery import deliver, read_release
from distlab.grade.project.commands import is_course_directory
from distlab.grade.project.layout import has_readable_solutions, root


@click.command()
@click.option(
    "--input",
    "source",
    type=Typed(exists=True, file_okay=False, path_type=Path),
    help="the folder of the new release; default after `distlab init`: the installed course",
)
@click.option("--edited", is_flag=True, help="accept files that were edited in the new release")
def update(source: Path | None, edited: bool = False) -> int:
    """Install a new release and keep your work."""
    if has_readable_solutions(require_project()):
        raise NotReady(
            "this is the whole project and not a student's release, so there is nothing to update: use git. "
            "In a release, update replaces everything but what you changed"
        )
    if source is None and is_course_directory():
        screen = Screen()
        with screen.working("preparing the labs"):
            course = course_tree(read_settings(root()).style)
        done = deliver(course, root())
        say_delivery(screen, done)
        screen.say(
            f"distlab {__version__}: {plural(done.updated, 'file')} brought up to date, {done.kept} kept"
        )
        return PASSED
    if source is None or not (source / MANIFEST).exists():
        usage(
            f"which release? make update INPUT=folder, where it is unpacked (it has a {MANIFEST})"
        )
    if source.samefile(root()):
        usage("INPUT is your own directory: name the directory of the new release")
    if reason := defect(source, may_be_edited=edited):
        raise NotReady(
            f"nothing was changed, because {shown(source)} is not a complete release: {reason}"
        )
    screen, before = Screen(), installed()
    done = deliver(read_release(source)[0], root(), source=source)
    say_delivery(screen, done)
    screen.say(f"{plural(done.updated, 'file')} brought up to date, {done.kept} kept")
    for text in arrivals(before, installed()):
        screen.say(text)
    return PASSED
