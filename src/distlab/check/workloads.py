"""Checks for Jepsen and Maelstrom workloads whose guarantees are weaker than linearizability.

Each check takes the operations on one object. *Final reads* are those marked ``:final? true``, or else the last
read.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from typing import Any

from msgspec import Struct, structs

from distlab.check.edn import BadHistory
from distlab.check.jepsen import Recorded
from distlab.check.linear.recorded import split_keys
from distlab.check.verdict import Verdict, broken, kept, unknown

Operations = Sequence[Recorded]


class Workload(Struct, frozen=True):
    """A workload's operation names, and the property that it is checked for."""

    names: frozenset[str]
    requirement: str
    check_object: Callable[[Operations], Verdict]

    def check(self, recorded: Operations) -> Verdict:
        """Check every object. Raises :class:`~distlab.check.edn.BadHistory` for a value of the wrong shape."""
        if not recorded:
            return unknown("The history has no operations.")
        objects: dict[Any, list[Recorded]] = defaultdict(list)
        for one, (key, value, answer) in zip(recorded, split_keys(recorded), strict=True):
            objects[key].append(structs.replace(one, value=value, answer=answer))
        verdicts = [self.check_object(operations) for operations in objects.values()]
        return min(verdicts, key=lambda verdict: (not verdict.is_broken, verdict.is_kept))


def _completed(operations: Operations, *names: str) -> list[Recorded]:
    return [one for one in operations if one.f in names and one.type == "ok"]


def _final_reads(operations: Operations) -> list[Recorded]:
    reads = _completed(operations, "read")
    return [one for one in reads if one.fields.get("final?")] or reads[-1:]


def _precedes(update: Recorded, read: Recorded) -> bool:
    return update.type == "ok" and update.completed_at < read.position


def _elements(one: Recorded) -> Sequence[Any]:
    if not isinstance(one.answer, tuple | frozenset | None):
        raise BadHistory(one.line, f"{one.f} must return a list or a set, not {one.answer!r}")
    return tuple(one.answer or ())


def _integer(one: Recorded, value: Any) -> int:
    if type(value) is not int:
        raise BadHistory(one.line, f"{one.f} needs an integer, not {value!r}")
    return value


def _balances(read: Recorded) -> list[int]:
    """Return the balances in a read's result, which may be a map, a JSON object's pairs or a list."""
    items = read.answer.items() if isinstance(read.answer, dict) else _elements(read)
    return [
        _integer(read, item[-1] if isinstance(item, tuple) and item else item) for item in items
    ]


def _bank(operations: Operations) -> Verdict:
    totals = [(one, sum(_balances(one))) for one in _completed(operations, "read") if one.answer]
    if len(totals) < 2:
        return unknown("Fewer than two reads returned balances, so no totals can be compared.")
    first, expected = totals[0]
    for read, total in totals:
        if total != expected:
            return broken(
                f"The read on line {read.line} has a total of {total}, but the one on line {first.line} has {expected}."
            )
    return kept()


def _eventual_set(operations: Operations) -> Verdict:
    adds = [one for one in operations if one.f != "read" and one.type != "fail"]
    first_added = {one.value: one.position for one in reversed(adds)}
    for read in _completed(operations, "read"):
        for element in sorted(_elements(read), key=repr):
            if first_added.get(element, read.completed_at) >= read.completed_at:
                return broken(
                    f"The read on line {read.line} returned {element!r}, which had not been added.",
                    read.position,
                )
    finals = _final_reads(operations)
    for read in finals:
        present = set(_elements(read))
        if lost := [add for add in adds if _precedes(add, read) and add.value not in present]:
            element = f"the acknowledged element {lost[0].value!r} (line {lost[0].line})"
            others = f", and {len(lost) - 1:,} more" if lost[1:] else ""
            reason = f"The final read (line {read.line}) lacks {element}{others}."
            return broken(reason, lost[0].position, read.position)
    return kept() if finals else unknown("No read completed.")


def _eventual_counter(operations: Operations) -> Verdict:
    adds = [one for one in operations if one.f == "add" and one.type != "fail"]
    finals = _final_reads(operations)
    for read in finals:
        certain = sum(_integer(add, add.value) for add in adds if _precedes(add, read))
        possible = [
            _integer(add, add.value)
            for add in adds
            if not _precedes(add, read) and add.position < read.completed_at
        ]
        low = certain + sum(amount for amount in possible if amount < 0)
        high = certain + sum(amount for amount in possible if amount > 0)
        said = f"The final read (line {read.line}) returned {_integer(read, read.answer)}"
        if not low <= read.answer <= high:
            wanted = f"between {low} and {high}" if low < high else low
            reason = f"{said}, but the sum is {wanted}."
            lacking = [add for add in adds if low == high == read.answer + _integer(add, add.value)]
            if len(lacking) != 1:
                return broken(reason, read.position)
            reason += f" The difference equals the addition on line {lacking[0].line}."
            return broken(reason, lacking[0].position, read.position)
        if not _is_sum_of_some(read.answer - low, [abs(amount) for amount in possible]):
            reason = f"{said}, which is not {certain} plus some of the uncertain additions."
            return broken(reason, read.position)
    return kept() if finals else unknown("No read completed.")


def _is_sum_of_some(total: int, amounts: Sequence[int]) -> bool:
    """Return whether some of the non-negative amounts add up to the total. Assume so if the search is too large."""
    if total * len(amounts) > 1 << 32 or total > 1 << 24:
        return True
    reachable, mask = 1, (2 << total) - 1
    for amount in amounts:
        if amount <= total:
            reachable |= (reachable << amount) & mask
    return bool(reachable >> total)


def _unordered_queue(operations: Operations) -> Verdict:
    enqueues = [one for one in operations if one.f == "enqueue" and one.type != "fail"]
    drains = _completed(operations, "drain")
    taken = Counter(
        one.answer for one in _completed(operations, "dequeue") if one.answer is not None
    )
    taken.update(element for drain in drains for element in _elements(drain))
    attempted = {one.value for one in enqueues}
    for element in taken:
        if element not in attempted:
            return broken(f"{element!r} was dequeued, but never enqueued.")
    if drains:
        lost = Counter(one.value for one in enqueues if _precedes(one, drains[-1])) - taken
        pending = [one.f for one in operations if one.f != "enqueue" and one.type in ("", "info")]
        if "drain" not in pending and lost.total() > len(pending):
            return broken(
                f"{next(iter(lost))!r} was enqueued, but never dequeued, even by the drain."
            )
    return kept() if taken else unknown("Nothing was dequeued.")


def _unique_ids(operations: Operations) -> Verdict:
    first: dict[Any, Recorded] = {}
    for one in _completed(operations, "generate"):
        if one.answer is None:
            raise BadHistory(one.line, "generate must return the ID as its value")
        if (earlier := first.setdefault(one.answer, one)) is not one:
            return broken(
                f"The ID {one.answer!r} was generated on lines {earlier.line} and {one.line}.",
                earlier.position,
                one.position,
            )
    return kept() if first else unknown("No ID was generated.")


WORKLOADS = {
    "bank": Workload(
        frozenset({"transfer", "read"}), "every read has the same total balance", _bank
    ),
    "eventual-set": Workload(
        frozenset({"broadcast", "add", "insert", "read"}),
        "reads contain only added elements, and final reads contain all acknowledged ones",
        _eventual_set,
    ),
    "eventual-counter": Workload(
        frozenset({"add", "read"}),
        "final reads include all acknowledged additions",
        _eventual_counter,
    ),
    "unordered-queue": Workload(
        frozenset({"enqueue", "dequeue", "drain"}),
        "only enqueued elements are dequeued, and a drain leaves none behind",
        _unordered_queue,
    ),
    "unique-ids": Workload(frozenset({"generate"}), "all generated IDs are distinct", _unique_ids),
}
"""The workloads by the name that ``distlab check --model NAME`` takes."""


def guess_workload(recorded: Operations) -> str:
    """Return the name of the first workload that supports all these operations, or an empty string if none does."""
    names = {one.f for one in recorded}
    return next((name for name, workload in WORKLOADS.items() if names <= workload.names), "")
