"""Checks that a directory holds a complete release, before an update changes anything."""

from __future__ import annotations

from pathlib import Path

from distlab.course.publish.install import has_digest, normalized, read_manifest
from distlab.course.publish.release import MANIFEST

_OFTEN_IGNORED = {".DS_Store", ".vscode"}
"""A release that was published with Git may lack these, although its manifest lists them."""


def defect(source: Path, *, may_be_edited: bool = False) -> str | None:
    """Return why the release in ``source`` must not be installed and what to do, or None if it is complete.

    Every file of the manifest must exist. It must also have its digest, unless ``may_be_edited`` is set or the file is
    a Markdown page outside ``labs/``, which instructors often edit in a release.
    """
    digests = read_manifest(source / MANIFEST)
    if not any(path.startswith("labs/") for path in digests):
        return f"its {MANIFEST} lists no labs. Name the directory of an unpacked release"
    missing, changed = [], []
    for path, digest in digests.items():
        if not _OFTEN_IGNORED.isdisjoint(path.split("/")):
            continue
        if not (source / path).is_file():
            missing.append(path)
            continue
        content = (source / path).read_bytes()
        is_page = bool(content) and path.endswith(".md") and not path.startswith("labs/")
        # Release 0.1 recorded digests without normalizing the line endings.
        forms = content, normalized(content).replace(b"\n", b"\r\n")
        if not (may_be_edited or is_page or any(has_digest(form, digest) for form in forms)):
            changed.append(path)
    advice = "Download the release again, and unpack it into an empty directory"
    if missing:
        return f"it lacks {_some(missing)}. {advice}"
    if changed:
        return (
            f"it has an edited or damaged version of {_some(changed)}. {advice}. "
            "If your instructor made these changes, add EDITED=1 (--edited)"
        )
    return None


def _some(paths: list[str]) -> str:
    return ", ".join(paths[:3]) + (f" and {len(paths) - 3} more" if len(paths) > 3 else "")
