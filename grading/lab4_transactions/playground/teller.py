"""The coordinator's client. It replies only once the databases have applied the outcome, so a user can read it.

The teller stores nothing, so a repeated ``Commit`` becomes a new transaction, which the databases refuse. Its abort
says nothing about the first attempt. The reply then comes from what the databases remember, or is "unknown".
"""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from distlab.core import SECOND, Address, Fail, Info, Message, Ok, Outcome, Ticket, Timer
from distlab.sql.errors import transient
from distlab.sql.link import FirstCommit, Listener, Reply
from distlab.sql.protocol import Commit, Locate, Location, RequestNewLog
from grading.lab4_transactions.playground.log_folder import LogFolder
from labs.lab4_transactions.teller import Teller
from labs.lab4_transactions.twophase import Step, TellerConfig, Transact, Txn


class SqlTellerConfig(TellerConfig, frozen=True, kw_only=True):
    databases: tuple[str, ...]
    data: str


class BranchEnded(Message, frozen=True):
    branch: str
    committed: bool | None
    """None if the participant has restarted since, or if ``reason`` says that it cannot know."""
    reason: str = ""
    txn: Txn | None = None
    may_be_prepared: bool = False
    """Whether a prepare that seemed to fail may have succeeded. Then only the decision on ``txn`` is final."""


class QueryBranch(Message, frozen=True):
    """Asks for ``BranchEnded``, and may abort the branch if it is not prepared."""

    branch: str
    abort: bool


class PollBranches(Timer, frozen=True):
    branch: str


@dataclass
class Committing:
    request: Commit | FirstCommit
    reply: Reply
    deadline: int
    txn: Txn | None = None
    outcome: Outcome | None = None
    ended: dict[str, BranchEnded] = field(default_factory=dict)

    @property
    def missing(self) -> list[str]:
        return [name for name in self.request.statements if name not in self.ended]

    @property
    def may_be_repeated(self) -> bool:
        has_reached_a_branch = self.txn and any(one.txn == self.txn for one in self.ended.values())
        return isinstance(self.request, Commit) and not has_reached_a_branch


def steps_for(database: str, branch: str, statements: int) -> tuple[Step, Step]:
    """Return steps that name a branch. A correct coordinator may treat an amount of 0 as a read, and log nothing."""
    account = f"{database}/{branch}/{statements}"
    return Step(f"{account}/in", 1), Step(f"{account}/out", -1)


class SqlTeller(Teller):
    config: SqlTellerConfig
    by_branch: dict[str, Committing]
    by_number: dict[int, Committing]
    last_number: int
    listener: Listener | None

    def on_start(self) -> None:
        super().on_start()
        self.by_branch = {}
        self.by_number = {}
        self.last_number = self.now()  # no number may repeat after a restart
        self.listener = None

    def on_transact(self, transact: Transact, ticket: Ticket) -> None:
        super().finish(ticket, Fail("this cluster has no accounts: use RunSql and Commit"))

    def on_locate(self, request: Locate, ticket: Ticket) -> None:
        if self.listener is None:
            self.listener = Listener(self, lambda _, commit, reply: self.commit(commit, reply))
        super().finish(ticket, Ok(Location(self.listener.path)))

    def on_request_new_log(self, request: RequestNewLog, ticket: Ticket) -> None:
        try:
            LogFolder(Path(self.config.data)).replacement_request.touch()
        except OSError as error:
            super().finish(ticket, Fail(f"{error.strerror}: restart the cluster"))
        else:
            super().finish(ticket, Ok())

    def on_commit(self, request: Commit, ticket: Ticket) -> None:
        self.commit(request, partial(super().finish, ticket))

    def commit(self, request: Commit | FirstCommit, reply: Reply) -> None:
        if request.branch in self.by_branch:
            reply(Info("this transaction is already being committed"))
        elif not request.statements.keys() <= set(self.config.databases):
            reply(Fail(f"the databases are {', '.join(self.config.databases)}"))
        else:
            self.last_number += 1
            committing = Committing(request, reply, self.monotonic() + self.config.patience)
            self.by_branch[request.branch] = self.by_number[self.last_number] = committing
            steps: list[Step] = []
            for database, statements in request.statements.items():
                steps += steps_for(database, request.branch, statements)
            super().on_transact(Transact(tuple(steps)), Ticket(self.last_number))

    def end(self, request: int, outcome: Outcome) -> None:
        self.by_number[request].txn = self.pending_transactions[request].txn
        super().end(request, outcome)

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        """Take the coordinator's outcome from the base class."""
        committing = self.by_number.pop(ticket)
        committing.outcome = outcome
        delay = self.config.retry
        if not isinstance(outcome, Ok):  # wait only briefly, for the databases' reasons
            committing.deadline = self.monotonic() + (
                3 * SECOND if committing.may_be_repeated else SECOND // 2
            )
            delay = 0
        self.set_timer(PollBranches(committing.request.branch), delay)
        self.reply_if_ready(committing)

    def on_poll_branches(self, timer: PollBranches) -> None:
        committing = self.by_branch[timer.branch]
        for database in committing.missing:
            self.send(
                Address(database), QueryBranch(timer.branch, not isinstance(committing.outcome, Ok))
            )
        self.set_timer(timer, self.config.retry)
        self.reply_if_ready(committing)

    def on_branch_ended(self, ended: BranchEnded, database: Address) -> None:
        if committing := self.by_branch.get(ended.branch):
            committing.ended.setdefault(database, ended)
            self.reply_if_ready(committing)

    def reply_if_ready(self, committing: Committing) -> None:
        is_waiting = committing.missing and self.monotonic() < committing.deadline
        if committing.outcome is None or is_waiting:
            return
        del self.by_branch[committing.request.branch]
        self.cancel_timer(PollBranches(committing.request.branch))
        committing.reply(_result(committing, committing.outcome))


def _result(committing: Committing, outcome: Outcome) -> Outcome:
    if isinstance(outcome, Info):
        return Info(f"the coordinator: {outcome.reason}")
    if isinstance(outcome, Fail) and committing.may_be_repeated:
        known = [one.committed for one in committing.ended.values() if not one.may_be_prepared]
        if known.count(True) == len(committing.request.statements):
            return Ok([])
        if True in known or False not in known:
            return Info("this request had no effect, but an earlier Commit of the branch may have")
    reasons = []
    for database, ended in committing.ended.items():
        if ended.committed is None and ended.reason:
            return Info(f"{database}: {ended.reason}")
        if ended.committed not in (None, isinstance(outcome, Ok)):
            done = "committed" if ended.committed else "rolled back"
            return Info(
                f"{database} has {done}, but the coordinator reports the opposite; 4A's grader may show a bug"
            )
        if ended.reason:
            reasons.append(f"{database}: {ended.reason}")
    if isinstance(outcome, Ok):
        return Ok(committing.missing)
    return Fail(reasons[0] if reasons else transient(f"the coordinator: {outcome.reason}"))
