"""Mutants that wait too long or too briefly, or that go wrong only after a long outage."""

from __future__ import annotations

from distlab.core import SECOND, Address, Message
from distlab.grade.mutants import Mutants
from labs.lab1_mapreduce import protocol as p
from labs.lab1_mapreduce import shuffle
from labs.lab1_mapreduce.master import AttemptSilent, Master
from labs.lab1_mapreduce.worker import Poll, Worker

mutant = Mutants("B")

# The original function, which mutants replace and call.
due_requests = shuffle.due_requests
Requests = list[tuple[Address, p.Fetch]]


@mutant("MR-L1")
class PollsEverMoreRarely(Worker):
    """An idle worker doubles its wait without a limit, so it is asleep when a late job arrives."""

    rests: int = 0

    def on_idle(self, idle: p.Idle, master: Address) -> None:
        is_answer = idle.request == self.pending_request
        super().on_idle(idle, master)
        if is_answer and self.pending_request is None:
            self.set_timer(Poll(), self.config.poll << self.rests)
            self.rests += 1

    def accept_assignment(self, order: p.RunMap | p.RunReduce) -> None:
        self.rests = 0
        super().accept_assignment(order)


@mutant("MR-L1", replaces="shuffle:due_requests")
def fetches_ever_more_rarely(
    fetching: shuffle.Shuffle, fetches: int, piece: int, retry: int, now: int
) -> Requests:
    """The reducer doubles its retry interval without a limit, so a long outage delays the job long after its end."""
    due = [(s, s.retry_interval) for s in fetching.missing[:fetches] if now >= s.next_request_at]
    requests = due_requests(fetching, fetches, piece, retry, now)
    for source, interval in due:
        source.retry_interval = 2 * interval or retry
        source.next_request_at = now + source.retry_interval
    return requests


@mutant("MR-L1")
class StopsResendingReports(Worker):
    """The worker sends a report at most 200 times, and then waits forever for its acknowledgement."""

    copies: int = 0

    def send(self, to: Address, message: Message) -> None:
        self.copies = self.copies + 1 if isinstance(message, p.MapDone) else 0
        if self.copies <= 200:
            super().send(to, message)


@mutant("MR-C2")
class LeaseByDefault(Master):
    """The master presumes an attempt dead after ten seconds if ``config.lease`` is None."""

    def renew_attempt_lease(self, attempt: p.Attempt) -> None:
        self.set_timer(AttemptSilent(attempt), self.config.lease or 10 * SECOND)


@mutant("MR-L1", part="C", replaces="shuffle:due_requests")
def resending_is_progress(
    fetching: shuffle.Shuffle, fetches: int, piece: int, retry: int, now: int
) -> Requests:
    """Each resent request restarts an input's timeout, so the reducer reports a dead holder late or never."""
    for source in fetching.missing[:fetches]:
        if now >= source.next_request_at:
            source.progress_at = now
    return due_requests(fetching, fetches, piece, retry, now)


@mutant("MR-S5", part="C", replaces="shuffle:due_requests")
def queued_inputs_time_out(
    fetching: shuffle.Shuffle, fetches: int, piece: int, retry: int, now: int
) -> Requests:
    """All timeouts start with the shuffle, so an input that is still waiting for its turn is reported as lost."""
    for source in fetching.missing:
        source.progress_at = now if source.progress_at is None else source.progress_at
    return due_requests(fetching, fetches, piece, retry, now)


@mutant("MR-L1", part="C")
class GoneNamesTheReducer(Worker):
    """After ``Gone``, the reducer reports its own attempt as the lost output, so the map task is not re-executed."""

    def on_gone(self, gone: p.Gone, holder: Address) -> None:
        if self.fetching is not None and shuffle.source_of(self.fetching, gone) is not None:
            self.report(p.OutputLost(self.fetching.order.attempt, self.fetching.order.attempt))
