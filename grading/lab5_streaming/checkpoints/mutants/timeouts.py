"""Mutants of the coordinator, which mistime a checkpoint."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS
from distlab.grade.mutants import Mutants
from labs.lab5_streaming.coordinator import Coordinator

mutant = Mutants("D2")


@mutant("CP-L1")
class TimeoutOfAtMostASecond(Coordinator):
    """The coordinator aborts a checkpoint after a second, even if config.timeout is longer."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, timeout=min(self.config.timeout, 1000 * MS))
        super().on_start()
