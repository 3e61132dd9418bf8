"""Known failures: how each mutant breaks its promise, for what a crash costs, for the naming of known bugs, and so that
no seed misses one.

The list is derived from the mutants' witnesses and stories, which a student's release does not have, and is kept in
``grading/LAB/known_failures.json``.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import msgspec
from msgspec import Struct

from distlab.grade.lab import Lab, Part
from distlab.grade.solution import root


class KnownFailure(Struct, frozen=True, omit_defaults=True):
    """How a mutant fails, with its name and story."""

    promise: str
    found: str
    reason: str
    bug: str
    story: str
    run: tuple[str, int] | None = None
    """(part, number) of the random run of seed 1 that shows it, if no schedule does."""


def file_of(lab: Lab) -> Path:
    return root() / "grading" / lab.name / "known_failures.json"


def as_file(known_failures: Sequence[KnownFailure]) -> bytes:
    return msgspec.json.format(msgspec.json.encode(known_failures), indent=1) + b"\n"


def listed(lab: Lab) -> list[KnownFailure]:
    try:
        return msgspec.json.decode(file_of(lab).read_bytes(), type=list[KnownFailure])
    except (OSError, msgspec.DecodeError):
        return []


def tested_by_schedules(lab: Lab) -> dict[str, frozenset[str]]:
    """Schedule, by its name in reports -> codes of the promises that mutants break there."""
    found: dict[str, set[str]] = {}
    for one in listed(lab):
        if one.found:
            found.setdefault(one.found, set()).add(one.promise)
    return {schedule: frozenset(codes) for schedule, codes in found.items()}


def telling_runs(lab: Lab, part: Part) -> list[int]:
    """Numbers of the part's random runs of seed 1 that show a known bug which no schedule shows."""
    return sorted({one.run[1] for one in listed(lab) if one.run and one.run[0] == part.code})
