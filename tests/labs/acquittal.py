"""A run of a correct program that a judge once took for wrong, judged again: as it is, and without what excuses it."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import msgspec
import pytest

from distlab.grade.failures.explain import judge
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import find_mutant, load_lab, load_solution, patch

_LINES = Path(__file__).with_name("acquitted.jsonl").read_bytes().splitlines()
SCENARIOS = {run["name"]: run["scenario"] for run in map(msgspec.json.decode, _LINES)}


def assert_acquitted(
    monkeypatch: pytest.MonkeyPatch,
    name: str,
    lab_name: str,
    code: str,
    whose: str,
    promise: str,
    excuse: Any,
    beside: Any = "",
) -> None:
    """``excuse`` says what in the judge knows better, and what to put there: then the run is accused again.

    So a run that shows nothing any more is noticed. ``beside`` is a variant of another part that the run needs,
    or a function that changes the solution.
    """
    lab = load_lab(lab_name)
    part = lab.part(code)
    solution = load_solution(lab, part, whose)
    if callable(beside):
        beside(solution, monkeypatch)
    elif beside:
        patch(lab, find_mutant(lab, beside))
    scenario = Scenario.from_json(msgspec.json.encode(SCENARIOS[name]))
    promised = {known.code: known for known in part.promises}[promise]

    def is_accused() -> bool:
        performance = perform(part, solution, scenario)
        assert performance.problem is None
        return judge(promised, performance).is_broken

    assert not is_accused()
    monkeypatch.setattr(*excuse)
    assert is_accused()
