"""The control socket's requests that wait for a node, and the limits on them.

A request that has timed out counts until its node finishes it or exits, because until then it occupies memory in
the node or in the channel to it. Each node has its own limits, so a stuck node does not block calls to the others.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from itertools import count
from typing import Any, Final

from distlab.core.values import Info
from distlab.live.supervision.json_requests import BadRequest

MAX_REQUESTS: Final = 10_000
MAX_BYTES: Final = 64 << 20


@dataclass
class PendingRequest:
    node: str
    size: int
    deadline: float
    """The time at which the client gets ``Info``, in seconds of the monotonic clock."""
    reply: Callable[[Any], None] | None
    """Sends the reply. It is None once the client has one."""


class PendingRequests:
    def __init__(self) -> None:
        self._requests: dict[int, PendingRequest] = {}
        self._numbers = count()
        self._counts: Counter[str] = Counter()
        self._sizes: Counter[str] = Counter()
        self.next_check = math.inf
        """The time at which :meth:`expire` must be called."""

    def add(self, request: PendingRequest) -> int:
        """Return the request's number. Raises ``BadRequest`` if its node is at a limit."""
        node = request.node
        if self._counts[node] >= MAX_REQUESTS or self._sizes[node] + request.size > MAX_BYTES:
            raise BadRequest(
                f"{node or 'The cluster'} is at its limit, with {self._counts[node]:,} unfinished requests of "
                f"{self._sizes[node]:,} bytes. Wait for their replies, or kill the node if it is stuck."
            )
        self._counts[node] += 1
        self._sizes[node] += request.size
        self.next_check = min(self.next_check, request.deadline)
        number = next(self._numbers)
        self._requests[number] = request
        return number

    def finish(self, number: int, result: object) -> None:
        request = self._requests.pop(number)
        self._counts[request.node] -= 1
        self._sizes[request.node] -= request.size
        if request.reply is not None:
            request.reply(result)

    def expire(self, now: float, reason: str) -> None:
        """Reply ``Info`` to each request whose deadline has passed."""
        earliest = math.inf
        for request in self._requests.values():
            if request.reply is None:
                continue
            if request.deadline <= now:
                request.reply(Info(reason))
                request.reply = None
            else:
                earliest = min(earliest, request.deadline)
        self.next_check = max(earliest, now + 0.02)  # deadlines that are close share one scan
