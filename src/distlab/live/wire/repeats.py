"""Holds back a datagram while an equal one still waits in the receiver's queue.

Programs retry at a fixed rate, so a receiver that falls behind gets more work, and falls further behind. To learn how
far a receiver has come, the sender sometimes adds a *mark*, which the receiver echoes when it reaches it. Until then,
each distinct datagram is sent only once. A small repeat follows after the echo, and a large one is dropped. Both are
faults that the network may cause anyway, so programs need no change.

This module does no I/O, and reads no clock.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Final

from distlab.core.values import MS, SECOND
from distlab.live.wire.envelope import APART

_PROMPT: Final = 20 * MS
_PER_MARK: Final = 8
"""A receiver whose last echo took at most ``_PROMPT`` gets a mark only after that time and this many datagrams."""
_MARK_AGAIN: Final = SECOND // 2
"""Marks and echoes can be lost."""
_MAX_DISTINCT: Final = 4096


class Repeats:
    """The datagrams to one incarnation of a peer. Those of a class in ``heartbeats`` all count as equal."""

    def __init__(
        self,
        heartbeats: Collection[bytes],
        send: Callable[[bytes, bytes, int], None],
        send_mark: Callable[[int], None],
    ) -> None:
        self._heartbeats = heartbeats
        self._send = send
        self._send_mark = send_mark
        self._queued: set[int] = set()
        """The hashes of the datagrams since the one before the mark. It is empty unless an echo is due."""
        self._held: dict[int, tuple[bytes, bytes, int]] = {}
        self._mark = self._marked_at = self._mark_again_at = self._unmarked = 0
        self._is_slow = False

    def send(self, blob: bytes, name: bytes, cause: int, now: int) -> None:
        if self._queued:
            self._send_once(blob, name, cause)
            if now >= self._mark_again_at:
                self._ask_for_echo(now)
            return
        self._send(blob, name, cause)
        self._unmarked += 1
        is_due = self._unmarked >= _PER_MARK and now - self._marked_at > _PROMPT
        if is_due or self._is_slow or len(blob) >= APART:
            self._queued.add(self._key(blob, name))
            self._mark += 1
            self._marked_at, self._unmarked = now, 0
            self._ask_for_echo(now)

    def echoed(self, mark: int, now: int) -> None:
        if mark == self._mark and self._queued:
            self._is_slow = now - self._marked_at > _PROMPT
            held, self._held, self._queued = self._held, {}, set()
            for datagram in held.values():
                self.send(*datagram, now)

    def _send_once(self, blob: bytes, name: bytes, cause: int) -> None:
        key = self._key(blob, name)
        if key not in self._queued:
            if len(self._queued) < _MAX_DISTINCT:
                self._queued.add(key)
            # An older report must not follow this one. Each of those that are dropped has a copy in the queue.
            self._held = {other: held for other, held in self._held.items() if held[1] != name}
            self._send(blob, name, cause)
        elif len(blob) < APART:
            self._held.pop(key, None)  # so that they leave in the order of their last copies
            self._held[key] = blob, name, cause

    def _ask_for_echo(self, now: int) -> None:
        self._mark_again_at = now + _MARK_AGAIN
        self._send_mark(self._mark)

    def _key(self, blob: bytes, name: bytes) -> int:
        return hash(name if name in self._heartbeats else (name, blob))
