"""Mutants of part 5B2: timers that fire twice, late, or after they were canceled."""

from __future__ import annotations

import heapq
from typing import Any

from distlab.grade.mutants import Mutants
from labs.lab5_streaming.eventtime import Due
from labs.lab5_streaming.timers import Timers

mutant = Mutants("B2")


@mutant("ST-S6")
class SetTwice(Timers):
    """A timer that is set twice fires twice."""

    def set(self, due: Due) -> None:
        self.sequence_number += 1
        self.pending[due] = self.pending.get(due, self.sequence_number)
        heapq.heappush(self.queue, (due.time, self.pending[due], due))
        self.doubled = {**(self.doubled or {}), due: (self.doubled or {}).get(due, 0) + 1}

    doubled: dict[Due, int] | None = None

    def due(self, now: int) -> Due | None:
        due = super().due(now)
        if due is not None and self.doubled and self.doubled.pop(due, 0) > 1:
            super().set(due)
        return due


@mutant("ST-S6")
class InTheOrderSet(Timers):
    """Due timers fire in the order in which they were set instead of in timestamp order."""

    def due(self, now: int) -> Due | None:
        due = next((d for d in self.pending if d.time <= now), None)
        if due is not None:
            del self.pending[due]
        return due


@mutant("ST-S6", fails_with="TypeError")
class ComparesKeys(Timers):
    """The timer heap breaks ties by comparing keys, which raises an error for keys such as 7 and 'ann'."""

    def set(self, due: Due) -> None:
        if due not in self.pending:
            self.sequence_number += 1
            self.pending[due] = self.sequence_number
            entry: Any = (due, self.sequence_number, due)
            heapq.heappush(self.queue, entry)


@mutant("ST-S6", kind="liveness")
class OneMomentLate(Timers):
    """A timer fires only once the time is past its timestamp, not when the time reaches it."""

    def due(self, now: int) -> Due | None:
        first = self.first()
        return None if first is None or first.time >= now else super().due(now)


@mutant("ST-S6", kind="liveness")
class DeletesByTime(Timers):
    """Deleting a timer also deletes the timers with the same key and timestamp in other namespaces."""

    def delete(self, due: Due) -> None:
        for other in [d for d in self.pending if (d.time, d.key) == (due.time, due.key)]:
            del self.pending[other]


@mutant("ST-S6", kind="liveness")
class OnePerMoment(Timers):
    """A timer is not set if one with the same key and timestamp exists in another namespace."""

    def set(self, due: Due) -> None:
        if not any((d.time, d.key) == (due.time, due.key) for d in self.pending):
            super().set(due)


@mutant("ST-S6")
class NeverTakenBack(Timers):
    """``delete`` does nothing if other timers are set for the same key."""

    def delete(self, due: Due) -> None:
        if sum(d.key == due.key for d in self.pending) == 1:
            super().delete(due)


@mutant("ST-S6", kind="liveness", fails_with="RecursionError")
class SkipsByRecursion(Timers):
    """``first`` skips deleted timers recursively, so a long session exceeds the recursion limit."""

    def first(self) -> Due | None:
        if self.queue and self.pending.get(self.queue[0][2]) != self.queue[0][1]:
            heapq.heappop(self.queue)
            return self.first()
        return self.queue[0][2] if self.queue else None


@mutant("ST-S6")
class SweepsItsHeap(Timers):
    """``delete`` filters deleted timers out of the heap without restoring the heap order."""

    def delete(self, due: Due) -> None:
        super().delete(due)
        if len(self.queue) > 2 * len(self.pending) + 64:
            self.queue = [entry for entry in self.queue if self.pending.get(entry[2]) == entry[1]]
