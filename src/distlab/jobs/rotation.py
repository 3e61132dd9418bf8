"""Recognizes the names that the rotation of a log gives its older files, such as ``app.log.2.gz``."""

from __future__ import annotations

import re
from pathlib import Path

_MARK = r"(?:[-._][0-9][-._0-9T]*|\.old)"
_COMPRESSED = re.compile(r"\.(gz|bz2|xz|zip)$")


def is_rotation_of(log: str, name: str) -> bool:
    stem, suffix = re.escape(Path(log).stem), re.escape(Path(log).suffix)
    pattern = f"{stem}{_MARK}{suffix}|{stem}{suffix}{_MARK}"
    return re.fullmatch(pattern, _COMPRESSED.sub("", name)) is not None


def rotated_files(log: Path) -> list[Path]:
    """Return the older files in the log's directory, with the newest first."""
    files: dict[str, tuple[int, Path]] = {}
    # While a file is being compressed, it exists in both forms, and the plain one sorts first.
    for file in sorted(log.parent.glob("*")):
        if is_rotation_of(log.name, file.name):
            try:
                files.setdefault(_COMPRESSED.sub("", file.name), (file.stat().st_mtime_ns, file))
            except FileNotFoundError:
                continue
    return [file for _, file in sorted(files.values(), reverse=True)]


def rotated_after(log: Path, older: Path) -> list[Path]:
    """Return the files that the log has had between ``older`` and its current one, with the oldest first."""
    newer: list[Path] = []
    for file in rotated_files(log):
        if _COMPRESSED.sub("", file.name) == _COMPRESSED.sub("", older.name):
            break
        if _form(file) == _form(older):  # app-2.log may be another program's log
            newer.insert(0, file)
    return newer


def _form(file: Path) -> str:
    return re.sub("[0-9]+", "0", _COMPRESSED.sub("", file.name))
