"""The model checker finds no violation in the reference of part 10F, and finds the classic bugs in its mutants."""

import pytest

from distlab.explore import Finding, explore
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_lab, load_solution

MAJORITY = "a returned value is on a majority"


def search(name, crashes):
    lab = load_lab("10")
    part = lab.part("F")
    cluster = part.cluster(load_solution(lab, part, name), Scenario()).cluster
    from grading.lab10_leaderless.paxos.model import two_proposers

    return explore(two_proposers(cluster, crashes), budget=2_000_000)


def test_the_reference_has_no_violation():
    result = search("reference", crashes=1)
    assert result.is_proof, result


@pytest.mark.parametrize(
    ("mutant", "crashes", "invariant"),
    [
        ("accepts-below-its-promise", 0, MAJORITY),
        ("builds-on-the-first-promise", 0, MAJORITY),
        ("failed-comparison-skips-accept", 0, MAJORITY),
        ("unfinished-accept-fails", 0, "an operation that reports no effect has none"),
        ("forgets-its-promise", 1, MAJORITY),
    ],
)
def test_the_search_finds_a_classic_bug(mutant, crashes, invariant):
    result = search(f"mutant:{mutant}", crashes)
    assert (result.finding, result.invariant) == (Finding.VIOLATED, invariant)
