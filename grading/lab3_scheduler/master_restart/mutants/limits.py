"""Mutants of the RM, which miscount failed attempts."""

from __future__ import annotations

from msgspec import structs

from distlab.grade.mutants import Mutants
from labs.lab3_scheduler.app_keeper import AppKeeper

mutant = Mutants("E2")


@mutant("SC-S16")
class AtMostFourAttempts(AppKeeper):
    """The RM fails an application after four failed attempts, even if config.most is higher."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, most=min(4, self.config.most))
        super().on_start()
