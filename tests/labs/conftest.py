"""Single programs meet a sample of one more fault here; solutions meet more in tests/grade/test_graders.py."""

import pytest

import labs  # noqa: F401  # before any load_lab, which makes an empty one: files here import from it, in any order
from distlab.grade.runs import one_more_fault


@pytest.fixture(autouse=True)
def sampled(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(one_more_fault, "ENOUGH_EVENTS", 4_000)
