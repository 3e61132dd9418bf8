"""The server side of exactly-once RPC: duplicate detection that survives crashes (part 0B).

The server follows three rules:

1. It persists a call's effect and its reply in a single record. With two records, a crash between the writes
   would either lose the effect or let a retry apply it again.
2. It responds to a duplicate call with the saved reply, because the first reply may have been lost. This includes
   refusals, since the client reports a refusal as a definite failure.
3. It discards the replies to *settled* calls, which the client has promised not to retry. It keeps the number
   below which calls are settled, so that it can still recognize and drop a delayed duplicate.

The file ``ledger`` is a write-ahead log, from which the server rebuilds its state after a crash. Raft's client
sessions (Ongaro's thesis, section 6.3) and Kafka's idempotent producer use the same technique.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from msgspec import Struct

from distlab.core import Address, Node
from labs.lab0_rpc.protocol import Accounts, Answer, Call, ServerConfig, entries_in


class Entry(Struct, frozen=True):
    """A record in the ledger: a call and the server's reply to it."""

    call: Call
    answer: Answer


@dataclass
class Session:
    """The server's duplicate-detection state for one client."""

    incarnation: int = 0
    """The highest incarnation number that the server has received from the client."""
    settled: int = 1
    """The lowest operation number that this incarnation may still retry."""
    answers: dict[int, Answer] = field(default_factory=dict)
    """The saved reply for each operation number that is not settled yet."""


class Server(Node):
    """Stores account balances in the file ``ledger``, and executes each call at most once."""

    config: ServerConfig
    balances: dict[str, int]
    sessions: dict[str, Session]

    def on_start(self) -> None:
        """Rebuild the balances and sessions by replaying the ledger."""
        # BEGIN SOLUTION 0B: initialize both dictionaries, then replay each record that self.disk.recover returns
        self.balances = {}
        self.sessions = {}
        for entry in self.disk.recover("ledger", Entry):
            # Replay the session update too, so that settled replies stay discarded after a restart.
            self.session_of(entry.call)
            self.apply_entry(entry)
        # END SOLUTION

    def on_call(self, call: Call, sender: Address) -> None:
        """Execute a new call or look up the saved reply to a duplicate, and send the reply. Drop a settled call."""
        # BEGIN SOLUTION 0B: if the call is new, decide, append one record, sync and apply it; then send the reply
        session = self.session_of(call)
        if session is None:
            return
        if call.id.number not in session.answers:
            entry = Entry(call, self.decide(call))
            # Refusals are persisted too. Otherwise, a duplicate could succeed after the client has reported Fail.
            self.disk.append("ledger", entry)
            self.disk.sync("ledger", "/")
            self.apply_entry(entry)
        # The runtime holds this reply until every earlier sync has completed, even if the call is a duplicate.
        self.send(sender, session.answers[call.id.number])
        # END SOLUTION

    def decide(self, call: Call) -> Answer:
        """Return the reply to a new call, without changing any state."""
        # BEGIN SOLUTION 0B: compute the new balance, and refuse the call if that balance would be negative
        before = self.balances.get(call.account, 0)
        after = before + call.amount
        if after < 0:
            return Answer(call.id, before, refused=True)
        return Answer(call.id, after)
        # END SOLUTION

    def apply_entry(self, entry: Entry) -> None:
        """Apply a ledger record to the balances and sessions in memory."""
        # BEGIN SOLUTION 0B: set the account's balance, and save the reply in the client's session
        self.balances[entry.call.account] = entry.answer.balance
        self.sessions[entry.call.id.client].answers[entry.call.id.number] = entry.answer
        # END SOLUTION

    def session_of(self, call: Call) -> Session | None:
        """Update the client's session from ``call`` and return it.

        Return None if the call is already settled or comes from an earlier incarnation of the client.
        """
        # BEGIN SOLUTION 0B: reset the session for a newer incarnation, discard settled replies, and detect stale calls
        session = self.sessions.setdefault(call.id.client, Session())
        # The client has restarted, so it will never retry the calls of its earlier incarnations.
        if call.id.incarnation > session.incarnation:
            session.incarnation, session.settled = call.id.incarnation, 1
            session.answers.clear()
        if call.id.incarnation == session.incarnation:
            for number in range(session.settled, call.settled):
                session.answers.pop(number, None)
            # Calls can be reordered, so an older one must not lower the bound.
            session.settled = max(session.settled, call.settled)
        # The saved reply to such a call may be gone, so the server cannot tell whether it has already applied the
        # call.
        if call.id.incarnation < session.incarnation or call.id.number < session.settled:
            return None
        return session
        # END SOLUTION

    def probe(self) -> Accounts:
        """Report the balances and the size of the server's state to the grader. Do not change this method."""
        return Accounts(dict(self.balances), entries_in(Node.state(self)))
