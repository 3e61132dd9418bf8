"""Parent death: ends a child process when its parent ends, however that happens.

On Linux the kernel sends SIGKILL (``PR_SET_PDEATHSIG``), also to a stopped process. Elsewhere a thread waits for end of
file on a pipe whose other end only the parent holds; a stopped process ends when its group is orphaned (POSIX: SIGHUP,
then SIGCONT) or continued. A process with threads must not fork, so a process that forks calls :func:`watch` after its
last fork, or never: then it must end when its parent's socket does.

``PR_SET_PDEATHSIG`` fires when the *thread* that started the child ends, so start children from a thread that outlives
them.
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
    """End this process when process ``parent`` does, where the kernel can; elsewhere :func:`watch` must follow."""
    if _libc is not None:
        _libc.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
    if os.getppid() != parent:  # it ended before we were tied
        os._exit(1)


def watch(pipe: int) -> None:
    """End this process at end of file on ``pipe``, where the kernel does not do so. Do not fork after this call."""
    if _libc is None:
        threading.Thread(target=_end_with, args=(pipe,), name="parent-death", daemon=True).start()


def _end_with(pipe: int) -> None:
    while os.read(pipe, 1):
        pass
    os._exit(1)
