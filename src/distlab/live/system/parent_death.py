"""Ends a child process when its parent exits for any reason.

On Linux, the kernel sends SIGKILL (``PR_SET_PDEATHSIG``), even to a stopped process. On other systems, a thread
waits for end of file on a pipe whose other end only the parent holds. A stopped process cannot read that pipe, so the
fork server kills its children before it exits.

A process with threads must not fork, so it may call :func:`watch` only after its last fork. A process that never
calls it must exit when its parent's socket closes.

``PR_SET_PDEATHSIG`` fires when the *thread* that started the child exits, so start children from a thread that
outlives them.
"""

from __future__ import annotations

import ctypes
import os
import signal
import sys
import threading

_PR_SET_PDEATHSIG = 1


def _load() -> ctypes.CDLL | None:
    return ctypes.CDLL(None, use_errno=True) if sys.platform == "linux" else None


_libc = _load()  # at import, so that a forked child has nothing to load


def tie_to_parent(parent: int) -> None:
    """Have the kernel kill this process when ``parent`` exits. On systems other than Linux, also call :func:`watch`."""
    if _libc is not None:
        _libc.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
    if os.getppid() != parent:  # the parent exited before the call above
        os._exit(1)


def watch(pipe: int) -> None:
    """End this process at end of file on ``pipe``, where the kernel does not do so. Do not fork after this call."""
    if _libc is None:
        threading.Thread(target=_end_with, args=(pipe,), name="parent-death", daemon=True).start()


def _end_with(pipe: int) -> None:
    while os.read(pipe, 1):
        pass
    os._exit(1)
