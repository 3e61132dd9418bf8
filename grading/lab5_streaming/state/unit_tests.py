"""Exams of part 5C's functions: snapshots, and how state is redistributed to another number of subtasks."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, expect
from labs.lab5_streaming.eventtime import Due
from labs.lab5_streaming.process import Group, Saved
from labs.lab5_streaming.stream import MAX_PARALLELISM

WIDTHS = ((1, 3), (3, 1), (2, 3), (3, 4), (4, 4), (5, 2), (2, 128), (128, 3), (7, 60))
"""(subtasks before, subtasks after)."""

SAME = -1
"""An item that every subtask has in its union list: after a rescale it is there once for each."""

THREE = ((0, 42), (43, 85), (86, 127))
"""The key groups of each of three subtasks."""


def first_group(subtask: int, parallelism: int) -> int:
    """First key group of the subtask: ceil(subtask * groups / parallelism)."""
    return (subtask * MAX_PARALLELISM + parallelism - 1) // parallelism


def _saved(random: Random, width: int) -> list[Saved]:
    """Random savepoint of ``width`` subtasks: some key groups are empty, lists have any lengths."""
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
    """Each key group and each item of a split list goes to one subtask; union lists and broadcast state go to all."""
    random = Random(6)
    for before, after in WIDTHS:
        saved = _saved(random, before)
        shares = solution.module("state").redistribute(saved, after)
        told = f"When rescaling from {before} to {after} subtasks, redistribute()"
        if len(shares) != after:
            raise Wrong(
                f"{told} did not return one Saved per new subtask.",
                f"{after} Saved objects",
                len(shares),
            )
        _keyed(told, saved, shares)
        _lists(told, saved, shares, before != after)


def _keyed(told: str, saved: list[Saved], shares: Any) -> None:
    groups = {number: group for one in saved for number, group in one.groups.items()}
    for subtask, share in enumerate(shares):
        first, end = (first_group(s, len(shares)) for s in (subtask, subtask + 1))
        expected = {number: group for number, group in groups.items() if first <= number < end}
        got = {n: group for n, group in share.groups.items() if group.cells or group.timers}
        if got != expected:
            wrong = sorted(n for n in {*got, *expected} if got.get(n) != expected.get(n))
            raise Wrong(
                f"{told} did not give subtask {subtask} exactly the state of its key groups, {first} to "
                f"{end - 1}.",
                f"{len(expected)} key groups with their state and timers",
                f"differences in key groups {wrong[:8]}",
            )


def _lists(told: str, saved: list[Saved], shares: Any, is_new: bool) -> None:
    for name in ("todo", "odd"):
        items = sorted(item for one in saved for item in one.split.get(name, ()))
        dealt = [list(share.split.get(name, ())) for share in shares]
        if sorted(item for share in dealt for item in share) != items:
            raise Wrong(
                f"{told} lost or duplicated items of a split list, which is list state whose items must each "
                "go to exactly one subtask.",
                items,
                dealt,
            )
        sizes = sorted(map(len, dealt))
        if is_new and sizes[-1] - sizes[0] > 1:
            raise Wrong(
                f"{told} divided the {len(items)} items of a split list (list state that is divided among "
                "the subtasks) unevenly.",
                "list sizes that differ by at most one",
                sizes,
            )
    for subtask, share in enumerate(shares):
        for name in ("all", "odd"):
            everything = sorted(item for one in saved for item in one.union.get(name, ()))
            if sorted(share.union.get(name, ())) != everything:
                got = list(share.union.get(name, ()))
                reason = (
                    f"{told} did not give subtask {subtask} exactly the items of the union list {name!r}. "
                    "For a union list, every new subtask must receive the items of all old subtasks."
                )
                raise Wrong(reason, everything, got)
        expect(
            share.shared,
            saved[0].shared,
            f"{told} did not give subtask {subtask} an exact copy of the broadcast state.",
        )


def three(solution: Solution) -> None:
    """128 groups and 3 subtasks: 0-42, 43-85, 86-127."""
    whole = Saved({number: Group({"n": {number: 1}}) for number in range(MAX_PARALLELISM)})
    shares = solution.module("state").redistribute([whole], 3)
    expect(
        tuple((min(share.groups), max(share.groups)) for share in shares if share.groups),
        THREE,
        "redistribute() assigned the wrong key groups to 3 subtasks. Each subtask must get one "
        "contiguous third of the 128 key groups, shown here as (first, last).",
    )


def goes_on(solution: Solution) -> None:
    """A snapshot leaves the store as it was, and the next one has all later changes."""
    timers = solution.module("timers")
    store = solution.module("state").StateStore(timers.Timers(), timers.Timers())
    for key in ("ann", 7, "7"):
        store.write("sum", key, [key])
        store.set_timer(Due(3, key, "late"))
    first = _shown(store.snapshot())
    for key in ("ann", 7, "7"):
        expect(
            store.read("sum", key),
            [key],
            f"After snapshot(), read('sum', {key!r}) did not return the value that had been written.",
        )
    expect(
        _shown(store.snapshot()),
        first,
        "Two consecutive calls of snapshot() returned different keyed state or timers, although nothing "
        "changed in between.",
    )
    store.write("sum", 7, None)
    store.delete_timer(Due(3, 7, "late"))
    left = [pair for pair in first if pair[1] != 7]
    expect(
        _shown(store.snapshot()),
        left,
        "After the state and the timer of key 7 were cleared, snapshot() did not contain exactly the "
        "remaining keys, 'ann' and '7'.",
    )
    store.set_timer(Due(4, "zoe", "late"))
    if ("timer", "zoe", 4) not in (got := _shown(store.snapshot())):
        raise Wrong(
            "snapshot() omitted the timer of key 'zoe', which has a timer but no other state.",
            ("timer", "zoe", 4),
            got,
        )
    store.delete_timer(Due(4, "zoe", "late"))
    _one_of_two(store)


def two_kinds(solution: Solution) -> None:
    """A split list and a union list of the same name are two lists."""
    timers = solution.module("timers")
    store = solution.module("state").StateStore(timers.Timers(), timers.Timers())
    store.restore(Saved(split={"todo": [1]}, union={"todo": [2]}, shared={"model": {"a": 3}}))
    expect(
        (store.items("todo", False), store.items("todo", True)),
        ([1], [2]),
        "The test restored two lists that are both named 'todo': a split list (divided among subtasks on "
        "rescaling) and a union list (copied to all subtasks). items() must keep them separate, but did "
        "not return [1] for the split list and [2] for the union list.",
    )
    store.snapshot()
    again = store.snapshot()
    expect(
        (again.split, again.union, again.shared),
        ({"todo": [1]}, {"todo": [2]}, {"model": {"a": 3}}),
        "After restore() and two calls of snapshot(), the second snapshot did not contain the restored "
        "lists and broadcast state.",
    )


def _one_of_two(store: Any) -> None:
    """Clearing one state of a key leaves its others; a timer that was due can be set again."""
    store.write("last", "ann", 5)
    store.write("sum", "ann", None)
    expect(
        store.read("last", "ann"),
        5,
        "Clearing the state 'sum' of key 'ann' also changed the result of read('last', 'ann').",
    )
    late = Due(3, "ann", "late")
    store.fired(late)
    store.set_timer(late)
    if ("timer", "ann", 3) not in (got := _shown(store.snapshot())):
        raise Wrong(
            "snapshot() omitted a timer that had fired and was then set again.",
            ("timer", "ann", 3),
            got,
        )
    store.set_timer(late)
    store.fired(late)
    if ("timer", "ann", 3) in (got := _shown(store.snapshot())):
        raise Wrong(
            "snapshot() still contains a timer that was set twice and then fired. Setting the same timer "
            "twice must register it only once.",
            "no timer for key 'ann' at time 3",
            got,
        )
    store.set_timer(late)
    store.set_timer(Due(5, "ann", "late"))
    got = [shown for shown in _shown(store.snapshot()) if shown[:2] == ("timer", "ann")]
    if got != [("timer", "ann", 3), ("timer", "ann", 5)]:
        raise Wrong(
            "snapshot() did not contain exactly the two timers, at times 3 and 5, that were set for the same "
            "key and namespace.",
            "both timers",
            got,
        )


def _shown(saved: Any) -> list[tuple[Any, ...]]:
    """(state, key, value) and ("timer", key, time) of all that a snapshot has by key."""
    found: list[tuple[Any, ...]] = []
    for group in saved.groups.values():
        found += [
            (name, key, value) for name, of in group.cells.items() for key, value in of.items()
        ]
        found += [("timer", due.key, due.time) for due in group.timers]
    return sorted(found, key=repr)
