"""Correct solutions of part 0B whose observable behavior differs from the reference solution's."""

from __future__ import annotations

from zlib import crc32

from msgspec import structs

from distlab.core import MS, Address, Fail, Info, Ok, Ticket, Timer
from distlab.grade.mutants import Variants
from labs.lab0_rpc.client import Client, Life, PendingCall
from labs.lab0_rpc.protocol import Answer, Call, Deadline, Retry
from labs.lab0_rpc.server import Entry, Server, Session

variant = Variants("B")


@variant()
class LivesByTens(Client):
    """A client that numbers its incarnations 10, 20, 30 and so on."""

    def on_start(self) -> None:
        super().on_start()
        self.incarnation *= 10


@variant()
class DrawsItsWaits(Client):
    """A client that uses full jitter: it draws each wait from the whole interval instead of its upper half."""

    def wait_after(self, attempts: int) -> int:
        longest = min(self.config.first_wait << attempts - 1, self.config.longest_wait)
        return 1 * MS + int(self.random.random() * (longest - 1 * MS))


@variant()
class CountsItsLivesTwice(Client):
    """A client that stores its incarnation number in two files."""

    def on_start(self) -> None:
        super().on_start()
        self.disk.append("lives again", Life(self.incarnation))
        self.disk.sync("lives again", "/")


class Over(Timer, frozen=True):
    """Fires when the client should report an outcome."""

    ticket: Ticket
    outcome: Ok | Fail | Info


@variant()
class ReportsLater(Client):
    """A client that reports each outcome 1 ms after it is known."""

    def settle(self, asked: PendingCall, outcome: Ok | Fail | Info) -> None:
        del self.pending_calls[asked.id.number]
        self.cancel_timer(Retry(asked.id.number))
        self.cancel_timer(Deadline(asked.id.number))
        self.set_timer(Over(asked.ticket, outcome), 1 * MS)

    def on_over(self, over: Over) -> None:
        self.finish(over.ticket, over.outcome)


class Told(Timer, frozen=True):
    """Fires when the server should send a reply."""

    to: Address
    answer: Answer


@variant()
class AnswersLater(Server):
    """A server that delays each reply by 3 ms, by which time the call's effect is already on disk."""

    def send(self, to: Address, message: Answer) -> None:  # type: ignore[override]
        self.set_timer(Told(to, message), 3 * MS)

    def on_told(self, told: Told) -> None:
        super().send(told.to, told.answer)


@variant()
class AnswersTwice(Server):
    """A server that sends each reply twice, in case one is lost."""

    def on_call(self, call: Call, sender: Address) -> None:
        super().on_call(call, sender)
        session = self.sessions[call.id.client]
        if call.id.incarnation == session.incarnation and call.id.number in session.answers:
            self.send(sender, session.answers[call.id.number])


@variant()
class SyncsTwice(Server):
    """A server that appends each call to a second file and syncs that file too."""

    def on_call(self, call: Call, sender: Address) -> None:
        self.disk.append("calls", call.id)
        self.disk.sync("calls", "/")
        super().on_call(call, sender)


@variant()
class ReadsItsLedger(Server):
    """A server that rebuilds its state from its log on disk after every hundredth call."""

    def on_call(self, call: Call, sender: Address) -> None:
        super().on_call(call, sender)
        if call.id.number % 100 == 0:
            self.on_start()


@variant()
class SparesTheLastAttempt(Client):
    """A client that gives up instead of retrying if too little time remains for a reply."""

    ends: dict[int, int]
    """Maps each call number to its deadline."""

    def on_start(self) -> None:
        self.ends = {}
        super().on_start()

    def attempt(self, asked: PendingCall) -> None:
        end = self.ends.setdefault(asked.id.number, self.monotonic() + self.config.deadline)
        if end - self.monotonic() < min(150 * MS, self.config.deadline // 2):
            self.settle(asked, Info("no time for another attempt"))
        else:
            super().attempt(asked)

    def settle(self, asked: PendingCall, outcome: Ok | Fail | Info) -> None:
        del self.ends[asked.id.number]
        super().settle(asked, outcome)


@variant()
class SyncsBeforeEachAttempt(Client):
    """A client that syncs each attempt to disk before sending it, which lengthens the observed waits."""

    def attempt(self, asked: PendingCall) -> None:
        self.disk.append("attempts", asked.id)
        self.disk.sync("attempts", "/")
        super().attempt(asked)


class Commit(Timer, frozen=True):
    """Fires when the server should sync its log and send the pending replies."""


@variant()
class SyncsInGroups(Server):
    """A server that uses group commit: it applies calls immediately, syncs 5 ms later, and then replies in reverse
    order.
    """

    owed: dict[Answer, Address]

    def on_start(self) -> None:
        self.owed = {}
        super().on_start()

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is None:
            return
        if call.id.number not in session.answers:
            entry = Entry(call, self.decide(call))
            self.disk.append("ledger", entry)
            self.apply_entry(entry)
        if not self.owed:
            self.set_timer(Commit(), 5 * MS)
        self.owed[session.answers[call.id.number]] = sender

    def on_commit(self, _: Commit) -> None:
        self.disk.sync("ledger", "/")
        while self.owed:
            answer, to = self.owed.popitem()
            self.send(to, answer)


@variant()
class WaitsAsLongAsAllowed(Client):
    """A client whose waits reach ``first_wait`` or ``longest_wait`` plus 20 ms, and that gives up 20 ms after the
    deadline.
    """

    def wait_after(self, attempts: int) -> int:
        limit = self.config.first_wait if attempts == 1 else self.config.longest_wait
        return limit + 20 * MS - max(0, self.random.randint(-5 * MS, 40 * MS))

    def attempt(self, asked: PendingCall) -> None:
        if not asked.attempts:
            self.set_timer(Deadline(asked.id.number), self.config.deadline + 20 * MS)
        super().attempt(asked)


@variant()
class RetriesAsOftenAsAllowed(Client):
    """A client that makes 24 attempts, whose third wait is 1.5 times its first, and that gives up 800 ms before the
    deadline.
    """

    def attempt(self, asked: PendingCall) -> None:
        config, number = self.config, asked.id.number
        duration = config.deadline - 800 * MS if config.deadline > 1000 * MS else config.deadline
        if not asked.attempts:
            self.set_timer(Deadline(number), duration)
        super().attempt(asked)
        # The jitter depends only on the operation, so that all of its waits are in proportion.
        jitter = 0.4 + 0.6 * crc32(repr(asked.id).encode()) / 2**32
        first = 2 * int(jitter * min(config.first_wait, duration // 30) / 2)
        if asked.attempts == 24:
            self.cancel_timer(Retry(number))
        elif asked.attempts <= 3:
            self.set_timer(Retry(number), first if asked.attempts < 3 else first * 3 // 2)
        else:
            self.set_timer(Retry(number), min((duration - 4 * first) // 21, config.longest_wait))


class Resend(Timer, frozen=True):
    """Fires when a call of an earlier incarnation is due to be sent again."""

    call: Call


@variant()
class ResendsAfterARestart(Client):
    """A client that persists its pending calls, and sends them once more under their old IDs after a restart.

    It also counts incarnations from 0, delays first attempts by 10 ms, sends the lowest ``settled`` that its window
    implies, and makes its first retry early if a later call gets a reply.
    """

    def on_start(self) -> None:
        super().on_start()
        self.incarnation -= 1
        for path in [path for path in self.disk.files() if path.startswith("pending-")]:
            for call in self.disk.recover(path, Call):
                # Clients that restart together must not all resend at once.
                self.set_timer(Resend(call), self.wait_after(1))
            self.disk.delete(path)

    def on_resend(self, timer: Resend) -> None:
        self.send(self.config.front, timer.call)

    def attempt(self, asked: PendingCall) -> None:
        number, add = asked.id.number, asked.add
        call = Call(asked.id, max(1, number - self.config.window + 1), add.account, add.amount)
        path = f"pending-{number}"
        if self.disk.exists(path):
            asked.attempts += 1
            self.send(self.config.front, call)
            self.set_timer(Retry(number), self.wait_after(asked.attempts))
        else:
            self.disk.append(path, call)
            self.disk.sync(path, "/")
            self.set_timer(Retry(number), 10 * MS)

    def on_answer(self, answer: Answer) -> None:
        super().on_answer(answer)
        for pending in self.pending_calls.values():
            if pending.id < answer.id and pending.attempts == 1:
                self.attempt(pending)

    def settle(self, asked: PendingCall, outcome: Ok | Fail | Info) -> None:
        self.disk.delete(f"pending-{asked.id.number}")
        self.disk.sync("/")
        super().settle(asked, outcome)


@variant()
class KeepsTheLargestWindow(Server):
    """A server that ignores ``settled`` and keeps the replies to each client's last eight numbers, so it may execute
    or answer a settled call. After a duplicate, it resends all of that client's saved replies.
    """

    def session_of(self, call: Call) -> Session | None:
        return super().session_of(structs.replace(call, settled=call.id.number - 7))

    def on_call(self, call: Call, sender: Address) -> None:
        session = self.session_of(call)
        if session is not None and call.id.number in session.answers:
            for answer in session.answers.values():
                self.send(sender, answer)
        else:
            super().on_call(call, sender)
