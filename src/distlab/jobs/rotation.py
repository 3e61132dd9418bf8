"""Recognizes the names that the rotation of a log gives its older files, such as ``app.log.2.gz``."""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path

_MARK = r"(?:[-._][0-9][-._0-9T]*|\.old)"
_DATE_DIGITS = 6
_COMPRESSED = re.compile(r"\.(gz|bz2|xz|zip)$")


def is_rotation_of(log: str, name: str) -> bool:
    stem, suffix = re.escape(Path(log).stem), re.escape(Path(log).suffix)
    pattern = f"{stem}{_MARK}{suffix}|{stem}{suffix}{_MARK}"
    return re.fullmatch(pattern, _COMPRESSED.sub("", name)) is not None


def rotated_files(log: Path) -> list[Path]:
    """Return the older files in the log's directory. Those whose names have one form are listed oldest first."""
    files: dict[str, Path] = {}
    # While a file is being compressed, it exists in both forms, and the plain one sorts first.
    for file in sorted(log.parent.glob("*")):
        if is_rotation_of(log.name, file.name):
            files.setdefault(_COMPRESSED.sub("", file.name), file)
    return sorted(files.values(), key=lambda file: (_form(file), _age_order(log, file)))


def series_of(log: Path, rotated: Path) -> list[Path]:
    """Return the rotated files that are named like this one, because ``app-2.log`` may be another program's log."""
    files = {_COMPRESSED.sub("", file.name): file for file in rotated_files(log)}
    files[_COMPRESSED.sub("", rotated.name)] = rotated
    return [file for file in files.values() if _form(file) == _form(rotated)]


def _age_order(log: Path, file: Path) -> tuple[int, ...]:
    """Prefer the name, because compressing or copying a file may change its time."""
    name = _COMPRESSED.sub("", file.name).removeprefix(log.stem)
    numbers = re.findall("[0-9]+", name.replace(log.suffix, "", 1))
    if len("".join(numbers)) >= _DATE_DIGITS:
        return tuple(map(int, numbers))
    if len(numbers) == 1 and name.endswith(numbers[0]):
        return (-int(numbers[0]),)
    with suppress(
        FileNotFoundError
    ):  # programs disagree on the direction of app.1.log and app.2.log
        return (file.stat().st_mtime_ns,)
    return ()


def _form(file: Path) -> str:
    return re.sub("[0-9]+", "0", _COMPRESSED.sub("", file.name))
