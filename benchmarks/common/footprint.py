"""Measures the time and the memory of all processes that a function starts and waits for."""

from __future__ import annotations

import contextlib
import resource
import time
from collections.abc import Callable
from pathlib import Path
from threading import Event, Thread
from typing import NamedTuple

from distlab.live.system.process_tree import descendants

_SAMPLE_SECONDS = 0.5


class Footprint(NamedTuple):
    seconds: float
    cpu_seconds: float
    megabytes: float
    """The highest sum of the processes' proportional set sizes, which count each shared page once."""


def footprint_of(run: Callable[[], None]) -> Footprint:
    samples = [0]
    has_ended = Event()

    def sample() -> None:
        while not has_ended.wait(_SAMPLE_SECONDS):
            samples.append(sum(map(_kilobytes, descendants())))

    sampler = Thread(target=sample)
    cpu_before, began = _cpu_of_children(), time.perf_counter()
    sampler.start()
    try:
        run()
        seconds = time.perf_counter() - began
    finally:
        has_ended.set()
        sampler.join()
    return Footprint(seconds, _cpu_of_children() - cpu_before, max(samples) * 1024 / 1e6)


def _cpu_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def _kilobytes(pid: int) -> int:
    with contextlib.suppress(OSError):  # it has just ended
        for line in Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines():
            if line.startswith("Pss:"):
                return int(line.split()[1])
    return 0
