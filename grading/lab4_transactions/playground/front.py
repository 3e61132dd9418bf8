"""The participant's side towards clients. JSON operations and Python clients' links lead to the same methods."""

from __future__ import annotations

from functools import partial
from typing import Final

from distlab.core import Address, Fail, Ok, Outcome, Ticket
from distlab.sql import Aborted
from distlab.sql.errors import transient
from distlab.sql.link import Abort, Enlist, Hello, Listener, Peer, Reply, Report, Run, ToNode, Undo
from distlab.sql.packing import pack, unpack
from distlab.sql.protocol import (
    LOST_STATEMENTS,
    ROLLED_BACK,
    Locate,
    Location,
    Rollback,
    Rows,
    RunSql,
    session_environment,
)
from distlab.sql.session import Backend, Result, Statement
from distlab.sql.values import from_wire, to_wire
from grading.lab4_transactions.playground.branch import (
    CLIENT_ENDED,
    ClientBranch,
    HostedBranch,
    Stage,
)
from grading.lab4_transactions.playground.client import Client
from grading.lab4_transactions.playground.database import Activity
from grading.lab4_transactions.playground.participant import MAX_BRANCHES, Participant, attempt
from labs.lab4_transactions.twophase import Work

MAX_CLIENTS: Final = 256


class SqlParticipant(Participant):
    listener: Listener | None
    clients: dict[Peer, Client]

    def on_start(self) -> None:
        self.listener = None
        self.clients = {}
        super().on_start()

    def on_work(self, work: Work, coordinator: Address) -> None:
        if self.listener and not self.branch_of(work):
            self.listener.serve()  # the client has sent Enlist before it began to commit
        super().on_work(work, coordinator)

    # -- operations -------------------------------------------------------------------------------------------------

    def on_run_sql(self, request: RunSql, ticket: Ticket) -> None:
        branch = self.branches.get(request.branch)
        client = branch.client if branch else Client(request.client)
        statement = attempt(lambda: Statement(request.sql, pack([from_wire(request.parameters)])))
        reply = partial(self.reply_with_rows, ticket, client)
        self.run(client, request.branch, request.number, statement, reply)

    def reply_with_rows(self, ticket: Ticket, client: Client, outcome: Outcome) -> None:
        if isinstance(outcome, Ok):
            result: Result = outcome.value
            rows = [list(map(to_wire, row)) for row in unpack(result.rows)]
            notices = client.session.take_notices() if client.session else []
            success = Ok(Rows(result.columns, rows, result.count, notices))
            outcome = Fail(result.error) if result.error else success
        self.finish(ticket, outcome)

    def on_rollback(self, request: Rollback, ticket: Ticket) -> None:
        self.undo(request.branch, partial(self.finish, ticket))

    def on_locate(self, request: Locate, ticket: Ticket) -> None:
        self.listener = self.listener or Listener(self, self.requested, self.disconnected)
        timeout = self.config.settings.idle_timeout
        options = self.database.client_options
        self.finish(
            ticket, Ok(Location(self.listener.path, options, timeout, session_environment()))
        )

    # -- links ------------------------------------------------------------------------------------------------------

    def requested(self, peer: Peer, request: ToNode, reply: Reply) -> None:
        match request:
            case Enlist(branch_id):
                if reason := self.open_branch(ClientBranch, branch_id, self.clients[peer]):
                    peer.send(Abort(branch_id, reason))
            case Report(branch_id, reason):
                self.reported(branch_id, reason)
            case Run(branch_id, number, statement):
                self.run(self.clients[peer], branch_id, number, statement, reply)
            case Undo(branch_id):
                self.undo(branch_id, reply)
            case Hello() if len(self.clients) >= MAX_CLIENTS:
                reply(Fail(transient(f"at most {MAX_CLIENTS} connections may be open")))
            case Hello(pid, backend, lost):
                self.clients[peer] = Client(pid, peer, backend, lost)
                if backend:
                    self.in_thread(self.database.activities, partial(_verify, backend, reply))
                else:
                    reply(Ok())

    def reported(self, branch_id: str, reason: str) -> None:
        if isinstance(branch := self.branches.get(branch_id), ClientBranch):
            branch.report(reason)
            if reason:
                self.abort(branch, reason)

    def disconnected(self, peer: Peer) -> None:
        if client := self.clients.pop(peer, None):
            client.peer = None
            if client.branch:
                self.abort(self.branches[client.branch], CLIENT_ENDED)
            else:
                self.threads.submit(client.close_session)

    # -- branches ---------------------------------------------------------------------------------------------------

    def open_branch(
        self,
        kind: type[HostedBranch | ClientBranch],
        branch_id: str,
        client: Client,
        number: int = 1,
    ) -> str:
        """Return the reason if the branch cannot begin."""
        if ended := self.ended.get(branch_id):
            return ended.reason or "the transaction has ended"
        if number != 1:
            return LOST_STATEMENTS
        if len(self.branches) >= MAX_BRANCHES:
            return transient(f"at most {MAX_BRANCHES} transactions may be open")
        if client.branch:
            return transient("the connection's previous transaction is still ending")
        if not self.has_recovered:
            return transient(self.problem)
        self.branches[branch_id] = kind(branch_id, client, self.database, self.in_thread)
        client.branch = branch_id
        return ""

    def run(
        self,
        client: Client,
        branch_id: str,
        number: int,
        statement: Statement | Aborted,
        reply: Reply,
    ) -> None:
        is_new = branch_id not in self.branches
        if is_new and (reason := self.open_branch(HostedBranch, branch_id, client, number)):
            reply(Fail(reason))
            return
        branch = self.branches[branch_id]
        is_next = branch.stage is Stage.IDLE and number == branch.statements + 1
        if not is_next or not isinstance(branch, HostedBranch):
            reply(Fail(branch.abort_reason or "the statement is out of order"))
        elif isinstance(statement, Aborted):
            self.executed(branch, reply, statement)
        else:
            branch.statements += 1
            branch.enter(Stage.RUNNING)
            branch.execute(statement, partial(self.executed, branch, reply))

    def executed(self, branch: HostedBranch, reply: Reply, result: Result | Aborted) -> None:
        branch.enter(Stage.IDLE)
        branch.client.pass_on_notices()
        if isinstance(result, Aborted) or branch.abort_reason:
            self.abort(branch, branch.abort_reason or str(result))
            reply(Fail(branch.abort_reason))
        else:
            reply(Ok(result))

    def undo(self, branch_id: str, reply: Reply) -> None:
        branch = self.branches.get(branch_id)
        if branch is None:
            reply(Ok())
        elif branch.is_prepared or branch.stage is Stage.PREPARING:
            reply(Fail("only the coordinator can end a prepared branch"))
        else:
            branch.rollbacks.append(reply)
            self.abort(branch, ROLLED_BACK)


def _verify(backend: Backend, reply: Reply, ours: dict[Backend, Activity] | Aborted) -> None:
    """Accept a client's own session only if the participant could end it, and commit what it prepares."""
    if isinstance(ours, Aborted):
        reply(Fail(str(ours)))
    elif backend in ours:
        reply(Ok())
    else:
        reply(Fail(transient("the participant cannot see the client's session")))
