"""Runs of correct programs that judges of lab 0 once took for wrong, as small as they could be made."""

from __future__ import annotations

import pytest

from grading.lab0_rpc.tracing.judges import levels
from tests.labs.acquittal import assert_acquitted

NOTHING_WAITS_FOR_THE_DISK = (levels, "_cut_short", lambda _: set())


@pytest.mark.parametrize(
    "name",
    [
        # The log says "sent", and the node dies before the disk has synced what must be there first.
        "dies-before-its-message-leaves",
        # The same, and what dies with the node is its word that a level has changed.
        "dies-before-it-says-so",
    ],
)
@pytest.mark.parametrize("whose", ["reference", "alternative"])
def test_a_correct_program_is_not_accused(
    monkeypatch: pytest.MonkeyPatch, name: str, whose: str
) -> None:
    excuse = NOTHING_WAITS_FOR_THE_DISK
    assert_acquitted(monkeypatch, name, "lab0", "C", whose, "OP-S2", excuse)
