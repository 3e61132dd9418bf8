"""Bugs of parts 2B and 2C: who waits and is forgotten, who is answered and must not be, and answers that do harm."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address
from distlab.grade.mutants import Mutants
from labs.lab2_log.batch import checked_head
from labs.lab2_log.batches import Corrupt
from labs.lab2_log.broker import Broker, Due, Expire
from labs.lab2_log.brokers import (
    NONE,
    OFFSET_OUT_OF_RANGE,
    REQUEST_TIMED_OUT,
    EpochOffset,
    ListedOffset,
    ListOffsets,
    Produce,
    Produced,
)
from labs.lab2_log.replicas import Partition, WaitingFetch

mutant = Mutants("C")


@mutant("LOG-L1", part="B")
class SetsNoSecondAlarm(Broker):
    """Wakes up for the consumer whose time is up first, and sets no alarm for the next one: it waits until something
    else happens."""

    def on_due(self, timer: Due) -> None:
        partition = self.partitions[timer.partition]
        partition.fetches = [w for w in partition.fetches if not self.try_fetch(partition, w)]


@mutant("LOG-L1", part="B")
class OneFetchForEachSender(Broker):
    """Keeps only the newest fetch of each consumer, as it does for followers: the one before is never answered."""

    def wait(self, partition: Partition) -> None:
        partition.fetches = list({w.sender: w for w in partition.fetches}.values())
        super().wait(partition)


@mutant("RL-S10", part="B", kind="liveness")
class AnybodysTimeIsUp(Broker):
    """One producer's time is up, and the one that has waited longest is told so."""

    def on_expire(self, timer: Expire) -> None:
        partition = self.partitions[timer.partition]
        if partition.produces and timer.epoch == partition.leader_epoch:
            self.end_produce(partition, partition.produces.pop(0), REQUEST_TIMED_OUT)


@mutant("RL-S10", part="B")
class RefusesWhoDoesNotListen(Broker):
    """A producer that wants no answers gets one when its batch is refused, and takes it for the answer to another."""

    def on_produce(self, request: Produce, sender: Address) -> None:
        before = self.partitions[request.partition].log.end if request.acks == 0 else 0
        super().on_produce(request, sender)
        if request.acks == 0 and self.partitions[request.partition].log.end == before:
            self.send(sender, Produced(request.id, request.partition, "CORRUPT_MESSAGE"))


@mutant("RL-S5", part="B")
class ListsWhatMayGo(Broker):
    """Tells a consumer the offset of a record that is not committed: it begins to read behind the one that will stand
    there."""

    def on_list_offsets(self, request: ListOffsets, sender: Address) -> None:
        partition = self.partitions.get(request.partition)
        if partition is None or not partition.leads:
            super().on_list_offsets(request, sender)
            return
        found = partition.log.offset_for_time(self.disk, request.timestamp)
        offset = -1 if found is None else found
        self.send(sender, ListedOffset(request.id, request.partition, NONE, offset))


@mutant("RL-S2")
class OnDiskIsCommitted(Broker):
    """A broker restarts, and takes all that it finds on its disk for committed. The others may never have had it."""

    def partition_of(self, name: str) -> Partition:
        is_new = name not in self.partitions
        partition = super().partition_of(name)
        if is_new:
            partition.high_watermark = partition.log.end
        return partition


@mutant("RL-S7")
class ListsWithoutLeading(Broker):
    """Whoever has the log can say where a record stands in it. A follower's log may be cut there tomorrow."""

    def on_list_offsets(self, request: ListOffsets, sender: Address) -> None:
        partition = self.partitions[request.partition]
        found = partition.log.offset_for_time(self.disk, request.timestamp)
        offset = -1 if found is None or found >= partition.high_watermark else found
        self.send(sender, ListedOffset(request.id, request.partition, NONE, offset))


@mutant("RL-S2")
class TakesNoForAnAnswer(Broker):
    """Asks where to cut, and does not look whether it was told: a refusal names no epoch, so all of the log goes."""

    def on_epoch_offset(self, answer: EpochOffset, sender: Address) -> None:
        super().on_epoch_offset(structs.replace(answer, error=NONE), sender)


@mutant("RL-S2")
class CutsWhenItIsTold(Broker):
    """Cuts its log wherever it is told to, whenever that comes: it leads by now, and what goes was committed."""

    def on_epoch_offset(self, answer: EpochOffset, sender: Address) -> None:
        partition = self.partitions.get(answer.partition)
        asked = -1 if partition is None else partition.asked
        super().on_epoch_offset(structs.replace(answer, id=asked), sender)


@mutant("RL-S2")
class CountsFromOneAgain(Broker):
    """Numbers its questions from one on, in each life: what was answered to the one before it takes for its own."""

    def next_id(self) -> int:
        self.questions += 1
        return self.questions


@mutant("RL-S7", kind="liveness")
class DismissesInSilence(Broker):
    """Leads no more, and forgets who waits there: producers and consumers never hear anything."""

    def give_up_waiting(self, partition: Partition) -> None:
        partition.produces, partition.fetches = [], []


@mutant("RL-S8")
class AheadIsOutOfRange(Broker):
    """Refuses a consumer that has read further than the high watermark. That of a new leader is old news, and the
    consumer begins anew, at the beginning or at the end."""

    def try_fetch(self, partition: Partition, waiting: WaitingFetch) -> bool:
        request = waiting.request
        if not request.replica and request.offset > partition.high_watermark:
            self.answer(partition, request, Address(waiting.sender), error=OFFSET_OUT_OF_RANGE)
            return True
        return super().try_fetch(partition, waiting)


@mutant("LOG-L1", part="B")
class SaysNothingOfDamage(Broker):
    """Drops a batch that does not fit its CRC, and does not say so."""

    def on_produce(self, request: Produce, sender: Address) -> None:
        try:
            checked_head(request.records)
        except Corrupt:
            return
        super().on_produce(request, sender)


@mutant("RL-C1", part="B")
class LooksEachMillisecond(Broker):
    """While somebody waits, looks each millisecond whether there is something."""

    def wait(self, partition: Partition) -> None:
        if partition.fetches:
            self.set_timer(Due(partition.name), 1 * MS)
