"""The coordinator's client. It replies only once the databases have applied the outcome, so a user can read it."""

from __future__ import annotations

from dataclasses import dataclass, field

from distlab.core import SECOND, Address, Fail, Info, Message, Ok, Outcome, Ticket, Timer
from distlab.sql.errors import transient
from distlab.sql.protocol import Commit
from labs.lab4_transactions.teller import Teller
from labs.lab4_transactions.twophase import Step, TellerConfig, Transact


class SqlTellerConfig(TellerConfig, frozen=True, kw_only=True):
    databases: tuple[str, ...]


class BranchEnded(Message, frozen=True):
    branch: str
    committed: bool | None
    """None if the participant has restarted since, or if ``reason`` says that it cannot know."""
    reason: str = ""


class QueryBranch(Message, frozen=True):
    """Asks for ``BranchEnded``, and may abort the branch if it is not prepared."""

    branch: str
    abort: bool


class PollBranches(Timer, frozen=True):
    branch: str


@dataclass
class Committing:
    request: Commit
    ticket: Ticket
    deadline: int
    outcome: Outcome | None = None
    ended: dict[str, BranchEnded] = field(default_factory=dict)

    @property
    def missing(self) -> list[str]:
        return [name for name in self.request.statements if name not in self.ended]


def steps_for(database: str, branch: str, statements: int) -> tuple[Step, Step]:
    """Return steps that name a branch. A correct coordinator may treat an amount of 0 as a read, and log nothing."""
    account = f"{database}/{branch}/{statements}"
    return Step(f"{account}/in", 1), Step(f"{account}/out", -1)


class SqlTeller(Teller):
    config: SqlTellerConfig
    by_branch: dict[str, Committing]
    by_ticket: dict[Ticket, Committing]

    def on_start(self) -> None:
        super().on_start()
        self.by_branch = {}
        self.by_ticket = {}

    def on_transact(self, transact: Transact, ticket: Ticket) -> None:
        super().finish(ticket, Fail("this cluster has no accounts: use RunSql and Commit"))

    def on_commit(self, request: Commit, ticket: Ticket) -> None:
        if request.branch in self.by_branch:
            super().finish(ticket, Info("this transaction is already being committed"))
        elif not request.statements.keys() <= set(self.config.databases):
            super().finish(ticket, Fail(f"the databases are {', '.join(self.config.databases)}"))
        else:
            committing = Committing(request, ticket, self.monotonic() + self.config.patience)
            self.by_branch[request.branch] = self.by_ticket[ticket] = committing
            steps: list[Step] = []
            for database, statements in request.statements.items():
                steps += steps_for(database, request.branch, statements)
            super().on_transact(Transact(tuple(steps)), ticket)

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        """Take the coordinator's outcome from the base class."""
        committing = self.by_ticket.pop(ticket)
        committing.outcome = outcome
        delay = self.config.retry
        if not isinstance(outcome, Ok):  # wait only briefly, for the databases' reasons
            committing.deadline = self.monotonic() + SECOND // 2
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
        super().finish(committing.ticket, _result(committing, committing.outcome))


def _result(committing: Committing, outcome: Outcome) -> Outcome:
    if isinstance(outcome, Info):
        return Info(f"the coordinator: {outcome.reason}")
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
