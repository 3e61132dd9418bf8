"""Mutants of part 0B that go wrong only with certain amounts, orders of calls or numbers of restarts."""

from __future__ import annotations

from msgspec import structs

from distlab.grade.mutants import Mutants
from labs.lab0_rpc.client import Client
from labs.lab0_rpc.protocol import Answer, Call
from labs.lab0_rpc.server import Entry, Server, Session

mutant = Mutants("B")


@mutant("RPC-S3")
class WindowSlidesBack(Server):
    """The server treats all but the eight numbers up to the call that it executed last as settled. A reordered call
    lowers that bound, so a duplicate whose reply was discarded is applied again.
    """

    def session_of(self, call: Call) -> Session | None:
        return super().session_of(structs.replace(call, settled=1))

    def apply_entry(self, entry: Entry) -> None:
        super().apply_entry(entry)
        session = self.sessions[entry.call.id.client]
        session.settled = max(1, entry.call.id.number - 7)
        session.answers = {n: kept for n, kept in session.answers.items() if n >= session.settled}


@mutant("RPC-C1")
class KeepsOldIncarnations(Server):
    """The server keeps the saved replies of a client's earlier incarnations."""

    old: tuple[Answer, ...] = ()

    def session_of(self, call: Call) -> Session | None:
        session = self.sessions.get(call.id.client)
        if session is not None and call.id.incarnation > session.incarnation:
            self.old += tuple(session.answers.values())
        return super().session_of(call)


@mutant("RPC-C1")
class KeepsRefusals(Server):
    """The server discards the replies to settled calls, unless they are refusals."""

    def session_of(self, call: Call) -> Session | None:
        before = self.sessions.get(call.id.client, Session(call.id.incarnation))
        is_same = before.incarnation == call.id.incarnation
        refusals = {n: answer for n, answer in before.answers.items() if answer.refused and is_same}
        session = super().session_of(call)
        before.answers.update(refusals)
        return session


@mutant("RPC-S5")
class ShowsTheBalanceBeforeAWithdrawal(Client):
    """The client reports the balance from before a withdrawal as its result."""

    def on_answer(self, answer: Answer) -> None:
        pending = self.pending_calls.get(answer.id.number)
        withdrawn = max(0, -pending.add.amount) if pending is not None else 0
        super().on_answer(structs.replace(answer, balance=answer.balance + withdrawn))


@mutant("RPC-S3")
class ComparesIncarnationsAsText(Client):
    """The client names a file after each incarnation, and continues from the last name. "10" sorts before "9"."""

    def on_start(self) -> None:
        super().on_start()
        names = (name for name in self.disk.files() if name.startswith("start-"))
        self.incarnation = int(max(names, default="start-0").removeprefix("start-")) + 1
        self.disk.append(f"start-{self.incarnation}", b"+")
        self.disk.sync(f"start-{self.incarnation}", "/")
