"""Leases, which let one of the solution's nodes serve successive clients of ``distlab log``, one at a time."""

from __future__ import annotations

from distlab.core import Node, Operation, Timer


class Leased(Node):
    """A mixin that resets a node for each new client. It must precede the solution's class in the list of base
    classes.
    """

    __alarms: dict[Timer, None]
    """The timers that have been set since the current lease started."""

    def on_start(self) -> None:
        self.__alarms = {}
        super().on_start()

    def set_timer(self, timer: Timer, after: int) -> None:
        self.__alarms[timer] = None
        super().set_timer(timer, after)

    def start_lease(self) -> None:
        """Start a new lease by canceling all timers and reinitializing the node as if it had restarted."""
        for timer in self.__alarms:
            self.cancel_timer(timer)
        self.on_start()


def offer_only_own_operations(proxy: type[Leased]) -> None:
    """Keep clients from starting the solution's operations directly, which would bypass the lease."""
    proxy.handlers = {
        kind: handler
        for kind, handler in proxy.handlers.items()
        if kind in proxy.own_handlers or not issubclass(kind, Operation)
    }
