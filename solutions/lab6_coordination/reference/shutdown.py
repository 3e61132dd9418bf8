"""The first process of a pod: an orderly start, and a graceful end (part E4; Burns and Oppenheimer, §3 and §4.1).

Theory of operation. The end is planned backwards from SIGKILL. The sidecar needs its time after the app has exited, and
the app needs its time after the last request; what is left of the grace period is for the requests::

    SIGTERM ├── requests finish ──┤ the rest go back ├─ app stops ─┤─ sidecar stops ─┤ exit   SIGKILL
"""

from __future__ import annotations

from distlab.core import MS, Fail, Ok, Ticket, Timer
from labs.lab6_coordination.pod import EXITED, OFF, RUNNING, IsReady, Pod, Serve

# BEGIN SOLUTION 6E4: your timers
MARGIN = 20 * MS
"""Time from the planned exit to SIGKILL."""


class LastCall(Timer, frozen=True):
    """The containers need all that is left of the grace period."""


# END SOLUTION


class Supervisor(Pod):
    """Starts the containers, passes requests to the app, and ends the pod before it is killed."""

    # BEGIN SOLUTION 6E4: declare your state
    is_ending: bool
    # END SOLUTION

    def on_start(self) -> None:
        super().on_start()
        # BEGIN SOLUTION 6E4: assign your state, and begin
        self.is_ending = False
        self.start_sidecar()
        # END SOLUTION

    def on_is_ready(self, question: IsReady, ticket: Ticket) -> None:
        # BEGIN SOLUTION 6E4: answer the load balancer
        self.finish(ticket, Ok(self._is_serving()))
        # END SOLUTION

    def on_serve(self, serve: Serve, ticket: Ticket) -> None:
        # BEGIN SOLUTION 6E4: a request has come
        if self._is_serving():
            self.run(ticket, serve)
        else:
            self.finish(ticket, Fail("not serving"))
        # END SOLUTION

    def task_finished(self, ticket: Ticket) -> None:
        """The app has done a request."""
        # BEGIN SOLUTION 6E4: a request is done
        self.finish(ticket, Ok())
        self._go_on()
        # END SOLUTION

    def terminate(self) -> None:
        """A ``Sigterm`` has come."""
        # BEGIN SOLUTION 6E4: begin to end
        if not self.is_ending:
            self.is_ending = True
            self.set_timer(LastCall(), self._time_for_requests())
            self._go_on()
        # END SOLUTION

    def container_changed(self) -> None:
        """The sidecar has become RUNNING, or a container has EXITED."""
        # BEGIN SOLUTION 6E4: take the next step
        self._go_on()
        # END SOLUTION

    # BEGIN SOLUTION 6E4: your timers' handlers, and your own helpers
    def on_last_call(self, call: LastCall) -> None:
        for ticket in list(self.tasks):
            self.abort(ticket)
            self.finish(ticket, Fail("no time left"))
        self._go_on()

    def _is_serving(self) -> bool:
        return self.app == RUNNING and not self.is_ending

    def _time_for_requests(self) -> int:
        return self.config.grace - self.config.app_stop - self.config.sidecar_stop - MARGIN

    def _go_on(self) -> None:
        if not self.is_ending:
            self.start_app()
        elif self.sidecar == EXITED:
            self.stop("done")
        elif self.app in (OFF, EXITED):
            self.stop_sidecar()
        elif not self.tasks:
            self.stop_app()

    # END SOLUTION
