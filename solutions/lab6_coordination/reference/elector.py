"""Leader election as a sidecar, with a lease (part E1; Burns and Oppenheimer, §5.1; Kubernetes' ``leaderelection``).

Theory of operation. A lease is a promise about time that needs no common clock. Its write happens at some moment
between the holder's question and anybody's sight of it. So the holder counts from the question, and all others from
their first sight: the holder's count ends first.

::

    holder   asks ├────────── duration ──────────┤ the app has stopped
    log            written
    rival              sees ├────────── duration ──────────┤ may write

Every write is a compare-and-set on the version that was read. The timer that stops the app waits for no answer.
"""

from __future__ import annotations

from distlab.core import Timer
from labs.lab6_coordination.candidate import (
    LEASE,
    STOPPED,
    Candidate,
    Lease,
    from_data,
    to_data,
)
from labs.lab6_coordination.client import Question
from labs.lab6_coordination.protocol import NO_NODE, Create, GetData, Result, SetData, Stat


# BEGIN SOLUTION 6E1: your timers
class Look(Timer, frozen=True):
    """The lease is to be read again."""


class RenewDeadline(Timer, frozen=True):
    """The app has just time enough to stop before the lease runs out."""


# END SOLUTION


class Elector(Candidate):
    """Runs the app while, and only while, this pod holds the lease."""

    # BEGIN SOLUTION 6E1: declare your state
    is_asking: bool
    asked_at: int
    """Monotonic time of the last question that writes."""
    seen: int
    """Zxid of the lease that was read last."""
    seen_at: int
    """Monotonic time at which that lease was read first."""
    # END SOLUTION

    def on_start(self) -> None:
        super().on_start()
        # BEGIN SOLUTION 6E1: assign your state, and begin
        self.is_asking, self.asked_at, self.seen, self.seen_at = False, 0, 0, 0
        self.on_look()
        # END SOLUTION

    def answered(self, operation: Question, result: Result) -> None:
        """The result of a request; its error may be CONNECTION_LOSS or SESSION_EXPIRED."""
        # BEGIN SOLUTION 6E1: handle a result
        self.is_asking = False
        if isinstance(operation, GetData):
            if result.error in ("", NO_NODE):
                self._consider(from_data(result.data), result.stat)
        elif result.stat is not None and not self.has_resigned:
            self._lead(result.stat.mzxid)
        # END SOLUTION

    def resign(self) -> None:
        """``self.has_resigned`` has just become true."""
        # BEGIN SOLUTION 6E1: step down
        self.stop_app()
        # END SOLUTION

    # BEGIN SOLUTION 6E1: your timers' handlers, and your own helpers
    def on_look(self) -> None:
        self.set_timer(Look(), self.config.retry)
        if not self.is_asking:
            self._ask(GetData(LEASE))

    def on_renew_deadline(self, deadline: RenewDeadline) -> None:
        self.stop_app()

    def _consider(self, lease: Lease, stat: Stat | None) -> None:
        if stat is not None and stat.mzxid != self.seen:
            self.seen, self.seen_at = stat.mzxid, self.monotonic()
        is_mine = lease.holder == self.address
        if self.has_resigned:
            if is_mine and self.app == STOPPED:
                self._write(Lease(), stat)
        elif is_mine or self._has_run_out(lease):
            self._write(Lease(self.address, self.config.lease, self.now()), stat)

    def _has_run_out(self, lease: Lease) -> bool:
        return self.monotonic() >= self.seen_at + lease.duration

    def _write(self, lease: Lease, stat: Stat | None) -> None:
        self.asked_at, data = self.monotonic(), to_data(lease)
        self._ask(Create(LEASE, data) if stat is None else SetData(LEASE, data, stat.version))

    def _lead(self, token: int) -> None:
        left = self.asked_at + self.config.lease - self.config.wind_down - self.monotonic()
        if left > 0:
            self.set_timer(RenewDeadline(), left)
            self.start_app(token)

    def _ask(self, operation: Question) -> None:
        self.is_asking = True
        self.ask(operation)

    # END SOLUTION
