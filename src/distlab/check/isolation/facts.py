"""Findings about a history of transactions: reads and writes of each key, faults, and the dependency graph."""

from __future__ import annotations

from collections.abc import Hashable
from enum import IntFlag
from typing import Any, NamedTuple

from distlab.check.history import Entry
from distlab.core.values import Fail, Ok


class Why(IntFlag):
    """Why one transaction comes before another."""

    WW = 1
    WR = 2
    RW = 4
    SESSION = 8
    REALTIME = 16


WW, WR, RW, SESSION, REALTIME = (int(why) for why in Why)


class Fault(NamedTuple):
    """A phenomenon that shows without the dependency graph."""

    name: str
    level: int
    """The weakest level that it violates: 0 read uncommitted, 1 read committed, 2 snapshot isolation."""
    reason: str
    who: tuple[int, ...]
    """The transactions concerned, the decisive one last."""


class Key:
    """The reads and writes of one key. A transaction is named by its index in the history."""

    __slots__ = ("lists", "mine", "over", "own", "reads", "writer")

    def __init__(self) -> None:
        self.lists = False
        """Whether the key is a list (it is appended to), not a register."""
        self.writer: dict[Any, int] = {}
        """Value -> the transaction that wrote it."""
        self.own: dict[int, list[Any]] = {}
        """Transaction -> the values that it wrote, in order."""
        self.reads: list[tuple[int, Any]] = []
        """(transaction, value) of committed transactions, without what they had written themselves before."""
        self.mine: list[tuple[int, Any, int]] = []
        """Reads after own writes: (transaction, value, how many own writes came before)."""
        self.over: dict[int, Any] = {}
        """Committed transaction -> the value of this register that it had read before it wrote it."""


def shown(value: Any) -> str:
    """A list as people write it; a long one by its end."""
    elements = [repr(element) for element in value]
    return f"[{' '.join(elements if len(elements) <= 8 else ['..', *elements[-6:]])}]"


def described(value: Any) -> str:
    """The value of a register, in words. None is its value before any write."""
    return "the initial value" if value is None else f"the value {value!r}"


class Findings:
    """What is known of a history of transactions. A transaction is named by its index in ``entries``."""

    def __init__(self, entries: list[Entry], doubt_aborts: bool) -> None:
        self.entries = entries
        self.doubt_aborts = doubt_aborts
        """Whether transactions in doubt count as rolled back, whoever read what they wrote."""
        self.doubtful = any(not isinstance(entry.outcome, Ok | Fail) for entry in entries)
        """Whether any transaction is in doubt."""
        self.alive = [isinstance(entry.outcome, Ok) for entry in entries]
        """Per transaction: whether it counts as committed."""
        self.faults: list[Fault] = []
        self.graph: list[dict[int, int]] = [{} for _ in entries]
        """Transaction -> {a later one: why it is later, as bits of :class:`Why`}; behind them, virtual nodes."""
        self.keys: dict[Hashable, Key] = {}
        self.order: dict[Hashable, tuple[Any, ...]] = {}
        """List -> its elements, in the order in which they were installed."""
        self.tails: list[tuple[Hashable, list[int]]] = []
        """Lists with the transactions whose appends nobody read: their order among themselves is not known."""
        self.loose: set[Hashable] = set()
        """Registers whose order of versions is not known."""
        self.commits = 0
        """Transactions that were answered ``Ok``."""

    def fault(self, name: str, level: int, reason: str, *who: int) -> None:
        self.faults.append(Fault(name, level, reason, who))

    def name(self, index: int) -> str:
        """How a transaction is called in reasons."""
        return f"T{self.entries[index].ticket}"

    def exists(self, key: Hashable, seen: Key, value: Any, reader: int) -> bool:
        """Whether the value that ``reader`` read was written, and committed; if not, add the fault."""
        writer = seen.writer.get(value)
        if writer is None:
            self.fault(
                "garbage read",
                0,
                f"{self.name(reader)} read {value!r} from {key!r}, but no transaction wrote that value",
                reader,
            )
            return False
        outcome = self.entries[writer].outcome
        if isinstance(outcome, Ok):
            return True
        if isinstance(outcome, Fail):
            why = f"{self.name(writer)} wrote that value and then aborted"
            self.fault(
                "G1a aborted read",
                1,
                f"{self.name(reader)} read {value!r} from {key!r}, but {why}",
                writer,
                reader,
            )
            return False
        if self.doubt_aborts:
            return False
        self.alive[writer] = True
        return True

    def lost_update(self, key: Hashable, value: str, one: int, two: int, then: str) -> None:
        self.fault(
            "lost update",
            2,
            f"{self.name(one)} and {self.name(two)} both read {value} of {key!r} and then {then}, so one "
            "of them missed the other's update",
            one,
            two,
        )

    def edge(self, before: int, after: int, why: int) -> None:
        row = self.graph[before]
        row[after] = row.get(after, 0) | why
