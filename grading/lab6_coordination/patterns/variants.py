"""Correct implementations of the patterns that behave differently from the reference. The grader must accept them."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS, Address, Fail, Message, Ok, Ticket, Timer
from distlab.grade.mutants import Variants
from labs.lab6_coordination.candidate import RUNNING, STOPPED, Lease
from labs.lab6_coordination.client import AnyOperation
from labs.lab6_coordination.elector import Elector, Look
from labs.lab6_coordination.gather import Deadline, Hedge, Root
from labs.lab6_coordination.items import Applied, Done, Leased, Put, Take
from labs.lab6_coordination.pod import OFF, Serve
from labs.lab6_coordination.protocol import GetData, Result, Stat
from labs.lab6_coordination.shards import Query, Scores, Search
from labs.lab6_coordination.shutdown import Supervisor
from labs.lab6_coordination.work_queue import Again, Queue, RunOut, Worker

electing, queueing, gathering, ending = (Variants(f"E{n}") for n in (1, 2, 3, 4))


class Moment(Timer, frozen=True):
    """A timer that fires when a delayed action is due."""

    number: int = 0


@electing()
class LooksAtRandomTimes(Elector):
    """Polls the lease at random intervals, so that pods do not act in lockstep."""

    def on_look(self) -> None:
        super().on_look()
        self.set_timer(Look(), self.random.randrange(60, 130) * MS)


@electing()
class StopsWithAMargin(Elector):
    """Stops its app 50 ms earlier than necessary."""

    def _start_leading(self, token: int) -> None:
        self.write_sent_at -= 50 * MS
        super()._start_leading(token)


@electing()
class WaitsALittleLonger(Elector):
    """Waits an extra 80 ms for another pod's lease to expire, as if clocks ran at different rates."""

    def _has_expired(self, lease: Lease) -> bool:
        return not lease.holder or self.monotonic() >= self.lease_seen_at + lease.duration + 80 * MS


@electing()
class ReleasesAtOnce(Elector):
    """Releases the lease as soon as the app has stopped, instead of at its next poll."""

    def app_stopped(self) -> None:
        self.on_look()


@electing()
class RenewsWhileItWindsDown(Elector):
    """Keeps renewing the lease after it resigns, until the app has stopped."""

    def _handle_lease(self, lease: Lease, stat: Stat | None) -> None:
        if self.has_resigned and self.app != STOPPED and lease.holder == self.address:
            self._write(lease, stat)
        else:
            super()._handle_lease(lease, stat)


@electing()
class StepsDownAMomentLater(Elector):
    """Stops the app 20 ms after it resigns."""

    def resign(self) -> None:
        self.set_timer(Moment(), 20 * MS)

    def on_moment(self, moment: Moment) -> None:
        self.stop_app()


@electing()
class TokenIsTheVersion(Elector):
    """Uses the version of the lease's znode, which starts at 0, as the fencing token instead of a zxid."""

    def answered(self, operation: AnyOperation, result: Result) -> None:
        if result.stat is not None and not isinstance(operation, GetData):
            result = replace(result, stat=replace(result.stat, mzxid=result.stat.version))
        super().answered(operation, result)


@electing()
class RenewsWithoutReading(Elector):
    """Renews the lease with the version from its own last write, and reads the lease only if that fails."""

    written: Stat | None

    def answered(self, operation: AnyOperation, result: Result) -> None:
        self.written = None if isinstance(operation, GetData) else result.stat
        super().answered(operation, result)

    def _ask(self, operation: AnyOperation) -> None:
        if isinstance(operation, GetData) and self.app == RUNNING and self.written is not None:
            self._write(Lease(self.address, self.config.lease), self.written)
        else:
            super()._ask(operation)


@queueing()
class NewestFirst(Queue):
    """Hands out the item that became ready most recently."""

    def on_take(self, take: Take, worker: Address) -> None:
        self.ready.reverse()
        super().on_take(take, worker)
        self.ready.reverse()


@queueing()
class LeasesAMomentLater(Queue):
    """Sends ``Leased`` 15 ms after it grants the lease."""

    held: list[tuple[Address, Message]]

    def send(self, to: Address, message: Message) -> None:
        if not isinstance(message, Leased):
            super().send(to, message)
            return
        self.held = [*getattr(self, "held", ()), (to, message)]
        self.set_timer(Moment(self.random.getrandbits(40)), 15 * MS)

    def on_moment(self, moment: Moment) -> None:
        super().send(*self.held.pop(0))


@queueing()
class LeasesWithAMargin(Queue):
    """Waits 40 ms longer than the lease duration before it hands an item out again."""

    def _lease(self, item: str, attempt: int, worker: Address) -> None:
        super()._lease(item, attempt, worker)
        self.set_timer(RunOut(item), self.config.lease + 40 * MS)


@queueing()
class KeepsDoneInMemory(Queue):
    """Does not persist ``Done``. After a crash, the item is processed again, and the sink ignores the duplicate."""

    def on_done(self, done: Done, worker: Address) -> None:
        self.attempts[done.item] = None


@queueing()
class RemembersIdleWorkers(Queue):
    """Remembers a ``Take`` that arrives while no item is ready, and replies to it when an item arrives."""

    idle: Address | None
    woken: dict[Address, int]

    def on_start(self) -> None:
        self.idle, self.woken = None, {}
        super().on_start()

    def on_take(self, take: Take, worker: Address) -> None:
        if worker in self.woken and self.monotonic() < self.woken[worker] + 10 * MS:
            return  # This Take has crossed the Leased, so the worker is no longer idle.
        self.idle = None if self.ready else worker
        super().on_take(take, worker)

    def on_put(self, put: Put, producer: Address) -> None:
        super().on_put(put, producer)
        if self.ready and (worker := self.idle):
            self.on_take(Take(), worker)
            self.woken[worker] = self.monotonic()


@queueing()
class SaysDoneTwice(Worker):
    """Sends ``Done`` twice, in case one copy is lost."""

    def on_applied(self, applied: Applied, sink: Address) -> None:
        super().on_applied(applied, sink)
        self.send(self.config.queue, Done(applied.key))


@queueing()
class DropsItsItemForANewOne(Worker):
    """Drops an item whose effect is unacknowledged when a new item arrives. The dropped item's lease then expires."""

    def on_leased(self, leased: Leased, queue: Address) -> None:
        if self.effect is not None:
            self.item, self.effect = None, None
        super().on_leased(leased, queue)


@queueing()
class KeysOfItsOwn(Worker):
    """Uses an idempotency key that differs from the item's name but is the same in every attempt."""

    def _key(self, item: str, output: str) -> str:
        return item.encode().hex()


@gathering()
class BeginsAtTheLastLeaf(Root):
    """Queries the replicas in reverse order."""

    def _leaf(self, shard: int, turn: int) -> Address:
        return super()._leaf(shard, -1 - turn)


@gathering()
class AnswersBeforeTheDeadline(Root):
    """Finishes a search 20 ms before its deadline, to leave time for delivering the result."""

    def on_search(self, search: Search, ticket: Ticket) -> None:
        super().on_search(Search(search.term, search.within - 20 * MS, search.limit), ticket)


@gathering()
class AnswersAMomentLater(Root):
    """Merges the scores immediately, but returns the result 20 ms later."""

    merged: dict[int, Ok]

    def _finish_search(self, number: int) -> None:
        known = self.searches.pop(number)
        self.merged = {**getattr(self, "merged", {}), known.ticket: Ok(self._merged(known))}
        self.set_timer(Moment(known.ticket), 20 * MS)

    def on_moment(self, moment: Moment) -> None:
        self.finish(Ticket(moment.number), self.merged.pop(moment.number))


@gathering()
class HedgesAMomentLater(Root):
    """Sends each round of hedged queries 20 ms later than ``config.hedge`` requires."""

    def on_hedge(self, hedge: Hedge) -> None:
        super().on_hedge(hedge)
        if hedge.id in self.searches:
            self.set_timer(Hedge(hedge.id, hedge.round + 1), self.config.hedge + 20 * MS)


@gathering()
class IdsFromItsDisk(Root):
    """Derives search IDs from the length of a file, which it extends and syncs before it sends a query."""

    def _new_id(self) -> int:
        self.disk.append("ids", b".")
        self.disk.sync("ids", "/")
        return self.disk.size("ids")


@gathering()
class CancelsItsDeadlines(Root):
    """Cancels the deadline timer of a finished search."""

    def _finish_search(self, number: int) -> None:
        self.cancel_timer(Deadline(number))
        super()._finish_search(number)


@gathering()
class HedgesAheadOfTime(Root):
    """Sends each hedged query 20 ms before the corresponding multiple of ``config.hedge``."""

    def on_hedge(self, hedge: Hedge) -> None:
        super().on_hedge(hedge)
        if hedge.round == 0:
            self.set_timer(Hedge(hedge.id, 1), max(0, self.config.hedge - 20 * MS))


@gathering()
class AnIdForEachQuery(Root):
    """Gives each query its own ID, whose upper bits identify the search."""

    def send(self, to: Address, message) -> None:
        super().send(to, Query(message.id << 12 | self.random.getrandbits(12), message.term))

    def on_scores(self, scores: Scores, leaf: Address) -> None:
        super().on_scores(Scores(scores.id >> 12, scores.scores), leaf)


@ending()
class HandsBackWhatIsHopeless(Supervisor):
    """Aborts the requests that cannot finish in time as soon as the signal arrives."""

    ends: dict[Ticket, int]

    def run(self, ticket: Ticket, serve: Serve) -> None:
        self.ends = {**getattr(self, "ends", {}), ticket: self.monotonic() + serve.takes}
        super().run(ticket, serve)

    def terminate(self) -> None:
        for ticket in list(self.tasks):
            if self.ends[ticket] > self.monotonic() + self._drain_timeout():
                self.abort(ticket)
                self.finish(ticket, Fail())
        super().terminate()


@ending()
class KeepsAWideMargin(Supervisor):
    """Plans to exit 80 ms before SIGKILL."""

    def _drain_timeout(self) -> int:
        return super()._drain_timeout() - 60 * MS


@ending()
class KeepsNoMargin(Supervisor):
    """Plans to exit a millisecond before SIGKILL."""

    def _drain_timeout(self) -> int:
        return super()._drain_timeout() + 19 * MS


@ending(replaces="shutdown:Supervisor")
class TakesEachStepLater(KeepsAWideMargin):
    """Delays each step of its startup and shutdown by 20 ms."""

    is_due: bool

    def _advance(self) -> None:
        if not getattr(self, "is_due", False):
            self.is_due = True
            self.set_timer(Moment(), 20 * MS)

    def on_moment(self, moment: Moment) -> None:
        self.is_due = False
        super()._advance()


@ending()
class LetsTheSidecarStart(Supervisor):
    """Waits until the sidecar is running before it stops the sidecar."""

    def stop_sidecar(self) -> None:
        if self.sidecar == RUNNING:
            super().stop_sidecar()


@ending()
class ExitsAtOnceWithoutAnApp(Supervisor):
    """Exits without waiting for the sidecar if the app never ran, because there is no log to ship."""

    def terminate(self) -> None:
        if self.app == OFF:
            self.stop("nothing has begun")
        super().terminate()


@ending()
class ServesAMomentLonger(Supervisor):
    """Stays ready and starts new requests for 20 ms after the first signal."""

    is_signalled: bool

    def terminate(self) -> None:
        if not getattr(self, "is_signalled", False):
            self.is_signalled = True
            self.set_timer(Moment(), 20 * MS)

    def on_moment(self, moment: Moment) -> None:
        super().terminate()

    def _drain_timeout(self) -> int:
        return max(0, super()._drain_timeout() - 20 * MS)


@ending()
class AnswersWhileTheAppStops(Supervisor):
    """Replies Ok 20 ms after a request completes, while it stops the app. It exits only after its last reply."""

    done: list[Ticket]

    def task_finished(self, ticket: Ticket) -> None:
        self.done = [*getattr(self, "done", ()), ticket]
        self.set_timer(Moment(ticket), 20 * MS)
        self._advance()

    def on_moment(self, moment: Moment) -> None:
        self.done.remove(Ticket(moment.number))
        self.finish(Ticket(moment.number), Ok())
        self._advance()

    def stop_sidecar(self) -> None:
        if not getattr(self, "done", ()):
            super().stop_sidecar()


@electing()
class SendsSixtyRequestsPerSecond(Elector):
    """Polls at the limit of 60 requests per second. The holder sends two requests in each poll."""

    def on_look(self) -> None:
        super().on_look()
        self.set_timer(Look(), 16_667)

    def _write(self, lease: Lease, stat: Stat | None) -> None:
        super()._write(lease, stat)
        self.set_timer(Look(), 2 * 16_667)


@electing()
class ReleasesLate(Elector):
    """Waits 190 ms after its app has stopped. A read and a write then take the rest of the 250 ms for a release."""

    def resign(self) -> None:
        super().resign()
        if self.app == STOPPED:
            self.app_stopped()

    def app_stopped(self) -> None:
        if self.has_resigned:
            self.set_timer(Look(), 190 * MS)


@queueing()
class LeasesAsBrieflyAsAllowed(Queue):
    """Hands an item out again after ``config.lease`` minus 20 ms."""

    def set_timer(self, timer, after):
        super().set_timer(timer, after - 20 * MS if after == self.config.lease else after)


@queueing()
class PollsRarely(Worker):
    """Sends ``Take`` every 145 ms. With two messages and a sync, it is idle for up to 149 of the allowed 150 ms."""

    def on_again(self) -> None:
        super().on_again()
        if self.item is None:
            self.set_timer(Again(), 145 * MS)
