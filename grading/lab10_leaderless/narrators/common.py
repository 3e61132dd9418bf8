"""What the narrators of all parts share. They know the operations, but not the messages that students define."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from distlab.grade.narrator import DesignNarrator, listed
from distlab.grade.runs.connectivity import is_connected


class LeaderlessNarrator(DesignNarrator):
    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        """Show the nodes that this node cannot reach, if it is running."""
        is_final = self.at not in self.events or (self.verdict.is_absence and self.at >= self.end)
        now = self.run.time if is_final else self.events[self.at].time
        if not is_connected(self.run, node, node, now, now):
            return {"cannot reach": "(down or paused)"}
        others = self.run.cluster.addresses()
        lost = [str(other) for other in others if not is_connected(self.run, node, other, now, now)]
        return {"cannot reach": listed(lost) if lost else "none"}
