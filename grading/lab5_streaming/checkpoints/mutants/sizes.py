"""Mutants of part 5D1 that are correct only for a task with few timers or few inputs."""

from __future__ import annotations

from msgspec import structs

from distlab.grade.mutants import Mutants
from labs.lab5_streaming.barriers import Alignment, BarrierTask
from labs.lab5_streaming.checkpoints import Snapshot
from labs.lab5_streaming.stream import Channel

mutant = Mutants("D1")


@mutant("CP-S1")
class SavesThirtyTwoTimers(BarrierTask):
    """The snapshot holds only the first 32 timers of each kind."""

    def snapshot_task(self) -> Snapshot:
        whole = super().snapshot_task()
        return structs.replace(whole, timers=whole.timers[:32], alarms=whole.alarms[:32])


@mutant("ST-S2")
class AlignsSixInputs(Alignment):
    """The alignment ends at the sixth barrier, even if the task has more inputs."""

    def barrier(self, channel: Channel, checkpoint: int) -> bool:
        self.inputs = min(self.inputs, 6)
        return super().barrier(channel, checkpoint)
