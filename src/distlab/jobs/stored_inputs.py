"""The list of input files that an interrupted job has stored. Its checkpoints refer to the files by their index."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from distlab.jobs.output import STATE, stored_identity


def relative_names(files: Sequence[Path]) -> list[str]:
    """Return names that stay the same if the input is moved, or named from another directory."""
    paths = list(map(_absolute, files))
    top = os.path.commonpath([path.parent for path in paths])
    return [os.path.relpath(path, top) for path in paths]


def as_stored(files: Sequence[Path], skipped: Sequence[Path], out: Path) -> list[Path]:
    """Return the job's stored list, if it differs only in its order or in entries that are now skipped by name."""
    earlier = stored_identity(out)
    if earlier is None:
        return list(files)
    found = {_absolute(file): file for file in files}
    left_out = set(map(_absolute, skipped))
    for top in _absolute(files[0]).parents:
        stored = [top / name for name in earlier.files]
        others = set(stored) - found.keys()
        is_skipped = all(left_out & {each, *each.parents} and each.is_file() for each in others)
        if found.keys() <= set(stored) and is_skipped and (not others or _has_begun(out)):
            return [found.get(path, path) for path in stored]
    return list(files)


def _has_begun(out: Path) -> bool:
    """A job that has published nothing can start again, without the files that it should not have read."""
    return any(entry.name != STATE for entry in out.iterdir())


def _absolute(file: Path) -> Path:
    return Path(os.path.abspath(file))  # noqa: PTH100 - links keep their names
