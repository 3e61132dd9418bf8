"""Helpers that the unit tests of part 0C run together with your layer. You do not need to read this file."""

from __future__ import annotations

from distlab.core import MS, Address, Node
from labs.lab0_rpc.front import Flush, Front
from labs.lab0_rpc.protocol import Call, RequestId, entries_in

CALL = Call(RequestId(Address("c0"), 1, 1), 1, "a", 1)


class TimerResettingFront(Front):
    """A front that resets its timer on every call, and sends a message when the timer fires."""

    def on_call(self, call: Call, sender: Address) -> None:
        self.set_timer(Flush(), 100 * MS)

    def on_flush(self, _: Flush) -> None:
        self.send(Address("s0"), CALL)


class StartupTimerFront(TimerResettingFront):
    """A front that sets its timer at startup, outside any request."""

    def on_start(self) -> None:
        super().on_start()
        self.set_timer(Flush(), 100 * MS)

    def on_call(self, call: Call, sender: Address) -> None:
        pass


def entries_at(node: Node) -> int:
    """Return the number of values in the node's state, as counted by ``entries_in``."""
    return entries_in(Node.state(node))
