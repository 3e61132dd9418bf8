"""Unit tests of part 5C1: snapshots of the state store, and the redistribution of state during rescaling."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import Any

from distlab.grade.narrator import counted, listed
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong
from labs.lab5_streaming.eventtime import Due
from labs.lab5_streaming.process import Group, Saved
from labs.lab5_streaming.stream import MAX_PARALLELISM

WIDTHS = ((1, 3), (3, 1), (2, 3), (3, 4), (4, 4), (5, 2), (2, 128), (128, 3), (7, 60))
"""The rescalings to test, as (old parallelism, new parallelism)."""

SAME = -1
"""An item that is in every subtask's union list. After a rescale, the list must hold one copy per old subtask."""

THREE = ((0, 42), (43, 85), (86, 127))
"""The key groups of each of three subtasks."""


def first_group(subtask: int, parallelism: int) -> int:
    """Return the subtask's first key group, which is ceil(subtask * groups / parallelism)."""
    return (subtask * MAX_PARALLELISM + parallelism - 1) // parallelism


def _saved(random: Random, width: int) -> list[Saved]:
    """Return a random savepoint of ``width`` subtasks, with some empty key groups and lists of varying length."""
    saved, item = [], 0
    for subtask in range(width):
        groups, lists = {}, []
        for number in range(first_group(subtask, width), first_group(subtask + 1, width)):
            if random.random() < 0.8:
                due = Due(random.randrange(9), f"k{number}", random.choice(["", "clock x"]))
                groups[number] = Group({"sum": {f"k{number}": number, number: "n"}}, (due,))
        for _ in range(2):
            lists.append(list(range(item, item + random.choice([0, 1, 6]))))
            item += len(lists[-1])
        split = {"todo": lists[0], **({"odd": [subtask]} if subtask % 2 else {})}
        union = {"all": [*lists[1], SAME], **({"odd": [subtask]} if subtask % 2 else {})}
        saved.append(Saved(groups, split, union, {"model": {"a": 3, 1: [2]}}))
    return saved


def rescale(solution: Solution) -> None:
    """Check that ``redistribute`` divides key groups and split lists, and copies union lists and broadcast state."""
    random = Random(6)
    for before, after in WIDTHS:
        saved = _saved(random, before)
        shares = solution.module("state").redistribute(saved, after)
        told = f"When rescaling from {counted(before, 'subtask')} to {after}, redistribute()"
        if len(shares) != after:
            raise Wrong(
                f"{told} did not return one Saved object (a subtask's state) per new subtask.",
                counted(after, "Saved object"),
                counted(len(shares), "Saved object"),
            )
        _keyed(told, saved, shares)
        _lists(told, saved, shares, before != after)


def _keyed(told: str, saved: list[Saved], shares: Any) -> None:
    groups = dict(pair for one in saved for pair in one.groups.items())
    for subtask, share in enumerate(shares):
        first, end = (first_group(s, len(shares)) for s in (subtask, subtask + 1))
        expected = {number: group for number, group in groups.items() if first <= number < end}
        got = {n: group for n, group in share.groups.items() if group.cells or group.timers}
        if got != expected:
            wrong = sorted(n for n in {*got, *expected} if got.get(n) != expected.get(n))
            raise Wrong(
                f"{told} did not give subtask {subtask} exactly the state and timers of its key groups "
                f"(hash buckets), {first} to {end - 1}. There is missing, extra or changed state in "
                f"{counted(len(wrong), 'key group')}, starting with group {wrong[0]}."
            )


def _lists(told: str, saved: list[Saved], shares: Any, is_new: bool) -> None:
    for name in ("todo", "odd"):
        items = sorted(item for one in saved for item in one.split.get(name, ()))
        dealt = [list(share.split.get(name, ())) for share in shares]
        if sorted(item for share in dealt for item in share) != items:
            raise Wrong(
                f"{told} lost or duplicated items of a split list. A split list is list state whose items "
                "must each go to exactly one new subtask.",
                f"items {items} over all subtasks",
                f"items {sorted(item for share in dealt for item in share)} over all subtasks",
            )
        sizes = sorted(map(len, dealt))
        if is_new and sizes[-1] - sizes[0] > 1:
            raise Wrong(
                f"{told} divided the {len(items)} items of a split list (list state that is shared out "
                "among the subtasks) unevenly.",
                "list sizes that differ by at most one",
                f"list sizes from {sizes[0]} to {sizes[-1]}",
            )
    for subtask, share in enumerate(shares):
        for name in ("all", "odd"):
            everything = sorted(item for one in saved for item in one.union.get(name, ()))
            if sorted(share.union.get(name, ())) != everything:
                got = list(share.union.get(name, ()))
                reason = (
                    f"{told} did not give subtask {subtask} exactly the items of a union list. A union "
                    "list is list state of which every new subtask must receive the items of all old "
                    "subtasks."
                )
                raise Wrong(reason, f"items {everything}", f"items {sorted(got)}")
        if (found := share.shared) != saved[0].shared:
            raise Wrong(
                f"{told} did not give subtask {subtask} an exact copy of the broadcast state. Every subtask "
                "must hold the same broadcast state as before.",
                f"broadcast state {saved[0].shared}",
                f"broadcast state {found}",
            )


def three(solution: Solution) -> None:
    """Check that three subtasks get the key groups 0-42, 43-85 and 86-127."""
    whole = Saved({number: Group({"n": {number: 1}}) for number in range(MAX_PARALLELISM)})
    shares = solution.module("state").redistribute([whole], 3)
    if (
        found := tuple((min(share.groups), max(share.groups)) for share in shares if share.groups)
    ) != THREE:
        raise Wrong(
            "redistribute() did not divide the 128 key groups (hash buckets of keys) into the required "
            "ranges for 3 subtasks. Each subtask must get one contiguous third.",
            _ranges(THREE),
            _ranges(found),
        )


def goes_on(solution: Solution) -> None:
    """Check that taking a snapshot leaves the store unchanged, and that the next snapshot includes all later
    changes.
    """
    timers = solution.module("timers")
    store = solution.module("state").StateStore(timers.Timers(), timers.Timers())
    for key in ("ann", 7, "7"):
        store.write("sum", key, [key])
        store.set_timer(Due(3, key, "late"))
    first = _shown(store.snapshot())
    for key in ("ann", 7, "7"):
        if (value := store.read("sum", key)) != [key]:
            raise Wrong(
                f"The test wrote a value to the state 'sum' of key {key!r}, called snapshot(), and then read "
                "a different value back. Taking a snapshot must not change the state store.",
                f"the value {[key]}",
                f"the value {value!r}",
            )
    if (found := _shown(store.snapshot())) != first:
        raise Wrong(
            "Two consecutive calls of snapshot() returned different keyed state or timers, although nothing "
            "changed in between.",
            _entries(first, found),
            _entries(found, first),
        )
    store.write("sum", 7, None)
    store.delete_timer(Due(3, 7, "late"))
    left = [pair for pair in first if pair[1] != 7]
    if (found := _shown(store.snapshot())) != left:
        raise Wrong(
            "The snapshot has the wrong entries after the test cleared the state and the timer of the "
            "integer key 7. The string keys 'ann' and '7' must remain.",
            _entries(left, found),
            _entries(found, left),
        )
    store.set_timer(Due(4, "zoe", "late"))
    if ("timer", "zoe", 4) not in _shown(store.snapshot()):
        raise Wrong(
            "snapshot() omitted the timer of key 'zoe', which has a timer but no other state. A snapshot "
            "must contain every pending timer, or the timer is lost on restore."
        )
    store.delete_timer(Due(4, "zoe", "late"))
    _one_of_two(store)


def two_kinds(solution: Solution) -> None:
    """Check that a split list and a union list with the same name stay separate."""
    timers = solution.module("timers")
    store = solution.module("state").StateStore(timers.Timers(), timers.Timers())
    store.restore(Saved(split={"todo": [1]}, union={"todo": [2]}, shared={"model": {"a": 3}}))
    if (found := (store.items("todo", False), store.items("todo", True))) != ([1], [2]):
        raise Wrong(
            "items() returned the wrong contents for a restored split list and union list that are both "
            "named 'todo'. The state store must keep them separate.",
            "split list [1], union list [2]",
            f"split list {found[0]}, union list {found[1]}",
        )
    store.snapshot()
    again = store.snapshot()
    if (kept := (again.split, again.union, again.shared)) != (
        {"todo": [1]},
        {"todo": [2]},
        {"model": {"a": 3}},
    ):
        raise Wrong(
            "The second snapshot() of a restored state store differs from the restored state. "
            "Taking a snapshot must not change the store.",
            _kinds(({"todo": [1]}, {"todo": [2]}, {"model": {"a": 3}}), kept),
            _kinds(kept, ({"todo": [1]}, {"todo": [2]}, {"model": {"a": 3}})),
        )


def _one_of_two(store: Any) -> None:
    """Check that clearing one state variable keeps the key's others, and that a fired timer can be set again."""
    store.write("last", "ann", 5)
    store.write("sum", "ann", None)
    if (found := store.read("last", "ann")) != 5:
        raise Wrong(
            "Clearing the state variable 'sum' of key 'ann' also changed its variable 'last', which must "
            "keep its value.",
            "'last' = 5",
            f"'last' = {found!r}",
        )
    late = Due(3, "ann", "late")
    store.fired(late)
    store.set_timer(late)
    if ("timer", "ann", 3) not in _shown(store.snapshot()):
        raise Wrong(
            "The timer of key 'ann' for time 3 fired and was then set again, but snapshot() omitted it. "
            "A snapshot must contain every pending timer."
        )
    store.set_timer(late)
    store.fired(late)
    if ("timer", "ann", 3) in _shown(store.snapshot()):
        raise Wrong(
            "The timer of key 'ann' for time 3 was set twice and then fired, but snapshot() still "
            "contains it. Setting the same timer twice must register it only once."
        )
    store.set_timer(late)
    store.set_timer(Due(5, "ann", "late"))
    got = [shown for shown in _shown(store.snapshot()) if shown[:2] == ("timer", "ann")]
    if got != [("timer", "ann", 3), ("timer", "ann", 5)]:
        raise Wrong(
            "snapshot() does not contain each of two timers exactly once. "
            "Both are for key 'ann', and they differ only in their time.",
            "timer times: 3 and 5",
            f"timer times: {listed([str(one[2]) for one in got]) or 'none'}",
        )


def _ranges(ranges: Sequence[tuple[int, int]]) -> str:
    return f"key groups {listed([f'{first} to {last}' for first, last in ranges]) or 'none'}"


def _kinds(state: Sequence[Any], other: Sequence[Any]) -> str:
    """Describe the kinds of state that differ from ``other``, for a failure message."""
    kinds = zip(("split lists", "union lists", "broadcast state"), state, other, strict=True)
    return "; ".join(f"{kind}: {mine or 'none'}" for kind, mine, theirs in kinds if mine != theirs)


def _entries(shown: list[tuple[Any, ...]], other: list[tuple[Any, ...]]) -> str:
    """Describe a snapshot's size and the entries that it has in excess of ``other``, for a failure message."""
    words = [
        f"a timer of key {key!r} for time {value}"
        if name == "timer"
        else f"{name!r} = {value!r} for key {key!r}"
        for name, key, value in shown
        if shown.count((name, key, value)) > other.count((name, key, value))
    ]
    return f"{counted(len(shown), 'item')} in the snapshot" + f", including {listed(words)}" * bool(
        words
    )


def _shown(saved: Any) -> list[tuple[Any, ...]]:
    """Return a snapshot's keyed state as (name, key, value) tuples, and its timers as ("timer", key, time) tuples."""
    found: list[tuple[Any, ...]] = []
    for group in saved.groups.values():
        found += [
            (name, key, value) for name, of in group.cells.items() for key, value in of.items()
        ]
        found += [("timer", due.key, due.time) for due in group.timers]
    return sorted(found, key=repr)
