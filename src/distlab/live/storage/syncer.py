"""A node's sync thread, which uses group commit so that the event loop need not wait for the disk.

The syncs from one loop iteration form a group, as do all syncs requested while a group is being synced. A group
needs one fsync per file. Syncs complete in request order. A pipe wakes the node's loop, which then calls
:meth:`Syncer.completed`.

This is a node's only thread besides the event loop and ZeroMQ's threads.
"""

from __future__ import annotations

import os
import time
from contextlib import suppress
from queue import SimpleQueue
from threading import Thread
from typing import Final, NamedTuple

from distlab.live.storage.disk import Mark, close, make_durable

_QUICK: Final = 0.002
_SMALL: Final = 4096
"""After a sync that took under ``_QUICK`` seconds, a sync of this many more bytes is expected to be quick too."""


class Request(NamedTuple):
    """One ``disk.sync``."""

    number: int
    """The request's sequence number, from 1."""
    paths: tuple[str, ...]
    marks: list[Mark]
    event: int
    """The ID of the request's event in the trace."""


class Completed(NamedTuple):
    """A request that is complete, or has failed."""

    request: Request
    error: str
    """The system's error; empty on success."""


class Syncer:
    """The thread and its queue."""

    def __init__(self) -> None:
        self.factor = 1
        """Fault ``SlowDisk``: each group takes this many times as long."""
        self.failing = 0
        """The number of upcoming syncs that the ``FailSync`` fault makes fail."""
        self.is_busy = False
        """Whether a group is being synced."""
        self._asked = self._taken = 0
        """Numbers of the last sync requested, and of the last one known to be complete."""
        self._last_quick: Mark | None = None
        self._gathered: list[Request] = []
        self._groups: SimpleQueue[list[Request]] = SimpleQueue()
        self._done: SimpleQueue[list[Completed]] = SimpleQueue()
        self._completed: list[Completed] = []
        self._woken, self._wake = os.pipe()
        os.set_blocking(self._woken, False)
        Thread(target=self._work, name="sync", daemon=True).start()

    def fileno(self) -> int:
        """Return a descriptor that becomes readable when syncs complete."""
        return self._woken

    def ask(self, paths: tuple[str, ...], marks: list[Mark], event: int) -> int:
        """Add a sync to the next group; returns its number."""
        self._asked += 1
        self._gathered.append(Request(self._asked, paths, marks, event))
        return self._asked

    def begin(self) -> None:
        """Close the next group, and queue it for the thread."""
        if self._gathered:
            self._groups.put(self._gathered)
            self._gathered = []

    def try_inline(self) -> bool:
        """If only one sync is pending and it should be quick, perform it now. That saves two thread switches."""
        last, is_alone = self._last_quick, len(self._gathered) == 1 == self._asked - self._taken
        if not (last and is_alone and self.factor == 1):
            return False
        marks = self._gathered[0].marks
        if any(mark.inode != last.inode or mark.size > last.size + _SMALL for mark in marks):
            return False
        self._completed += self._carry_out([self._gathered.pop()])
        self._taken = self._asked
        return True

    def completed(self) -> list[Completed]:
        """Return the syncs completed since the last call, in order."""
        if not self._completed:  # an inline sync writes nothing to the pipe
            with suppress(BlockingIOError):
                os.read(self._woken, 1024)
        while not self._done.empty():
            self._take()
        done, self._completed = self._completed, []
        return done

    def wait(self) -> None:
        """Block until all requested syncs are complete."""
        self.begin()
        while self._taken < self._asked:
            self._take()

    def _take(self) -> None:
        self._completed += self._done.get()
        self._taken = self._completed[-1].request.number

    def _work(self) -> None:
        while True:
            group = self._groups.get()
            while not self._groups.empty():
                group += self._groups.get()
            self.is_busy = True
            began = time.monotonic()
            done = self._carry_out(group)
            if self.factor > 1:
                time.sleep((time.monotonic() - began) * (self.factor - 1))
            self.is_busy = False
            self._done.put(done)
            os.write(self._wake, b"!")

    def _carry_out(self, group: list[Request]) -> list[Completed]:
        errors: dict[int, str] = {}
        for request in group[: self.failing]:
            errors[request.number] = "the device reports an error"
            close(request.marks)
        self.failing -= len(errors)
        sound, began = group[len(errors) :], time.monotonic()
        failed = make_durable(marks := [mark for request in sound for mark in request.marks])
        is_quick = len(marks) == 1 and time.monotonic() - began < _QUICK
        self._last_quick = marks[0] if is_quick else None
        for request in sound:
            for mark in request.marks:
                if mark.inode in failed:
                    errors[request.number] = failed[mark.inode]
        return [Completed(request, errors.get(request.number, "")) for request in group]
