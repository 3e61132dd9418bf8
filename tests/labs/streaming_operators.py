"""Operators that a student might write, for tests of recovery. Import this module after lab 5 is loaded."""

import re
from collections import Counter, defaultdict, deque
from dataclasses import dataclass, field
from datetime import UTC, datetime
from decimal import Decimal
from enum import Enum
from typing import NamedTuple
from zoneinfo import ZoneInfo

from distlab.core import MS
from labs.lab5_streaming.eventtime import Window
from labs.lab5_streaming.operators import Operator
from labs.lab5_streaming.process import Function
from labs.lab5_streaming.stream import records_of


class Point(NamedTuple):
    x: tuple


class Color(Enum):
    RED = 1


@dataclass(frozen=True)
class Visit:
    pages: frozenset


VALUES = [
    ("a", (1,)), b"\xff", {1}, Decimal("1.10"), datetime(2030, 1, 1, tzinfo=UTC), deque([(1,)], 3), Counter("aab"),
    defaultdict(list, a=[()]), {(1, 2): None}, {"$class": 1}, Point(()), Color.RED, Visit(frozenset("a")), Window(1, 2),
    datetime(2030, 1, 1, tzinfo=ZoneInfo("Europe/Paris")), re.I | re.M, defaultdict(deque),
]  # fmt: skip


@dataclass
class Clicks(Operator):
    first: int = 0
    count: int = 60
    sent: int = 0

    def open(self, context):
        context.watch(1, 2, 10**10)

    def poll(self, context):
        if self.sent == self.count:
            return None
        n = self.first + self.sent
        self.sent += 1
        time = n - (8 if n % 7 == 0 else 0)
        context.emit(records_of([(f"user-{n * n % 5}", time, (n,))]))
        context.seen(0, (time,))
        return 5 * MS

    def snapshot(self, context):
        return None if hasattr(context.task, "has_saved") else self.sent

    def restore(self, context, kept):
        self.sent = kept or 0


@dataclass
class Collect(Operator):
    seen: list = field(default_factory=list)

    def on_records(self, context, records, edge):
        self.seen += map(repr, records.values)

    def snapshot(self, context):
        return self.seen

    def restore(self, context, kept):
        self.seen = kept


class Total:
    count = 0


class Forgetful(Operator):
    def open(self, context):
        self.totals = [Total()]

    def on_record(self, context, key, time, value):
        self.totals[0].count += 1


class Remember(Function):
    def on_element(self, here, value):
        state = here.value("values")
        state.set(state.get(VALUES))
        here.emit(repr(state.get()))
