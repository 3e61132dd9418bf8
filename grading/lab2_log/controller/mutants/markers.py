"""Mutants of part 2E that mishandle a torn shutdown marker, or a second one."""

from __future__ import annotations

from distlab.grade.mutants import Mutants
from labs.lab2_log.membership import SHUTDOWN_MARKER_FILE, InSync, ShutdownMarker

mutant = Mutants("E")


@mutant("RL-S4", fails_with="IndexError")
class ExpectsAWholeMarker(InSync):
    """The broker cannot start if the power failed while it was writing its shutdown marker."""

    def consume_shutdown_marker(self) -> int:
        if not self.disk.exists(SHUTDOWN_MARKER_FILE):
            return 0
        life = self.disk.recover(SHUTDOWN_MARKER_FILE, ShutdownMarker)[-1].life
        super().consume_shutdown_marker()
        return life


@mutant("RL-S4")
class TrustsATornMarker(InSync):
    """The broker reports a clean shutdown whenever the marker file exists, even if the file holds no ID."""

    def consume_shutdown_marker(self) -> int:
        exists = self.disk.exists(SHUTDOWN_MARKER_FILE)
        return super().consume_shutdown_marker() or int(exists)


@mutant("RL-S4")
class ReportsItsFirstShutdown(InSync):
    """The broker cancels a marker by appending another, but reads the oldest one after its second clean shutdown."""

    def consume_shutdown_marker(self) -> int:
        found = self.disk.recover(SHUTDOWN_MARKER_FILE, ShutdownMarker)
        if not found or not found[-1].life:
            return 0
        self.disk.append(SHUTDOWN_MARKER_FILE, ShutdownMarker(0))
        self.disk.sync(SHUTDOWN_MARKER_FILE)
        return found[0].life
