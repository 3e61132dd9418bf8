"""Locks that wait in simulated time.

Outside a program they exclude no one and keep their state. So an invariant may call a method that takes a lock, and a
finalizer that runs at an arbitrary moment cannot change a run.
"""

from __future__ import annotations

import threading
import weakref
from typing import Any, NoReturn

from distlab.hosted.current import running
from distlab.hosted.interfaces import RunningProcess
from distlab.hosted.threads.deadlocks import wait_for
from distlab.hosted.threads.scheduler import Thread


class Signal:
    """A lock that one thread waits for and another releases, as in a ``Condition``. It is in no deadlock."""

    _excludes = False

    def __init__(self) -> None:
        self._owner: Thread | None = None
        self._process: weakref.ref[RunningProcess] | None = None
        self._waiters = 0

    def locked(self) -> bool:
        return self._owner is not None

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        _check_timeout(blocking, timeout)
        if (process := running()) is None:
            return True
        # A shared library may keep a lock that a process held when it ended.
        if self._owner is not None and self._process and self._process() is process:
            self._waiters += 1
            try:
                self._wait(process, timeout if blocking else 0)
            finally:
                self._waiters -= 1
            if self._owner is not None:
                return False
        self._owner = process.threads.current
        self._owner.locks += self._excludes
        self._process = weakref.ref(process)
        return True

    def _is_free(self) -> bool:
        return self._owner is None

    def _wait(self, process: RunningProcess, timeout: float) -> None:
        if timeout:
            process.wait(self._is_free, process.deadline(None if timeout < 0 else timeout))
        else:
            process.work(1)

    def release(self) -> None:
        if (process := running()) is None or process.is_dead:
            return
        if self._owner is None:
            raise RuntimeError("release unlocked lock")
        owner, self._owner = self._owner, None
        owner.locks -= self._excludes
        self._released(process, owner)

    def _released(self, process: RunningProcess, owner: Thread) -> None:
        pass

    def _at_fork_reinit(self) -> None:
        self._owner = None

    def __reduce__(self) -> NoReturn:
        raise TypeError("cannot pickle '_thread.lock' object")


class Lock(Signal):
    _excludes = True

    def __init__(self) -> None:
        super().__init__()
        self._is_signal = False
        """Whether a thread other than its owner has ever released it."""
        self.is_certain = False
        """Whether its owner is sure to be the one who releases it, as in a ``with`` statement."""

    def __enter__(self) -> bool:
        self.acquire()
        self.is_certain |= running() is not None
        return True

    def __exit__(self, *error: object) -> None:
        self.release()

    def blocker(self) -> Thread | None:
        return None if self._is_signal else self._owner

    def _wait(self, process: RunningProcess, timeout: float) -> None:
        # Calling acquire twice is a way to wait until another thread calls release.
        awaits_signal = self._owner is process.threads.current and not self.is_certain
        if timeout < 0 and not awaits_signal:
            wait_for(process, self, self._is_free)
        else:
            super()._wait(process, timeout)

    def _released(self, process: RunningProcess, owner: Thread) -> None:
        self.is_certain = False
        self._is_signal |= owner is not process.threads.current
        if self._waiters:  # a loop that takes the lock again must not starve them
            process.threads.offer_turn()

    def _is_owned(self) -> bool:
        return self._owner is not None or running() is None

    def __repr__(self) -> str:
        return f"<{'locked' if self.locked() else 'unlocked'} _thread.lock object at 0x...>"


class RLock(Lock):
    """``Condition`` uses the private methods."""

    def __init__(self) -> None:
        super().__init__()
        self._count = 0

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        _check_timeout(blocking, timeout)
        if running() is None:
            return True
        if self._is_owned():
            self._count += 1
        elif super().acquire(blocking, timeout):
            self._count = 1
            self.is_certain = True
        return self._is_owned()

    def release(self) -> None:
        if (process := running()) is None or process.is_dead:
            return
        if not self._is_owned():
            raise RuntimeError("cannot release un-acquired lock")
        self._count -= 1
        if not self._count:
            super().release()

    def _is_owned(self) -> bool:
        process = running()
        return process is None or self._owner is process.threads.current

    def _recursion_count(self) -> int:
        return self._count if self._is_owned() else 0

    def _release_save(self) -> Any:
        count, self._count = self._count, 1
        self.release()
        return count

    def _acquire_restore(self, count: int) -> None:
        self.acquire()
        self._count = count

    def __repr__(self) -> str:
        return f"<{'locked' if self.locked() else 'unlocked'} _thread.RLock object at 0x...>"


def _check_timeout(blocking: bool, timeout: float) -> None:
    if timeout == -1:
        return
    if not blocking:
        raise ValueError("can't specify a timeout for a non-blocking call")
    if timeout < 0:
        raise ValueError("timeout value must be a non-negative number")
    if timeout > threading.TIMEOUT_MAX:
        raise OverflowError("timeout value is too large")
