"""Right sellers and brokers of another build."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.mutants import Variants
from labs.lab4_transactions import txmsg as m
from labs.lab4_transactions.txmsg_broker import Broker, CheckUp, Kept
from labs.lab4_transactions.txmsg_seller import Seller

variant = Variants("E2")


@variant()
class DecidesSilently(Seller):
    """Never sends a decision by itself: the broker will ask."""

    def after_transaction(self, sale: int, committed: bool) -> None:
        pass


@variant()
class SilentWhileItRuns(Seller):
    """Does not answer while nobody knows: the broker asks again."""

    def on_check(self, check: m.Check, sender: Address) -> None:
        if check.id not in self.running and check.id not in self.waiting:
            super().on_check(check, sender)


@variant()
class DecidesTwice(Seller):
    """Says each decision twice: one of the two may be lost."""

    def after_transaction(self, sale: int, committed: bool) -> None:
        super().after_transaction(sale, committed)
        super().after_transaction(sale, committed)


@variant()
class ChecksInTurns(Broker):
    """Looks at all half messages now and then, and asks about each that it finds."""

    def on_start(self) -> None:
        super().on_start()
        self.set_timer(CheckUp(0), self.config.check_after // 2)

    def on_half(self, half: m.Half, sender: Address) -> None:
        super().on_half(half, sender)
        self.cancel_timer(CheckUp(half.id))

    def on_check_up(self, timer: CheckUp) -> None:
        if timer.id == 0:
            for kept in self.db.all(Kept):
                if not kept.is_ready:
                    self.send(Address(self.config.seller), m.Check(kept.id))
            self.set_timer(timer, self.config.check_after // 2)


@variant()
class BeginsAtACheck(Seller):
    """Takes a question about a sale for proof that its half message is stored, and begins it."""

    def on_check(self, check: m.Check, sender: Address) -> None:
        self.on_half_stored(m.HalfStored(check.id))
        super().on_check(check, sender)
