"""Unaligned checkpoints: every input keeps what it has not read, until its barrier has come and it is closed."""

from __future__ import annotations

from msgspec import structs

from labs.lab5_streaming.barriers import BarrierTask
from labs.lab5_streaming.checkpoints import Abort, Snapshot, Trigger, UnderWay, copy_of, keeps
from labs.lab5_streaming.stream import Barrier, Channel, Element


class UnalignedTask(BarrierTask):
    """Hosts one subtask of a job with unaligned checkpoints."""

    number: int
    """The checkpoint that is being recorded; 0: none."""
    found: Snapshot
    recording: dict[Channel, list[Element]]
    """Inputs whose barrier has yet to come."""
    recorded: list[UnderWay]

    def open_channels(self) -> None:
        super().open_channels()
        self.forget()

    def forget(self) -> None:
        self.number, self.found, self.recording, self.recorded = 0, Snapshot(), {}, []

    def arrived(self, channel: Channel, element: Element) -> None:
        if not isinstance(element, Barrier):
            if channel in self.recording:
                self.recording[channel].append(element)
            super().arrived(channel, element)
            return
        number = element.checkpoint
        is_news = number > self.alignment.checkpoint
        self.alignment.barrier(channel, number)
        if is_news:
            self.record(number)
        if number == self.number:
            self.close(channel)

    def record(self, number: int) -> None:
        self.forget()
        self.number, self.found = number, self.passed(number)
        self.recording = {channel: list(end.queue) for channel, end in self.inputs.items()}

    def close(self, channel: Channel) -> None:
        elements = self.recording.pop(channel)
        self.recorded += [(channel, element) for element in elements if keeps(element)]
        if not self.recording:
            number, whole = self.number, structs.replace(self.found, inputs=tuple(self.recorded))
            self.forget()
            self.store_part(number, whole)

    def passed(self, number: int) -> Snapshot:
        """Barriers to all, past what waits."""
        waiting: list[UnderWay] = []
        for channel, end in self.outputs.items():
            waiting += [(channel, element) for element in end.queue if keeps(element)]
            self.transmit(channel, Barrier(number))
        found = self.freeze()
        return structs.replace(found, state=copy_of(found.state), outputs=tuple(waiting))

    def on_trigger(self, trigger: Trigger) -> None:
        self.store_part(trigger.checkpoint, self.passed(trigger.checkpoint))

    def on_abort(self, abort: Abort) -> None:
        if self.number <= abort.checkpoint:
            self.forget()
        super().on_abort(abort)

    def thaw(self, kept: Snapshot) -> None:
        for channel, element in kept.outputs:
            self.outputs[channel].put(element)
        super().thaw(kept)
