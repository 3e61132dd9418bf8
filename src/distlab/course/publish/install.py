"""Installs generated files into a working folder, without overwriting the user's changes.

It installs the skeletons in ``labs/``, and a new release over an earlier one. A manifest in the folder, such as
``labs/.derived.json``, maps each installed path to its SHA-256 (with normalized line endings). A file whose hash
differs was edited, and is overwritten only with ``force``.

Only :func:`apply` and ``distlab restore`` replace or remove a file in ``labs/``. Both always keep a copy, because a
manifest can be wrong.
"""

from __future__ import annotations

import codecs
import errno
import hashlib
import shutil
import tempfile
from collections.abc import Mapping
from pathlib import Path

import msgspec
from msgspec import Struct

from distlab.core.errors import DistlabError
from distlab.course.publish.backups import back_up
from distlab.grade.limits.signals import uninterrupted

MANIFEST = ".derived.json"
"""The manifest of ``labs/``."""


class Change(Struct, frozen=True):
    """A pending change of one file."""

    path: str
    kind: str
    """``new``, ``update``, ``remove``, or ``keep`` for a file that would change, but was edited."""
    is_old_news: bool = False
    """For ``keep``, whether the generated file is unchanged since the last installation, so the user misses no
    update.
    """


class DamagedManifest(DistlabError):
    """The manifest cannot be read. The text names the file, and what to do."""


def changes(
    folder: Path, tree: Mapping[str, bytes], *, lab: str = "", manifest: str = MANIFEST
) -> list[Change]:
    """Return the changes that make ``folder`` equal to ``tree``, for all labs or for one."""
    known = read_manifest(folder / manifest)
    found = []
    for path in sorted(tree.keys() | known.keys()):
        if lab and not path.startswith(lab + "/"):
            continue
        file, new = folder / path, tree.get(path)
        old = file.read_bytes() if file.is_file() else None
        if old == new or (
            old is not None and new is not None and normalized(old) == normalized(new)
        ):
            continue
        is_ours = not _is_taken(folder, file) and (
            old is None or has_digest(old, known.get(path, ""))
        )
        kind = (
            "keep"
            if not is_ours
            else "new"
            if old is None
            else "remove"
            if new is None
            else "update"
        )
        is_old_news = new is not None and has_digest(new, known.get(path, ""))
        found.append(Change(path, kind, is_old_news))
    return found


def _is_taken(top: Path, file: Path) -> bool:
    """Return whether the path is blocked by a link, a folder, or a file in place of a parent folder."""
    above = list(file.parents)[: -len(top.parents) - 1]
    return file.is_symlink() or file.is_dir() or any(folder.is_file() for folder in above)


def apply(
    folder: Path,
    tree: Mapping[str, bytes],
    todo: list[Change],
    *,
    force: bool = False,
    manifest: str = MANIFEST,
    merged: Mapping[str, bytes] | None = None,
    digests: Mapping[str, str] | None = None,
) -> list[Path]:
    """Apply all changes or none, and return the backups of the files in ``labs/``. Raises ``OSError``.

    An edited file is replaced only with ``force``, or if ``merged`` has its new content. ``digests`` has the hashes
    to record for files whose content in ``tree`` may already be edited.
    """
    merged = merged or {}
    known = read_manifest(folder / manifest)
    kept = {change.path for change in todo if change.kind == "keep" and not force}
    paths = [change.path for change in todo if change.path not in kept or change.path in merged]
    for path, content in tree.items():
        # Also record files that are already up to date. For a kept file, record the new version, because the user has
        # seen its changes and the next update must not repeat them.
        if path in kept or path in paths or _is_equal(folder / path, content):
            known[path] = (digests or {}).get(path) or _digest(normalized(content))
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".draft-", dir=folder) as place:
        drafts = {path: Path(place, str(n)) for n, path in enumerate(paths) if path in tree}
        for path, draft in drafts.items():
            file = folder / path
            draft.write_bytes(merged.get(path, tree[path]))
            file.parent.mkdir(parents=True, exist_ok=True)
            if file.is_dir():
                raise IsADirectoryError(errno.EISDIR, "a folder", str(file))
            if file.is_file():
                shutil.copymode(file, draft)
        # A file that stays although the release lacks it is still ours, so a later release may update it.
        left = {path for path in known if (folder / path).is_file()} - {c.path for c in todo}
        listed = {path: known[path] for path in sorted(known) if path in tree or path in left}
        drafts[manifest] = Path(place, "manifest")
        drafts[manifest].write_bytes(msgspec.json.format(msgspec.json.encode(listed)) + b"\n")
        project = folder.parent if manifest == MANIFEST else folder
        old = ((folder / path).relative_to(project) for path in paths if (folder / path).is_file())
        backups = [back_up(project, str(file)) for file in old if file.parts[0] == "labs"]
        with uninterrupted():
            for path, draft in drafts.items():
                draft.replace(folder / path)
            for path in set(paths) - tree.keys():
                (folder / path).unlink()
                _without_empty_folders((folder / path).parent, folder)
    return backups


def _is_equal(file: Path, content: bytes) -> bool:
    return file.is_file() and normalized(file.read_bytes()) == normalized(content)


def normalized(content: bytes) -> bytes:
    """Normalize the line endings and byte order mark, which Git and editors change automatically."""
    if b"\0" in content:
        return content
    return content.removeprefix(codecs.BOM_UTF8).replace(b"\r\n", b"\n")


def _without_empty_folders(folder: Path, top: Path) -> None:
    """Remove the folder if it is empty, and then each parent that becomes empty."""
    while folder != top and not any(folder.iterdir()):
        folder.rmdir()
        folder = folder.parent


def read_manifest(file: Path) -> dict[str, str]:
    """Read a manifest: path -> SHA-256; empty if there is none. Raises :class:`DamagedManifest`."""
    try:
        found = msgspec.json.decode(file.read_bytes(), type=dict[str, str])
    except FileNotFoundError:
        return {}
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise DamagedManifest(
            f"{file} is damaged ({error}): restore it from the original download, or delete it. Without it every "
            "file that would change is kept"
        ) from None
    if any(path.startswith("/") or ".." in path.split("/") for path in found):
        raise DamagedManifest(
            f"{file} names files outside of its folder, so it is not a distlab manifest"
        )
    return found


def has_digest(content: bytes, digest: str) -> bool:
    """Return whether a manifest's hash matches the content, with its own or with normalized line endings."""
    return digest in (_digest(content), _digest(normalized(content)))


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()
