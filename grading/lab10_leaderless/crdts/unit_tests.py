"""The unit tests of part 10B: histories of three replicas, in which any earlier state may be merged."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from itertools import permutations
from typing import Any

from hypothesis import strategies as st

from distlab.grade.laws import law
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require, unit_test
from labs.lab10_leaderless.crdt_scripts import Step, run_script

COUNTER, SET = "Counter", "ObservedRemoveSet"
REPLICAS = ("r1", "r2", "r3")
SHORT_HISTORY = 4
"""The number of steps up to which the laws are checked on all triples of states, and not only on the latest."""
LONG_PREFIX = 11
"""The number of equal changes with which some histories begin, so that counts have two digits."""
Action = tuple[str, str, Any]
"""A replica, a method and its argument. For ``merged``, the argument selects an earlier state."""

_CHANGES: dict[str, list[tuple[str, Any]]] = {
    COUNTER: [("incremented", amount) for amount in (1, 2, -1, -5, 0)],
    SET: [(method, element) for element in "ab" for method in ("added", "removed")],
}
_ADD_1, _ADD_2 = ("r1", "added", "a"), ("r2", "added", "a")
_REMOVE_1, _REMOVE_2 = ("r1", "removed", "a"), ("r2", "removed", "a")
_SET_EXAMPLES: Sequence[Sequence[Action]] = (
    [_ADD_1, _REMOVE_1, ("r1", "merged", 1)],
    [_ADD_1, _REMOVE_1, _ADD_1, ("r1", "merged", 2)],
    [_REMOVE_1, _ADD_2, ("r2", "merged", 1)],
    [_ADD_1, _ADD_2, _REMOVE_2, ("r2", "merged", 1)],
    [_ADD_1, ("r2", "merged", 1), _REMOVE_2, _ADD_1, ("r1", "merged", 3)],
    [_ADD_1, _ADD_2, ("r2", "merged", 1), _REMOVE_2, ("r1", "merged", 4), ("r1", "merged", 2)],
    [("r1", "added", "b"), _ADD_1, _REMOVE_1],
    [("r1", "added", "b"), _ADD_1, _REMOVE_1, ("r1", "merged", 1), ("r1", "merged", 2)],
)
"""The classic cases, which Hypothesis does not always draw."""


class Script:
    """Steps that each create a state, numbered from 1. State 0 is empty."""

    def __init__(self, class_name: str, actions: Sequence[Action]) -> None:
        self.class_name = class_name
        self.steps: list[Step] = []
        self.includes = [frozenset[int]()]
        """For each state, the numbers of the steps whose changes it includes."""
        self.latest = dict.fromkeys(REPLICAS, 0)
        for replica, method, argument in actions:
            if method == "merged":
                self.merge(self.latest[replica], argument % len(self.includes))
            else:
                self.steps.append((method, self.latest[replica], replica, argument))
                self.includes.append(self.includes[self.latest[replica]] | {len(self.steps)})
            self.latest[replica] = len(self.steps)

    def merge(self, one: int, other: int) -> int:
        self.steps.append(("merged", one, other, None))
        self.includes.append(self.includes[one] | self.includes[other])
        return len(self.steps)

    def expected(self, state: int) -> Any:
        """Return what a read of the state must give, according to the handout's definitions."""
        changes = {number: self.steps[number - 1] for number in self.includes[state]}
        if self.class_name == COUNTER:
            return sum(step[3] for step in changes.values())
        removals = [(n, step[3]) for n, step in changes.items() if step[0] == "removed"]
        return sorted(
            {
                element
                for number, (method, _, _, element) in changes.items()
                if method == "added"
                and not any(e == element and number in self.includes[n] for n, e in removals)
            }
        )

    def lines(self, *states: int) -> list[str]:
        """Return the steps on which these states depend, as Python."""
        needed, lines = {*states}, []
        for number, (method, index, first, second) in reversed(list(enumerate(self.steps, 1))):
            if number in needed:
                needed |= {index, first} if method == "merged" else {index}
                arguments = {"merged": f"s{first}", "removed": repr(second)}
                text = arguments.get(method, f"{first!r}, {second!r}")
                lines.append(f"s{number} = s{index}.{method}({text})")
        return [f"s0 = {self.class_name}()", *reversed(lines)]

    def read(self, state: int) -> str:
        return f"s{state}.{'value' if self.class_name == COUNTER else 'elements'}()"


Check = Callable[[Script, Callable[[], list[list[Any]]]], None]


def _has_meaning(script: Script, run: Callable[[], list[list[Any]]]) -> None:
    for state, got in enumerate(run()[0]):
        reason = f"After these steps, {script.read(state)} is wrong."
        require(
            got == script.expected(state),
            reason,
            script.expected(state),
            got,
            "",
            script.lines(state),
        )


def _obeys_laws(script: Script, run: Callable[[], list[list[Any]]]) -> None:
    length = len(script.steps)
    earlier = permutations(range(1, length + 1), 3) if length <= SHORT_HISTORY else ()
    for states in (tuple(script.latest.values()), *earlier):
        _obeys_laws_on(states, script, run)
        del script.steps[length:], script.includes[length + 1 :]


def _obeys_laws_on(
    states: Sequence[int], script: Script, run: Callable[[], list[list[Any]]]
) -> None:
    (a, b, c), merge = states, script.merge
    both = merge(a, b)
    pairs = [
        ("idempotent", merge(a, a), a),
        ("commutative", merge(b, a), both),
        ("idempotent", merge(both, b), both),
        ("associative", merge(a, merge(b, c)), merge(both, c)),
    ]
    first, last = run()
    every_step = script.lines(*range(len(first)))
    for state, (old, new) in enumerate(zip(first, last, strict=True)):
        reason = f"A method changed an existing state: {script.read(state)} gave another result after later steps."
        require(old == new, reason, old, new, "", every_step)
    for name, one, other in pairs:
        reason = f"Merging is not {name}: {script.read(one)} differs from {script.read(other)}."
        require(
            first[one] == first[other],
            reason,
            first[other],
            first[one],
            "",
            script.lines(one, other),
        )


def _for_histories(class_name: str, check: Check, solution: Solution) -> None:
    solution.module("crdts")
    merges = st.tuples(st.just("merged"), st.integers(0, 12))
    actions = st.tuples(st.sampled_from(REPLICAS), st.sampled_from(_CHANGES[class_name]) | merges)

    def check_history(history: Sequence[Action]) -> None:
        script = Script(class_name, history)
        check(script, lambda: solution.beside(run_script)(class_name, script.steps))

    for history in _SET_EXAMPLES if class_name == SET else ():
        check_history(history)
    histories = st.lists(actions.map(lambda pair: (pair[0], *pair[1])), max_size=14)
    law(histories, examples=110)(check_history)()
    merges_of_all = [("r1", "merged", state) for state in range(LONG_PREFIX + 1)]
    for first, last in permutations(_CHANGES[class_name], 2) if check is _has_meaning else ():
        check_history([*[("r1", *first)] * LONG_PREFIX, ("r1", *last), *merges_of_all])


MEANINGS = (
    unit_test("a counter's value", partial(_for_histories, COUNTER, _has_meaning), "crdts"),
    unit_test("a set's elements", partial(_for_histories, SET, _has_meaning), "crdts"),
)
LAWS = (
    unit_test("merging counters", partial(_for_histories, COUNTER, _obeys_laws), "crdts"),
    unit_test("merging sets", partial(_for_histories, SET, _obeys_laws), "crdts"),
)
