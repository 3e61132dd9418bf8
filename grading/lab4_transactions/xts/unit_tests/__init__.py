"""Unit tests of the initiator (part 4E3)."""

from __future__ import annotations

from distlab.core import MS, SECOND, Fail
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require
from labs.lab4_transactions import xts


def payment_timeout(solution: Solution) -> None:
    """An initiator fails a payment whose bank does not reply after ``config.patience``, and not much earlier."""
    config = xts.InitiatorConfig(("bank-1",), (("ann", 1000),), patience=SECOND)
    initiator = Bench(solution.module("xts_initiator").Initiator, config, "initiator")
    payment = xts.Pay(1, "ann", (xts.Share("bank-1", "shop", 1),))
    ticket, _ = initiator.call(payment)
    for until, is_due in ((config.patience * 8 // 10, False), (2 * config.patience, True)):
        while initiator.time < until:
            initiator.call(payment)
            initiator.advance(config.patience // 20)
        require(
            isinstance(initiator.outcome(ticket), Fail) == is_due,
            f"The payment coordinator had {'not' if is_due else 'already'} failed a payment after "
            f"{initiator.time // MS} ms without a reply from the bank. Its timeout (config.patience) is "
            "1000 ms in this test, and a repeated Pay does not restart it.",
            "the reply Fail after about 1000 ms",
            initiator.outcome(ticket) or "no reply",
        )
