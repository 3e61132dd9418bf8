"""``distlab init``: creates a course directory from the course that comes with the installed distlab."""

from __future__ import annotations

import shlex
import shutil
from collections.abc import Callable
from datetime import date
from functools import partial
from pathlib import Path
from zoneinfo import ZoneInfo

import click

from distlab.cli.paths import Typed
from distlab.cli.program import PASSED, NotReady, usage
from distlab.cli.state_folder import shown
from distlab.cli.targets import list_option, split
from distlab.cli.terminal.screen import Screen, plural, styled
from distlab.cli.views.delivery import say_delivery
from distlab.course.assignments.loading import parse_course
from distlab.course.assignments.plan import PLANS, plan_text
from distlab.course.assignments.selection import part_names
from distlab.course.publish.course import course_tree, read_settings
from distlab.course.publish.install import apply, changes
from distlab.course.publish.release import MANIFEST
from distlab.course.publish.skeleton import Style
from distlab.course.teaching.route import Track, tracks
from distlab.course.updates.delivery import deliver
from distlab.grade.project.commands import COURSE_FILE
from distlab.grade.project.layout import NoSuchThing, find_lab_name, lab_of
from distlab.grade.project.released import selected_parts


def _tracks() -> dict[str, Track]:
    """Return the tracks by the first word of their titles, such as ``core``."""
    return {track.title.split()[0].lower(): track for track in tracks()}


@click.command()
@click.argument("directory", type=Typed(file_okay=False, path_type=Path))
@click.option("--bare", is_flag=True, help="skeletons without guidance")
@list_option("--part", "only these parts or labs: 2d1,2d2 or 1")
@list_option("--track", f"only the parts of this track: {', '.join(_tracks())}")
@list_option("--plan", f"only the parts of this course plan: {', '.join(PLANS)}")
def init(directory: Path, bare: bool, part: str = "", track: str = "", plan: str = "") -> int:
    """Create a course directory with all labs or some parts, or add parts to one."""
    choose = partial(_chosen_parts, part, track, plan) if part or track or plan else None
    if (directory / COURSE_FILE).exists():
        return _add(directory, bare, choose)
    if directory.exists() and any(directory.iterdir()):
        usage(f"{shown(directory)} is not empty: name a new or empty directory")
    screen = Screen()
    with screen.working("preparing the labs"):
        tree = course_tree(Style.BARE if bare else Style.GUIDED, choose)
    try:
        apply(directory, tree, changes(directory, tree, manifest=MANIFEST), manifest=MANIFEST)
    except PermissionError:
        raise NotReady(f"you may not write to {shown(directory)}: name another directory") from None
    labs = {path.split("/")[1] for path in tree if path.startswith("labs/lab")}
    parts = selected_parts(directory)
    content = (
        f"part{'s' * (len(parts) > 1)} {', '.join(parts)}" if parts else plural(len(labs), "lab")
    )
    screen.say(f"Created {shown(directory)} with {content}. To start:")
    first = "distlab grade" if parts else "distlab grade --lab 0"
    steps = [f"cd {shlex.quote(shown(directory))}", "distlab docs", first]
    screen.lines(styled(f"  {step}", "link") for step in steps)
    if shutil.which("distlab") is None:
        screen.say("distlab is not on your PATH: activate its virtual environment first.", "odd")
    return PASSED


def _add(directory: Path, bare: bool, choose: Callable[[], list[str]] | None) -> int:
    """Add parts to a course directory, as an update does."""
    earlier, style = selected_parts(directory), read_settings(directory).style
    if choose is None or earlier is None:
        advice = "name a --part, --track or --plan to add" if earlier else "it has all labs"
        usage(
            f"{shown(directory)} is already a course directory: {advice}. "
            "After an upgrade, run `distlab update` in it"
        )
    if bare and style is not Style.BARE:
        usage(f"{shown(directory)} has guided skeletons: remove --bare, or name a new directory")
    screen = Screen()
    with screen.working("preparing the labs"):
        tree = course_tree(style, lambda: [*earlier, *choose()])
    say_delivery(screen, deliver(tree, directory))
    added = [name for name in selected_parts(directory) or () if name not in earlier]
    screen.say(f"Added {', '.join(added)}." if added else "These parts were already there.")
    return PASSED


def _chosen_parts(parts: str, track_names: str, plans: str) -> list[str]:
    """Return the full names of the parts that the options name. Raises ``NoSuchThing``."""
    found = []
    for name in split(parts):
        name = name.lower().removeprefix("lab")
        if not lab_of(name):
            usage(f"which lab's part {name}? Write its number too, as in --part 2d1")
        found += part_names([find_lab_name(lab_of(name))], name)
    for name in split(track_names.lower()):
        if name not in _tracks():
            raise NoSuchThing("track", name, list(_tracks()))
        found += _tracks()[name].parts
    for name in split(plans.lower()):
        if name not in PLANS:
            raise NoSuchThing("plan", name, PLANS)
        course = parse_course(plan_text(name, date.today(), ZoneInfo("UTC")))
        found += [each for assignment in course.assignments for each in assignment.parts]
    return found
