"""The rules of the order service, on its own messages."""

from __future__ import annotations

from typing import Any

from distlab.grade.rules import Breach, Rules, rule
from grading.lab11_payments.ledger.facts import described
from grading.lab11_payments.ledger.model import is_balanced
from labs.lab11_payments.cards import Charge, Charged
from labs.lab11_payments.protocol import KEY_REUSED, Award, Awarded, Response, Submit
from labs.lab11_payments.transfers import BANK, Cancel, Confirm, Reserve

COMMANDS = (Reserve, Confirm, Cancel)
IF_AND_ONLY_IF = (
    "A transfer that involves `BANK` must be confirmed if and only if the bank executes its charge."
)
SAME_CONTENTS = "All messages with one key must carry the same transfer, and the same charge."


class OrderRules(Rules):
    nodes = "orders"

    def subject(self, message: Any) -> object:
        if isinstance(message, Response):
            submits = (e.what for e in self.received(Submit, about=Submit, number=message.number))
            return next((submit.request.key for submit in submits), None)
        if isinstance(message, Submit | Award | Awarded):
            return type(message)
        return getattr(message, "transfer", message).key

    @rule(
        "PAY-S1",
        "Each request becomes one `Transfer` with the request's key.",
        sends=(*COMMANDS, Charge),
    )
    def key_of_a_request(self, message: Any) -> Breach | None:
        key = self.subject(message)
        if all(event.what.request.key != key for event in self.received(Submit, about=Submit)):
            return Breach(f"used the key {key!r}, which no request has")
        return None

    @rule("PAY-S1", "The legs of a transfer must add up to zero.", sends=COMMANDS)
    def balanced(self, command: Reserve | Confirm | Cancel) -> Breach | None:
        if not is_balanced(command.transfer):
            did = f"sent {command.transfer.key} with legs that are zero, or whose sum is not"
            return Breach(did, got=described(command.transfer))
        return None

    @rule("PAY-S1", SAME_CONTENTS, sends=COMMANDS)
    def same_transfer(self, command: Reserve | Confirm | Cancel) -> Breach | None:
        for first in self.sent(*COMMANDS)[:1]:
            if (original := first.what.transfer) != command.transfer:
                did = f"sent two different transfers with the key {original.key}"
                return Breach(did, first, expected=original, got=command.transfer)
        return None

    @rule("PAY-S1", SAME_CONTENTS, sends=Charge)
    def same_charge(self, charge: Charge) -> Breach | None:
        for first in self.sent(Charge)[:1]:
            if first.what != charge:
                did = f"sent two different charges with the key {charge.key}"
                return Breach(did, first, expected=first.what, got=charge)
        return None

    @rule(
        "PAY-S1",
        "You must never send both `Confirm` and `Cancel` for a key, even across a crash.",
        sends=(Confirm, Cancel),
    )
    def one_decision(self, decision: Confirm | Cancel) -> Breach | None:
        if opposite := self.sent(Cancel if isinstance(decision, Confirm) else Confirm):
            return Breach(f"sent both Confirm and Cancel for {decision.transfer.key}", opposite[0])
        return None

    @rule("PAY-S1", IF_AND_ONLY_IF, sends=Confirm)
    def confirm_after_the_charge(self, confirm: Confirm) -> Breach | None:
        has_bank = any(leg.account == BANK for leg in confirm.transfer.legs)
        if has_bank and not self.received(Charged, is_executed=True):
            did = f"confirmed {confirm.transfer.key} without a reply that its charge was executed"
            return Breach(did, *self.sent(Charge)[:1], *self.received(Charged)[:1])
        return None

    @rule("PAY-S1", IF_AND_ONLY_IF, sends=(Cancel, Charge))
    def no_charge_with_a_cancellation(self, message: Cancel | Charge) -> Breach | None:
        other = self.sent(Charge if isinstance(message, Cancel) else Cancel)
        if other and not self.received(Charged, is_executed=False):
            did = f"sent both Charge and Cancel for {self.subject(message)}, although the bank may execute the charge"
            return Breach(did, other[0])
        return None

    @rule("PAY-S1", "A refused request must move no money.", sends=(Confirm, Response))
    def refused_or_confirmed(self, message: Confirm | Response) -> Breach | None:
        responses = [*self.sent(Response), *[self.event] * isinstance(message, Response)]
        refusals = [e for e in responses if e.what.refusal not in ("", KEY_REUSED)]
        confirms = [*self.sent(Confirm), *[self.event] * isinstance(message, Confirm)]
        if refusals and confirms:
            did = f"both refused and confirmed {self.subject(message)}"
            return Breach(did, min(refusals[0], confirms[0]))
        return None

    @rule("PAY-L1", "an award must keep its number and its contents across a restart.", sends=Award)
    def same_award(self, award: Award) -> Breach | None:
        for first in self.sent(Award, number=award.number)[:1]:
            if first.what != award:
                did = f"sent two different awards with the number {award.number}"
                return Breach(did, first, expected=first.what, got=award)
        return None
