"""One end of a TCP connection as its kernel knows it, and the timers with which a kernel notices a silent peer.

Retransmissions and keepalive probes are not sent as messages. A timer only asks whether one would get an answer now.
A kernel answers for a paused process too, so only a cut link or a machine without power stays silent.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from distlab.core.values import SECOND, Address
from distlab.faults.timeouts import RETRANSMIT
from distlab.sim.packets import Dial, Patience, Segment
from distlab.sim.timeline import Timeline

CONNECT_TIMEOUT = 127 * SECOND
DATA_TIMEOUT = 924 * SECOND
"""Linux retransmits for this long, unless ``TCP_USER_TIMEOUT`` is set."""

Arrival = tuple[Segment, Address, bytes, int]
"""A segment with its sender, its encoding, and the ID of its send event."""


@dataclass(slots=True, eq=False)
class End:
    number: int
    owner: Address
    port: int
    is_dialer: bool
    other: End = field(init=False, repr=False)
    is_reached_by_name: bool = False
    dial: Dial | None = None

    is_open: bool = True
    """Whether it still receives."""
    expected: int = 0
    early: dict[int, Arrival] = field(default_factory=dict)
    """The segments that wait for an earlier one."""

    sent: int = 0
    """The number of its segments that have left the process. A crash loses those that still wait in it."""
    last_data: int = -1
    """The number of the last of them that carries data."""
    is_over: bool = False
    """Whether the peer needs no further notice from it."""
    is_broken: bool = False
    """Whether a reset is on its way to it."""
    is_forgotten: bool = False
    """Whether its kernel has dropped it without telling the peer, whose end is then *half open*."""

    patience: Patience = field(default=Patience(0, 0))
    heard_at: int = 0
    stuck_since: int | None = None

    @property
    def is_dialing(self) -> bool:
        return self.is_dialer and not self.expected

    @property
    def is_unacknowledged(self) -> bool:
        return self.is_dialing or self.last_data >= self.other.expected


class Timers:
    """``reset`` ends a connection that the peer no longer knows, and ``expire`` one whose peer does not answer."""

    def __init__(
        self,
        sim: Timeline,
        is_answered: Callable[[End], bool],
        reset: Callable[[End], None],
        expire: Callable[[End], None],
    ) -> None:
        self._sim = sim
        self._is_answered = is_answered
        self._reset = reset
        self._expire = expire

    def retransmit(self, end: End) -> None:
        """Note that a segment from this end does not get through."""
        if end.stuck_since is None:
            end.stuck_since = self._sim.time
            self._sim.after(RETRANSMIT, self._retransmit, end)

    def _retransmit(self, end: End) -> None:
        assert end.stuck_since is not None
        limit = end.patience.timeout or (CONNECT_TIMEOUT if end.is_dialing else DATA_TIMEOUT)
        if not end.is_open or not end.is_unacknowledged or self._gets_answer(end):
            end.stuck_since = None
        elif self._sim.time >= end.stuck_since + limit:
            self._expire(end)
        else:
            self._sim.after(RETRANSMIT, self._retransmit, end)

    def tune(self, end: End, patience: Patience) -> None:
        end.patience = patience
        end.heard_at = self._sim.time
        if patience.idle > 0:
            self._sim.after(patience.idle, self._probe, (end, patience))

    def _probe(self, what: tuple[End, Patience]) -> None:
        end, patience = what
        if not end.is_open or end.is_broken or patience is not end.patience:
            return
        idle = self._sim.time - end.heard_at
        limit = patience.timeout or patience.idle + patience.interval * patience.probes
        if idle < patience.idle:
            wait = patience.idle - idle
        elif end.stuck_since is not None or end.is_dialing:
            wait = patience.idle  # Linux does not probe while it retransmits
        elif idle >= limit and idle > patience.idle:
            self._expire(end)
            return
        elif self._gets_answer(end):
            wait = patience.idle
        else:
            wait = max(patience.interval, RETRANSMIT)
        self._sim.after(wait, self._probe, what)

    def _gets_answer(self, end: End) -> bool:
        """Ask the peer's kernel, which answers with a reset if it has forgotten the connection."""
        if not self._is_answered(end):
            return False
        end.heard_at = self._sim.time
        if end.other.is_forgotten:
            self._reset(end)
        return True
