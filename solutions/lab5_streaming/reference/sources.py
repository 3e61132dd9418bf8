"""A source that reads a history to its end, and then goes on with the live log (part 5E2).

Rule: what has been handed on and where to go on are changed together, and saved together.

Theory. A source's whole state is a place: for each partition, in which of the two it reads, and the offset of the next
record. Where the log has to be entered is found when the history has been read to its end, and not before: it is
behind the last record that the history had. Since the place is in the checkpoint, another life goes on from there, and
whatever was handed on after it is handed on again; the sink has taken care of that.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from labs.lab5_streaming.chain import LOOK, SourceBase


@dataclass
class HybridSource(SourceBase):
    """Partition p belongs to subtask p % parallelism. Partitions can be added while the job runs."""

    # BEGIN SOLUTION 5E2: what you remember
    places: dict[int, list[Any]] = field(default_factory=dict)
    """Partition -> [whether it is in the log, the next offset, the time of the last record]."""
    heard: int = 0
    """When the latest record was read."""
    is_idle: bool = False
    # END SOLUTION

    def restore(self, context: Any, kept: Any) -> None:
        """``kept`` is what ``snapshot`` gave for the newest complete checkpoint; None: there is none."""
        # BEGIN SOLUTION 5E2: go on from there
        self.places = {partition: list(place) for partition, place in (kept or {}).items()}
        self.heard = context.monotonic()
        # END SOLUTION

    def snapshot(self, context: Any) -> Any:
        """Everything that was handed on belongs to this checkpoint, and nothing else."""
        # BEGIN SOLUTION 5E2: where you are
        return self.places
        # END SOLUTION

    def poll(self, context: Any) -> int | None:
        """Hand on up to ``self.size`` records of each partition. Returns in how many microseconds to look again.

        None: there is nothing more to come, ever (``self.bounded``).
        """
        # BEGIN SOLUTION 5E2: who is new? what is there? and who is at the end of his history?
        self.discover(context)
        found = [self.advance(context, partition) for partition in sorted(self.places)]
        if self.bounded and all(place[0] for place in self.places.values()):
            return None
        if any(found):
            self.heard = context.monotonic()
            return 1
        self.mind_silence(context)
        return LOOK
        # END SOLUTION

    # BEGIN SOLUTION 5E2: your helpers
    def discover(self, context: Any) -> None:
        """Partitions that have no place yet begin at the beginning."""
        for partition in sorted({*self.history.partitions(), *self.log.partitions()}):
            if partition % context.parallelism == context.subtask:
                self.places.setdefault(partition, [False, 0, -(2**62)])

    def advance(self, context: Any, partition: int) -> bool:
        """Read on in one partition; whether there was anything."""
        place = self.places[partition]
        is_in_log, offset, last = place
        shelf = self.log if is_in_log else self.history
        rows = [] if is_in_log and self.bounded else shelf.read(partition, offset, self.size)
        if rows:
            if self.is_idle:
                self.is_idle = False
                self.say_idle(context, False)
            self.hand_on(context, partition, rows)
            place[1:] = [offset + len(rows), rows[-1][0]]
        elif not is_in_log and self.history.is_closed(partition):
            place[:2] = [True, self.log.after(partition, last)]
        return bool(rows)

    def mind_silence(self, context: Any) -> None:
        """Tell whether the source is idle: it reads only logs, and has found nothing in them for long."""
        is_live = all(place[0] for place in self.places.values())
        silent = context.monotonic() - self.heard
        if is_live and not self.is_idle and silent >= self.idle_after:
            self.is_idle = True
            self.say_idle(context, True)

    # END SOLUTION
