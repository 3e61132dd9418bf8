"""The unit tests of part 10B: histories of three replicas, in which any earlier state may be merged."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import combinations, permutations
from random import Random
from typing import Any

from hypothesis import strategies as st

from distlab.grade.laws import law
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, next_input, require, unit_test
from labs.lab10_leaderless.crdt_scripts import Step, run_script

COUNTER, SET = "Counter", "ObservedRemoveSet"
REPLICAS = ("r1", "r2", "r3")
SHORT_HISTORY = 4
"""The number of steps up to which the laws are checked on all triples of states, and not only on the latest."""
LONG_PREFIX = 11
"""The number of equal changes with which some histories begin, so that counts have two digits."""
HISTORIES = {COUNTER: 40, SET: 300}
"""The number of random histories whose states are compared with the handout's definitions."""
FINAL_MERGES = 30
"""The number of merges of arbitrary states after such a history. They reveal differences that a read cannot see yet."""
CLOSE_MERGES = 12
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
        self._observed = [frozenset[int]()]
        """For each state, the numbers of the additions that its removals have observed."""
        for action in actions:
            self.act(*action)

    def act(self, replica: str, method: str, argument: Any) -> None:
        state = self.latest[replica]
        if method == "merged":
            self.merge(state, argument % len(self.includes))
        else:
            self.steps.append((method, state, replica, argument))
            earlier = self.includes[state] if method == "removed" else ()
            observed = {number for number in earlier if self.steps[number - 1][3] == argument}
            self._observed.append(self._observed[state] | observed)
            self.includes.append(self.includes[state] | {len(self.steps)})
        self.latest[replica] = len(self.steps)

    def merge(self, one: int, other: int) -> int:
        self.steps.append(("merged", one, other, None))
        self.includes.append(self.includes[one] | self.includes[other])
        self._observed.append(self._observed[one] | self._observed[other])
        return len(self.steps)

    def truncate(self, length: int) -> None:
        del self.steps[length:], self.includes[length + 1 :], self._observed[length + 1 :]

    def expected(self, state: int) -> Any:
        """Return what a read of the state must give, according to the handout's definitions."""
        changes = [self.steps[n - 1] for n in self.includes[state] - self._observed[state]]
        if self.class_name == COUNTER:
            return sum(step[3] for step in changes)
        return sorted({step[3] for step in changes if step[0] == "added"})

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


def _scripts(class_name: str) -> Iterator[Script]:
    """Yield histories with so few replicas and elements that states often tie, or differ in one change."""
    changes, random = _CHANGES[class_name], Random(0)
    for history in _SET_EXAMPLES if class_name == SET else ():
        yield Script(class_name, history)
    merges_of_all = [("r1", "merged", state) for state in range(LONG_PREFIX + 1)]
    for first, last in permutations(changes, 2):
        yield Script(class_name, [*[("r1", *first)] * LONG_PREFIX, ("r1", *last), *merges_of_all])
    for _ in range(HISTORIES[class_name]):
        script = Script(class_name, ())
        replicas = REPLICAS[: random.choice([2, 2, 3])]
        allowed = changes[: random.choice([2, len(changes), len(changes)])]
        for _ in range(random.randint(5, 14)):
            replica = random.choice(replicas)
            if (luck := random.random()) < 0.15:  # all replicas agree, so their next changes tie
                for receiver, sender in permutations(replicas, 2):
                    script.act(receiver, "merged", script.latest[sender])
            elif luck < 0.4:
                script.act(replica, "merged", max(0, len(script.steps) - random.randrange(3)))
            read = script.expected(script.latest[replica])
            useful = [c for c in allowed if c[0] != "removed" or c[1] in read]
            script.act(replica, *random.choice(useful if random.random() < 0.9 else allowed))
        changed = len(script.steps)
        for number in range(FINAL_MERGES):
            one = len(script.steps) if number % 5 else random.randint(1, changed)
            script.merge(*random.sample([one, random.randint(1, changed)], 2))
        for one, other in _closest_pairs(script)[:CLOSE_MERGES]:
            script.merge(*random.sample([one, other], 2))
        yield script


def _closest_pairs(script: Script) -> list[tuple[int, int]]:
    """Return the pairs of concurrent states, beginning with those that differ in the fewest changes."""
    states = {changes: state for state, changes in enumerate(script.includes)}
    pairs = [(a, b) for a, b in combinations(states, 2) if not (a <= b or b <= a)]
    pairs.sort(key=lambda pair: (len(pair[0] ^ pair[1]), -len(pair[0])))
    return [(states[a], states[b]) for a, b in pairs]


def _has_meaning(class_name: str, solution: Solution) -> None:
    """Compare every state with the definitions, and report the wrong one that depends on the fewest steps."""
    solution.module("crdts")
    found = []
    for script in _scripts(class_name):
        for state, got in enumerate(solution.beside(run_script)(class_name, script.steps)[0]):
            if got != (wanted := script.expected(state)):
                reason = f"After these steps, {script.read(state)} is wrong."
                wrong = Wrong(reason, wanted, got, "", script.lines(state))
                found.append((wrong, script.steps[:state]))
                break
    if found:
        wrong, steps = min(found, key=lambda each: len(each[0].steps))
        next_input()
        # A report shows the program's last call and prints, so end with the read of the wrong state.
        solution.beside(run_script)(class_name, steps)
        raise wrong


def _obeys_laws(script: Script, run: Callable[[], list[list[Any]]]) -> None:
    length = len(script.steps)
    earlier = permutations(range(1, length + 1), 3) if length <= SHORT_HISTORY else ()
    for states in (tuple(script.latest.values()), *earlier):
        _obeys_laws_on(states, script, run)
        script.truncate(length)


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
        if first[one] != first[other]:
            script.truncate(max(one, other))
            run()  # so that the last call reads one of these two states
            raise Wrong(reason, first[other], first[one], "", script.lines(one, other))


def _merges_lawfully(class_name: str, solution: Solution) -> None:
    solution.module("crdts")
    merges = st.tuples(st.just("merged"), st.integers(0, 12))
    actions = st.tuples(st.sampled_from(REPLICAS), st.sampled_from(_CHANGES[class_name]) | merges)

    def check_history(history: Sequence[Action]) -> None:
        script = Script(class_name, history)
        _obeys_laws(script, lambda: solution.beside(run_script)(class_name, script.steps))

    for history in _SET_EXAMPLES if class_name == SET else ():
        check_history(history)
    histories = st.lists(actions.map(lambda pair: (pair[0], *pair[1])), max_size=14)
    law(histories, examples=110)(check_history)()


MEANINGS = (
    unit_test("a counter's value", partial(_has_meaning, COUNTER), "crdts"),
    unit_test("a set's elements", partial(_has_meaning, SET), "crdts"),
)
LAWS = (
    unit_test("merging counters", partial(_merges_lawfully, COUNTER), "crdts"),
    unit_test("merging sets", partial(_merges_lawfully, SET), "crdts"),
)
