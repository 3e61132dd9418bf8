"""Known bugs of part 12A."""

from __future__ import annotations

from msgspec import msgpack
from msgspec.structs import replace

from distlab.grade.mutants import Mutants
from labs.lab12_pipeline.job import Position, Source, Totals

mutant = Mutants("A")


@mutant("EO-S1")
class FollowsTheFastestPartition(Source):
    """The source keeps one highest time for all its partitions, so a window closes before a slow rule arrives."""

    def watermark(self):
        return max(0, max(one.latest for one in self.positions.values()) - self.disorder)


@mutant("EO-S1")
class RestartsFromTheBeginning(Source):
    """The snapshot lacks the offsets, so a restored job counts the orders of its open windows again."""

    def snapshot(self):
        return msgpack.encode({p: replace(one, offset=0) for p, one in self.positions.items()})


@mutant("EO-S2")
class PricesAtTheWatermark(Totals):
    """An order at the time of the watermark is priced at once, although a rule for that time can still arrive."""

    def _price_orders(self):
        self.state.watermark += 1
        super()._price_orders()
        self.state.watermark -= 1


@mutant("EO-S2")
class KeepsRulesInArrivalOrder(Totals):
    """The rules are not sorted by time, so one that arrives late overrides a newer one."""

    def add_rules(self, rules):
        for rule in rules:
            self.state.rules.setdefault(rule.product, []).append(rule)


@mutant("EO-L4")
class ForgetsThePartitionsTimes(Source):
    """The snapshot has only offsets, so after a restart a silent partition holds the watermark at zero."""

    def snapshot(self):
        return msgpack.encode({p: Position(one.offset) for p, one in self.positions.items()})


@mutant("EO-L4")
class TakesTheLastEventsTime(Source):
    """A partition's time is that of its last event instead of its highest, so disorder keeps a window open."""

    def receive(self, partition, offset, events):
        new = super().receive(partition, offset, events)
        if new:
            self.positions[partition].latest = new[-1].time
        return new


@mutant("EO-C1")
class KeepsAllRules(Totals):
    """Rules are never discarded, so each change of a price makes every later checkpoint larger."""

    def _discard_rules(self):
        pass


@mutant("EO-C1")
class KeepsEmptyWindows(Totals):
    """A closed window is emptied, but its entry stays in the state."""

    def advance(self, watermark):
        starts, totals = list(self.state.sums), super().advance(watermark)
        for start in (*starts, *(total.start for total in totals)):
            self.state.sums.setdefault(start, {})
        return totals


@mutant("EO-S1")
class MovesBackOnAnOldReply(Source):
    """The position follows the end of each reply, even that of an old one, so later events are returned again."""

    def receive(self, partition, offset, events):
        new = super().receive(partition, offset, events)
        self.positions[partition].offset = offset + len(events)
        return new


@mutant("EO-S1")
class MergesEqualOrdersInASnapshot(Totals):
    """The snapshot holds the waiting orders as a set, so two equal ones count once after a restart."""

    def snapshot(self):
        return msgpack.encode(replace(self.state, orders=list(dict.fromkeys(self.state.orders))))


@mutant("EO-S2")
class SkipsARuleThatChangesNothing(Totals):
    """A rule that repeats the price before it is dropped, although another one can still arrive between the two."""

    def add_rules(self, rules):
        for rule in rules:
            if self._price(rule) != rule.price:
                super().add_rules([rule])


@mutant("EO-L4")
class OmitsZerosFromASnapshot(Totals):
    """The snapshot leaves out the sums of zero, so a restored job never emits them."""

    def snapshot(self):
        sums = {
            start: {user: x for user, x in one.items() if x}
            for start, one in self.state.sums.items()
        }
        return msgpack.encode(replace(self.state, sums=sums))
