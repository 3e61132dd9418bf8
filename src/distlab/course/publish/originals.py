"""Finds the version of a file that a release installed, which is the common ancestor for a merge.

The manifest has only that version's hash. The content is in one of the places that :func:`_candidates` searches.
"""

from __future__ import annotations

import contextlib
import subprocess
import zlib
from collections.abc import Iterator
from pathlib import Path

import msgspec

from distlab.core.overlay import text_of
from distlab.course.publish.backups import UPDATES as UPDATES
from distlab.course.publish.install import has_digest
from distlab.course.publish.skeleton import Style

_REVISIONS = 200
"""The maximum number of a file's revisions in Git that are searched."""


def original(folder: Path, path: str, digest: str) -> bytes | None:
    """Return the content of ``path`` that has this hash, or None if the release in ``folder`` no longer has it."""
    return next((found for found in _candidates(folder, path) if has_digest(found, digest)), None)


def _candidates(folder: Path, path: str) -> Iterator[bytes]:
    copies = [folder / UPDATES / path]
    top, lab, name = [*path.split("/", 2), "", ""][:3]
    if top == "labs" and name:
        copies.append(folder / "grading" / lab / "given" / name)
        for style in Style:
            packed = (folder / "grading" / lab / "reference" / name).with_suffix(f".{style}")
            with contextlib.suppress(KeyError, OSError, zlib.error, msgspec.DecodeError):
                yield text_of(packed).encode()
    for copy in copies:
        with contextlib.suppress(OSError):
            yield copy.read_bytes()
    revisions = _git(folder, "log", "--format=%H", "--reverse", "--", path).decode().split()
    for revision in revisions[:_REVISIONS]:
        yield _git(folder, "cat-file", "blob", f"{revision}:./{path}")


def _git(folder: Path, *arguments: str) -> bytes:
    """Return the output of a Git command, or nothing if Git is missing or the directory is not a repository."""
    command = ["git", "--literal-pathspecs", *arguments]
    try:
        return subprocess.run(command, cwd=folder, capture_output=True, check=False).stdout
    except OSError:
        return b""
