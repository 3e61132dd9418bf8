"""Checks that decisions follow a partition's assignment, whatever the names and the number of its brokers."""

from __future__ import annotations

from hypothesis import strategies as st

from distlab.grade.laws import law
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect
from grading.lab2_log.controller.unit_tests.decisions import P, command_text
from labs.lab2_log.brokers import AlterPartition, PartitionState
from labs.lab2_log.metadata import (
    Alter,
    BrokerState,
    Cluster,
    Command,
    Fence,
    Prefer,
    Register,
    Rules,
)
from labs.lab2_log.replicas import Progress

BROKERS = ("b1", "b2", "b3", "b4", "b10")
ASSIGNMENTS = st.builds(
    lambda names, size: tuple(names[:size]), st.permutations(BROKERS), st.integers(3, 5)
)

Roles = tuple[str, tuple[str, ...], tuple[str, ...]]
"""A partition's leader, ISR and ELR."""


def elections(solution: Solution) -> None:
    """Whatever causes an election, the first candidate in the assignment wins it."""
    decisions = solution.module("decisions")

    @law(ASSIGNMENTS, examples=25)
    def check(replicas: tuple[str, ...]) -> None:
        first, second, *_, last = replicas
        others = replicas[:-1]
        cases: list[tuple[Roles, Command, Roles]] = [
            ((last, replicas, ()), Fence(last, 10), (first, others, (last,))),
            ((first, replicas, ()), Register(first, 11), (second, replicas[1:], ())),
            ((last, replicas, ()), Prefer(P), (first, replicas, ())),
            ((last, (last,), others), Fence(last, 10), (first, (first,), replicas[1:])),
            ((last, (last,), ()), Fence(last, 10), (first, (first,), ())),
            ((last, (last,), ()), _alter(last, replicas), (last, replicas, ())),
            ((last, replicas, ()), _alter(last, (last,)), (last, (last,), others)),
        ]
        brokers = {name: BrokerState(10) for name in BROKERS}
        for (leader, isr, elr), command, wanted in cases:
            state = PartitionState(P, replicas, leader, 5, isr, 9, elr)
            rules = Rules(len(replicas), unclean=True)
            new = decisions.apply(Cluster(brokers, {P: state}), command, rules).partitions[P]
            expect(
                _text(new.leader, new.isr, new.elr),
                _text(*wanted),
                "decisions.apply returned the wrong leader, ISR or ELR. It must follow the order of the "
                f"assignment, [{', '.join(replicas)}]. The partition has {_text(leader, isr, elr)}, "
                f"min_insync is {len(replicas)}, and unclean elections are allowed. Then "
                f"{command_text(command)}.",
            )

    check()


def wanted_isr(solution: Solution) -> None:
    """The wanted ISR is in the order of the assignment, not in that of the names or of ``progress``."""
    insync = solution.module("insync")

    @law(ASSIGNMENTS, examples=25)
    def check(replicas: tuple[str, ...]) -> None:
        leader = replicas[1]
        state = PartitionState(P, replicas, leader, 5, replicas[1:], 9)
        progress = {name: Progress(7, 100, 7, 100) for name in sorted(replicas) if name != leader}
        expect(
            list(insync.wanted_isr(state, progress, 7, 100, 50)),
            list(replicas),
            "wanted_isr did not return all replicas in the order of the assignment, although every "
            "follower has caught up.",
        )

    check()


def _alter(leader: str, isr: tuple[str, ...]) -> Alter:
    return Alter(leader, AlterPartition(1, P, 5, isr, 9))


def _text(leader: str, isr: tuple[str, ...], elr: tuple[str, ...]) -> str:
    return f"leader {leader or 'none'}, ISR [{', '.join(isr)}], ELR [{', '.join(elr)}]"
