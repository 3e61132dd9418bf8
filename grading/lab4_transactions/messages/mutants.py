"""Mutants of part 4E2: sellers that say no too soon, brokers that decide."""

from __future__ import annotations

from msgspec import structs

from distlab.core import Address, DiskFull, Ticket
from distlab.grade.mutants import Mutants
from labs.lab4_transactions import txmsg as m
from labs.lab4_transactions.database import open_database
from labs.lab4_transactions.txmsg_broker import Broker, CheckUp, DeliverAgain, Kept
from labs.lab4_transactions.txmsg_seller import AskAgain, GiveUp, Seller

mutant = Mutants("E2")


@mutant("TX2-S11")
class NoForTheRunning(Seller):
    """Looks for the row, and says no where it is not: also while the transaction is running."""

    def on_check(self, check: m.Check, sender: Address) -> None:
        self.send(sender, m.Decide(check.id, self.is_sold(check.id)))


@mutant("TX2-S11")
class NoBeforeItBegins(Seller):
    """Says no to what has not begun yet; then HalfStored comes, and it begins."""

    def on_check(self, check: m.Check, sender: Address) -> None:
        if check.id in self.waiting:
            self.send(sender, m.Decide(check.id, False))
        else:
            super().on_check(check, sender)


@mutant("TX2-S11")
class YesForTheUnknown(Seller):
    """Presumes commit: what died while it was running is delivered."""

    def on_check(self, check: m.Check, sender: Address) -> None:
        if check.id in self.running or check.id in self.waiting:
            super().on_check(check, sender)
        else:
            self.send(sender, m.Decide(check.id, True))


@mutant("TX2-S11")
class AnswersFromMemory(Seller):
    """Remembers in memory what it has sold: after a restart all is no."""

    known: set[int]

    def on_start(self) -> None:
        super().on_start()
        self.known = set()

    def after_transaction(self, sale: int, committed: bool) -> None:
        if committed:
            self.known.add(sale)
        super().after_transaction(sale, committed)

    def is_sold(self, sale: int) -> bool:
        return sale in self.known


@mutant("TX2-L6")
class NeverAnswers(Seller):
    """Leaves questions unanswered: it has sent its decision, once."""

    def on_check(self, check: m.Check, sender: Address) -> None:
        pass


@mutant("TX2-L6")
class AlwaysStillRunning(Seller):
    """Says "not yet" about whatever it does not find: also what will never be."""

    def on_check(self, check: m.Check, sender: Address) -> None:
        if self.is_sold(check.id):
            super().on_check(check, sender)
        else:
            self.send(sender, m.StillRunning(check.id))


@mutant("TX2-S11")
class BeginsAtOnce(Seller):
    """Starts the local transaction beside the half message: it commits, and the half message never arrives."""

    def on_sell(self, op: m.Sell, ticket: Ticket) -> None:
        self.send(Address(self.config.broker), m.Half(op.id, op.value))
        self.start_transaction(op, ticket)


@mutant("TX2-S11")
class BeginsAnyway(Seller):
    """Loses its patience with the broker, and sells without it."""

    def on_give_up(self, timer: GiveUp) -> None:
        self.start_transaction(*self.waiting.pop(timer.id))


@mutant("TX2-S11")
class BeginsWhatHasFailed(Seller):
    """A sale that was given up begins when HalfStored comes after all."""

    def on_give_up(self, timer: GiveUp) -> None:
        op, ticket = self.waiting[timer.id]
        super().on_give_up(timer)
        self.waiting[timer.id] = op, Ticket(-ticket)

    def on_think(self, timer: m.Think) -> None:
        op, ticket = self.running[timer.id]
        if ticket > 0:
            super().on_think(timer)
            return
        del self.running[timer.id]
        self.db.commit(self.disk, m.Sold(op.id, op.value))
        self.after_transaction(op.id, True)


@mutant("TX2-S11")
class DecidesBeforeItCommits(Seller):
    """Says Decide when the transaction has thought, and commits it then: a crash between them."""

    def on_think(self, timer: m.Think) -> None:
        op, _ = self.running[timer.id]
        if not op.fails:
            self.send(Address(self.config.broker), m.Decide(timer.id, True))
        super().on_think(timer)


@mutant("TX2-L6")
class HalfOnce(Seller):
    """Sends the half message once, and waits."""

    def on_ask_again(self, timer: AskAgain) -> None:
        super().on_ask_again(timer)
        self.cancel_timer(timer)

    def on_give_up(self, timer: GiveUp) -> None:
        pass


@mutant("TX2-L6")
class HalfAtMostOnce(Seller):
    """Sends the half message once: if that one is lost, so is the sale."""

    def on_ask_again(self, timer: AskAgain) -> None:
        super().on_ask_again(timer)
        self.cancel_timer(timer)


@mutant("TX2-L6")
class WaitsForTheBroker(Seller):
    """Asks the broker until it answers: a customer stands there for as long as it is away."""

    def on_sell(self, op: m.Sell, ticket: Ticket) -> None:
        super().on_sell(op, ticket)
        self.cancel_timer(GiveUp(op.id))


# -- the broker -------------------------------------------------------------------------------------------------------


@mutant("TX2-S11")
class HalvesInMemory(Broker):
    """Keeps half messages in memory until they are decided."""

    def on_half(self, half: m.Half, sender: Address) -> None:
        if self.db.get(Kept, half.id) is None:
            self.db.tables.setdefault("Kept", {})[half.id] = Kept(half.id, half.value)
            self.set_timer(CheckUp(half.id), self.config.check_after)
        self.send(sender, m.HalfStored(half.id))


@mutant("TX2-S11")
class StoredBeforeItIs(Broker):
    """Says HalfStored, and stores."""

    def on_half(self, half: m.Half, sender: Address) -> None:
        self.send(sender, m.HalfStored(half.id))
        super().on_half(half, sender)


@mutant("TX2-S11")
class DeliversHalves(Broker):
    """Delivers a message when it has been half for long: its seller will have committed by now."""

    def on_check_up(self, timer: CheckUp) -> None:
        super().on_check_up(timer)
        kept = self.db.get(Kept, timer.id)
        if kept is not None and not kept.is_ready:
            self.on_decide(m.Decide(timer.id, True))


@mutant(
    "TX2-S11",
    source="RocketMQ: a message is given up after transactionCheckMax questions, 15 by default",
)
class GivesUpAsking(Broker):
    """Asks three times, and rolls back: a seller that is away for a while has sold, and nobody hears of it."""

    asked: dict[int, int]

    def on_start(self) -> None:
        self.asked = {}
        super().on_start()

    def on_check_up(self, timer: CheckUp) -> None:
        self.asked[timer.id] = self.asked.get(timer.id, 0) + 1
        if self.asked[timer.id] > 3:
            self.on_decide(m.Decide(timer.id, False))
        else:
            super().on_check_up(timer)


@mutant("TX2-L6")
class BrokerStopsAsking(Broker):
    """Asks three times, and then leaves the message where it is."""

    asked: dict[int, int]

    def on_start(self) -> None:
        self.asked = {}
        super().on_start()

    def on_check_up(self, timer: CheckUp) -> None:
        self.asked[timer.id] = self.asked.get(timer.id, 0) + 1
        if self.asked[timer.id] <= 3:
            super().on_check_up(timer)


@mutant("TX2-L6")
class BrokerNeverAsks(Broker):
    """Waits for decisions, and never asks for one."""

    def on_check_up(self, timer: CheckUp) -> None:
        pass


@mutant("TX2-L6")
class AsksOnlyTheNew(Broker):
    """Asks about what it has heard of in this life: half messages of an earlier one stay half."""

    def on_start(self) -> None:
        self.db = open_database(self.disk, Kept)
        for kept in self.db.all(Kept):
            if kept.is_ready:
                self.on_deliver_again(DeliverAgain(kept.id))


@mutant("TX2-L6", kind="cost")
class AsksAboutWhatIsGone(Broker):
    """Deletes what is Taken, also where its half message has come again: its timer is left, and asks for ever."""

    def on_taken(self, taken: m.Taken) -> None:
        kept = self.db.get(Kept, taken.id)
        if kept is not None:
            self.cancel_timer(DeliverAgain(taken.id))
            self.db.commit(self.disk, gone=(kept,))


@mutant("TX2-S11")
class NotYetIsNo(Broker):
    """Takes "still running" for a no."""

    def on_still_running(self, running: m.StillRunning) -> None:
        self.on_decide(m.Decide(running.id, False))


@mutant("TX2-S11")
class DeliversOnce(Broker):
    """Delivers a message once, and takes it for delivered."""

    def on_deliver_again(self, timer: DeliverAgain) -> None:
        kept = self.db.get(Kept, timer.id)
        super().on_deliver_again(timer)
        self.cancel_timer(timer)
        if kept is not None:
            self.db.commit(self.disk, gone=(kept,))


@mutant("TX2-S11")
class ReadyInMemory(Broker):
    """Deletes the half message when it is decided, and delivers from memory."""

    def on_decide(self, decide: m.Decide) -> None:
        kept = self.db.get(Kept, decide.id)
        if kept is not None and not kept.is_ready:
            self.cancel_timer(CheckUp(decide.id))
            self.db.commit(self.disk, gone=(kept,))
            if decide.committed:
                ready = structs.replace(kept, is_ready=True)
                self.db.tables["Kept"][kept.id] = ready
                self.on_deliver_again(DeliverAgain(kept.id))


@mutant("TX2-S11")
class GivesUpDelivering(Broker):
    """Delivers five times: a consumer that is away for a while never gets the message."""

    tries: dict[int, int]

    def on_start(self) -> None:
        self.tries = {}
        super().on_start()

    def on_deliver_again(self, timer: DeliverAgain) -> None:
        kept = self.db.get(Kept, timer.id)
        self.tries[timer.id] = self.tries.get(timer.id, 0) + 1
        if kept is not None and self.tries[timer.id] > 5:
            self.db.commit(self.disk, gone=(kept,))
        else:
            super().on_deliver_again(timer)


@mutant("TX2-S11")
class StoredWhenFull(Broker):
    """Catches that the disk is full, and says HalfStored: the sale goes on, and its message is nowhere."""

    def on_half(self, half: m.Half, sender: Address) -> None:
        try:
            super().on_half(half, sender)
        except DiskFull:
            self.send(sender, m.HalfStored(half.id))


SELLER, BROKER = "txmsg_seller:Seller", "txmsg_broker:Broker"


@mutant("TX2-L6")
class OneCheckUpForAll(Broker):
    """One timer for all half messages, which each new one moves: while sales keep coming, it asks about none."""

    def on_half(self, half: m.Half, sender: Address) -> None:
        is_new = self.db.get(Kept, half.id) is None
        super().on_half(half, sender)
        if is_new:
            self.cancel_timer(CheckUp(half.id))
            self.set_timer(CheckUp(0), self.config.check_after)

    def on_check_up(self, timer: CheckUp) -> None:
        halves = [kept for kept in self.db.all(Kept) if not kept.is_ready]
        for kept in halves:
            self.send(Address(self.config.seller), m.Check(kept.id))
        if halves:
            self.set_timer(CheckUp(0), self.config.check_after)


@mutant("TX2-S11")
class DropsDeadLetters(Broker):
    """Delivers a message fifty times, and then drops it: a consumer may be away for longer."""

    said: dict[int, int]

    def on_start(self) -> None:
        self.said = {}
        super().on_start()

    def on_deliver_again(self, timer: DeliverAgain) -> None:
        self.said[timer.id] = self.said.get(timer.id, 0) + 1
        if self.said[timer.id] <= 50:
            super().on_deliver_again(timer)
        else:
            self.on_taken(m.Taken(timer.id))
