"""A leaf server, with priorities and tied requests (part C).

Most of a leaf's tail latency is time spent in its queue. The leaf keeps that queue itself and gives the device only
one slice at a time, so interactive work waits for at most one slice of a long batch job.

A tied request is queued at two leaves. The leaf that starts it first notifies its twin, which then drops its copy.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass

from distlab.core import Address, Timer
from labs.lab8_tail.leaf_base import LeafBase
from labs.lab8_tail.protocol import Cancel, Query, Reply, TwinStarted

# TODO 8C: define your timers, and the state that you keep for each query


class Leaf(LeafBase):
    """Queues queries, and runs their slices on the device."""

    # TODO 8C: declare your fields

    def on_start(self) -> None:
        super().on_start()
        raise NotImplementedError("8C: initialize your fields")

    def on_query(self, query: Query, sender: Address) -> None:
        raise NotImplementedError("8C: queue the query, unless it has already been canceled")

    def on_cancel(self, cancel: Cancel, sender: Address) -> None:
        raise NotImplementedError("8C: run no further slice of the query")

    def on_twin_started(self, notice: TwinStarted, sender: Address) -> None:
        raise NotImplementedError("8C: drop this leaf's copy, unless it has started too")

    def slice_finished(self, query: Query, index: int, result: str) -> None:
        """Handle the end of a slice. After the query's last slice, ``result`` is the query's result."""
        raise NotImplementedError("8C: reply or queue the next slice, and keep the device busy")

    # TODO 8C: add the handlers of your timers, and any helper methods that you need
