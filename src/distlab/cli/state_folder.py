"""State folder ``.distlab`` beside ``labs/``: saved runs, pictures, hints shown, last results.

Files are written atomically, by a rename. Grading works without the folder.
"""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

import click

from distlab.cli.program import NotReady
from distlab.grade.solution import is_in_project, root


def require_project() -> Path:
    """The project's folder. Raises ``NotReady`` if there is none."""
    if not is_in_project():
        raise NotReady(
            f"{root()} is not in a distlab project: run this command in the directory that contains labs/ and "
            "grading/, or create one with `distlab init DIR`"
        )
    return root()


def own_folder() -> Path:
    """The path of ``.distlab``; makes the folder if it does not exist. Raises ``OSError``, ``NotReady``."""
    folder = require_project() / ".distlab"
    folder.mkdir(exist_ok=True)
    return folder


def require_writable() -> None:
    """Check that ``.distlab`` can be written, before a minute of grading. Raises ``OSError``."""
    write(own_folder() / "write-test", b"")
    (own_folder() / "write-test").unlink(missing_ok=True)


def write(file: Path, content: str | bytes) -> Path:
    """Write a file atomically; returns its path. Links are followed, and devices such as ``/dev/null`` written to."""
    data = content.encode() if isinstance(content, str) else content
    if file.is_symlink() or (file.exists() and not file.is_file()):
        file.write_bytes(data)
        return file
    file.parent.mkdir(parents=True, exist_ok=True)
    part = file.with_name(f".{file.name}.{os.getpid()}")
    try:
        part.write_bytes(data)
        part.replace(file)
    finally:
        with contextlib.suppress(OSError):
            part.unlink()
    return file


def spared(file: Path, mark: bytes = b"") -> Path:
    """Check that a result may replace ``file``: it is not in ``labs/``, and is new or contains ``mark``."""
    if file.is_file() and file.stat().st_size:
        if file.resolve().is_relative_to(root() / "labs"):
            raise click.UsageError(
                f"{shown(file)} is part of your work: name another file for the result"
            )
        if mark not in file.read_bytes():
            raise click.UsageError(
                f"{shown(file)} is there, and something else: name another file, or remove it"
            )
    return file


def shown(file: Path) -> str:
    """A file's path for messages: relative to the working directory if that is shorter."""
    return min(os.path.relpath(file), str(file), key=len)
