"""The judges of part 11B. They compare the gateway's replies with what the bank has told it and has recorded."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.check import Entry, Verdict, broken, never
from distlab.core import Address
from distlab.faults import Pause, SlowDisk, SlowNode
from distlab.grade.facts import for_each, ids, ms
from distlab.grade.lab import Run, Situation
from distlab.grade.situations import died
from grading.lab11_payments.bank.facts import Case, facts
from labs.lab11_payments.cards import GatewayConfig, State


def each_case(run: Run) -> list[Case]:
    return facts(run).cases


def _state(run: Run, reference: int) -> State | None:
    record = facts(run).records.get(reference)
    return record.state if record else None


@for_each(each_case)
def executes_at_most_once(run: Run, case: Case) -> Iterator[Verdict]:
    for reference, first in case.instructions.items():
        if case.arrival is None or first.what.charge != case.arrival.what:
            reason = f"The instruction for {case.key} does not carry the charge that was requested."
            expected = case.arrival.what if case.arrival else "no instruction"
            yield broken(
                reason, *ids(case.arrival, first), expected=expected, got=first.what.charge
            )
        if (earliest := facts(run).instructions[reference][0]).what != first.what:
            other = earliest.what.charge.key
            reason = f"The gateway used the reference {reference} for both {other} and {case.key}."
            yield broken(reason, earliest.id, first.id, expected="a new reference", got=reference)
    executed = [e for n, e in case.instructions.items() if _state(run, n) == State.EXECUTED]
    if len(executed) > 1:
        references = " and ".join(str(event.what.reference) for event in executed[:2])
        reason = f"The bank executed {case.key} twice, under the references {references}."
        yield broken(reason, *ids(*executed[:2]), expected="one execution", got=len(executed))


@for_each(each_case)
def reports_final_states(run: Run, case: Case) -> Iterator[Verdict]:
    for reply in case.replies:
        verdicts = {n: facts(run).verdicts.get(n) for n in case.instructions}
        known = {n: e for n, e in verdicts.items() if e is not None and e.id < reply.id}
        executed = [event for event in known.values() if event.what.state == State.EXECUTED]
        if reply.what.is_executed and not executed:
            reason = (
                f"The gateway reported that {case.key} was executed, but the bank had not said so."
            )
            events = ids(case.arrival, *case.instructions.values(), *known.values(), reply)
            yield broken(reason, *events, expected="a Status with the state EXECUTED first")
        elif not reply.what.is_executed and executed:
            reason = f"The gateway reported a failure of {case.key}, which the bank had executed."
            yield broken(reason, executed[0].id, reply.id, expected=True, got=False)
        elif not reply.what.is_executed:
            for reference in sorted(case.instructions.keys() - known.keys()):
                reason = (
                    f"The gateway reported a failure of {case.key}, although the bank could still execute "
                    f"the reference {reference}."
                )
                events = ids(case.instructions[reference], reply)
                yield broken(reason, *events, expected="a Status with a final state first")


@for_each(lambda run: [entry for entry in run.history if entry.outcome is None])
def every_charge_ends(run: Run, entry: Entry) -> Iterator[Verdict]:
    if Address("bank") in run.probes:
        reason = (
            f"The faults had ended, but the gateway reported no outcome of {entry.operation.key}."
        )
        yield never(reason, entry.call, expected="Charged", got="no reply")


@for_each(each_case)
def gives_the_bank_time(run: Run, case: Case) -> Iterator[Verdict]:
    failure = next((reply for reply in case.replies if not reply.what.is_executed), None)
    if failure is None or case.arrival is None or failure.incarnation != case.arrival.incarnation:
        return
    is_held = any(isinstance(f.do, Pause | SlowDisk | SlowNode) for f in run.scenario.plan.faults)
    config = run.cluster.members[Address("gateway")].config
    assert isinstance(config, GatewayConfig)
    if not case.instructions:
        reason = f"The gateway reported a failure of {case.key} without asking the bank."
        yield broken(reason, case.arrival.id, failure.id, expected="an Instruction")
    for reference in case.instructions:
        if _state(run, reference) != State.CLOSED:
            continue
        enquiry = facts(run).enquiries[reference]
        if (waited := enquiry.time - case.arrival.time) < config.patience:
            reason = f"An early enquiry closed {case.key}, whose instruction could still have reached the bank."
            expected = f"an Enquiry after at least {ms(config.patience)}"
            yield broken(reason, case.arrival.id, enquiry.id, expected=expected, got=ms(waited))
        sent = [event for event in facts(run).instructions[reference] if event.id < enquiry.id]
        if len(sent) == 1 and not is_held:
            reason = (
                f"One lost instruction made {case.key} fail, because the gateway did not resend it."
            )
            yield broken(reason, sent[0].id, enquiry.id, expected="another Instruction first")


def _reached(state: State) -> Situation:
    return Situation(
        f"a reference ended as {state}",
        lambda run: any(record.state == state for record in facts(run).records.values()),
    )


EXECUTED, DECLINED = _reached(State.EXECUTED), _reached(State.DECLINED)
GATEWAY_CRASHED = Situation("the gateway crashed", died("gateway"))
OUTCOME_REPORTED = Situation(
    "the gateway reported an outcome", lambda run: any(case.replies for case in each_case(run))
)
