"""The judges of parts 2A and 2B accept unusual but correct implementations."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from distlab.grade.lab import Lab
from distlab.grade.solution import load_solution
from distlab.grader.engine.grading import Grading
from tests.labs.late import put


def syncs_copies_at_once(base: Any) -> Any:
    """Syncs what a follower appends before it does anything else."""

    class CommitLog(base):  # type: ignore[misc]
        def append_copy(self, disk: Any, blob: bytes) -> None:
            super().append_copy(disk, blob)
            self.flush(disk)

    return CommitLog


def counts_its_frames(base: Any) -> Any:
    """Add eight bytes of framing to each batch, and count them toward the size."""

    class CommitLog(base):  # type: ignore[misc]
        def _is_expired(self, oldest: Any, now: int) -> bool:
            size = self.config.retention_bytes
            rest = self.segments[1:]
            # The disk is not at hand: no batch of these logs is larger than 400 bytes.
            framed = sum(segment.size + 8 * -(-segment.size // 400) for segment in rest)
            return super()._is_expired(oldest, now) or (size is not None and framed >= size)

    return CommitLog


RIGHT: dict[str, tuple[str, str, Callable[[Any], Any]]] = {
    "syncs-copies-at-once": ("A", "commitlog:CommitLog", syncs_copies_at_once),
    "counts-its-frames": ("A", "commitlog:CommitLog", counts_its_frames),
}


@pytest.mark.parametrize("name", RIGHT)
def test_unusual_correct_implementations_pass(lab: Lab, name: str) -> None:
    code, replaces, variant = RIGHT[name]
    solution = load_solution(lab, lab.part(code), "reference")
    module, _, attribute = replaces.partition(":")
    put(lab, code, replaces, variant(getattr(solution.module(module), attribute)))
    result = Grading(lab, lab.part(code), solution, keep=False, runs=10).grade()
    assert {p.code: p.broken.reason for p in result.promises if p.broken is not None} == {}
