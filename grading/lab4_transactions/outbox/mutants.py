"""Mutants of part 4E1: relays that read in the wrong order, and consumers that recognise too little, or too late."""

from __future__ import annotations

from msgspec import structs

from distlab.core import Address, DiskFull, Message, Ticket
from distlab.grade.mutants import Mutants
from labs.lab4_transactions import outbox as m
from labs.lab4_transactions.database import Committed, Row, open_database
from labs.lab4_transactions.outbox_consumer import Consumer, Position
from labs.lab4_transactions.outbox_relay import Relay, Shop

mutant = Mutants("E1")


def say(shop: Shop, event: m.Event) -> None:
    publish = m.Publish(event.commit, event.id, event.customer, event.value)
    shop.send(Address(shop.config.consumer), publish)


@mutant("TX2-L5", source="every polling publisher, once")
class ReadsById(Shop):
    """Reads by primary key from the greatest id on that it has seen: a transaction that commits late is passed over."""

    seen: int

    def on_start(self) -> None:
        self.seen = 0
        super().on_start()

    def publish(self) -> None:
        for event in self.outbox.by_id(self.seen):
            say(self, event)
            self.seen = event.id
        self.set_timer(Relay(), self.config.retry)


@mutant("TX2-S7")
class RemovesById(Shop):
    """Reads by id, and removes by id what was received: a late committer goes with the others, unsaid."""

    def publish(self) -> None:
        for event in self.outbox.by_id(0):
            say(self, event)
        self.set_timer(Relay(), self.config.retry)

    def on_received(self, received: m.Received) -> None:
        known = [e for e in self.outbox.by_id(0) if e.commit <= received.commit]
        newest = max((e.id for e in known), default=0)
        self.outbox.remove(self.disk, [e for e in self.outbox.by_id(0) if e.id <= newest])


@mutant("TX2-L5")
class SortsAPageOfIds(Shop):
    """Reads a page by id, and sorts it by commit: behind a long backlog the next commit is not on that page."""

    def publish(self) -> None:
        page = sorted(self.outbox.by_id(0), key=lambda event: event.commit)
        if page[:1] == self.outbox.by_commit(0, limit=1):  # else the consumer applies nothing of it
            super().publish()


@mutant("TX2-L5")
class WaitsForGaps(Shop):
    """Reads by id without leaving one out: it waits for a transaction that was rolled back."""

    def publish(self) -> None:
        expected = None
        for event in self.outbox.by_id(0):
            if expected is not None and event.id != expected:
                break
            say(self, event)
            expected = event.id + 1
        self.set_timer(Relay(), self.config.retry)


@mutant("TX2-L5")
class WaitsForTheOldest(Shop):
    """Publishes nothing beyond the oldest transaction that is still running."""

    def publish(self) -> None:
        oldest = min((row for _, row in self.running.values()), default=10**9)
        if all(event.id < oldest for event in self.outbox.by_commit(0)):
            super().publish()
        else:
            self.set_timer(Relay(), self.config.retry)


@mutant("TX2-S7")
class PublishesWhatIsWritten(Shop):
    """Publishes when the row is written: who is rolled back afterwards, or dies, has bought nothing."""

    def on_order(self, op: m.Order, ticket: Ticket) -> None:
        super().on_order(op, ticket)
        if op.think:
            commit = 1 + len(self.probe().sales)
            say(self, m.Event(self.drawn, commit, op.customer, op.value))


@mutant("TX2-S7")
class PublishesThenCommits(Shop):
    """Publishes first and commits then: a crash between them leaves an event that nothing has caused."""

    def on_think(self, timer: m.Think) -> None:
        order, row = self.running[timer.ticket]
        if not order.fails:
            commit = 1 + len(self.probe().sales)
            say(self, m.Event(row, commit, order.customer, order.value))
        super().on_think(timer)


@mutant("TX2-S7")
class CommitForId(Shop):
    """Publishes the number of the commit as the row's id, too: whoever looks for that row finds another one."""

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, m.Publish):
            message = structs.replace(message, id=message.commit)
        super().send(to, message)


@mutant("TX2-S7")
class RemovesWhenSaid(Shop):
    """Removes an event from the outbox when it has sent it."""

    def publish(self) -> None:
        for event in self.outbox.by_commit(0):
            say(self, event)
            self.outbox.remove(self.disk, [event])


@mutant("TX2-S7")
class RemovesAll(Shop):
    """Removes everything from the outbox when anything was received."""

    def on_received(self, received: m.Received) -> None:
        if received.commit:
            self.outbox.remove(self.disk, self.outbox.by_commit(0))


@mutant("TX2-L5")
class SaysEventsOnce(Shop):
    """Says each event when it is committed, and again only after a restart."""

    def publish(self) -> None:
        super().publish()
        self.cancel_timer(Relay())


@mutant("TX2-L5")
class OnlyWhenCommitted(Shop):
    """Looks at the outbox when a transaction commits, and never by itself: what is there at a start waits."""

    def on_start(self) -> None:
        super(Shop, self).on_start()
        self.said, self.is_due = 0, True  # it never will be

    def publish(self) -> None:
        self.said = 0
        super().publish()


@mutant("TX2-C5")
class NeverRemoves(Shop):
    """Keeps its place in memory, and every row for ever."""

    def on_received(self, received: m.Received) -> None:
        self.said = max(self.said, received.commit)

    def on_relay(self, timer: Relay) -> None:
        self.said = getattr(self, "said", 0)
        self.publish()

    def publish(self) -> None:
        for event in self.outbox.by_commit(self.said):
            say(self, event)
        self.set_timer(Relay(), self.config.retry)


@mutant("TX2-L5")
class NewestFirst(Shop):
    """Publishes the newest event first, and the rest when it was received: the oldest starve."""

    def publish(self) -> None:
        for event in self.outbox.by_commit(0)[-1:]:
            say(self, event)
        self.set_timer(Relay(), self.config.retry)


@mutant("TX2-C5")
class Floods(Shop):
    """Says everything that is in the outbox at each commit."""

    def after_commit(self) -> None:
        self.said = 0
        super().after_commit()


# -- the consumer -----------------------------------------------------------------------------------------------------


@mutant("TX2-S7", code="m21")
class NoDedup(Consumer):
    """Applies whatever comes: the relay has published, and dies before it has noted that it has."""

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        points = self.db.get(m.Points, event.customer) or m.Points(event.customer)
        position = Position(max(self.position, event.commit))
        self.db.commit(self.disk, m.credited(points, event.value), position)
        self.send(sender, m.Received(self.position))


@mutant("TX2-S7")
class DedupInMemory(Consumer):
    """Knows how far it is until it is started again."""

    reached: int

    def on_start(self) -> None:
        self.reached = 0
        super().on_start()

    @property
    def position(self) -> int:
        return self.reached

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        if event.commit > self.reached and (self.reached == 0 or event.commit == self.reached + 1):
            points = self.db.get(m.Points, event.customer) or m.Points(event.customer)
            self.db.commit(self.disk, m.credited(points, event.value))
            self.reached = event.commit
        self.send(sender, m.Received(self.reached))


@mutant("TX2-S7")
class EffectThenPosition(Consumer):
    """Two local transactions, the effect first: a crash between them, and it has its effect again."""

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        if event.commit == self.position + 1:
            points = self.db.get(m.Points, event.customer) or m.Points(event.customer)
            self.db.commit(self.disk, m.credited(points, event.value))
            self.db.commit(self.disk, Position(event.commit))
        self.send(sender, m.Received(self.position))


@mutant("TX2-S7")
class PositionThenEffect(Consumer):
    """Two local transactions, the position first: a crash between them, and it never has its effect."""

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        if event.commit == self.position + 1:
            points = self.db.get(m.Points, event.customer) or m.Points(event.customer)
            self.db.commit(self.disk, Position(event.commit))
            self.db.commit(self.disk, m.credited(points, event.value))
        self.send(sender, m.Received(self.position))


@mutant("TX2-S7")
class ReceivedBeforeItIsStored(Consumer):
    """Answers first and stores then: the shop has removed what the consumer loses."""

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        if event.commit == self.position + 1:
            self.send(sender, m.Received(event.commit))
        super().on_publish(event, sender)


@mutant("TX2-S7")
class SkipsTheOvertaken(Consumer):
    """Takes whatever is newer than what it has: an event that was overtaken is taken for an old one."""

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        if event.commit > self.position:
            points = self.db.get(m.Points, event.customer) or m.Points(event.customer)
            self.db.commit(self.disk, m.credited(points, event.value), Position(event.commit))
        self.send(sender, m.Received(self.position))


@mutant("TX2-S7")
class DedupByValue(Consumer):
    """Recognises a repeat by its being like the last one: not when another came between."""

    last: int

    def on_start(self) -> None:
        self.last = 0
        super().on_start()

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        if event.value != self.last and event.commit <= self.position + 1:
            self.last = event.value
            points = self.db.get(m.Points, event.customer) or m.Points(event.customer)
            position = Position(max(self.position, event.commit))
            self.db.commit(self.disk, m.credited(points, event.value), position)
        self.send(sender, m.Received(self.position))


@mutant("TX2-L5")
class SilentAboutTheOld(Consumer):
    """Does not answer what it has had: whoever lost the answer says it for ever."""

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        if event.commit == self.position + 1:
            super().on_publish(event, sender)


class Seen(Row, frozen=True):
    commit: int

    @property
    def key(self) -> int:
        return self.commit


@mutant("TX2-C5")
class KeepsAllNumbers(Consumer):
    """A row for each event, for ever."""

    def on_start(self) -> None:
        self.db = open_database(self.disk, m.Points | Position | Seen)

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        self.db.commit(self.disk, Seen(event.commit))
        super().on_publish(event, sender)

    def probe(self) -> m.ConsumerView:
        return m.ConsumerView(tuple(self.db.all(m.Points)), len(self.db.all(Seen)))


class Had(Row, frozen=True):
    ids: tuple[int, ...]

    @property
    def key(self) -> str:
        return ""


@mutant("TX2-C5")
class KeepsAllInOneRow(Consumer):
    """One row, as asked for, with all numbers in it: each event writes down all that came before."""

    def on_start(self) -> None:
        self.db = open_database(self.disk, m.Points | Position | Had)

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        had = self.db.get(Had, "")
        if had is None or event.id not in had.ids:
            self.db.commit(self.disk, Had((*(had.ids if had else ()), event.id)))
        super().on_publish(event, sender)


@mutant("TX2-S7")
class CreditsInMemoryWhenFull(Consumer):
    """The disk is full, so it gives the points in memory, and says Received: the outbox lets go what a crash takes."""

    def on_publish(self, event: m.Publish, sender: Address) -> None:
        try:
            super().on_publish(event, sender)
        except DiskFull:
            points = self.db.get(m.Points, event.customer) or m.Points(event.customer)
            self.db.apply(Committed((m.credited(points, event.value), Position(event.commit))))
            self.send(sender, m.Received(event.commit))


SHOP, CONSUMER = "outbox_relay:Shop", "outbox_consumer:Consumer"


@mutant("TX2-L5")
class PutsItOffEachTime(Shop):
    """Sets its timer with every order, and so moves it: while orders keep coming, nothing is said again."""

    def publish(self) -> None:
        self.is_due = False
        super().publish()


@mutant("TX2-L5")
class BacksOffWithoutALimit(Shop):
    """Waits twice as long after each repetition without an answer: when the consumer is back, it sleeps on."""

    wait: int

    def on_start(self) -> None:
        self.wait = self.config.retry
        super().on_start()

    def on_received(self, received: m.Received) -> None:
        self.wait = self.config.retry
        super().on_received(received)

    def on_relay(self, timer: Relay) -> None:
        super().on_relay(timer)
        if self.is_due:
            self.wait *= 2
            self.set_timer(timer, self.wait)
