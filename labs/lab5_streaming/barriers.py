"""Aligned checkpoints in a task: barriers and the snapshot (part 5D1).

Rule: what is stored is the state that comes of everything before the barriers, on all inputs, and of nothing else.

Theory (K. M. Chandy and L. Lamport, 1985; P. Carbone and others, *Lightweight Asynchronous Snapshots for Distributed
Dataflows*, 2015). Barriers are sent by the sources and cut every channel in two. A task with several inputs gets the
barrier on one of them first. What comes behind it on that input belongs to the next checkpoint, so it has to wait
until the barrier has come on all the others: the channel is *blocked*. Then the task is at the cut: it takes its
snapshot, sends the barrier on, and reads all of them again.

Who does not block is never held up, and has counted too much in its snapshot. After a failure the sources send those
records once more. That is *at least once*.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from labs.lab5_streaming.checkpoints import (
    Abort,
    Acknowledge,
    BadCheckpoint,
    Decline,
    Mode,
    Progress,
    Snapshot,
    Trigger,
    all_of,
    pack,
    part_key,
)
from labs.lab5_streaming.eventtime import MIN_TIME, Alarm
from labs.lab5_streaming.lifecycle import CheckpointedTask
from labs.lab5_streaming.stream import Barrier, Channel, Element, Status, Watermark
from labs.lab5_streaming.timed import TimedTask


@dataclass
class Alignment:
    """Which inputs of a task have brought the barrier of a checkpoint, and which not yet."""

    inputs: int
    """Number of inputs."""
    checkpoint: int = 0
    """Number of the newest known checkpoint. Barriers of older ones are ignored."""
    came: set[Channel] = field(default_factory=set)
    """Inputs on which its barrier has come, while others are missing; empty when nothing is being aligned."""

    def barrier(self, channel: Channel, checkpoint: int) -> bool:
        """A barrier has come. True if the checkpoint's barriers are now all there."""
        raise NotImplementedError("5D1: is it news? is it the last?")

    def abort(self, checkpoint: int) -> None:
        """A checkpoint is aborted: stop aligning, and ignore its late barriers."""
        raise NotImplementedError("5D1: forget it, and remember that you have")


class BarrierTask(CheckpointedTask, TimedTask):  # pyright: ignore[reportIncompatibleVariableOverride]
    """Hosts one subtask of a job with checkpoints, aligned or at least once."""

    alignment: Alignment

    def open_channels(self) -> None:
        super().open_channels()
        self.alignment = Alignment(len(self.inputs))

    def readable(self) -> list[Channel]:
        """The inputs that may be read now."""
        raise NotImplementedError("5D1: all, but for those that have to wait")

    def handle(self, channel: Channel, element: Element) -> None:
        """An element's turn has come: barriers are yours, the others part 5B's."""
        raise NotImplementedError("5D1: at the last barrier the task is at the cut")

    def on_trigger(self, trigger: Trigger) -> None:
        """The coordinator tells a source to begin a checkpoint: take the snapshot, and send the barrier."""
        raise NotImplementedError("5D1: as at the last barrier")

    def on_abort(self, abort: Abort) -> None:
        """The coordinator has aborted a checkpoint."""
        raise NotImplementedError("5D1: read on")

    def freeze(self) -> Snapshot:
        """The state of this task, without the contents of its channels."""
        raise NotImplementedError("5D1: not only the operator's state")

    def thaw(self, kept: Snapshot) -> None:
        """Restore the state that ``freeze`` saved, in a task that has just been started."""
        self.go_on_from(kept.progress)
        raise NotImplementedError("5D1: and the rest of it")

    def store_part(self, checkpoint: int, snapshot: Snapshot) -> None:
        """Put this task's part of the checkpoint into the store, and tell the coordinator; or decline."""
        raise NotImplementedError("5D1: in this order")

    def go_on_from(self, progress: Progress) -> None:
        """Event time goes on where it was. Which inputs were idle is not kept: who has nothing to say will be again."""
        self.watermark, self.said = progress.watermark, dict(progress.inputs)
        for channel, number in self.numbers.items():
            said = self.said.get(channel, MIN_TIME)
            self.valve.watermark(number, max(said, progress.watermark))

    def follow(self, said: list[Watermark | Status]) -> None:
        """A source's clock begins anew in each life, and may lag behind what was said in an earlier one."""
        super().follow([e for e in said if not isinstance(e, Watermark) or e.time > self.watermark])

    # TODO 5D1: your helpers
