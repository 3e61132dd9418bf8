"""Known bugs of part 11B."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab11_payments.cards import Charge, Enquiry, Instruction, State, Status
from labs.lab11_payments.gateway import Gateway, Record, RetryTimer

mutant = Mutants("B")


@mutant("PAY-S5", source="Medusa issue 16681")
class RetriesUnderANewReference(Gateway):
    """After a timeout, the gateway repeats the charge under a new reference, so the bank executes it twice."""

    def on_retry_timer(self, timer: RetryTimer) -> None:
        record = self.records[timer.reference]
        if timer.waited == self.config.retry and record.state == State.PENDING:
            self.send(self.config.bank, Instruction(-record.reference, record.charge))
        super().on_retry_timer(timer)


@mutant("PAY-S5")
class CallsTheBankBeforeItRecords(Gateway):
    """A reference is stored only with its outcome, so after a crash it is given to another charge."""

    def _save(self, record):
        if record.state == State.PENDING:
            self.disk.sync("/")
            self.records[record.reference] = record
        else:
            super()._save(record)

    def on_charge(self, charge: Charge, sender: Address) -> None:
        if charge.key in self.references:
            super().on_charge(charge, sender)
            return
        reference = self.references[charge.key] = max(self.records, default=0) + 1
        self._save(Record(reference, charge, sender))
        self.on_retry_timer(RetryTimer(reference, 0))


@mutant("PAY-S10")
class TakesSilenceForFailure(Gateway):
    """The gateway reports a failure when the bank has been silent for too long."""

    def on_retry_timer(self, timer: RetryTimer) -> None:
        if timer.waited > 4 * self.config.patience:
            self.on_status(Status(timer.reference, State.CLOSED))
        super().on_retry_timer(timer)


@mutant("PAY-S10")
class TakesPendingForSuccess(Gateway):
    """The gateway reports a success as soon as the bank has accepted the instruction."""

    def on_status(self, status: Status) -> None:
        is_pending = status.state == State.PENDING
        super().on_status(replace(status, state=State.EXECUTED) if is_pending else status)


@mutant("PAY-L4")
class NeverEnquires(Gateway):
    """The gateway only resends its instruction, to which a silent bank never replies."""

    def on_retry_timer(self, timer: RetryTimer) -> None:
        super().on_retry_timer(replace(timer, waited=0))


@mutant("PAY-L4")
class WaitsForTheNotice(Gateway):
    """The gateway stops asking once a charge is pending, but the bank's notice never arrives."""

    def on_status(self, status: Status) -> None:
        if status.state == State.PENDING:
            for waited in range(0, 100 * self.config.retry, self.config.retry):
                self.cancel_timer(RetryTimer(status.reference, waited))
        super().on_status(status)


@mutant("PAY-L4")
class EnquiresAtTheFirstTimeout(Gateway):
    """The gateway enquires instead of resending, which closes a charge whose instruction is only lost or slow."""

    def on_retry_timer(self, timer: RetryTimer) -> None:
        if timer.waited and self.records[timer.reference].state == State.PENDING:
            self.send(self.config.bank, Enquiry(timer.reference))
            self.set_timer(timer, self.config.retry)
        else:
            super().on_retry_timer(timer)


@mutant("PAY-S5")
class RenumbersPendingChargesAfterARestart(Gateway):
    """A restart forgets the key of a charge that has no outcome yet, so its repeat gets a second reference."""

    def on_start(self) -> None:
        super().on_start()
        records = self.records.values()
        self.references = {r.charge.key: r.reference for r in records if r.state != State.PENDING}


@mutant("PAY-S10")
class RetriesAClosedCharge(Gateway):
    """A repeat of a closed charge starts it again, although the gateway has reported that it failed."""

    def on_charge(self, charge: Charge, sender: Address) -> None:
        record = self.records.get(self.references.get(charge.key, 0))
        if record and record.state == State.CLOSED:
            del self.references[charge.key]
        super().on_charge(charge, sender)


@mutant("PAY-L4")
class EnquiresOnARepeatedCharge(Gateway):
    """A repeat of an unfinished charge causes an enquiry, even if the instruction has only just left."""

    def on_charge(self, charge: Charge, sender: Address) -> None:
        record = self.records.get(self.references.get(charge.key, 0))
        if record and record.state == State.PENDING:
            self.send(self.config.bank, Enquiry(record.reference))
        super().on_charge(charge, sender)
