"""Mutants of the initiator, which mishandle a second request with the same ID, or the timeout of a payment."""

from __future__ import annotations

from msgspec import structs

from distlab.core import Ticket
from distlab.grade.mutants import Mutants
from labs.lab4_transactions.xts import Pay
from labs.lab4_transactions.xts_initiator import Activity, GiveUp, Initiator

mutant = Mutants("E3")


@mutant("TX2-S12")
class CanceledIdRunsOtherShares(Initiator):
    """The initiator runs different shares under the ID of a canceled payment."""

    def on_pay(self, op: Pay, ticket: Ticket) -> None:
        old = self.db.get(Activity, op.id)
        if old and old.is_over and old.state == "cancelled" and old.shares != op.shares:
            del self.db.tables["Activity"][op.id]
        super().on_pay(op, ticket)


@mutant("TX2-L2")
class PayRenewsPatience(Initiator):
    """Each repeated Pay restarts the payment's timeout."""

    def on_pay(self, op: Pay, ticket: Ticket) -> None:
        super().on_pay(op, ticket)
        if op.id in self.trying:
            self.set_timer(GiveUp(op.id), self.config.patience)


@mutant("TX2-L2")
class ShortensPatience(Initiator):
    """The initiator fails a payment after three quarters of config.patience."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, patience=self.config.patience * 3 // 4)
        super().on_start()
