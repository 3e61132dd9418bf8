"""Sync thread of a node, with group commit: the loop does not wait for the disk.

Theory of operation. The syncs of one turn of the loop are one group, and so are all those requested while a group is
being synced. A group takes one fsync for each of its files. Syncs complete in the order of their requests. A pipe wakes
the node's loop, which then calls :meth:`Syncer.completed`.

This is a node's only thread besides its loop's and ZeroMQ's.
"""

from __future__ import annotations

import os
import time
from contextlib import suppress
from queue import SimpleQueue
from threading import Thread
from typing import NamedTuple

from distlab.live.storage.disk import Mark, close, make_durable


class Request(NamedTuple):
    """One ``disk.sync``."""

    number: int
    """Rises from 1."""
    paths: tuple[str, ...]
    marks: list[Mark]
    event: int
    """The id under which the trace knows it."""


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
        """Fault ``FailSync``: number of next syncs that fail."""
        self.is_busy = False
        """A group is being synced."""
        self._asked = self._taken = 0
        """Numbers of the last sync requested, and of the last one known to be complete."""
        self._gathered: list[Request] = []
        self._groups: SimpleQueue[list[Request]] = SimpleQueue()
        self._done: SimpleQueue[list[Completed]] = SimpleQueue()
        self._completed: list[Completed] = []
        self._woken, self._wake = os.pipe()
        os.set_blocking(self._woken, False)
        Thread(target=self._work, name="sync", daemon=True).start()

    def fileno(self) -> int:
        """Descriptor that is readable when syncs are complete."""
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

    def completed(self) -> list[Completed]:
        """The syncs completed since the last call, in order."""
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
        sound = group[len(errors) :]
        failed = make_durable([mark for request in sound for mark in request.marks])
        for request in sound:
            for mark in request.marks:
                if mark.inode in failed:
                    errors[request.number] = failed[mark.inode]
        return [Completed(request, errors.get(request.number, "")) for request in group]
