"""Mutants of part 0B, the client's half: names that change, outcomes that are not true, retries that do harm."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, SECOND, Fail, Info, Ok, Ticket
from distlab.grade.mutants import Mutants
from labs.lab0_rpc.client import Asked, Client, Life
from labs.lab0_rpc.protocol import Add, Answer, Call, Deadline, RequestId, Retry

mutant = Mutants("B")


@mutant(
    "RPC-S3",
    source="Stripe's and AWS's advice on idempotency keys: the key is of the operation, not of the request",
)
class FreshIdPerAttempt(Client):
    """Each attempt gets an id of its own, so the server cannot see that it is the same wish."""

    def attempt(self, asked: Asked) -> None:
        if asked.attempts:
            self.last_number += 1
            del self.asked[asked.id.number]
            self.cancel_timer(Deadline(asked.id.number))
            asked.id = RequestId(self.address, self.incarnation, self.last_number)
            self.asked[asked.id.number] = asked
            self.set_timer(Deadline(asked.id.number), self.config.deadline)
        super().attempt(asked)


@mutant("RPC-S4", source="Jepsen: an operation that timed out is indeterminate (:info)")
class UnknownIsFailed(Client):
    """A time-out is reported as a failure; whoever asked will ask again, and pay twice."""

    def settle(self, asked: Asked, outcome: Ok | Fail | Info) -> None:
        super().settle(asked, Fail("timed out") if isinstance(outcome, Info) else outcome)


@mutant("RPC-S4")
class UnknownIsDone(Client):
    """A time-out is reported as done: it was sent, after all."""

    def settle(self, asked: Asked, outcome: Ok | Fail | Info) -> None:
        super().settle(asked, Ok(0) if isinstance(outcome, Info) else outcome)


@mutant("RPC-S4")
class RefusedIsUnknown(Client):
    """Everything that is not a success is Info: never wrong, and of no use."""

    def settle(self, asked: Asked, outcome: Ok | Fail | Info) -> None:
        super().settle(asked, Info("no") if isinstance(outcome, Fail) else outcome)


@mutant("RPC-S4")
class RefusedIsDone(Client):
    """An answer came, so it is Ok; what the answer says is not read."""

    def settle(self, asked: Asked, outcome: Ok | Fail | Info) -> None:
        super().settle(asked, Ok(0) if isinstance(outcome, Fail) else outcome)


@mutant(
    "RPC-S3",
    source="Kafka KIP-98: a producer id must not be used again after a restart without a new epoch",
)
class IdUsedAfterRestart(Client):
    """A restarted client counts from 1 again under the same name: the server takes its new calls for old ones."""

    def on_start(self) -> None:
        super().on_start()
        self.incarnation = 1


@mutant("RPC-S3")
class LifeNotSynced(Client):
    """The life's number is written and not synced; a crash takes it back, and the next life has it again."""

    def on_start(self) -> None:
        self.last_number = 0
        self.asked = {}
        self.incarnation = len(self.disk.recover("lives", Life)) + 1
        self.disk.append("lives", Life(self.incarnation))


@mutant("RPC-S3", source="T. Pillai et al., 'All file systems are not created equal', OSDI 2014")
class LifeWithoutAName(Client):
    """The file of lives is synced and its name is not: after a power failure it never existed."""

    def on_start(self) -> None:
        self.last_number = 0
        self.asked = {}
        self.incarnation = len(self.disk.recover("lives", Life)) + 1
        self.disk.append("lives", Life(self.incarnation))
        self.disk.sync("lives")


@mutant("RPC-L2")
class SettledTooFar(Client):
    """Says that all but the newest call is settled: the server drops what is still asked for."""

    def settled(self) -> int:
        return self.last_number


@mutant("RPC-L2")
class UnknownNeverSettles(Client):
    """What ended as unknown is never settled: the window fills up with it, and the rest is turned away."""

    lowest_unknown: int

    def on_start(self) -> None:
        self.lowest_unknown = 0
        super().on_start()

    def settled(self) -> int:
        return self.lowest_unknown or super().settled()

    def settle(self, asked: Asked, outcome: Ok | Fail | Info) -> None:
        super().settle(asked, outcome)
        if isinstance(outcome, Info):
            self.lowest_unknown = self.lowest_unknown or asked.id.number


@mutant("RPC-L2", kind="cost")
class WindowOfOne(Client):
    """Turns everything away while anything is under way."""

    def on_add(self, add: Add, ticket: Ticket) -> None:
        if self.asked:
            self.finish(ticket, Fail("busy"))
        else:
            super().on_add(add, ticket)


@mutant("RPC-C1", source="TCP's window is one of numbers, not a count of what is unacknowledged")
class WindowByCount(Client):
    """Counts what is under way. While one call is stuck, any number of later ones are used and answered, and the server
    must remember them all.
    """

    def on_add(self, add: Add, ticket: Ticket) -> None:
        if len(self.asked) >= self.config.window:
            self.finish(ticket, Fail("too much under way"))
            return
        self.last_number += 1
        number = self.last_number
        self.asked[number] = Asked(add, ticket, RequestId(self.address, self.incarnation, number))
        self.set_timer(Deadline(number), self.config.deadline)
        self.attempt(self.asked[number])


@mutant("RPC-C1")
class OneOverTheWindow(Client):
    """Uses number n while n - window is still asked for: a server with room for a window has forgotten one of the
    two.
    """

    def on_add(self, add: Add, ticket: Ticket) -> None:
        config = self.config
        self.config = structs.replace(config, window=config.window + 1)
        super().on_add(add, ticket)
        self.config = config


@mutant("RPC-L2", source="D. Mills, RFC 5905: clocks are stepped when they are far off")
class LifeByTheClock(Client):
    """A life's number is the time at which it began: when the clock has been set back, the server takes the new life
    for an earlier one.
    """

    def on_start(self) -> None:
        self.last_number = 0
        self.asked = {}
        self.incarnation = self.now()


@mutant("RPC-L2")
class RandomLife(Client):
    """Each life draws its number: another, but not a greater one, so that the server takes it for an earlier life."""

    def on_start(self) -> None:
        super().on_start()
        self.incarnation = self.random.getrandbits(31)


@mutant("RPC-C2")
class HardlyAnyJitter(Client):
    """Two per cent of jitter: it was asked for, and it does not help."""

    def wait_after(self, attempts: int) -> int:
        wait = min(self.config.first_wait << attempts - 1, self.config.longest_wait)
        return int(wait * (0.98 + 0.02 * self.random.random()))


@mutant("RPC-C2", source="AWS Builders' Library, 'Timeouts, retries and backoff with jitter'")
class NoBackoff(Client):
    """Tries again at the same short intervals, for as long as it takes: a server in trouble stays there."""

    def wait_after(self, attempts: int) -> int:
        return super().wait_after(1)


@mutant("RPC-C2")
class SteadyWait(Client):
    """The wait is drawn, but does not grow: a server that is slow because it has too much to do is asked as often as
    before.
    """

    def wait_after(self, attempts: int) -> int:
        return 100 * MS + int(self.random.random() * 100 * MS)


@mutant("RPC-C2", code="m8", source="M. Brooker, 'Exponential backoff and jitter', 2015")
class NoJitter(Client):
    """Waits grow, but are the same for everybody: clients that failed together come back together."""

    def wait_after(self, attempts: int) -> int:
        return int(min(self.config.first_wait << attempts - 1, self.config.longest_wait))


@mutant("RPC-L2")
class EndlessBackoff(Client):
    """Waits grow without limit: the network heals, and the client sleeps on until its deadline."""

    def wait_after(self, attempts: int) -> int:
        return super().wait_after(attempts) << 3 * attempts


@mutant("RPC-L2")
class NoRetry(Client):
    """Sends once, and waits for an answer until time is up."""

    def on_retry(self, retry: Retry) -> None:
        """Somebody else will see to it."""


@mutant("RPC-C2")
class RetriesForEver(Client):
    """Reports Info, and goes on trying: what nobody waits for any more happens in the end."""

    given_up: dict[int, Asked]

    def on_start(self) -> None:
        self.given_up = {}
        super().on_start()

    def on_retry(self, retry: Retry) -> None:
        self.attempt(self.asked.get(retry.number) or self.given_up[retry.number])

    def settle(self, asked: Asked, outcome: Ok | Fail | Info) -> None:
        super().settle(asked, outcome)
        if isinstance(outcome, Info):
            self.given_up[asked.id.number] = asked
            self.set_timer(Retry(asked.id.number), self.wait_after(asked.attempts))


@mutant("RPC-C2", source="go-back-N against selective repeat")
class AllAgain(Client):
    """When one call is due, all that is under way is sent again: the square of what is needed."""

    def on_retry(self, retry: Retry) -> None:
        super().on_retry(retry)
        for asked in self.asked.values():
            if asked.id.number != retry.number:
                add = asked.add
                call = Call(asked.id, self.settled(), add.account, add.amount)
                self.send(self.config.front, call)


@mutant("RPC-L2", source="gRPC: a deadline is of the call, a time-out of the attempt")
class DeadlineMoves(Client):
    """Each attempt starts the deadline anew: while the network is down the operation never ends."""

    def attempt(self, asked: Asked) -> None:
        super().attempt(asked)
        self.set_timer(Deadline(asked.id.number), self.config.deadline)


@mutant("RPC-L2")
class GivesUpEarly(Client):
    """Three attempts, then no more, however much time is left."""

    def on_retry(self, retry: Retry) -> None:
        asked = self.asked[retry.number]
        if asked.attempts == 3:
            self.settle(asked, Info("three times is enough"))
        else:
            super().on_retry(retry)


@mutant("RPC-S4")
class NumberWithoutLife(Client):
    """An answer to an earlier life's call of the same number is taken for an answer to this one's."""

    def on_answer(self, answer: Answer) -> None:
        ours = RequestId(self.address, self.incarnation, answer.id.number)
        super().on_answer(Answer(ours, answer.balance, answer.refused))


@mutant("RPC-L2")
class JitterOnTop(Client):
    """Jitter is added to a wait, not taken off it: waits are longer than the config allows."""

    def wait_after(self, attempts: int) -> int:
        wait = self.config.first_wait << attempts - 1
        return min(int(wait * (1 + self.random.random() / 2)), self.config.longest_wait)


@mutant("RPC-L2")
class NoLongestWait(Client):
    """Waits go on doubling beyond the longest one."""

    def wait_after(self, attempts: int) -> int:
        return int((self.config.first_wait << attempts - 1) * (1 + self.random.random()) / 2)


@mutant("RPC-L2")
class AlwaysTwoSeconds(Client):
    """The deadline is the usual one, whatever the config says."""

    def on_add(self, add: Add, ticket: Ticket) -> None:
        self.config = structs.replace(self.config, deadline=2 * SECOND)
        super().on_add(add, ticket)


@mutant("RPC-L2")
class AlwaysTheUsualWaits(Client):
    """Waits are those of the usual config, whatever its own says."""

    def wait_after(self, attempts: int) -> int:
        self.config = structs.replace(self.config, first_wait=50 * MS, longest_wait=800 * MS)
        return super().wait_after(attempts)
