"""The explorer and a naive search agree on state counts, violations and their depth.

``python -m tests.explore.test_twin 0 5000`` compares more programs.
"""

import sys
from collections import Counter

import pytest

from distlab.explore import Finding, explore
from tests.examples import small_election, two_phase_commit_small
from tests.explore import twin
from tests.explore.tables import scope_of, unbroken

BUDGET = 120
"""The maximum number of states. A larger program is compared only up to its first violation."""
SEEDS = 320


def compare(seed: int) -> list[str]:
    """Compare both searches on one program, with and without invariants, and return their outcomes."""
    scope = scope_of(seed)
    endings = []
    for searched in (scope, unbroken(scope)):
        ours = explore(searched, budget=BUDGET)
        endings.append(ours.finding.value)
        if ours.finding is Finding.UNKNOWN:
            continue
        ending, met, depth = twin.search(searched, 10 * BUDGET)
        assert (ending, depth) == (ours.finding.value, ours.depth), (seed, ours)
        if ours.finding is Finding.EXHAUSTED:
            assert len(met) == ours.states, seed
        else:
            assert len(ours.trace) == depth, seed
    return endings


def test_the_explorer_agrees_with_naive_search_on_random_programs() -> None:
    ended = Counter(ending for seed in range(SEEDS) for ending in compare(seed))
    assert ended["exhausted"] >= 400, ended
    assert ended["violated"] >= 40, ended


@pytest.mark.parametrize(
    "scope",
    [
        two_phase_commit_small.scope(3),
        two_phase_commit_small.scope(3, two_phase_commit_small.HastyManager),
        small_election.scope(terms=1),
        small_election.scope(small_election.VotesTwice, terms=1, crashes=0),
    ],
)
def test_the_explorer_agrees_with_naive_search_on_the_examples(scope) -> None:
    ours = explore(scope)
    ending, met, depth = twin.search(scope, 100_000)
    assert (ending, depth) == (ours.finding.value, ours.depth)
    if ending == "exhausted":
        assert len(met) == ours.states


if __name__ == "__main__":
    seeds = range(int(sys.argv[1]), int(sys.argv[2]))
    print(Counter(ending for seed in seeds for ending in compare(seed)))
