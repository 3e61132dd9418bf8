"""Mutants of indexes of the log, which forget too much, or believe too much."""

from __future__ import annotations

from distlab.grade.mutants import Mutants
from labs.lab4_transactions.logtx import (
    DUPLICATE,
    INVALID_PRODUCER_EPOCH,
    NONE,
    Aborted,
    Batch,
    Record,
)
from labs.lab4_transactions.txn_index import TransactionIndex

mutant = Mutants("F1")

Read = tuple[list[Record], int]


# -- what may be appended ---------------------------------------------------------------------------------------------


@mutant("TX-S6", source="KIP-890")
class TakesTheOld(TransactionIndex):
    """Does not compare epochs: a batch that was under way for long opens its transaction again, for ever."""

    def verdict(self, batch: Batch) -> str:
        found = super().verdict(batch)
        is_old = found == INVALID_PRODUCER_EPOCH and not batch.control
        return NONE if is_old and batch.sequence == 0 else found


@mutant("TX-S6", source="KIP-890")
class MarkerIsNoNews(TransactionIndex):
    """A marker ends the transaction, and the next epoch is not noted: a late batch of this one gets in."""

    def apply(self, batch: Batch) -> None:
        known = self.known.get(batch.producer.id) if batch.producer else None
        epoch = known.epoch if known else None
        super().apply(batch)
        if known is not None and batch.control and epoch is not None:
            known.epoch = epoch


@mutant("TX-S6", kind="liveness", code="m5", source="KAFKA-19999")
class RefusesTheMarkerAgain(TransactionIndex):
    """Takes a marker only if its epoch is greater than all: said again, it is refused, and the coordinator says it
    for ever."""

    def verdict(self, batch: Batch) -> str:
        found = super().verdict(batch)
        return INVALID_PRODUCER_EPOCH if batch.control and found == DUPLICATE else found


@mutant("TX-S6", kind="cost")
class WritesTheMarkerAgain(TransactionIndex):
    """Appends a marker as often as it is said."""

    def verdict(self, batch: Batch) -> str:
        found = super().verdict(batch)
        return NONE if batch.control and found == DUPLICATE else found


@mutant("TX-S6", kind="liveness")
class MarkerNeedsData(TransactionIndex):
    """Ignores a marker of a transaction of which nothing has arrived. What arrives later hangs."""

    def verdict(self, batch: Batch) -> str:
        if batch.control and batch.producer is not None:
            known = self.known.get(batch.producer.id)
            if known is None or known.first is None:
                return DUPLICATE
        return super().verdict(batch)


@mutant("TX-S6")
class AnyMarkerEndsIt(TransactionIndex):
    """Any marker of a producer id ends what is open: one of the past, come late, ends the next transaction."""

    def verdict(self, batch: Batch) -> str:
        if batch.control and batch.producer is not None:
            known = self.known.get(batch.producer.id)
            if known is not None and known.first is not None:
                return NONE
        return super().verdict(batch)


@mutant("TX-S6", kind="liveness")
class CountsOn(TransactionIndex):
    """Sequences go on from epoch to epoch: the next transaction's first batch is a duplicate, or out of order."""

    def apply(self, batch: Batch) -> None:
        known = self.known.get(batch.producer.id) if batch.producer else None
        sequence = known.sequence if known else 0
        super().apply(batch)
        if known is not None and not batch.control:
            known.sequence = sequence + 1
        elif known is not None:
            known.sequence = sequence


@mutant("TX-S6", source="KIP-98")
class TakesAnySequence(TransactionIndex):
    """Takes whatever sequence comes: a retry stands there twice, and a gap is not noticed."""

    def verdict(self, batch: Batch) -> str:
        if batch.producer is None or batch.control:
            return super().verdict(batch)
        found = super().verdict(batch)
        return found if found == INVALID_PRODUCER_EPOCH else NONE


@mutant("TX-S6", code="m4", source="KAFKA-9144")
class OutOfSight(TransactionIndex):
    """Forgets a producer by the age of its last data; its marker, written a moment ago, does not count."""

    def apply(self, batch: Batch) -> None:
        known = self.known.get(batch.producer.id) if batch.producer else None
        newest = known.newest if known else 0
        super().apply(batch)
        if batch.control and batch.producer is not None:
            self.known[batch.producer.id].newest = newest


@mutant("TX-S6")
class ForgetsTheOpen(TransactionIndex):
    """Forgets a producer by age, though its transaction is open: the LSO jumps over it."""

    def expire(self, before: int) -> None:
        for name, known in list(self.known.items()):
            if known.newest < before:
                del self.known[name]


@mutant("TX-S6", kind="cost")
class NeverForgetsProducers(TransactionIndex):
    """Keeps every producer id that ever was."""

    def expire(self, before: int) -> None:
        pass


@mutant("TX-S2")
class ForgetsWhatWasAborted(TransactionIndex):
    """Forgets an expired producer's aborted transactions too: whoever reads from the beginning gets them."""

    def expire(self, before: int) -> None:
        super().expire(before)
        self.ended = [ended for ended in self.ended if ended.producer_id in self.known]


# -- what is told to readers ------------------------------------------------------------------------------------------


@mutant("TX-S2")
class AbortedFromHereOn(TransactionIndex):
    """Lists aborted transactions that begin in the piece: one that began before it is handed out."""

    def aborted(self, start: int, end: int) -> tuple[Aborted, ...]:
        return tuple(a for a in super().aborted(start, end) if a.first_offset >= start)


@mutant("TX-S2")
class AbortedByTheirMarkers(TransactionIndex):
    """Lists aborted transactions in the order in which they were aborted."""

    def aborted(self, start: int, end: int) -> tuple[Aborted, ...]:
        return tuple(
            Aborted(ended.producer_id, ended.first)
            for ended in self.ended
            if ended.is_aborted and ended.first < end and ended.marker >= start
        )


@mutant("TX-S2")
class AbortedUpToHere(TransactionIndex):
    """Lists aborted transactions whose marker is in the piece: one that goes on behind it is handed out."""

    def aborted(self, start: int, end: int) -> tuple[Aborted, ...]:
        found = {(e.producer_id, e.first) for e in self.ended if e.marker < end}
        every = super().aborted(start, end)
        return tuple(a for a in every if (a.producer_id, a.first_offset) in found)


# -- the LSO ----------------------------------------------------------------------------------------------------------


@mutant("TX-L4", kind="safety", source="KIP-98")
class StableIsCommitted(TransactionIndex):
    """The LSO is the high watermark: readers see what is not decided."""

    def last_stable_offset(self, high_watermark: int) -> int:
        return high_watermark


@mutant("TX-L4", kind="safety")
class StableAtTheNewest(TransactionIndex):
    """The LSO is where the newest open transaction begins, not the oldest."""

    def last_stable_offset(self, high_watermark: int) -> int:
        opened = [k.first for k in self.known.values() if k.first is not None]
        return min(high_watermark, max(opened, default=high_watermark))


@mutant("TX-L4", kind="safety")
class BelievesAnyMarker(TransactionIndex):
    """A marker counts before it is replicated: a leader change takes it back, and readers have seen the rest."""

    def last_stable_offset(self, high_watermark: int) -> int:
        opened = [k.first for k in self.known.values() if k.first is not None]
        return min([high_watermark, *opened])


@mutant("TX-L4")
class WaitsForItsOwnEpoch(TransactionIndex):
    """A marker ends a transaction of its own epoch only, and markers bear the next one: nothing ever ends."""

    def apply(self, batch: Batch) -> None:
        known = self.known.get(batch.producer.id) if batch.producer else None
        first = known.first if known else None
        is_other = known is not None and batch.producer is not None
        is_other = is_other and known is not None and known.epoch != batch.producer.epoch  # type: ignore[union-attr]
        super().apply(batch)
        if known is not None and batch.control and is_other:
            known.first = first


@mutant("TX-L4")
class StableAtTheMarker(TransactionIndex):
    """The LSO stops at the last marker: what belongs to no transaction, behind it, is not seen."""

    marker_behind = 0

    def apply(self, batch: Batch) -> None:
        super().apply(batch)
        if batch.control:
            self.marker_behind = batch.next_offset

    def last_stable_offset(self, high_watermark: int) -> int:
        return min(super().last_stable_offset(high_watermark), self.marker_behind)


@mutant("TX-S2")
class KeepsTheLatestEnded(TransactionIndex):
    """Keeps the last 64 transactions that have ended: a reader that is further behind is handed what was aborted."""

    def apply(self, batch: Batch) -> None:
        super().apply(batch)
        del self.ended[:-64]
