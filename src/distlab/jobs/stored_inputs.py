"""The list of input files that an interrupted job has stored. Its checkpoints refer to the files by their index."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from distlab.jobs.output import STATE, stored_identity, was_followed
from distlab.jobs.rotation import is_rotation_of


def relative_names(files: Sequence[Path]) -> list[str]:
    """Return names that stay the same if the input is moved, or named from another directory."""
    if not files:
        return []
    paths = list(map(_absolute, files))
    top = os.path.commonpath([path.parent for path in paths])
    return [os.path.relpath(path, top) for path in paths]


def as_stored(
    files: Sequence[Path], skipped: Sequence[Path], out: Path, name: str = ""
) -> list[Path]:
    """Return an input's stored list, if it differs only by its order, skipped entries or the rotation of its log."""
    earlier = stored_identity(out)
    if earlier is None or not files:
        return list(files)
    names = earlier.files_of(name)
    if len(names) == 1 and was_followed(out) and _are_of_log(names[0], files):
        return [files[0].with_name(names[0])]
    found = {_absolute(file): file for file in files}
    left_out = set(map(_absolute, skipped))
    for top in _absolute(files[0]).parents:
        stored = [top / each for each in names]
        others = set(stored) - found.keys()
        is_skipped = all(left_out & {each, *each.parents} and each.is_file() for each in others)
        if found.keys() <= set(stored) and is_skipped and (not others or _has_begun(out)):
            return [found.get(path, path) for path in stored]
    return list(files)


def _are_of_log(log: str, files: Sequence[Path]) -> bool:
    has_one_directory = len({file.parent for file in files}) == 1
    return has_one_directory and all(
        file.name == log or is_rotation_of(log, file.name) for file in files
    )


def _has_begun(out: Path) -> bool:
    """A job that has published nothing can start again, without the files that it should not have read."""
    return any(entry.name != STATE for entry in out.iterdir())


def _absolute(file: Path) -> Path:
    return Path(os.path.abspath(file))  # noqa: PTH100 - links keep their names
