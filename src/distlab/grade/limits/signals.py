"""Defers Ctrl-C and SIGTERM while files are replaced, so that a folder is never half updated."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def caught() -> Iterator[list[int]]:
    """Context manager: collects the numbers of SIGINT and SIGTERM signals instead of ending the process."""
    numbers: list[int] = []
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
    """Context manager: defers SIGINT and SIGTERM to its end."""
    with caught() as numbers:
        yield
    if numbers:
        signal.raise_signal(numbers[0])
