"""Unit tests that give one node a delayed duplicate in each state in which it can arrive."""

from __future__ import annotations

from itertools import permutations

from distlab.core import SECOND, Address, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require
from labs.lab4_transactions import twophase as m

_TM = Address("tm1")
_ENDED, _RIVAL, _DEPOSIT = (m.Txn(_TM, 1, number) for number in (1, 2, 3))
_ENDINGS = {
    "was refused for lack of funds": -150,
    "was refused after waiting for its lock": -10,
    "was aborted because no Prepare came": -10,
    "was aborted before its vote": -10,
    "was aborted after its vote": -10,
    "committed": -10,
    "got a read vote": 0,
}
"""Each way in which a transaction can end at a participant, and the amount of its step."""


class _Participant(Bench):
    """A participant with one account. The test sends the messages of its coordinator."""

    def __init__(self, solution: Solution) -> None:
        config = m.ParticipantConfig((("rm1/a", 100),))
        super().__init__(solution.module("participant").Participant, config, "rm1")

    def tell(self, message: Message) -> None:
        self.deliver(message, _TM)
        self.advance(self.patience)

    def work(self, txn: m.Txn, amount: int) -> bool:
        """Send ``Work``, and return whether the participant has ever replied ``Worked`` for the transaction."""
        self.tell(m.Work(txn, (m.Step("rm1/a", amount),)))
        return any(worked.txn == txn for worked in self.said(m.Worked))

    def prepare(self, txn: m.Txn) -> None:
        for worked in [each for each in self.said(m.Worked) if each.txn == txn][:1]:
            self.tell(m.Prepare(txn, worked.life))

    def end(self, how: str) -> None:
        """Run a transaction until it has ended in this way."""
        if "waiting" in how:
            self.work(_RIVAL, 1)
            self.prepare(_RIVAL)
        self.work(_ENDED, _ENDINGS[how])
        if "waiting" in how or "no Prepare" in how:
            self.advance(SECOND)
            self.tell(m.Decision(_RIVAL, commit=False))
        elif "funds" not in how:
            if "before" not in how:
                self.prepare(_ENDED)
            if "read" not in how:
                self.tell(m.Decision(_ENDED, commit=how == "committed"))


def ended_work_is_not_repeated(solution: Solution) -> None:
    """Check that a duplicate ``Work`` locks nothing, however its transaction has ended."""
    for how, amount in _ENDINGS.items():
        participant = _Participant(solution)
        participant.end(how)
        if not participant.work(_DEPOSIT, 100):
            continue  # other promises check that locks are released
        participant.prepare(_DEPOSIT)
        participant.tell(m.Decision(_DEPOSIT, commit=True))
        before = len(participant.said(m.Worked))
        participant.work(_ENDED, amount)
        read = [seen for worked in participant.said(m.Worked)[before:] for seen in worked.seen]
        require(
            all(seen.by != _DEPOSIT for seen in read),
            f"The participant read an account again for a duplicate Work of a transaction that {how}. "
            "Within one incarnation, it must never repeat an ended transaction's work.",
            "no new work",
            "a Worked with a newer balance",
        )


def balances_belong_to_the_vote(solution: Solution) -> None:
    """Check that a commit reports the balances that the voting incarnation read, in each order of the replies."""
    steps = (m.Step("rm1/a"), m.Step("rm2/b"))
    old, new = m.Seen("rm1/a", 100, None), m.Seen("rm1/a", 70, m.Txn(Address("tm2"), 1, 1))
    replies = (("rm1", 1, old), ("rm1", 2, new), ("rm2", 2, m.Seen("rm2/b", 130, new.by)))
    config = m.CoordinatorConfig((Address("rm1"), Address("rm2")))
    for order in permutations(replies):
        coordinator = Bench(solution.module("coordinator").Coordinator, config, _TM)
        coordinator.deliver(m.Begin(1), "ap1")
        for began in coordinator.said(m.Began)[:1]:
            coordinator.deliver(m.Execute(began.txn, steps), "ap1")
            _reply(coordinator, began.txn, list(order))
        for outcome in coordinator.said(m.Outcome):
            require(
                not outcome.committed or old not in outcome.seen,
                "The coordinator committed with the vote of a participant's second incarnation, but reported "
                "the balance that the first had read, whose lock was lost in a crash.",
                f"an abort, or the balance {new.balance}",
                f"a commit with the balance {old.balance}",
            )


def _reply(coordinator: Bench, txn: m.Txn, replies: list[tuple[str, int, m.Seen]]) -> None:
    """Deliver each ``Worked`` once its ``Work`` has been sent. Then vote, but not for work of the first incarnation."""
    while due := [reply for reply in replies if coordinator.said(m.Work, to=reply[0])]:
        replies.remove(due[0])
        participant, life, seen = due[0]
        coordinator.deliver(m.Worked(txn, life, (seen,)), participant)
    for participant in coordinator.config.participants:
        for prepare in coordinator.said(m.Prepare, to=participant)[-1:]:
            coordinator.deliver(m.Vote(txn, "read" if prepare.life == 2 else "no"), participant)
