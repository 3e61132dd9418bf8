"""The rules of the gateway, on its own messages."""

from __future__ import annotations

from typing import Any

from distlab.core import Address
from distlab.faults import Pause, SlowDisk, SlowNode
from distlab.grade.facts import ms
from distlab.grade.lab import Run
from distlab.grade.rules import Breach, Rules, note, rule
from distlab.trace import Event
from labs.lab11_payments.cards import (
    Charge,
    Charged,
    Enquiry,
    GatewayConfig,
    Instruction,
    State,
    Status,
)

ONLY_AFTER = (
    "You may report a success only after a `Status` with `EXECUTED`, "
    "and a failure only after `DECLINED` or `CLOSED`."
)
PATIENCE = (
    "Until `config.patience` has passed since the `Charge` first arrived, "
    "you must therefore resend an unanswered instruction instead."
)


class GatewayRules(Rules):
    nodes = "gateway"

    def __init__(self, run: Run, node: str) -> None:
        super().__init__(run, node)
        self.first_use: dict[int, Event] = {}
        """The first instruction with each reference."""
        self.final: dict[int, Event] = {}
        """The first delivery of each reference's final state."""

    def subject(self, message: Any) -> str | None:
        if isinstance(message, Enquiry | Status):
            first = self.first_use.get(message.reference)
            return first.what.charge.key if first else None
        return str(getattr(message, "charge", message).key)

    def _instructions_in(self, *states: State | None) -> list[Event]:
        """Return the key's instructions whose references have one of these final states. None stands for none yet."""
        finals = ((e, self.final.get(e.what.reference)) for e in self.sent(Instruction))
        return [event for event, final in finals if (final.what.state if final else None) in states]

    def _arrival_in_this_life(self) -> Event | None:
        firsts = self.received(Charge)[:1]
        return next((e for e in firsts if e.incarnation == self.event.incarnation), None)

    @note(receives=Status)
    def note_final_state(self, status: Status) -> None:
        if status.state != State.PENDING:
            self.final.setdefault(status.reference, self.event)

    @rule("PAY-S5", "An instruction must carry the caller's `Charge` unchanged", sends=Instruction)
    def unchanged(self, instruction: Instruction) -> Breach | None:
        arrivals, charge = self.received(Charge)[:1], instruction.charge
        requested = arrivals[0].what if arrivals else "no instruction"
        if charge != requested:
            did = f"sent an instruction for {charge.key} with a charge that was not requested"
            return Breach(did, *arrivals, expected=requested, got=charge)
        return None

    @rule(
        "PAY-S5",
        "a reference must never be used for two different charges, even across a crash.",
        sends=Instruction,
    )
    def one_charge_per_reference(self, instruction: Instruction) -> Breach | None:
        first = self.first_use.setdefault(instruction.reference, self.event)
        if first.what != instruction:
            keys = f"{first.what.charge.key} and {instruction.charge.key}"
            return Breach(f"used the reference {instruction.reference} for both {keys}", first)
        return None

    @rule("PAY-S5", "The bank must execute each charge or refund at most once.", sends=Instruction)
    def one_open_reference(self, instruction: Instruction) -> Breach | None:
        earlier = self._instructions_in(None, State.EXECUTED)
        if earlier and self.first_use[instruction.reference] is self.event:
            did = (
                f"sent {instruction.charge.key} under the new reference {instruction.reference}, "
                f"although the reference {earlier[0].what.reference} had not failed"
            )
            return Breach(did, earlier[0])
        return None

    @rule(
        "PAY-S10",
        "The gateway must report an outcome only when the bank has made it final.",
        sends=Instruction,
    )
    def failure_is_final(self, instruction: Instruction) -> Breach | None:
        failures = self.sent(Charged, is_executed=False)
        if failures and instruction.reference not in self.final:
            did = f"tried {instruction.charge.key} again after it had reported its failure"
            return Breach(did, failures[0])
        return None

    @rule("PAY-S10", ONLY_AFTER, sends=Charged)
    def true_outcome(self, reply: Charged) -> Breach | None:
        executed, statuses = self._instructions_in(State.EXECUTED), self.received(Status)[-1:]
        if reply.is_executed:
            did = f"reported that {reply.key} was executed, but the bank had not said so"
            return None if executed else Breach(did, *self.sent(Instruction)[:1], *statuses)
        did = f"reported a failure of {reply.key}"
        if executed:
            status = self.final[executed[0].what.reference]
            return Breach(f"{did}, which the bank had executed", status)
        if undecided := self._instructions_in(None):
            return Breach(f"{did}, which the bank could still execute", undecided[0], *statuses)
        # After a restart, an enquiry may close a reference whose instruction never left.
        if not self.sent(Instruction) and self.final.keys() <= self.first_use.keys():
            return Breach(f"{did} without asking the bank", *self.received(Charge)[:1])
        return None

    @rule(
        "PAY-L4",
        "Every charge must get an outcome, and must not fail because the gateway was impatient.",
        sends=Charged,
    )
    def tries_first(self, reply: Charged) -> Breach | None:
        if not self.sent(Instruction) and (arrival := self._arrival_in_this_life()):
            return Breach(f"gave up on {reply.key} without sending an instruction", arrival)
        return None

    @rule("PAY-L4", PATIENCE, sends=Enquiry)
    def patient(self, enquiry: Enquiry) -> Breach | None:
        arrival = self._arrival_in_this_life()
        if arrival is None or self.received(Status):
            return None
        config = self.run.cluster.members[Address(self.node)].config
        assert isinstance(config, GatewayConfig)
        did = f"enquired about {arrival.what.key}"
        if (waited := self.event.time - arrival.time) < config.patience:
            did += ", whose instruction could still have reached the bank"
            return Breach(did, arrival, expected=f"at least {ms(config.patience)}", got=ms(waited))
        faults = self.run.scenario.plan.faults
        is_held = any(isinstance(fault.do, Pause | SlowDisk | SlowNode) for fault in faults)
        if len(instructions := self.sent(Instruction)) == 1 and not is_held:
            return Breach(f"{did} without having resent its instruction", *instructions)
        return None
