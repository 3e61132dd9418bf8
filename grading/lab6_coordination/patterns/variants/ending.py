"""Correct implementations of part 6E4 that the grader must accept."""

from __future__ import annotations

from distlab.core import MS, Fail, Ok, Ticket
from distlab.grade.mutants import Variants
from grading.lab6_coordination.patterns.variants.common import Moment
from labs.lab6_coordination.candidate import RUNNING
from labs.lab6_coordination.pod import OFF, Serve
from labs.lab6_coordination.shutdown import Supervisor

variant = Variants("E4")


@variant()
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


@variant()
class KeepsAWideMargin(Supervisor):
    """Plans to exit 80 ms before SIGKILL."""

    def _drain_timeout(self) -> int:
        return super()._drain_timeout() - 60 * MS


@variant()
class KeepsNoMargin(Supervisor):
    """Plans to exit a millisecond before SIGKILL."""

    def _drain_timeout(self) -> int:
        return super()._drain_timeout() + 19 * MS


@variant(replaces="shutdown:Supervisor")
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


@variant()
class LetsTheSidecarStart(Supervisor):
    """Waits until the sidecar is running before it stops the sidecar."""

    def stop_sidecar(self) -> None:
        if self.sidecar == RUNNING:
            super().stop_sidecar()


@variant()
class ExitsAtOnceWithoutAnApp(Supervisor):
    """Exits without waiting for the sidecar if the app never ran, because there is no log to ship."""

    def terminate(self) -> None:
        if self.app == OFF:
            self.stop("nothing has begun")
        super().terminate()


@variant()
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


@variant()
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
