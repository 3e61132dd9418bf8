"""Mutants of part 0B, the server's half: effects that happen twice or not at all, tables that forget or never do."""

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
    """No table: each attempt is applied. At least once."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is not None:
            session.answers.pop(call.id.number, None)
        super().on_call(call, sender)


@mutant("RPC-S3", source="payment systems that drop 'the same amount within a minute'")
class DedupByValue(Server):
    """Two equal wishes of one client in a row are taken for one that came twice."""

    latest: dict[str, Answer]
    wishes: dict[str, tuple[str, int]]

    def on_start(self) -> None:
        self.latest, self.wishes = {}, {}
        super().on_start()

    def enter(self, entry: Entry) -> None:
        super().enter(entry)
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
    """The table is not recovered: after a crash every retry is new."""

    def on_start(self) -> None:
        super().on_start()
        for session in self.sessions.values():
            session.answers.clear()


class Note(Struct, frozen=True):
    """What ``TableAfterEffect`` writes for each call that it remembers."""

    answer: Answer


@mutant("RPC-S3", source="P. Helland, 'Life beyond distributed transactions', 2007")
class TableAfterEffect(Server):
    """Effect and table are two records in two files; a crash between them forgets that the effect had happened."""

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
            self.enter(entry)
        super().on_call(call, sender)


@mutant("RPC-S3")
class AnswerBeforeSync(Server):
    """Answers first, and makes the effect durable then: a crash between the two loses what was promised."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is None:
            return
        if call.id.number in session.answers:
            self.send(sender, session.answers[call.id.number])
            return
        entry = Entry(call, self.decide(call))
        self.send(sender, entry.answer)
        self.enter(entry)
        self.disk.append("ledger", entry)
        self.disk.sync("ledger", "/")


@mutant("RPC-S3", source="T. Pillai et al., 'All file systems are not created equal', OSDI 2014")
class NameNotSynced(Server):
    """Syncs the file and not the folder: after a power failure there is no file of that name."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is None:
            return
        if call.id.number not in session.answers:
            entry = Entry(call, self.decide(call))
            self.disk.append("ledger", entry)
            self.disk.sync("ledger")
            self.enter(entry)
        self.send(sender, session.answers[call.id.number])


@mutant("RPC-S4")
class RefusalForgotten(Server):
    """Only effects are remembered. A refused call that comes again later may be granted, long after the client was told
    no.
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
    """A refusal changes nothing, so it is not synced; a crash forgets it, and a copy of the call is granted."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is None:
            return
        if call.id.number not in session.answers:
            entry = Entry(call, self.decide(call))
            self.disk.append("ledger", entry)
            if not entry.answer.refused:
                self.disk.sync("ledger", "/")
            self.enter(entry)
        self.send(sender, session.answers[call.id.number])


@mutant("RPC-L2")
class BoundFromAnyLife(Server):
    """What an earlier life had settled is taken for what this one has: its first calls are dropped."""

    def session_of(self, call: Call) -> Session | None:
        session = super().session_of(call)
        known = self.sessions[call.id.client]
        known.settled = max(known.settled, call.settled)
        return session


@mutant("RPC-C1")
class UnboundedTable(Server):
    """Remembers every answer for ever."""

    def session_of(self, call: Call) -> Session | None:
        session = self.sessions.setdefault(call.id.client, Session())
        if call.id.incarnation > session.incarnation:
            session.incarnation, session.answers = call.id.incarnation, {}
        return session if call.id.incarnation == session.incarnation else None


@mutant("RPC-C1")
class UnboundedBytes(Server):
    """Remembers every answer for ever, all in one field of bytes, which looks like one thing."""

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

    def enter(self, entry: Entry) -> None:
        super().enter(entry)
        self.answered += msgspec.json.encode(entry.answer) + b"\n"


@mutant("RPC-S3", source="Kafka's brokers remember the last five batches of each producer")
class EvictsTheOldest(Server):
    """A full table forgets its oldest answer, settled or not; when that call comes again it is new."""

    def session_of(self, call: Call) -> Session | None:
        session = self.sessions.setdefault(call.id.client, Session())
        if call.id.incarnation > session.incarnation:
            session.incarnation, session.answers = call.id.incarnation, {}
        while len(session.answers) > 2:
            del session.answers[next(iter(session.answers))]
        return session if call.id.incarnation == session.incarnation else None


@mutant("RPC-S3")
class ForgetsTheBound(Server):
    """Forgets settled answers and that they were settled: a straggler from the network is applied again."""

    def session_of(self, call: Call) -> Session | None:
        session = super().session_of(call)
        if session is not None:
            return session
        known = self.sessions[call.id.client]
        return known if call.id.incarnation == known.incarnation else None


@mutant("RPC-S3")
class BoundNotRecovered(Server):
    """A crash forgets what was settled, though not what was answered: a straggler that comes before the client's next
    call is applied again.
    """

    def on_start(self) -> None:
        super().on_start()
        for session in self.sessions.values():
            session.settled = 1


@mutant("RPC-S3")
class OldLivesLiveOn(Server):
    """Any change of incarnation starts a session anew, a change back as well: stragglers of an earlier life wipe the
    table.
    """

    def session_of(self, call: Call) -> Session | None:
        session = self.sessions.setdefault(call.id.client, Session())
        if call.id.incarnation != session.incarnation:
            session.incarnation, session.settled = call.id.incarnation, 1
            session.answers.clear()
        return super().session_of(call)


@mutant("RPC-S3", source="Kafka's OutOfOrderSequence is there for this")
class LastNumberOnly(Server):
    """Everything below the highest number is taken for a repetition: calls that overtook each other are lost, and
    answered Ok.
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
    """Answers expire after half a second, while calls may come again for as long as any queue holds them."""

    written: dict[RequestId, int]

    def on_start(self) -> None:
        self.written = {}
        super().on_start()

    def enter(self, entry: Entry) -> None:
        super().enter(entry)
        self.written[entry.call.id] = self.monotonic()

    def session_of(self, call: Call) -> Session | None:
        session = super().session_of(call)
        for id_ in [i for i, at in self.written.items() if at < self.monotonic() - 500_000]:
            del self.written[id_]
            self.sessions[id_.client].answers.pop(id_.number, None)
        return session


@mutant("RPC-S3", source="MySQL's innodb_flush_log_at_trx_commit=2")
class SyncsNowAndThen(Server):
    """Syncs every second record, and answers every one."""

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
            self.enter(entry)
        self.send(sender, session.answers[call.id.number])


@mutant("RPC-L2")
class SilentOnRepeats(Server):
    """A repeated call is dropped, not answered: if the answer was lost, the client never learns."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is not None and call.id.number not in session.answers:
            super().on_call(call, sender)


@mutant("RPC-S5")
class CurrentBalanceOnRepeats(Server):
    """Remembers that a call was applied and not what was answered: a repetition is told today's balance."""

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is not None and (old := session.answers.get(call.id.number)) is not None:
            self.send(sender, Answer(old.id, self.balances[call.account], old.refused))
        else:
            super().on_call(call, sender)


@mutant("RPC-L2")
class BoundOfAnEarlierLife(Server):
    """A client's new life inherits the bound of its earlier one: its first calls are dropped as settled."""

    def session_of(self, call: Call) -> Session | None:
        session = self.sessions.setdefault(call.id.client, Session())
        session.incarnation = max(session.incarnation, call.id.incarnation)
        return super().session_of(call)


@mutant("RPC-L2")
class OneSessionForAll(Server):
    """The table is keyed by number alone: one client's call is answered with what another's came to."""

    def session_of(self, call: Call) -> Session | None:
        session = super().session_of(call)
        if session is None:
            return None
        first = next(iter(self.sessions.values()))
        self.sessions[call.id.client] = first
        return first


@mutant("RPC-S4")
class BelowZero(Server):
    """Does whatever it is told, and accounts fall below zero: each effect happens once, and some should not have
    happened.
    """

    def decide(self, call: Call) -> Answer:
        return Answer(call.id, self.balances.get(call.account, 0) + call.amount)


@mutant("RPC-S4")
class KeepsTheLastCoin(Server):
    """Refuses what would leave nothing, as if zero were below zero."""

    def decide(self, call: Call) -> Answer:
        before = self.balances.get(call.account, 0)
        if before + call.amount <= 0:
            return Answer(call.id, before, refused=True)
        return super().decide(call)


@mutant("RPC-S4")
class EmptyAccountTakesDepositsOnly(Server):
    """Refuses all but a deposit to an empty account: an amount of zero too, which takes nothing away."""

    def decide(self, call: Call) -> Answer:
        if call.amount <= 0 and not self.balances.get(call.account):
            return Answer(call.id, 0, refused=True)
        return super().decide(call)
