"""Keeps copies of the files that an installation replaces or removes. A copy is never overwritten."""

from __future__ import annotations

from itertools import count
from pathlib import Path

from distlab.atomic_files import write_atomically

UPDATES = ".distlab/update"
"""The directory that holds the backups, and the latest released version of each file that an update found edited."""


def back_up(project: Path, path: str) -> Path:
    """Copy a file of the project, unless it has an equal copy, and return the copy. Raises ``OSError``.

    The copies of ``echo.py`` are named ``echo.py.1.yours``, ``echo.py.2.yours`` and so on.
    """
    content = (project / path).read_bytes()
    names = (project / UPDATES / f"{path}.{n}.yours" for n in count(1))
    copy = next(name for name in names if not name.exists() or name.read_bytes() == content)
    if not copy.exists():
        write_atomically(copy, content)
    return copy
