"""Reads a release from a folder, and installs it into another without losing the user's changes."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from pathlib import Path

from msgspec import Struct

from distlab.course.publish.install import apply, changes, read_manifest
from distlab.course.publish.release import MANIFEST
from distlab.course.updates.edited_files import EditedFile
from distlab.course.updates.used_names import keep_used_names
from distlab.grade.project.released import SELECTION

_OURS = ("__pycache__", ".distlab", ".venv")
"""Folders that commands create; they are ignored."""


class Delivery(Struct, frozen=True):
    """The outcome of an installation."""

    updated: int
    """The number of files that were added, replaced, merged or removed."""
    kept: int
    """The number of edited files that were left unchanged."""
    changed_by_user: list[str]
    changed_by_both: list[EditedFile]
    backups: int = 0
    """The number of files in ``labs/`` whose previous version was saved."""


def read_release(source: Path) -> tuple[dict[str, bytes], int]:
    """Return the files of the release in ``source``, and the number of files that are missing there."""
    files = {path: source / path for path in read_manifest(source / MANIFEST)}
    tree = {path: file.read_bytes() for path, file in files.items() if file.is_file()}
    return tree, len(files) - len(tree)


def deliver(tree: Mapping[str, bytes], folder: Path, *, source: Path | None = None) -> Delivery:
    """Install the release ``tree`` into ``folder``, and merge its changes into edited files where possible.

    If ``tree`` was read from the directory ``source``, files that were edited in its ``labs/`` still count as edited.
    """
    listed = read_manifest(source / MANIFEST) if source else {}
    released = {path: digest for path, digest in listed.items() if path.startswith("labs/")}
    todo = changes(folder, tree, manifest=MANIFEST)
    if SELECTION in tree:
        todo = [change for change in todo if not _is_merely_left_out(change.path, tree)]
    digests = read_manifest(folder / MANIFEST)
    kept = [change for change in todo if change.kind == "keep"]
    files = {
        change.path: EditedFile(
            folder, change.path, tree.get(change.path), digests.get(change.path, "")
        )
        for change in kept
        if not change.is_old_news
    }
    modules = _lab_modules(folder)
    own = {change.path for change in kept} | (modules.keys() - digests.keys() - tree.keys())
    # A file that differs only in its line endings is not replaced.
    untouched = (modules.keys() & tree.keys()) - {change.path for change in todo}
    keep_used_names(folder, modules, {**tree, **{p: modules[p] for p in untouched}}, own, files)
    edited = list(files.values())
    # An unedited file that must stay keeps its old hash in the manifest, so the next update tries it again.
    postponed = {file.path for file in edited if file.merged is None} - own
    todo = [change for change in todo if change.path not in postponed]
    merged = {file.path: file.merged for file in edited if file.merged is not None}
    for file in edited:
        file.save_backup_and_diff()
    backups = apply(folder, tree, todo, manifest=MANIFEST, merged=merged, digests=released)
    for file in edited:
        file.save_new_version()
    same = [change.path for change in kept if change.is_old_news]
    unchanged = sum(change.path not in merged for change in kept)
    return Delivery(len(todo) - unchanged, unchanged + len(postponed), same, edited, len(backups))


def _is_merely_left_out(path: str, tree: Mapping[str, bytes]) -> bool:
    """Return whether the path may belong to a part outside the selection, on which the student may have worked."""
    top, _, rest = path.partition("/")
    if top == "grading" and "/" in rest:
        return f"grading/{rest.partition('/')[0]}/__init__.py" not in tree and path not in tree
    return top in ("labs", "docs") and path not in tree


def _lab_modules(folder: Path) -> dict[str, bytes]:
    files = filter(Path.is_file, folder.glob("labs/*/**/*.py"))
    return {file.relative_to(folder).as_posix(): file.read_bytes() for file in files}


def foreign(tree: Mapping[str, bytes], folder: Path) -> Iterator[str]:
    """Yield the files and folders in ``folder`` that are not part of the release."""
    folders = {str(above) for path in tree for above in Path(path).parents}
    for place, inner, files in os.walk(folder):
        here = Path(place).relative_to(folder)
        for name in sorted(files):
            path = (here / name).as_posix()
            if path not in tree and path != MANIFEST:
                yield path
        inner[:] = sorted(set(inner) - set(_OURS))
        for name in inner.copy():
            if str(here / name) not in folders:
                inner.remove(name)
                yield f"{(here / name).as_posix()}/"
