"""The effect of each entry on a server that runs alone."""

from __future__ import annotations

from typing import Any, NamedTuple

from msgspec import msgpack

from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from labs.lab9_store.entries import Entry, Phase, rows_in
from labs.lab9_store.observed import WATCHED, PartitionView
from labs.lab9_store.protocol import Result
from labs.lab9_store.rows import Row, partition_of

Views = dict[int, PartitionView]
_decode = msgpack.Decoder(tuple[Entry | None, Views, Views, list[Result], list[Row]]).decode


class Step(NamedTuple):
    """What an entry, or a start of the server, did to one partition."""

    event: Event
    position: int
    """The index of the entry."""
    entry: Any
    """None at a start, and if the entry is for another partition."""
    number: int
    before: PartitionView
    after: PartitionView
    results: list[Result]
    """The results of the calls of ``execute``."""
    stored: list[Row]

    @property
    def has_effect(self) -> bool:
        states = ((view.state, view.rows) for view in (self.before, self.after))
        return bool(self.results or self.stored) or next(states) != next(states)

    def __str__(self) -> str:
        state = self.before.state
        return f"applied {self.entry} while partition {self.number} was '{state.phase}' in epoch {state.epoch}"


def is_served(view: PartitionView) -> bool:
    return view.state.phase is Phase.SERVING


def read(view: PartitionView, key: bytes, version: int) -> tuple[int, bytes | None]:
    """Return the version and the value of the key's newest row at or below ``version``."""
    rows = (row for row in view.rows if row.key == key and row.version <= version)
    return next(((row.version, row.value) for row in rows), (0, None))


@once_per_run
def steps(run: Run) -> list[Step]:
    found = []
    for event in run.trace.of(Kind.LOG):
        if (event.what.subsystem, event.what.text) == ("store", "applied an entry"):
            entry, before, after, results, stored = _decode(event.what.fields["step"])
            index, own = event.what.fields["index"], _partitions(entry)
            found += [
                Step(
                    event,
                    index,
                    entry if n in own else None,
                    n,
                    before[n],
                    after[n],
                    results,
                    stored,
                )
                for n in WATCHED
            ]
    return found


def _partitions(entry: Any) -> list[int]:
    if hasattr(entry, "partition"):
        return [entry.partition]
    return [partition_of(row.key) for row in rows_in(entry)] or list(WATCHED)
