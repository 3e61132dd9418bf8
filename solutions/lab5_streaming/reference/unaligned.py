"""Unaligned checkpoints: barriers overtake the records that wait in channels (part 5D3).

Rule: what a barrier overtakes is a part of the checkpoint.

Theory (FLIP-76). An aligned checkpoint is as slow as the slowest queue on the way of its barriers: under back-pressure,
minutes. So let the barrier overtake everything. At the *first* barrier, as soon as it arrives, the task takes its
snapshot (a copy, since the operator goes on) and sends barriers on at once, before all that waits in its outputs. What
it had emitted and not yet sent is stored with its state. So is what came before the barrier on each input and was not
read: what waits in the queue now, and, on inputs whose barrier has yet to come, whatever arrives until then. When the
last barrier has come, the part is whole.

The cut is the one that Chandy and Lamport drew: state of the processes, and state of the channels. Alignment is the
trick by which the channels' part is empty.
"""

from __future__ import annotations

from msgspec import structs

from labs.lab5_streaming.barriers import BarrierTask
from labs.lab5_streaming.checkpoints import Abort, Snapshot, Trigger, UnderWay, copy_of, keeps
from labs.lab5_streaming.stream import Barrier, Channel, Element


class UnalignedTask(BarrierTask):
    """Hosts one subtask of a job with unaligned checkpoints."""

    # BEGIN SOLUTION 5D3: declare your state
    part: Snapshot | None
    """What the first barrier has found, until the last one has come."""
    under_way: list[UnderWay]
    """Of the inputs, for this part."""
    # END SOLUTION

    def open_channels(self) -> None:
        super().open_channels()
        # BEGIN SOLUTION 5D3: nothing is being recorded
        self.part, self.under_way = None, []
        # END SOLUTION

    def arrived(self, channel: Channel, element: Element) -> None:
        """An element came in on an input channel; its turn to be read has not come yet."""
        # BEGIN SOLUTION 5D3: a barrier does not wait for its turn; before it, what arrives is under way
        if isinstance(element, Barrier):
            self.overtake(channel, element.checkpoint)
            return
        if self.part is not None and channel not in self.alignment.came and keeps(element):
            self.under_way.append((channel, element))
        super().arrived(channel, element)
        # END SOLUTION

    def on_trigger(self, trigger: Trigger) -> None:
        """The coordinator tells a source to begin a checkpoint: take the snapshot, and send the barrier."""
        # BEGIN SOLUTION 5D3: a source has outputs, too
        self.store_part(trigger.checkpoint, self.cut(trigger.checkpoint))
        # END SOLUTION

    def on_abort(self, abort: Abort) -> None:
        """The coordinator has aborted a checkpoint."""
        # BEGIN SOLUTION 5D3: record no more
        super().on_abort(abort)
        if not self.alignment.came:
            self.part, self.under_way = None, []
        # END SOLUTION

    def thaw(self, kept: Snapshot) -> None:
        """Become what the checkpoint has seen. ``kept.inputs`` are seen to: they arrive once more, before all else."""
        # BEGIN SOLUTION 5D3: what was emitted then must still be sent
        for channel, element in kept.outputs:
            self.outputs[channel].put(element)
        super().thaw(kept)
        # END SOLUTION

    # BEGIN SOLUTION 5D3: your helpers
    def overtake(self, channel: Channel, checkpoint: int) -> None:
        before = self.alignment.checkpoint
        is_last = self.alignment.barrier(channel, checkpoint)
        if self.alignment.checkpoint != before:  # the first one
            self.part = self.cut(checkpoint)
            self.under_way = [
                (place, element)
                for place, end in self.inputs.items()
                for element in end.queue
                if keeps(element)
            ]
        if is_last and self.part is not None:
            part, self.part = self.part, None
            self.store_part(checkpoint, structs.replace(part, inputs=tuple(self.under_way)))

    def cut(self, checkpoint: int) -> Snapshot:
        """The task as it is, with what waits in its outputs. The barrier leaves before that."""
        waiting = tuple(
            (channel, element)
            for channel, end in self.outputs.items()
            for element in end.queue
            if keeps(element)
        )
        for channel in self.outputs:
            self.transmit(channel, Barrier(checkpoint))
        found = self.freeze()
        return structs.replace(found, state=copy_of(found.state), outputs=waiting)

    # END SOLUTION
