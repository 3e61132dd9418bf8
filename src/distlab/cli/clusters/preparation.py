"""Prepares the machine and the folder for a live run, and explains why a solution cannot start."""

from __future__ import annotations

import contextlib
import os
import shutil
import traceback
from collections.abc import Iterator
from pathlib import Path

from distlab.cli.clusters.preloading import preload_definition
from distlab.cli.program import MORE_FILES, NotReady
from distlab.core import source
from distlab.core.errors import StudentError, headline
from distlab.grade.lab import Lab
from distlab.grade.project.layout import root
from distlab.live.system.file_locks import exclusive
from distlab.live.system.private_folders import keeps_permissions, stand_in_for
from distlab.live.system.rlimits import FEWEST_FILES, allow_many_files


def prepare_machine(lab: str = "") -> None:
    """Raise the limit of open files, and start the fork server for the lab if one is named. Raises ``NotReady``."""
    if (files := allow_many_files()) < FEWEST_FILES:
        raise NotReady(
            f"only {files} files may be open at once here, and a live run needs {FEWEST_FILES}: {MORE_FILES}"
        )
    if lab:
        preload_definition(lab)  # now, so that its imports run in parallel with this process's


@contextlib.contextmanager
def locked_folder(folder: Path, name: str) -> Iterator[Path]:
    """Yield the folder for the run's files, locked against other runs.

    The previous run's files are deleted when this run starts (:func:`forget_earlier`), and restored if it never
    starts. They may hold the user's data, so the result is a link if the project's drive cannot keep them private.
    """
    folder.mkdir(parents=True, exist_ok=True)
    lock = folder / f"{name}.lock"
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(exclusive(lock))
        except BlockingIOError:
            raise NotReady(
                f"{name} is running live in this folder already: one at a time. "
                f"If it is not, delete {os.path.relpath(lock)}"
            ) from None
        if keeps_permissions(folder):
            if (folder / name).is_symlink():  # the project has moved from such a drive
                (folder / name).unlink()
        else:
            with contextlib.suppress(OSError):  # a system that needs privacy checks for it
                _link_to_stand_in(folder / name)
        place, earlier = (folder / name).resolve(), _earlier(folder / name)
        if place.exists():
            forget_earlier(place)
            place.rename(earlier)
        place.mkdir()
        try:
            yield folder / name
        finally:
            if earlier.exists():
                shutil.rmtree(place)
                earlier.rename(place)


def _link_to_stand_in(place: Path) -> None:
    target = stand_in_for(place.parent) / place.name
    link = place.with_name(f"{place.name}.link")
    link.unlink(missing_ok=True)
    link.symlink_to(target)  # first, because some drives have no links either
    if place.is_dir() and not place.is_symlink():
        shutil.rmtree(target, ignore_errors=True)
        shutil.move(place, target)
    link.replace(place)


def _earlier(place: Path) -> Path:
    return place.resolve().with_name(f"{place.name}.earlier")


def forget_earlier(place: Path) -> None:
    if _earlier(place).exists():
        shutil.rmtree(_earlier(place))


def why_not(error: Exception, known: Lab) -> str:
    """Describe the error in the student's code that prevents the start. Re-raise errors from any other code."""
    folder = root() / "labs" / known.name
    found = source.explained(error, [folder])
    places = [
        f" ({Path(place.filename).name}, line {place.lineno})"
        for place in traceback.extract_tb(error.__traceback__)
        if Path(place.filename).is_relative_to(folder)
    ]
    if isinstance(found, SyntaxError):  # its message already includes the location
        return headline(found)
    if not places and not isinstance(found, (NotImplementedError, StudentError)):
        raise error
    return f"{headline(found)}{''.join(places[-1:])}"
