"""Overload control (part D).

After a stall, a server's queue is full of requests whose clients have given up. Serving them makes the new requests
late too, and their retries add more load, so the service stays down although the stall has ended. This is a
metastable failure. The frontend prevents it by limiting retries, and the server by refusing work that cannot finish in
time.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass

from distlab.core import Address, Timer
from labs.lab8_tail.rpc import (
    Attempt,
    AttemptReply,
    FrontendBase,
    Request,
    Response,
    ServerBase,
    Status,
)

# TODO 8D: define your timers, and the state that you keep for each request and attempt


class Frontend(FrontendBase):
    """Passes each request to its server, and retries within a budget."""

    # TODO 8D: declare your fields

    def on_start(self) -> None:
        super().on_start()
        raise NotImplementedError("8D: initialize your fields")

    def on_request(self, request: Request, sender: Address) -> None:
        raise NotImplementedError("8D: remember the deadline, and send the first attempt")

    def attempt_ended(self, attempt: Attempt, status: Status) -> None:
        """Handle the server's reply or the attempt's timeout."""
        raise NotImplementedError("8D: retry, or send the response")

    # TODO 8D: add the handlers of your timers, and any helper methods that you need


class Server(ServerBase):
    """Queues attempts for the database, and sheds those that cannot finish in time."""

    # TODO 8D: declare your fields

    def on_start(self) -> None:
        super().on_start()
        raise NotImplementedError("8D: initialize your fields")

    def on_attempt(self, attempt: Attempt, sender: Address) -> None:
        raise NotImplementedError("8D: queue the attempt, or refuse it")

    def execution_finished(self, attempt: Attempt, succeeded: bool) -> None:
        """Handle the database's result."""
        raise NotImplementedError(
            "8D: reply, and start the next attempt that is still worth executing"
        )

    # TODO 8D: add any helper methods that you need
