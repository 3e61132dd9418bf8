"""Correct implementations of part 6E1 that the grader must accept."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS
from distlab.grade.mutants import Variants
from grading.lab6_coordination.patterns.variants.common import Moment
from labs.lab6_coordination.candidate import RUNNING, STOPPED, Lease
from labs.lab6_coordination.client import AnyOperation
from labs.lab6_coordination.elector import Elector, Look
from labs.lab6_coordination.protocol import GetData, Result, Stat

variant = Variants("E1")


@variant()
class LooksAtRandomTimes(Elector):
    """Polls the lease at random intervals, so that pods do not act in lockstep."""

    def on_look(self) -> None:
        super().on_look()
        self.set_timer(Look(), self.random.randrange(60, 130) * MS)


@variant()
class StopsWithAMargin(Elector):
    """Stops its app 50 ms earlier than necessary."""

    def _start_leading(self, token: int) -> None:
        self.write_sent_at -= 50 * MS
        super()._start_leading(token)


@variant()
class WaitsALittleLonger(Elector):
    """Waits an extra 80 ms for another pod's lease to expire, as if clocks ran at different rates."""

    def _has_expired(self, lease: Lease) -> bool:
        return not lease.holder or self.monotonic() >= self.lease_seen_at + lease.duration + 80 * MS


@variant()
class ReleasesAtOnce(Elector):
    """Releases the lease as soon as the app has stopped, instead of at its next poll."""

    def app_stopped(self) -> None:
        self.on_look()


@variant()
class RenewsWhileItWindsDown(Elector):
    """Keeps renewing the lease after it resigns, until the app has stopped."""

    def _handle_lease(self, lease: Lease, stat: Stat | None) -> None:
        if self.has_resigned and self.app != STOPPED and lease.holder == self.address:
            self._write(lease, stat)
        else:
            super()._handle_lease(lease, stat)


@variant()
class StepsDownAMomentLater(Elector):
    """Stops the app 20 ms after it resigns."""

    def resign(self) -> None:
        self.set_timer(Moment(), 20 * MS)

    def on_moment(self, moment: Moment) -> None:
        self.stop_app()


@variant()
class TokenIsTheVersion(Elector):
    """Uses the version of the lease's znode, which starts at 0, as the fencing token instead of a zxid."""

    def answered(self, operation: AnyOperation, result: Result) -> None:
        if result.stat is not None and not isinstance(operation, GetData):
            result = replace(result, stat=replace(result.stat, mzxid=result.stat.version))
        super().answered(operation, result)


@variant()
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


@variant()
class SendsSixtyRequestsPerSecond(Elector):
    """Polls at the limit of 60 requests per second. The holder sends two requests in each poll."""

    def on_look(self) -> None:
        super().on_look()
        self.set_timer(Look(), 16_667)

    def _write(self, lease: Lease, stat: Stat | None) -> None:
        super()._write(lease, stat)
        self.set_timer(Look(), 2 * 16_667)


@variant()
class ReleasesLate(Elector):
    """Waits 190 ms after its app has stopped. A read and a write then take the rest of the 250 ms for a release."""

    def resign(self) -> None:
        super().resign()
        if self.app == STOPPED:
            self.app_stopped()

    def app_stopped(self) -> None:
        if self.has_resigned:
            self.set_timer(Look(), 190 * MS)
