"""Mutants of part 0B's server, which lose or repeat effects, or discard saved replies too early or never."""

from __future__ import annotations

import msgspec
from msgspec import Struct

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab0_rpc.protocol import Answer, Call, RequestId
from labs.lab0_rpc.server import Entry, Server, Session

mutant = Mutants("B")

ANSWER = msgspec.json.Decoder(Answer)


@mutant("RPC-S3")
class NoTable(Server):
    """The server does not detect duplicates, so it applies every retry again."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is not None:
            session.answers.pop(call.id.number, None)
        super().on_call(call, sender)


@mutant("RPC-S3", source="payment systems that drop 'the same amount within a minute'")
class DedupByValue(Server):
    """The server detects duplicates by content instead of by ID, so it applies only one of two identical
    consecutive operations.
    """

    latest: dict[str, Answer]
    wishes: dict[str, tuple[str, int]]

    def on_start(self) -> None:
        self.latest, self.wishes = {}, {}
        super().on_start()

    def apply_entry(self, entry: Entry) -> None:
        super().apply_entry(entry)
        call = entry.call
        self.latest[call.id.client] = entry.answer
        self.wishes[call.id.client] = (call.account, call.amount)

    def on_call(self, call: Call, sender: Address) -> None:
        if self.wishes.get(call.id.client) == (call.account, call.amount):
            latest = self.latest[call.id.client]
            self.send(sender, Answer(call.id, latest.balance, latest.refused))
        else:
            super().on_call(call, sender)


@mutant("RPC-S3", source="D. Ongaro, 'Consensus: bridging theory and practice', section 6.3")
class TableInMemory(Server):
    """The server does not recover its saved replies after a crash, so it applies retries again."""

    def on_start(self) -> None:
        super().on_start()
        for session in self.sessions.values():
            session.answers.clear()


class Note(Struct, frozen=True):
    """What ``TableAfterEffect`` writes for each call that it remembers."""

    answer: Answer


@mutant("RPC-S3", source="P. Helland, 'Life beyond distributed transactions', 2007")
class TableAfterEffect(Server):
    """The server writes the effect and the record of the call to two files. After a crash between the writes, it
    applies the retry again.
    """

    noted: set[RequestId]

    def on_start(self) -> None:
        self.noted = {note.answer.id for note in self.disk.recover("table", Note)}
        super().on_start()
        for session in self.sessions.values():
            session.answers = {n: a for n, a in session.answers.items() if a.id in self.noted}

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is not None and call.id.number not in session.answers:
            entry = Entry(call, self.decide(call))
            self.disk.append("ledger", entry)
            self.disk.sync("ledger", "/")
            self.disk.append("table", Note(entry.answer))
            self.disk.sync("table", "/")
            self.apply_entry(entry)
        super().on_call(call, sender)


@mutant("RPC-S3")
class AnswerBeforeSync(Server):
    """The server replies before it syncs, so a crash can lose an operation that it has acknowledged."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is None:
            return
        if call.id.number in session.answers:
            self.send(sender, session.answers[call.id.number])
            return
        entry = Entry(call, self.decide(call))
        self.send(sender, entry.answer)
        self.apply_entry(entry)
        self.disk.append("ledger", entry)
        self.disk.sync("ledger", "/")


@mutant("RPC-S3", source="T. Pillai et al., 'All file systems are not created equal', OSDI 2014")
class NameNotSynced(Server):
    """The server syncs its file but not the directory, so a power failure loses the file."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is None:
            return
        if call.id.number not in session.answers:
            entry = Entry(call, self.decide(call))
            self.disk.append("ledger", entry)
            self.disk.sync("ledger")
            self.apply_entry(entry)
        self.send(sender, session.answers[call.id.number])


@mutant("RPC-S4")
class RefusalForgotten(Server):
    """The server does not remember refusals, so a duplicate of a refused call can succeed after the client has
    reported Fail.
    """

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is not None:
            old = session.answers.get(call.id.number)
            if old is not None and old.refused:
                del session.answers[call.id.number]
        super().on_call(call, sender)


@mutant("RPC-S4")
class RefusalNotSynced(Server):
    """The server does not sync refusals, so after a crash a duplicate of a refused call can succeed."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is None:
            return
        if call.id.number not in session.answers:
            entry = Entry(call, self.decide(call))
            self.disk.append("ledger", entry)
            if not entry.answer.refused:
                self.disk.sync("ledger", "/")
            self.apply_entry(entry)
        self.send(sender, session.answers[call.id.number])


@mutant("RPC-L2")
class BoundFromAnyLife(Server):
    """The server applies the settled bound of a client's earlier incarnation to the current one, and drops its
    first calls.
    """

    def session_of(self, call: Call) -> Session | None:
        session = super().session_of(call)
        known = self.sessions[call.id.client]
        known.settled = max(known.settled, call.settled)
        return session


@mutant("RPC-C1")
class UnboundedTable(Server):
    """The server never discards saved replies."""

    def session_of(self, call: Call) -> Session | None:
        session = self.sessions.setdefault(call.id.client, Session())
        if call.id.incarnation > session.incarnation:
            session.incarnation, session.answers = call.id.incarnation, {}
        return session if call.id.incarnation == session.incarnation else None


@mutant("RPC-C1")
class UnboundedBytes(Server):
    """The server never discards saved replies, and stores them all in a single bytes value."""

    answered: bytes

    def on_start(self) -> None:
        self.answered = b""
        super().on_start()

    def session_of(self, call: Call) -> Session | None:
        session = self.sessions.setdefault(call.id.client, Session())
        if call.id.incarnation > session.incarnation:
            session.incarnation, session.answers = call.id.incarnation, {}
        if call.id.incarnation != session.incarnation:
            return None
        session.answers.clear()
        for answer in map(ANSWER.decode, self.answered.splitlines()):
            if answer.id == call.id:
                session.answers[call.id.number] = answer
        return session

    def apply_entry(self, entry: Entry) -> None:
        super().apply_entry(entry)
        self.answered += msgspec.json.encode(entry.answer) + b"\n"


@mutant("RPC-S3", source="Kafka's brokers remember the last five batches of each producer")
class EvictsTheOldest(Server):
    """When its table is full, the server discards the oldest reply even if it is not settled, so a retry of that
    call is applied again.
    """

    def session_of(self, call: Call) -> Session | None:
        session = self.sessions.setdefault(call.id.client, Session())
        if call.id.incarnation > session.incarnation:
            session.incarnation, session.answers = call.id.incarnation, {}
        while len(session.answers) > 2:
            del session.answers[next(iter(session.answers))]
        return session if call.id.incarnation == session.incarnation else None


@mutant("RPC-S3")
class ForgetsTheBound(Server):
    """The server discards settled replies without keeping the settled bound, so a delayed duplicate is applied
    again.
    """

    def session_of(self, call: Call) -> Session | None:
        session = super().session_of(call)
        if session is not None:
            return session
        known = self.sessions[call.id.client]
        return known if call.id.incarnation == known.incarnation else None


@mutant("RPC-S3")
class BoundNotRecovered(Server):
    """The server does not recover the settled bound after a crash, so a delayed duplicate is applied again."""

    def on_start(self) -> None:
        super().on_start()
        for session in self.sessions.values():
            session.settled = 1


@mutant("RPC-S3")
class OldLivesLiveOn(Server):
    """The server resets a client's session whenever the incarnation number differs, so a delayed call from an
    earlier incarnation erases the saved replies.
    """

    def session_of(self, call: Call) -> Session | None:
        session = self.sessions.setdefault(call.id.client, Session())
        if call.id.incarnation != session.incarnation:
            session.incarnation, session.settled = call.id.incarnation, 1
            session.answers.clear()
        return super().session_of(call)


@mutant("RPC-S3", source="Kafka's OutOfOrderSequence is there for this")
class LastNumberOnly(Server):
    """The server treats every call below the highest number as a duplicate, so a reordered call gets Ok without
    being applied.
    """

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is None:
            return
        highest = max(session.answers, default=0)
        if call.id.number < highest and call.id.number not in session.answers:
            self.send(sender, Answer(call.id, self.balances.get(call.account, 0)))
        else:
            super().on_call(call, sender)


@mutant("RPC-S3", source="idempotency keys with a time to live (Stripe keeps them for 24 hours)")
class ForgetsAfterAWhile(Server):
    """The server discards saved replies after half a second, so a later duplicate is applied again."""

    written: dict[RequestId, int]

    def on_start(self) -> None:
        self.written = {}
        super().on_start()

    def apply_entry(self, entry: Entry) -> None:
        super().apply_entry(entry)
        self.written[entry.call.id] = self.monotonic()

    def session_of(self, call: Call) -> Session | None:
        session = super().session_of(call)
        for id_ in [i for i, at in self.written.items() if at < self.monotonic() - 500_000]:
            del self.written[id_]
            self.sessions[id_.client].answers.pop(id_.number, None)
        return session


@mutant("RPC-S3", source="MySQL's innodb_flush_log_at_trx_commit=2")
class SyncsNowAndThen(Server):
    """The server syncs only every second record, but replies to every call."""

    calls: int

    def on_start(self) -> None:
        self.calls = 0
        super().on_start()

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is None:
            return
        if call.id.number not in session.answers:
            entry = Entry(call, self.decide(call))
            self.disk.append("ledger", entry)
            self.calls += 1
            if self.calls % 2:
                self.disk.sync("ledger", "/")
            self.apply_entry(entry)
        self.send(sender, session.answers[call.id.number])


@mutant("RPC-L2")
class SilentOnRepeats(Server):
    """The server drops duplicate calls without replying, so a client whose reply was lost never gets one."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is not None and call.id.number not in session.answers:
            super().on_call(call, sender)


@mutant("RPC-S5")
class CurrentBalanceOnRepeats(Server):
    """The server replies to a duplicate call with the current balance instead of the original reply."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is not None and (old := session.answers.get(call.id.number)) is not None:
            self.send(sender, Answer(old.id, self.balances[call.account], old.refused))
        else:
            super().on_call(call, sender)


@mutant("RPC-L2")
class BoundOfAnEarlierLife(Server):
    """A client's new incarnation inherits the settled bound of the previous one, so the server drops its first
    calls.
    """

    def session_of(self, call: Call) -> Session | None:
        session = self.sessions.setdefault(call.id.client, Session())
        session.incarnation = max(session.incarnation, call.id.incarnation)
        return super().session_of(call)


@mutant("RPC-L2")
class OneSessionForAll(Server):
    """The server keys saved replies by call number only, so one client can get the reply to another client's call."""

    def session_of(self, call: Call) -> Session | None:
        session = super().session_of(call)
        if session is None:
            return None
        first = next(iter(self.sessions.values()))
        self.sessions[call.id.client] = first
        return first


@mutant("RPC-S4")
class BelowZero(Server):
    """The server never refuses a withdrawal, so balances can become negative."""

    def decide(self, call: Call) -> Answer:
        return Answer(call.id, self.balances.get(call.account, 0) + call.amount)


@mutant("RPC-S4")
class KeepsTheLastCoin(Server):
    """The server refuses a withdrawal that would leave a balance of exactly zero."""

    def decide(self, call: Call) -> Answer:
        before = self.balances.get(call.account, 0)
        if before + call.amount <= 0:
            return Answer(call.id, before, refused=True)
        return super().decide(call)


@mutant("RPC-S4")
class EmptyAccountTakesDepositsOnly(Server):
    """The server refuses an amount of zero on an empty account, although the balance would not become negative."""

    def decide(self, call: Call) -> Answer:
        if call.amount <= 0 and not self.balances.get(call.account):
            return Answer(call.id, 0, refused=True)
        return super().decide(call)


@mutant("RPC-C1")
class RecoversSettledReplies(Server):
    """After a restart, the server loads every reply from its ledger and never discards the settled ones."""

    def on_start(self) -> None:
        super().on_start()
        for entry in self.disk.recover("ledger", Entry):
            session = self.sessions[entry.call.id.client]
            if entry.call.id.incarnation == session.incarnation:
                session.answers[entry.call.id.number] = entry.answer


@mutant("RPC-S5")
class RefusalShowsTheCurrentBalance(Server):
    """The server repeats a refusal with the current balance instead of the original one."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session and (saved := session.answers.get(call.id.number)) and saved.refused:
            self.send(sender, Answer(call.id, self.balances[call.account], refused=True))
        else:
            super().on_call(call, sender)
