"""The linearizability checker's verdicts, the operations that it blames, and the histories that it rejects."""

import cProfile
from typing import Any

import pytest
from msgspec.structs import replace

from distlab.check import Entry, Finding, History
from distlab.check.linear import (
    CAS,
    COUNTER,
    GROWING_SET,
    IMPOSSIBLE,
    LIST,
    LOCK,
    QUEUE,
    REGISTER,
    SET,
    UNSAID,
    Acquire,
    Append,
    Cas,
    Contains,
    Dequeue,
    Enqueue,
    FetchAdd,
    Insert,
    Members,
    Model,
    Read,
    Release,
    Remove,
    Write,
    examine,
    linearizable,
    longest_order,
)
from distlab.core import Fail, Info, Ok, Operation
from distlab.core.errors import ScenarioError
from tests.interpreter import run_python

Row = tuple[int, int | None, Any, Any]
"""One operation: its start time, end time, request, and result or outcome."""


def history(*rows: Row) -> History:
    """Clients c1, c2, ... do one operation each."""
    entries = []
    for i, (began, ended, operation, answer) in enumerate(rows, 1):
        outcome = answer if isinstance(answer, Ok | Fail | Info) else Ok(answer)
        if ended is None:
            outcome = None
        entries.append(Entry(i, f"c{i}", operation, began, 2 * i - 1, outcome, ended, 2 * i))
    return History(entries)


def judged(model: Model, *rows: Row) -> tuple[Finding, str, list[str]]:
    examination = examine(history(*rows), model)
    named = [e.client for e in examination.conflict.entries] if examination.conflict else []
    return examination.verdict.finding, examination.verdict.reason, named


BROKEN: list[tuple[Model, str, list[str], list[Row]]] = [
    (REGISTER, "Stale read: client c3 read 1. That result is out of date, because client c2's write of 2 had "
     "completed before the read started. The old value came from client c1's write of 1.",
     ["c1", "c2", "c3"],
     [(0, 1, Write(1), None), (2, 3, Write(2), None), (4, 5, Read(), 1)]),
    (REGISTER, "c2 read no value. That result is out of date, because client c1's write of 1 had completed",
     ["c1", "c2"],
     [(0, 1, Write(1), None), (2, 3, Read(), None)]),
    (REGISTER, "c1's read (result 7) observed 7, a value that no client wrote", ["c1"], [(0, 1, Read(), 7)]),
    (REGISTER, "c1's write of that value had definitely failed", ["c1", "c2"],
     [(0, 1, Write(7), Fail()), (2, 3, Read(), 7)]),
    (REGISTER, "c1's read of key 'x' (result 7) completed before client c2's write of 7 to key 'x' started",
     ["c1", "c2"],
     [(0, 1, Read("x"), 7), (2, 3, Write(7, "x"), None)]),
    (REGISTER, "Each of the two values would have to be newer than the other", ["c1", "c2", "c4", "c3"],
     [(0, 10, Write(1), None), (0, 20, Write(2), None), (30, 50, Read(), 1), (40, 50, Read(), 2)]),
    (CAS, "both succeeded, but 1 was written only once", ["c2", "c3"],
     [(0, 1, Write(1), None), (2, 9, Cas(1, 2), 1), (2, 9, Cas(1, 3), 1)]),
    (CAS, "each depend on a value written by another", ["c1", "c2"],
     [(0, 9, Cas(1, 2), 1), (0, 9, Cas(2, 1), 2)]),
    (CAS, "c1's compare-and-set from 5 to 6 observed 5, a value that no client wrote", ["c1"], [(0, 9, Cas(5, 6), 5)]),
    (LIST, "neither list is a prefix of the other", ["c3", "c4"],
     [(0, 9, Append(1), None), (0, 9, Append(2), None), (2, 9, Read(), (1,)), (2, 9, Read(), (2, 1))]),
    (LIST, "contains 1 twice", ["c2"], [(0, 9, Append(1), None), (2, 9, Read(), (1, 1))]),
    (LIST, "client c1's append of 1 had completed before the read started", ["c1", "c2"],
     [(0, 1, Append(1), None), (2, 9, Read(), ())]),
    (LIST, "did not return a list", ["c1"], [(2, 9, Read(), 5)]),
    (GROWING_SET, "each contains an element that the other lacks", ["c3", "c4"],
     [(0, 9, Insert(1), None), (0, 9, Insert(2), None), (2, 9, Members(), frozenset({1})),
      (2, 9, Members(), frozenset({2}))]),
    (GROWING_SET, "did not return a set", ["c1"], [(2, 9, Members(), 5)]),
    (COUNTER, "both added to the same counter value, 0", ["c1", "c2"],
     [(0, 9, FetchAdd(1), 0), (0, 9, FetchAdd(1), 0)]),
    (COUNTER, "c2's read (result 5) observed a value that the counter never had", ["c2"],
     [(0, 1, FetchAdd(1), 0), (2, 3, Read(), 5)]),
    (QUEUE, "returned the same value", ["c2", "c3"],
     [(0, 1, Enqueue(1), None), (2, 9, Dequeue(), 1), (2, 9, Dequeue(), 1)]),
    (QUEUE, "but client c3's dequeue of 2 completed before client c4's dequeue of 1 started",
     ["c1", "c2", "c3", "c4"],
     [(0, 1, Enqueue(1), None), (2, 3, Enqueue(2), None), (4, 5, Dequeue(), 2), (6, 7, Dequeue(), 1)]),
    (QUEUE, "no dequeue can have removed the earlier value", ["c1", "c2", "c3"],
     [(0, 1, Enqueue(1), None), (2, 3, Enqueue(2), None), (4, 5, Dequeue(), 2)]),
    (QUEUE, "was in it the whole time", ["c1", "c2"],
     [(0, 1, Enqueue(1), None), (2, 3, Dequeue(), None)]),
    (QUEUE, "always held at least one value", ["c1", "c3"],
     [(0, 1, Enqueue(1), None), (7, 8, Enqueue(2), None), (4, 20, Dequeue(), None), (10, 30, Dequeue(), 1)]),
    (QUEUE, "dequeue of 5 returned a value that no client enqueued", ["c1"], [(0, 1, Dequeue(), 5)]),
    (SET, "found an element that no client had inserted", ["c1"], [(0, 1, Contains(5), True)]),
    (SET, "although it started after client c1's insert(5) (result True) had completed", ["c1", "c2"],
     [(0, 1, Insert(5), True), (2, 3, Contains(5), False)]),
    (SET, "did not return a Boolean", ["c1"], [(0, 1, Contains(5), "maybe")]),
    (LOCK, "Mutual exclusion violated", ["c1", "c2", "c3"],
     [(0, 1, Acquire("a"), None), (2, 3, Acquire("b"), None), (4, 5, Release("a"), None)]),
    (LOCK, "never released the lock", ["c1", "c2"],
     [(0, 1, Acquire("a"), None), (2, 3, Acquire("b"), None)]),
    (LOCK, "no valid order of the operations explains the result of", ["c1"], [(0, 1, Release("a"), None)]),
]  # fmt: skip


@pytest.mark.parametrize(("model", "words", "named", "rows"), BROKEN)
def test_a_reason_names_the_operations_that_have_no_order(
    model: Model, words: str, named: list[str], rows: list[Row]
) -> None:
    finding, reason, clients = judged(model, *rows)
    assert finding is Finding.BROKEN
    assert words in reason
    assert clients == named
    # The search, which does not use zones, also blames operations of this history.
    assert linearizable(history(*rows), replace(model, zones=None)).is_broken


KEPT: list[tuple[Model, list[Row]]] = [
    (REGISTER, [(0, 9, Write(1), None), (0, 9, Write(2), None), (10, 11, Read(), 1)]),
    (REGISTER, [(0, None, Write(1), None), (10, 11, Read(), None), (12, 13, Read(), 1)]),
    (REGISTER, [(0, 5, Write(1), Info()), (10, 11, Read(), None), (12, 13, Read(), 1)]),
    (REGISTER, [(0, 5, Write(1), Fail()), (10, 11, Read(), None)]),
    (CAS, [(0, None, Write(1), None), (0, None, Cas(1, 2), None), (5, 6, Read(), 2)]),
    (CAS, [(0, 1, Write(1), None), (2, 3, Cas(7, 8), 1), (4, 5, Read(), 1)]),
    (LIST, [(0, 9, Append(1), None), (0, 9, Append(2), None), (10, 11, Read(), [2, 1])]),
    (COUNTER, [(0, 9, FetchAdd(2), 3), (0, 9, FetchAdd(3), 0), (10, 11, Read(), 5)]),
    (QUEUE, [(0, 1, Enqueue(1), None), (2, 3, Enqueue(2), None), (3, None, Dequeue(), None),
             (4, 5, Dequeue(), 2)]),
    (SET, [(0, 1, Insert(1), True), (2, 3, Remove(1), True), (4, 5, Contains(1), False)]),
    (LOCK, [(0, 1, Acquire("a"), None), (2, 9, Release("a"), None), (3, 9, Acquire("b"), None)]),
    (LOCK, [(0, None, Acquire("a"), None), (2, 3, Acquire("b"), None)]),
]  # fmt: skip


@pytest.mark.parametrize(("model", "rows"), KEPT)
def test_a_linearizable_history_is_accepted(model: Model, rows: list[Row]) -> None:
    assert linearizable(history(*rows), model).is_kept
    assert linearizable(history(*rows), replace(model, zones=None)).is_kept


def test_the_verdict_names_events_and_the_decisive_one_comes_last() -> None:
    stale = history((0, 1, Write(1), None), (2, 3, Write(2), None), (4, 5, Read(), 1))
    assert linearizable(stale, REGISTER).events == (1, 2, 3, 4, 5, 6)


def test_keys_are_checked_independently() -> None:
    mixed = history((0, 1, Write(1, "x"), None), (2, 3, Write(1, "y"), None), (4, 5, Read("x"), 1))
    examination = examine(mixed, REGISTER)
    assert examination.verdict.is_kept
    assert (examination.objects, examination.searched) == (2, 0)


def test_an_empty_history_is_unknown() -> None:
    for model in (REGISTER, QUEUE, LOCK):
        assert linearizable(History([]), model).finding is Finding.UNKNOWN


def test_an_operation_unknown_to_the_model_is_a_usage_error() -> None:
    with pytest.raises(
        ScenarioError, match="a register has no operation Append: it knows Read, Write"
    ):
        linearizable(history((0, 1, Append(1), None)), REGISTER)


def test_an_operation_that_ended_before_it_began_is_refused() -> None:
    with pytest.raises(ScenarioError, match="operation 1 of c1 began at 5 and ended at 4"):
        linearizable(history((5, 4, Write(1), None)), REGISTER)


def test_a_value_that_cannot_be_hashed_is_refused() -> None:
    with pytest.raises(ScenarioError, match="values and keys must be hashable"):
        linearizable(history((0, 1, Write([1]), None)), REGISTER)


HASHED = """
from tests.check.test_linear import *
names = [f"element {i}" for i in range(9)]
others = frozenset(map(str.title, names))
grown = history(*[(0, 1, Insert(n), None) for n in names], (2, 3, Members(), others))
print(linearizable(grown, GROWING_SET))
print(linearizable(grown, replace(GROWING_SET, zones=None)))
"""


def test_a_reason_does_not_depend_on_hashes() -> None:
    texts = {run_python("-c", HASHED, PYTHONHASHSEED=seed).stdout for seed in ("1", "2", "3")}
    (text,) = texts
    assert "Element" in text


# ---------------------------------------------------------------- repeated values


def test_repeated_values_are_searched() -> None:
    rows: list[Row] = [(0, 1, Write(1), None), (2, 3, Write(2), None), (4, 5, Write(1), None)]
    examination = examine(history(*rows, (6, 7, Read(), 1)), REGISTER)
    assert (examination.verdict.finding, examination.searched) == (Finding.KEPT, 1)
    assert judged(REGISTER, *rows, (6, 7, Read(), 2))[0] is Finding.BROKEN


def test_the_search_blames_only_operations_that_matter() -> None:
    """Unrelated traffic around a stale read is left out of the reason."""
    noise: list[Row] = [(100 + i, 101 + i, Write(i // 2 % 2), None) for i in range(0, 40, 2)]
    finding, reason, named = judged(
        REGISTER, *noise, (200, 201, Write(5), None), (202, 203, Read(), 1)
    )
    assert finding is Finding.BROKEN
    assert named == ["c20", "c21", "c22"]
    assert (
        "client c20's write of 1, client c21's write of 5 and client c22's read (result 1), "
        "together with 9 earlier" in reason
    )


def test_a_violation_is_found_although_another_object_exhausts_the_budget() -> None:
    hard: list[Row] = [(i, 1000, Write(i % 5, "hard"), None) for i in range(60)]
    hard += [(1001, 1002, Read("hard"), 9)]
    easy: list[Row] = [
        (0, 1, Write(1, "easy"), None),
        (2, 3, Write(1, "easy"), None),
        (4, 5, Read("easy"), 2),
    ]
    slow = replace(REGISTER, zones=None)
    assert linearizable(history(*hard), slow, budget=20_000).finding is Finding.UNKNOWN
    assert linearizable(history(*hard, *easy), slow, budget=20_000).is_broken


def test_out_of_budget_is_unknown_and_says_so() -> None:
    rows: list[Row] = [(i, 1000, Write(i % 5), None) for i in range(60)]
    verdict = linearizable(history(*rows, (1001, 1002, Read(), 9)), REGISTER, budget=5_000)
    assert verdict.finding is Finding.UNKNOWN
    assert "neither find nor rule out a linearization of the 61 operations" in verdict.reason


def test_the_longest_order_gets_past_all_but_the_operation_to_blame() -> None:
    stale = history(
        (0, 1, Write(1), None), (2, 3, Write(2), None), (4, 5, Read(), 1), (6, 7, Read(), 2)
    )
    examination = examine(stale, REGISTER)
    assert [e.client for e in longest_order(examination, REGISTER)] == ["c1", "c2"]


# ---------------------------------------------------------------- custom models


class Deposit(Operation, frozen=True):
    """Deposit into the single account."""

    amount: int


class Balance(Operation, frozen=True):
    """Return the sum of all deposits."""


def account(state: Any, operation: Any, answer: Any) -> tuple[Any, ...]:
    if isinstance(operation, Deposit):
        return (state + operation.amount,)
    return (state,) if answer in (UNSAID, state) else IMPOSSIBLE


ACCOUNT = Model(
    name="account",
    operations=(Deposit, Balance),
    initial=0,
    step=account,
    key=lambda operation: None,
)


def test_a_custom_model_can_be_checked() -> None:
    good = history((0, 1, Deposit(5), None), (2, None, Deposit(7), None), (3, 4, Balance(), 12))
    bad = history((0, 1, Deposit(5), None), (2, 3, Balance(), 12))
    assert linearizable(good, ACCOUNT).is_kept
    verdict = linearizable(bad, ACCOUNT)
    assert verdict.is_broken
    assert "c2's Balance() (result 12)" in verdict.reason


# ---------------------------------------------------------------- length


def long_register(operations: int) -> list[Entry]:
    """Build a history in which one client writes and another reads the latest value."""
    entries = []
    for i in range(operations // 2):
        entries.append(Entry(2 * i, "w", Write(i), 10 * i, 4 * i + 1, Ok(), 10 * i + 4, 4 * i + 3))
        entries.append(
            Entry(2 * i + 1, "r", Read(), 10 * i + 3, 4 * i + 2, Ok(i), 10 * i + 9, 4 * i + 4)
        )
    return entries


@pytest.mark.parametrize("spoil", [None, -1])
def test_checking_work_is_linear_in_history_length(spoil: int | None) -> None:
    """This counts function calls; benchmarks/checkers/main.py measures the time."""

    def calls(operations):
        entries = long_register(operations)
        if spoil is not None:
            entries[spoil] = replace(entries[spoil], outcome=Ok(7))
        with cProfile.Profile() as profile:
            verdict = linearizable(History(entries), REGISTER)
        assert verdict.is_kept is (spoil is None)
        return sum(entry.callcount for entry in profile.getstats())

    assert calls(200_000) < 12 * calls(20_000)


def test_the_search_does_not_recurse_and_keeps_up_on_long_histories() -> None:
    search_only = replace(REGISTER, zones=None)
    assert linearizable(History(long_register(20_000)), search_only).is_kept
