"""Defers Ctrl-C and SIGTERM during steps that must not be left half done, such as replacing several files."""

from __future__ import annotations

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def caught() -> Iterator[list[int]]:
    """Within the block, append SIGINT and SIGTERM to the yielded list instead of terminating the process."""
    numbers: list[int] = []
    if threading.current_thread() is not threading.main_thread():  # no signal interrupts it
        yield numbers
        return
    before = {
        number: signal.signal(number, lambda got, _: numbers.append(got))
        for number in (signal.SIGINT, signal.SIGTERM)
    }
    try:
        yield numbers
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


@contextmanager
def uninterrupted() -> Iterator[None]:
    """Defer SIGINT and SIGTERM until the end of the block."""
    with caught() as numbers:
        yield
    if numbers:
        signal.raise_signal(numbers[0])
