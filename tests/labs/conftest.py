"""These tests sample the runs with one extra fault. tests/grader/test_graders.py runs more of them on the solutions."""

import pytest

from distlab.grade.solution import load_lab
from distlab.grader.stages import one_more_fault


@pytest.fixture(autouse=True)
def sampled(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(one_more_fault, "ENOUGH_EVENTS", 4_000)


@pytest.fixture(scope="module")
def lab(request):
    """The lab whose number is in the test file's name."""
    return load_lab(request.path.stem.split("_")[1])
