"""The rules of the dispatcher, on its own messages."""

from __future__ import annotations

from typing import Any

from distlab.grade.lab import Run
from distlab.grade.rules import Breach, Rules, note, rule
from distlab.trace import Event
from grading.lab11_payments.ledger.facts import Fund, changes, fund_name
from labs.lab11_payments.transfers import (
    ESCROW,
    Cancel,
    Cancelled,
    Confirm,
    Confirmed,
    Reserve,
    Reserved,
)


class DispatcherRules(Rules):
    """A ``Reserve`` that follows its key's decision is stale, so neither passing it on nor its reply matters."""

    nodes = "dispatcher"

    def __init__(self, run: Run, node: str) -> None:
        super().__init__(run, node)
        self.payments: dict[Fund, Event] = {}
        """The first delivery of the ``Confirm`` that fills each order's escrow."""

    def subject(self, message: Any) -> str:
        return str(getattr(message, "transfer", message).key)

    @note(receives=Confirm)
    def note_payment(self, confirm: Confirm) -> None:
        for fund, amount in changes(confirm.transfer).items():
            if fund[0] == ESCROW and amount > 0:
                self.payments.setdefault(fund, self.event)

    @rule(
        "PAY-S6",
        "A reservation must not debit an order's escrow before that order's money is there.",
        sends=Reserve,
    )
    def escrow_is_filled(self, reserve: Reserve) -> Breach | None:
        for fund, amount in changes(reserve.transfer).items():
            payment = self.payments.get(fund) if amount < 0 else None
            if payment is None or self.received(Confirm, Cancel):
                continue
            if not self.received(Confirmed, about=(key := payment.what.transfer.key)):
                did = (
                    f"passed on the Reserve of {reserve.transfer.key}, which debits {fund_name(fund)}, "
                    f"before the accounts service had confirmed {key}"
                )
                return Breach(did, payment, *self.received(Reserve)[:1])
        return None

    @rule("PAY-S8", "Reply with `Reserved` only after the accounts service has.", sends=Reserved)
    def truly_reserved(self, reply: Reserved) -> Breach | None:
        if not self.received(Reserved, Confirm, Cancel):
            did = f"replied Reserved for {reply.key} before the accounts service had"
            return Breach(did, *self.received(Reserve)[:1])
        return None

    @rule(
        "PAY-S8",
        "Every reply of the dispatcher must be true, or become true, even after a crash.",
        sends=(Confirmed, Cancelled),
    )
    def acknowledges_the_decision(self, reply: Confirmed | Cancelled) -> Breach | None:
        decision = Confirm if isinstance(reply, Confirmed) else Cancel
        if not self.received(decision):
            did = f"replied {type(reply).__name__} for {reply.key}, but had received no {decision.__name__}"
            return Breach(did, *self.received(Confirm, Cancel)[:1])
        return None
