"""Recognizes the files that are never a student's work, such as caches and editors' backups."""

from __future__ import annotations

import re
from pathlib import Path

LARGEST = 5 * 1024 * 1024
"""The maximum size of one file of a student's work, in bytes."""

PASSED_OVER = frozenset(
    ("__pycache__", "__MACOSX", "node_modules", "site-packages", "venv", "grading", "site", ".Trashes")
)  # fmt: skip
"""Folders that never contain a student's work. Hidden folders are skipped too."""

_OUR_SOLUTIONS = re.compile(
    r"(?:^|/)solutions/lab\d+_\w+/(?:reference/|alternative/|script/|README\.md/)"
)
"""The solutions in a checkout of distlab. A student's own directory may be called ``solutions``, too."""

_OF_EDITORS_AND_SYSTEMS = (
    r".*~|#.*#|~\$.*|.*\.sw[op]|.*[:\uf03a]Zone\.Identifier|Icon\r|(?:eh)?thumbs\.db|desktop\.ini"
)
_BYPRODUCT = re.compile(
    rf"{_OF_EDITORS_AND_SYSTEMS}|.*\.(?:bak|orig|save)|__MACOSX|\$RECYCLE\.BIN|System Volume Information",
    re.IGNORECASE,
)
_LITTER = re.compile(
    rf"{_OF_EDITORS_AND_SYSTEMS}|\.[^.].*|.*\.egg-info|htmlcov|nohup\.out", re.IGNORECASE
)
"""Matches hidden files and folders, and temporary files of editors, tools and operating systems."""


def is_passed_over(path: str) -> bool:
    """Return whether a file is skipped: it is hidden or temporary, or is in such a folder or one of
    :data:`PASSED_OVER`.
    """
    folders = path.split("/")[:-1]
    is_ours = _OUR_SOLUTIONS.search(f"{path}/") is not None
    return is_ours or not PASSED_OVER.isdisjoint(folders) or is_litter(path)


def is_litter(path: str) -> bool:
    """Return whether a file with this relative path is hidden or temporary, or is in such a folder."""
    return any(map(_LITTER.fullmatch, path.split("/")))


def is_byproduct(name: str) -> bool:
    """Return whether an editor or an operating system has put a file of this name among a user's data."""
    return _BYPRODUCT.fullmatch(name) is not None


def work_files(folder: Path) -> list[Path]:
    """Return the student's files in a lab's folder, without caches, virtual environments and temporary files."""
    everything = sorted(folder.rglob("*"))
    generated = {f.parent for f in everything if f.name in ("CACHEDIR.TAG", "pyvenv.cfg")}
    generated.discard(folder)
    return [
        file
        for file in everything
        if file.is_file()  # links are followed, as in grading
        and not is_passed_over(file.relative_to(folder).as_posix())
        and generated.isdisjoint(file.parents)
        and file.suffix not in (".pyc", ".pyo", ".bak", ".orig", ".rej", ".tmp")
    ]
