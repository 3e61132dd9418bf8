"""Records which version of the student's files each stored result comes from, so that outdated results are marked."""

from __future__ import annotations

from collections.abc import Iterable

import msgspec

from distlab.cli.state_folder import own_folder, write
from distlab.grade.project.layout import root
from distlab.grader.processes.cache_files import file_digest
from distlab.grader.reports.result import PartResult, Report

FILE = "graded-files.json"


def note_graded_files(report: Report) -> None:
    """Store a digest of the part's files for each promise in the report."""
    digests = _stored()
    for part in (part for lab in report.labs for part in lab.parts if not part.fault):
        digests |= dict.fromkeys((_key(part, p.code) for p in part.promises), _digest(part))
    write(own_folder() / FILE, msgspec.json.encode(digests))


def have_changed(parts: Iterable[PartResult], promise: str = "") -> bool:
    """Return whether the parts' files are known to have changed since the parts, or one promise, were graded."""
    digests = _stored()
    return any(
        digests.get(_key(part, each.code), current) != current
        for part in parts
        for current in [_digest(part)]
        for each in part.promises
        if promise in ("", each.code)
    )


def _key(part: PartResult, promise: str) -> str:
    return " ".join((*part.modules, part.title, promise))


def _digest(part: PartResult) -> str:
    return " ".join(file_digest(root() / module) for module in part.modules)


def _stored() -> dict[str, str]:
    try:
        return msgspec.json.decode((root() / ".distlab" / FILE).read_bytes(), type=dict[str, str])
    except (OSError, msgspec.DecodeError, UnicodeDecodeError):
        return {}
