"""Known bugs of part 11A."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab11_payments.orders import (
    LOG,
    AwardTimer,
    Orders,
    ResendTimer,
    Step,
    Task,
    orders_of,
)
from labs.lab11_payments.protocol import (
    ALREADY_PAID,
    CARD_DECLINED,
    KEY_REUSED,
    Pay,
    Refund,
    Response,
    Submit,
)
from labs.lab11_payments.transfers import Declined, Reserved

mutant = Mutants("A")


@mutant("PAY-S1")
class GivesUpOnASlowCard(Orders):
    """The order service cancels a payment when the gateway does not reply in time, but the bank still charges it."""

    def on_resend_timer(self, timer: ResendTimer) -> None:
        if task := self._task_in(Step.CHARGING, timer.key):
            self._advance(replace(task, step=Step.CANCELLING, refusal=CARD_DECLINED))
        else:
            super().on_resend_timer(timer)


@mutant("PAY-S1")
class ChargesBeforeItReserves(Orders):
    """The order service sends the charge along with the reservation, so a card gets a refund that is then declined."""

    def _send_step(self, task):
        if task.step == Step.RESERVING and (charge := self._charge_of(task)):
            self.send(self.config.gateway, charge)
        super()._send_step(task)


@mutant("PAY-S1")
class RefundsACardPaymentToTheAccount(Orders):
    """A refund goes to the buyer's account, although a card paid."""

    def _book(self, task):
        super()._book(task)
        for name in orders_of(task.request):
            self.orders[name].card = ""


@mutant("PAY-S2")
class IgnoresTheContentOfARepeat(Orders):
    """The order service compares only keys, so it reports the success of a request that it never ran."""

    def on_submit(self, submit: Submit, sender: Address) -> None:
        task = self.tasks.get(submit.request.key)
        super().on_submit(replace(submit, request=task.request) if task else submit, sender)


@mutant("PAY-S2")
class DoesNotRecordRefusals(Orders):
    """A refused request leaves no record, so its repeat succeeds later."""

    def on_submit(self, submit: Submit, sender: Address) -> None:
        request = submit.request
        is_ready = request.key not in self.tasks and self._lock_in_the_way(request) is None
        if is_ready and (refusal := self._refusal(request)):
            self.send(sender, Response(submit.number, refusal))
        else:
            super().on_submit(submit, sender)


@mutant("PAY-S3", source="Hyperswitch issue 13182")
class ChecksConcurrentRefundsSeparately(Orders):
    """A refund does not wait for the order's unfinished request, so two refunds of 60 succeed on a payment of 100."""

    def _lock_in_the_way(self, request):
        return None if isinstance(request, Refund) else super()._lock_in_the_way(request)


@mutant("PAY-S3")
class ChecksOnlyTheFirstOrder(Orders):
    """A merged payment checks only its first order, so it pays another one for the second time."""

    def _refusal(self, request):
        if isinstance(request, Pay):
            return ALREADY_PAID if request.items[0].order in self.orders else ""
        return super()._refusal(request)


@mutant("PAY-S3")
class RefundsFromEscrowAfterThePayout(Orders):
    """A refund always debits the escrow account, so after the payout it takes the money of other orders."""

    def _legs(self, request):
        debit, *gains = super()._legs(request)
        if isinstance(request, Refund):
            debit = replace(debit, account="escrow", order=request.order)
        return debit, *gains


@mutant("PAY-S4", replaces="orders:shares_of")
def gives_the_remainder_to_the_last_order(payment):
    """All the cents that rounding leaves over go to the last order, whose share is then too large."""
    full_price = payment.total + payment.discount
    shares = [item.price * payment.total // full_price for item in payment.items[:-1]]
    return [*shares, payment.total - sum(shares)]


@mutant("PAY-S4", replaces="orders:shares_of")
def splits_the_discount_evenly(payment):
    """Every order gets the same part of the discount, regardless of its price."""
    each, rest = divmod(payment.discount, len(payment.items))
    return [item.price - each - (n < rest) for n, item in enumerate(payment.items)]


@mutant("PAY-L1")
class DoesNotCancelAfterADecline(Orders):
    """A declined transfer is not canceled, so a duplicate of its Reserve freezes money forever."""

    def on_declined(self, reply: Declined) -> None:
        if task := self._task_in(Step.RESERVING, reply.key):
            self._finish(replace(task, refusal=reply.reason))


@mutant("PAY-L1")
class DoesNotResumeAfterARestart(Orders):
    """The order service recovers its unfinished requests, but does not send their messages again."""

    def _resume(self):
        self._send_awards()


@mutant("PAY-L1")
class KeepsAwardsInMemory(Orders):
    """A restart erases the unsent awards and their numbering, so the loyalty service takes new ones for duplicates."""

    def _resume(self):
        self.awards = []
        super()._resume()


@mutant("PAY-L5")
class RefusesBecauseOfAnUnfinishedPayment(Orders):
    """An unfinished payment counts as paid, so a second payment is refused although the first one fails."""

    def on_submit(self, submit: Submit, sender: Address) -> None:
        request = submit.request
        is_blocked = request.key not in self.tasks and self._lock_in_the_way(request) is not None
        if is_blocked and isinstance(request, Pay):
            self.disk.append(LOG, task := Task(request, Step.DONE, refusal=ALREADY_PAID))
            self.disk.sync(LOG)
            self.tasks[request.key] = task
        super().on_submit(submit, sender)


@mutant("PAY-L5")
class ForbidsRefundsAfterThePayout(Orders):
    """A payout sets the refundable amount to zero, although the seller could still pay a refund."""

    def _book(self, task):
        super()._book(task)
        for name in orders_of(task.request):
            if self.orders[name].is_paid_out:
                self.orders[name].refundable = 0


@mutant("PAY-C1")
class KeepsCanceling(Orders):
    """The resend timer of a refused request is never stopped."""

    def _finish(self, task):
        super()._finish(task)
        if task.refusal:
            self.set_timer(ResendTimer(task.request.key), self.config.retry)

    def _send_step(self, task):
        super()._send_step(replace(task, step=Step.CANCELLING) if task.step == Step.DONE else task)


@mutant("PAY-C1")
class ResendsTheLastAward(Orders):
    """An acknowledgement is taken to exclude its own number, so after a timeout the last award is resent forever."""

    def on_award_timer(self, timer: AwardTimer) -> None:
        if len(self.awards) > 2:
            self.send(self.config.loyalty, self.awards[-1])
            self.set_timer(AwardTimer(), self.config.retry)
        super().on_award_timer(timer)


@mutant("PAY-S1")
class CancelsOnALateDecline(Orders):
    """A delayed Declined cancels a transfer that a repeated Reserve has reserved, while its card is being charged."""

    def on_declined(self, reply: Declined) -> None:
        if task := self._task_in(Step.CHARGING, reply.key):
            self._advance(replace(task, step=Step.CANCELLING, refusal=reply.reason))
        super().on_declined(reply)


@mutant("PAY-S1")
class ConfirmsOnALateReservation(Orders):
    """A Reserved for a repeated Reserve revives a transfer whose Cancel is already on its way."""

    def on_reserved(self, reply: Reserved) -> None:
        if (task := self._task_in(Step.CANCELLING, reply.key)) and not self._charge_of(task):
            self._advance(replace(task, step=Step.CONFIRMING, refusal=""))
        super().on_reserved(reply)


@mutant("PAY-S1")
class SkipsTheChargeOnARepeatedReservation(Orders):
    """Each Reserved advances the request by one step, so a duplicate confirms it before the bank has answered."""

    def on_reserved(self, reply: Reserved) -> None:
        if task := self._task_in(Step.CHARGING, reply.key):
            self._advance(replace(task, step=Step.CONFIRMING))
        super().on_reserved(reply)


@mutant("PAY-L1")
class RenumbersAwardsAfterARestart(Orders):
    """Recovery rebuilds the awards buyer by buyer, so a number that was already sent gets other contents."""

    def _resume(self):
        awards = sorted(self.awards, key=lambda award: award.buyer)
        self.awards = [replace(award, number=n + 1) for n, award in enumerate(awards)]
        super()._resume()


@mutant("PAY-S4", replaces="orders:shares_of")
def rounds_up_an_exact_share(payment):
    """The cents that rounding leaves over go to the first orders, even to one whose share is a whole number."""
    full_price = payment.total + payment.discount
    shares = [item.price * payment.total // full_price for item in payment.items]
    return [share + (n < payment.total - sum(shares)) for n, share in enumerate(shares)]


@mutant("PAY-S4", replaces="orders:shares_of")
def corrects_the_rounding_in_one_share(payment):
    """Each share is rounded to the nearest cent, and the one that was rounded most absorbs the whole error."""
    exact = [x.price * payment.total / (payment.total + payment.discount) for x in payment.items]
    shares = [round(value) for value in exact]
    error = payment.total - sum(shares)
    shares[max(range(len(exact)), key=lambda n: (exact[n] - shares[n]) * error)] += error
    return shares


@mutant("PAY-S2")
class LetsAWaitingRequestOwnItsKey(Orders):
    """A request that waits only in memory makes another one fail with KEY_REUSED, which succeeds after a crash."""

    def on_submit(self, submit: Submit, sender: Address) -> None:
        request = submit.request
        waiting = [call.request for calls in self.locks.values() for call, _ in calls]
        owner = next((other for other in waiting if other.key == request.key), request)
        if request.key not in self.tasks and owner != request:
            self.send(sender, Response(submit.number, KEY_REUSED))
        else:
            super().on_submit(submit, sender)
