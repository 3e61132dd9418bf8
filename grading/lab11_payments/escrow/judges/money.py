"""The judges of PAY-S1, PAY-S3 and PAY-S4: where the money goes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from distlab.check import Verdict, broken
from distlab.grade.facts import for_each, ids
from distlab.grade.lab import Run, Situation
from grading.lab11_payments.escrow.facts import Case, facts, payer
from grading.lab11_payments.ledger.facts import Fund, changes, described, fund_name, journal
from grading.lab11_payments.ledger.model import Step
from labs.lab11_payments.cards import Charge
from labs.lab11_payments.protocol import Pay, PayOut, Refund
from labs.lab11_payments.transfers import BANK, ESCROW, Transfer


def each_case(run: Run) -> list[Case]:
    return facts(run).cases


def confirmed_cases(run: Run) -> list[tuple[Case, Transfer]]:
    known = facts(run)
    return [(case, t) for case in known.cases if (t := known.transfer_of(case)) is not None]


def _allowed(run: Run, case: Case) -> tuple[list[Fund], list[Fund], int | None] | None:
    """Return the funds that the request may debit and credit, and its amount if the request states it."""
    request = case.request
    if isinstance(request, Pay):
        return [(payer(request), "")], [(ESCROW, order) for order in case.orders], request.total
    if (paid := facts(run).payment_of(request.order)) is None:
        return None  # PAY-S3 reports this
    payment = paid[0]
    seller = next(item.seller for item in payment.items if item.order == request.order)
    if isinstance(request, PayOut):
        return [(ESCROW, request.order)], [(seller, "")], None
    return [(ESCROW, request.order), (seller, "")], [(payer(payment), "")], request.amount


@for_each(confirmed_cases)
def moves_the_right_money(run: Run, subject: tuple[Case, Transfer]) -> Iterator[Verdict]:
    case, transfer = subject
    if (allowed := _allowed(run, case)) is None:
        return
    sources, targets, amount = allowed
    moved = changes(transfer)
    total = sum(change for change in moved.values() if change > 0)
    events = ids(case.arrival, journal(run).reply(case.key))
    if amount not in (None, total) or any(
        fund not in (sources if change < 0 else targets) for fund, change in moved.items()
    ):
        expected = (
            f"{amount or 'money'} from {' or '.join(map(fund_name, sources))} "
            f"to {' and '.join(map(fund_name, targets))}"
        )
        reason = f"The transfer of {case} moved the wrong money."
        yield broken(reason, *events, expected=expected, got=described(transfer))
    if case.response is None or case.refusal or isinstance(case.request, Pay):
        return
    if (reported := tuple(case.response.what.amounts)) != (total,):
        reason = f"The response to {case} does not state the amount that was moved."
        yield broken(reason, *events, case.response.id, expected=(total,), got=reported)


@for_each(each_case)
def responses_are_true(run: Run, case: Case) -> Iterator[Verdict]:
    known, step = facts(run), journal(run).step_of(case.key)
    if known.owner(case.key) is not case:
        return
    for response in case.responses:
        if step == (Step.CONFIRMED if response.what.refusal else Step.CANCELLED):
            said = "refused" if response.what.refusal else "reported the success of"
            reason = f"The order service {said} {case}, but its transfer was {step}."
            yield broken(reason, *ids(response, known.journal.reply(case.key, step)))
        elif not response.what.refusal and step is None and known.is_complete:
            reason = f"The order service reported the success of {case}, but reserved no money."
            yield broken(reason, case.arrival.id, response.id)


@for_each(each_case)
def cards_match_the_journal(run: Run, case: Case) -> Iterator[Verdict]:
    known = facts(run)
    if known.owner(case.key) is not case or not known.is_complete:
        return
    charge, transfer = known.executed.get(case.key), known.transfer_of(case)
    sent = next((e for e in run.trace.sent(Charge) if e.what.key == case.key), None)
    if transfer is None:
        if charge and not known.may_take_effect(case):
            reason = f"The bank moved {abs(charge.amount)} for {case}, which did not take effect."
            canceled = known.journal.reply(case.key, Step.CANCELLED)
            yield broken(reason, *ids(sent, canceled, case.response))
        return
    paid, amount = known.payment_of(case.orders[0]), -changes(transfer).get((BANK, ""), 0)
    wanted = Charge(case.key, paid[0].card, amount) if paid and amount else None
    if paid and charge != wanted:
        reason = f"The bank's records differ from the journal for {case}."
        events = ids(case.arrival, sent, known.journal.reply(case.key))
        yield broken(reason, *events, expected=wanted or "no charge", got=charge or "no charge")


# -- PAY-S3 -------------------------------------------------------------------------------------------


def _confirmations(run: Run, cases: list[Case]) -> list[int]:
    return ids(*(e for case in cases for e in (case.arrival, journal(run).reply(case.key))))


@for_each(lambda run: list(facts(run).by_order))
def escrow_is_spent_once(run: Run, order: str) -> Iterator[Verdict]:
    known = facts(run)
    payments, refunds, payouts = (known.confirmed(order, kind) for kind in (Pay, Refund, PayOut))
    share = paid[1] if (paid := known.payment_of(order)) else 0
    moved = {case.key: changes(known.journal.confirmed[case.key]) for case in refunds + payouts}
    refunded = sum(case.request.amount for case in refunds if isinstance(case.request, Refund))
    taken = Counter({key: -funds.get((ESCROW, order), 0) for key, funds in moved.items()})
    events = _confirmations(run, refunds + payouts)
    if len(payments) > 1:
        reason = f"The order {order} was paid twice, by {payments[0].key} and {payments[1].key}."
        yield broken(reason, *_confirmations(run, payments), expected="one payment")
    elif refunded > share:
        reason = f"The refunds for {order} exceed its payment."
        yield broken(reason, *events, expected=f"at most {share}", got=refunded)
    elif taken.total() > share:
        reason = f"More money left the escrow of {order} than was paid into it."
        yield broken(reason, *events, expected=f"at most {share}", got=taken.total())
    elif payouts and taken.total() < share and not _is_unfinished(run, order):
        reason = f"Money remains in the escrow of {order} after its payout."
        yield broken(reason, *events, expected=0, got=share - taken.total())
    elif refunded > taken.total() and not payouts and not _is_unfinished(run, order):
        reason = f"The seller paid a refund for {order}, although it had received no payout."
        yield broken(reason, *events, expected="a refund from escrow")


def _is_unfinished(run: Run, order: str) -> bool:
    steps = (journal(run).step_of(case.key) for case in facts(run).by_order[order])
    return Step.RESERVED in steps


# -- PAY-S4 -------------------------------------------------------------------------------------------


@for_each(confirmed_cases)
def shares_are_proportional(run: Run, subject: tuple[Case, Transfer]) -> Iterator[Verdict]:
    case, transfer = subject
    if not isinstance(payment := case.request, Pay):
        return
    shares = tuple(changes(transfer).get((ESCROW, order), 0) for order in case.orders)
    events, full_price = _confirmations(run, [case]), payment.total + payment.discount
    if sum(shares) != payment.total:
        reason = f"The shares of {case} do not add up to its total."
        yield broken(reason, *events, expected=payment.total, got=" + ".join(map(str, shares)))
    for item, share in zip(payment.items, shares, strict=True):
        if abs(share * full_price - item.price * payment.total) >= full_price:
            exact = item.price * payment.total / full_price
            reason = f"The share of {item.order} in {case} is not proportional to its price."
            yield broken(reason, *events, expected=f"{exact:.2f}, rounded up or down", got=share)
    if case.response and not case.refusal and tuple(case.response.what.amounts) != shares:
        reason = f"The response to {case} does not list the shares that are in escrow."
        yield broken(
            reason, *events, case.response.id, expected=shares, got=case.response.what.amounts
        )


def _has_confirmed(kind: type) -> Situation:
    return Situation(
        f"a {kind.__name__} took effect",
        lambda run: any(isinstance(case.request, kind) for case, _ in confirmed_cases(run)),
    )


PAID, REFUNDED, PAID_OUT = map(_has_confirmed, (Pay, Refund, PayOut))
MERGED = Situation(
    "a payment of several orders took effect",
    lambda run: any(len(case.orders) > 1 for case, _ in confirmed_cases(run)),
)
