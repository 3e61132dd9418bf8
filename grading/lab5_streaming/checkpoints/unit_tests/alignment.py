"""Unit tests of ``Alignment``, which deliver barriers and aborts in every possible order."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from string import ascii_lowercase
from typing import Any

from distlab.core import Address
from distlab.grade.narrator import counted, listed
from distlab.grade.runs.recorded import recorded
from distlab.grade.runs.trusted import trusted
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong
from labs.lab5_streaming.stream import Channel

Step = tuple[str, int]
"""One step of a test: (channel, checkpoint ID) for a barrier, or ("abort", checkpoint ID) for an abort."""


def orders(lines: dict[str, tuple[int, ...]]) -> Iterator[tuple[Step, ...]]:
    """Yield every interleaving of the sequences in ``lines`` that preserves the order within each sequence."""
    if not any(lines.values()):
        yield ()
    for name, line in lines.items():
        if line:
            for rest in orders({**lines, name: line[1:]}):
                yield ((name, line[0]), *rest)


def _states(alignment: Any, steps: tuple[Step, ...]) -> Iterator[tuple[list[int], set[str]]]:
    """Perform the steps. After each, yield the checkpoints that have been aligned so far, and the blocked channels."""
    aligned: list[int] = []
    for name, number in steps:
        if name == "abort":
            alignment.abort(number)
        elif alignment.barrier(Channel(0, Address(name)), number):
            aligned = [*aligned, number]
        yield aligned, {channel.peer for channel in alignment.barrier_channels}


@recorded("lab5_streaming", "barriers")
def _correct_states(steps: tuple[Step, ...], channels: int) -> list[tuple[list[int], set[str]]]:
    return list(_states(trusted("lab5_streaming", "barriers").Alignment(channels), steps))


def every_order(solution: Solution) -> None:
    """Check every order of two checkpoints' barriers on one to three channels, with and without aborts.

    On 20 channels, check one order.
    """
    make = solution.module("barriers").Alignment
    scopes: list[dict[str, tuple[int, ...]]] = [
        {"a": (1, 2)},
        {"a": (1, 2), "b": (1, 2)},
        {"a": (1, 2), "b": (1, 2), "abort": (1,)},
        {"a": (1, 3), "b": (1, 3), "c": (1, 3)},
        {"a": (4, 7), "b": (4, 7), "abort": (4, 7)},
    ]
    for scope in scopes:
        channels = len(scope) - ("abort" in scope)
        for steps in orders(scope):
            _compare(make(channels), steps, channels)
    _compare(make(20), tuple((name, n) for n in (1, 2) for name in ascii_lowercase[:20]), 20)


def _named(noun: str, items: Sequence[object]) -> str:
    return f"{noun}{'s' * (len(items) > 1)} {listed([*map(str, items)])}" if items else f"no {noun}"


def _compare(alignment: Any, steps: tuple[Step, ...], channels: int) -> None:
    both = zip(_states(alignment, steps), _correct_states(steps, channels), strict=True)
    for count, ((whole, got), (wanted, waiting)) in enumerate(both, 1):
        told = "; ".join(
            (
                f"{f'checkpoint {n} is aborted' if c == 'abort' else f'barrier {n} arrives on channel {c}'}"
            )
            for c, n in steps[:count]
        )
        if whole != wanted:
            raise Wrong(
                f"Alignment.barrier() reported {_named('checkpoint', whole)} as ready for a snapshot, in "
                f"a task with {counted(channels, 'input channel')}. A checkpoint is ready once its "
                "barrier (snapshot marker) has arrived on every channel, unless it was aborted or a "
                f"newer one has begun. Events so far: {told}.",
                f"{_named('checkpoint', wanted)} ready",
                f"{_named('checkpoint', whole)} ready",
            )
        if got != waiting:
            raise Wrong(
                f"In a task with {counted(channels, 'input channel')}, Alignment.barrier_channels lists "
                f"{_named('channel', sorted(got))} as blocked. A channel must be blocked from when a "
                "checkpoint's barrier (snapshot marker) arrives on it until that checkpoint is ready, "
                f"aborted or overtaken by a newer one. Events so far: {told}.",
                f"{_named('channel', sorted(waiting))} blocked",
                f"{_named('channel', sorted(got))} blocked",
            )
