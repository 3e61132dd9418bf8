"""Grading with many seeds shares the seed-independent stages, and gives the same results as separate gradings."""

import msgspec
import pytest

from distlab.cli.program import FAILED, PASSED, run
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.reports.result import State
from distlab.grader.selfcheck import many_seeds
from distlab.grader.selfcheck.many_seeds import SeedsOfPart


def test_sharing_seed_independent_stages_changes_no_verdict() -> None:
    """A bug that only random runs can show, since the schedules written for it are left out."""
    lab = load_lab("0")
    whole = lab.part("B")
    part = msgspec.structs.replace(whole, schedules=whole.schedules[:4])
    load_solution(lab, part, "reference")
    bug = next(mutant for mutant in lab.mutants() if mutant.part == "B")
    solution = load_solution(lab, part, f"mutant:{bug.name}")
    shared = Grading(lab, part, solution, runs=30, keep=False)
    shared.run_fixed_tests()
    results = [shared.result_with_seed(seed) for seed in range(1, 5)]
    assert results == [
        Grading(lab, part, solution, seed=seed, runs=30, keep=False).grade() for seed in range(1, 5)
    ]
    found = {p.broken.found for result in results for p in result.promises if p.broken}
    assert len(found) > 1, "another run shows it with another seed"


@pytest.mark.system
def test_both_solutions_of_a_part_are_graded_with_every_seed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(many_seeds, "BATCH", 2)
    done = list(many_seeds.grade_with_seeds(["lab0_rpc"], range(7, 10), part="c"))
    assert sorted((one.solution, *one.seeds) for one in done) == [
        ("alternative", 7, 8),
        ("alternative", 9),
        ("reference", 7, 8),
        ("reference", 9),
    ]
    assert not any(one.not_full for one in done)


def test_a_grading_that_is_not_full_is_named(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    lab = load_lab("0")
    part = lab.part("C")
    load_solution(lab, part, "reference")
    bug = next(mutant for mutant in lab.mutants() if mutant.part == "C")
    solution = load_solution(lab, part, f"mutant:{bug.name}")
    result = Grading(lab, part, solution, seed=8, runs=5, keep=False).grade()
    wrong = next(p for p in result.promises if p.state is not State.PASSED)

    def graded(names: list[str], seeds: range, *, part: str) -> list[SeedsOfPart]:
        return [SeedsOfPart("lab0_rpc", "C", "reference", seeds, {8: result})]

    monkeypatch.setattr(many_seeds, "grade_with_seeds", graded)
    assert run(["verify-graders", "--gradings", "3", "--seed", "7"]) == FAILED
    told = capsys.readouterr().out
    assert f"seed 8, {wrong.code} {wrong.state}" in told
    assert "3 gradings of correct solutions, 2 with full points" in told


@pytest.mark.system
def test_full_points_with_every_seed_is_a_success(capsys: pytest.CaptureFixture[str]) -> None:
    command = ["verify-graders", "--lab", "0", "--part", "c", "--gradings", "2", "--seed", "40"]
    assert run(command) == PASSED
    assert "4 gradings of correct solutions, 4 with full points" in capsys.readouterr().out
