"""Prepares the machine and the folder for a live run."""

from __future__ import annotations

import contextlib
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

from distlab.cli.program import MORE_FILES, NotReady
from distlab.live.system.file_locks import exclusive
from distlab.live.system.forkserver import fork_server
from distlab.live.system.rlimits import FEWEST_FILES, allow_many_files


def prepare_machine() -> None:
    """Raise the limit of open files and start the fork server. Raises ``NotReady``."""
    if (files := allow_many_files()) < FEWEST_FILES:
        raise NotReady(
            f"only {files} files may be open at once here, and a live run needs {FEWEST_FILES}: {MORE_FILES}"
        )
    fork_server()  # start it early, so that its imports run in parallel with this process's


@contextlib.contextmanager
def locked_folder(folder: Path, name: str) -> Iterator[Path]:
    """Yield the folder for the run's files, locked against other runs.

    The previous run's files are deleted when this run starts (:func:`forget_earlier`), and restored if it never
    starts.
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
        place, earlier = folder / name, _earlier(folder / name)
        if place.exists():
            forget_earlier(place)
            place.rename(earlier)
        place.mkdir()
        try:
            yield place
        finally:
            if earlier.exists():
                shutil.rmtree(place)
                earlier.rename(place)


def _earlier(place: Path) -> Path:
    return place.with_name(f"{place.name}.earlier")


def forget_earlier(place: Path) -> None:
    if _earlier(place).exists():
        shutil.rmtree(_earlier(place))
