"""Puts the standard library's threads, queues and pools on the simulated threads and locks."""

from __future__ import annotations

import _thread
import _threading_local
import concurrent.futures.thread as pools
import itertools
import queue
import threading
import time
import weakref
from concurrent.futures import Future
from functools import partial
from typing import Any

from distlab.grade.limits.cpu_limit import Stuck
from distlab.hosted.current import current, running
from distlab.hosted.threads import lifecycle
from distlab.hosted.threads.locks import Lock, RLock, Signal
from distlab.virtual_stdlib import Replacements

_HASH = "_distlab_hash"


def thread_functions() -> Replacements:
    # A hash must not change when the program is suspended, so these two stay in place.
    for cls in (threading.Thread, Future):
        cls.__hash__ = _seeded_hash  # type: ignore[method-assign, assignment]
    ids = dict.fromkeys(("get_ident", "get_native_id"), _ident)
    return {
        _thread: {
            **ids,
            **dict.fromkeys(("allocate_lock", "allocate"), Lock),
            "LockType": Lock,
            "RLock": RLock,
            **dict.fromkeys(("start_new_thread", "start_new"), lifecycle.start_function),
            "stack_size": lambda size=0: 0,
            "_count": lambda: len(current().threads.all) - 1,
        },
        threading: {
            **ids,
            "Lock": Lock,
            "RLock": RLock,
            "_allocate_lock": Signal,
            "_time": _monotonic,
            "local": _threading_local.local,
            "current_thread": _current_thread,
            "main_thread": lambda: lifecycle.handle_of(current().threads.main),
            "enumerate": lambda: [*map(lifecycle.handle_of, current().threads.all)],
            "active_count": lambda: len(current().threads.all),
            "stack_size": lambda size=0: 0,
        },
        _threading_local: {"current_thread": _current_thread, "RLock": RLock},
        threading.Thread: {
            "start": lifecycle.start,
            "join": lifecycle.join,
            "is_alive": lifecycle.is_alive,
        },
        queue: {"time": _monotonic, "SimpleQueue": vars(queue)["_PySimpleQueue"]},
        Future: {"set_exception": partial(_set_exception, Future.set_exception)},
    }


def fresh_thread_state() -> Replacements:
    """Return the variables of a new process. A pool holds its global lock while it starts a thread."""
    return {
        threading: {
            "_counter": itertools.count(1).__next__,
            "_trace_hook": None,
            "_profile_hook": None,
            "_dangling": weakref.WeakSet(),
            "excepthook": lifecycle.default_excepthook,
        },
        pools: {
            "_threads_queues": weakref.WeakKeyDictionary(),
            "_shutdown": False,
            "_global_shutdown_lock": Lock(),
        },
        pools.ThreadPoolExecutor: {"_counter": itertools.count().__next__},
    }


def _seeded_hash(value: object) -> int:
    """Pools and ``as_completed`` loop over Python's own sets of threads and futures."""
    fields = vars(value)
    if _HASH not in fields:
        process = running()
        fields[_HASH] = process.threads.new_hash() if process else object.__hash__(value)
    return int(fields[_HASH])


def _set_exception(real: Any, future: object, error: BaseException) -> None:
    """A pool's worker catches every exception, but must not keep the time limit or Ctrl-C to itself."""
    if isinstance(error, Stuck | KeyboardInterrupt):
        current().fail(error)
    real(future, error)


def _ident() -> int:
    return lifecycle.ident_of(current().threads.current)


def _current_thread() -> Any:
    return lifecycle.handle_of(current().threads.current)


def _monotonic() -> float:
    return time.monotonic()
