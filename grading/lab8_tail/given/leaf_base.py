"""The base class of a leaf (part C). It connects the leaf to the device that does the work, such as a disk.

The device executes one slice at a time. The leaf chooses the next slice, but does not know how long it will take.
"""

from __future__ import annotations

from distlab.core import Address, Message, Node
from labs.lab8_tail.protocol import LeafConfig, Query


class RunSlice(Message, frozen=True):
    """Leaf to device: execute slice ``index`` of the query."""

    token: int
    query: Query
    index: int


class SliceDone(Message, frozen=True):
    """Device to leaf: the slice with this token has finished."""

    token: int
    result: str


class LeafBase(Node):
    """Your leaf calls ``run_slice`` and overrides ``slice_finished``."""

    config: LeafConfig
    running_slice: RunSlice | None

    def on_start(self) -> None:
        self.running_slice = None

    @property
    def device_is_idle(self) -> bool:
        """Whether the device can accept a slice. It is already true when ``slice_finished`` is called."""
        return self.running_slice is None

    def run_slice(self, query: Query, index: int) -> None:
        """Start slice ``index`` of the query, counting from 0. A running slice cannot be interrupted."""
        # The random token distinguishes this slice from one that was started before a crash.
        self.running_slice = RunSlice(self.random.getrandbits(30), query, index)
        self.send(self.config.device, self.running_slice)

    def slice_finished(self, query: Query, index: int, result: str) -> None:
        """Handle the end of a slice. After the query's last slice, ``result`` is the query's result."""

    def on_slice_done(self, done: SliceDone, sender: Address) -> None:
        finished = self.running_slice
        if finished is not None and finished.token == done.token:
            self.running_slice = None
            self.slice_finished(finished.query, finished.index, done.result)
