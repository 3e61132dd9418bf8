"""A sink that writes each record exactly once, by two-phase commit with checkpoints (part 5E1).

Rule: nothing becomes visible before the checkpoint that it belongs to is complete; and then it does, sooner or later.

Theory. It is two-phase commit, and checkpoints decide. What is written between two barriers goes into one transaction.
At the barrier it is *prepared*: from then on it can be committed by whoever knows its name, and the name goes into the
checkpoint. When that is complete the decision is made, and nobody can take it back: commit. The message that says so
can be lost, and so can the sink; so it is done again with the next one, and at every restart, and doing it twice is
doing it once. What was written after the newest complete checkpoint will be written again by another life of the
source: abort.

A prepared transaction must live until somebody comes back. Its time-out is longer than a checkpoint and a downtime.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from labs.lab5_streaming.chain import SinkBase
from labs.lab5_streaming.stream import Records


@dataclass
class TransactionalSink(SinkBase):
    """Writes into ``self.outside`` (``outside.py``), in transactions whose names begin with its subtask."""

    # BEGIN SOLUTION 5E1: what you remember
    current: str = ""
    """The transaction that is open."""
    prepared: list[Any] = field(default_factory=list)
    """(checkpoint, name) of the prepared transactions, oldest first."""
    # END SOLUTION

    def restore(self, context: Any, kept: Any) -> None:
        """``kept`` is what ``snapshot`` gave for the newest complete checkpoint; None: there is none."""
        # BEGIN SOLUTION 5E1: what is decided, what is not, and what comes next
        for _, name in kept or ():
            self.outside.commit(name)
        for name in self.outside.unfinished(f"{context.subtask}-"):
            self.outside.abort(name)
        self.begin(context)
        # END SOLUTION

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        """Write the ids, which are the records' values."""
        # BEGIN SOLUTION 5E1: into the open transaction
        self.outside.write(self.current, records.values)
        # END SOLUTION

    def snapshot(self, context: Any) -> Any:
        """Checkpoint ``context.checkpoint`` is being taken: all that was written so far belongs to it."""
        # BEGIN SOLUTION 5E1: the first phase
        self.outside.prepare(self.current)
        self.prepared.append((context.checkpoint, self.current))
        self.begin(context)
        return self.prepared
        # END SOLUTION

    def on_complete(self, context: Any, checkpoint: int) -> None:
        """A checkpoint is complete: commit the transactions up to it."""
        # BEGIN SOLUTION 5E1: the second phase
        for number, name in self.prepared:
            if number <= checkpoint:
                self.outside.commit(name)
        self.prepared = [one for one in self.prepared if one[0] > checkpoint]
        # END SOLUTION

    # BEGIN SOLUTION 5E1: your helpers
    def begin(self, context: Any) -> None:
        """Open a transaction for the records after the newest checkpoint."""
        self.current = f"{context.subtask}-{context.checkpoint}"
        self.outside.begin(self.current, context.config.interval + context.config.downtime)

    # END SOLUTION
