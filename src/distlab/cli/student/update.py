"""``distlab update``: installs a new release over an old one, and merges it with the student's work."""

from __future__ import annotations

import os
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
from distlab.course.updates.clone import fetch_upstream, update_clone
from distlab.course.updates.completeness import defect
from distlab.course.updates.delivery import Delivery, deliver, read_release
from distlab.course.updates.handover import LOCK, VARIABLE, MissingDependencies, hand_over
from distlab.course.updates.other_remotes import news_of_other_remotes
from distlab.course.updates.repository import Repository
from distlab.course.updates.stopped_pull import complete_pull
from distlab.grade.project.commands import is_course_directory
from distlab.grade.project.layout import has_readable_solutions, root
from distlab.grade.project.released import selected_parts


@click.command()
@click.option(
    "--input",
    "source",
    type=Typed(exists=True, file_okay=False, path_type=Path),
    help="the folder of the new release; default: a clone's upstream branch, or the installed course",
)
@click.option("--edited", is_flag=True, help="accept files that were edited in the new release")
@click.option("--remote", default="", help="in a fork, the Git remote of the course")
def update(source: Path | None, edited: bool = False, remote: str = "") -> int:
    """Install a new release and keep your work."""
    if has_readable_solutions(require_project()):
        if source is None and (root() / ".git").exists():
            return _update_from_upstream(Repository(root()), remote)
        raise NotReady(
            "this is the whole project and not a student's release, so it can only be updated from Git: "
            "run `make update` in a clone, without INPUT"
        )
    if remote:
        usage(
            "REMOTE is for a clone of the whole project: name a release with INPUT=folder instead"
        )
    if source is None and is_course_directory():
        screen = Screen()
        with screen.working("preparing the labs"):
            parts = selected_parts(root())
            course = course_tree(read_settings(root()).style, parts.copy if parts else None)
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
    screen = Screen()
    release = read_release(source)[0]
    options = ["--input", str(source.absolute())]
    if edited:
        options.append("--edited")
    if (code := _run_new_code(screen, release, options)) is not None:
        return code
    before = installed()
    _report(screen, deliver(release, root(), source=source))
    for text in arrivals(before, installed()):
        screen.say(text)
    return PASSED


def _update_from_upstream(git: Repository, remote: str) -> int:
    screen = Screen()
    was_stopped = False
    for done in complete_pull(git):
        _report(screen, done)
        was_stopped = True
    if was_stopped:
        screen.say("The conflicts are resolved, and the pull is complete.")
        return PASSED
    if commit := os.environ.get(VARIABLE):
        return _install_commit(screen, git, commit)
    branch = fetch_upstream(git, remote)
    commit = git.resolve(f"refs/remotes/{branch}") or git.resolve("@{upstream}")
    if git.query("merge-base", "HEAD", commit) == commit:
        screen.say(f"Already up to date with {branch}.")
    elif code := _install_commit(screen, git, commit):
        return code
    if not remote:
        with screen.working("checking the other remotes"):
            news = list(news_of_other_remotes(git))
        for sentence in news:
            screen.say(sentence, "odd")
    return PASSED


def _install_commit(screen: Screen, git: Repository, target: str) -> int:
    release = git.read(git.entries(target, "src", LOCK))
    if (code := _run_new_code(screen, release, [], target)) is not None:
        return code
    _report(screen, update_clone(git, target))
    return PASSED


def _run_new_code(
    screen: Screen, release: dict[str, bytes], options: list[str], commit: str = ""
) -> int | None:
    try:
        return hand_over(release, root(), options, commit)
    except MissingDependencies:
        screen.say(
            "The new release needs other packages, so the installed release does the update."
        )
        return None


def _report(screen: Screen, done: Delivery) -> None:
    say_delivery(screen, done)
    screen.say(f"{plural(done.updated, 'file')} brought up to date, {done.kept} kept")
