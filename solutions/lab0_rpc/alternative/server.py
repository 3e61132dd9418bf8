"""An alternative server, which logs resulting states (after-images) instead of operations.

Each record holds an account's new balance and the client's whole session, so recovery simply keeps the last
record for each account and each client. The server ignores ``Call.settled``. A client uses number n only when all
numbers up to n - WINDOW are settled, so the replies to the last WINDOW numbers are enough.
"""

from __future__ import annotations

from msgspec import Struct

from distlab.core import Address, Node
from labs.lab0_rpc.protocol import Accounts, Answer, Call, ClientConfig, ServerConfig, entries_in

WINDOW = ClientConfig(Address("")).window


class Session(Struct, frozen=True):
    """A client's latest incarnation, its highest operation number, and the saved replies of that incarnation."""

    incarnation: int
    highest: int
    answers: dict[int, Answer]

    def is_settled(self, call: Call) -> bool:
        incarnation = call.id.incarnation
        return incarnation < self.incarnation or (
            incarnation == self.incarnation and call.id.number <= self.highest - WINDOW
        )

    def with_answer(self, answer: Answer) -> Session:
        """Return a copy of this session that includes ``answer`` and omits the replies that have left the window."""
        session = self if answer.id.incarnation == self.incarnation else Session(0, 0, {})
        highest = max(session.highest, answer.id.number)
        kept = {n: old for n, old in session.answers.items() if n > highest - WINDOW}
        return Session(answer.id.incarnation, highest, {**kept, answer.id.number: answer})


class Image(Struct, frozen=True):
    """The state of an account and of a client's session after a call."""

    account: str
    balance: int
    client: str
    session: Session


class Server(Node):
    config: ServerConfig
    balances: dict[str, int]
    clients: dict[str, Session]

    def on_start(self) -> None:
        images = self.disk.recover("images", Image)
        self.balances = {image.account: image.balance for image in images}
        self.clients = {image.client: image.session for image in images}

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.clients.get(call.id.client, Session(0, 0, {}))
        if session.is_settled(call):
            return
        answer = session.answers.get(call.id.number)
        if answer is None or answer.id != call.id:
            answer = self._apply(call, session)
        self.send(sender, answer)

    def _apply(self, call: Call, session: Session) -> Answer:
        before = self.balances.get(call.account, 0)
        refused = before + call.amount < 0
        balance = before if refused else before + call.amount
        answer = Answer(call.id, balance, refused)
        self.balances[call.account] = balance
        self.clients[call.id.client] = session = session.with_answer(answer)
        self.disk.append("images", Image(call.account, balance, call.id.client, session))
        self.disk.sync("images", "/")
        return answer

    def probe(self) -> Accounts:
        return Accounts(dict(self.balances), entries_in(Node.state(self)))
