"""Right programs for parts 5C1 and 5C2 that differ from ours in what one can see."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from msgspec import structs

from distlab.grade.mutants import Variants
from labs.lab5_streaming import state as reference
from labs.lab5_streaming.joins import Join, Serving
from labs.lab5_streaming.process import Here, Saved
from labs.lab5_streaming.state import StateStore
from labs.lab5_streaming.stream import Key

state, joins = Variants("C1"), Variants("C2")

redistribute, gathered = reference.redistribute, reference.gathered


@state(replaces="state:redistribute")
def lists_in_blocks(saved: Sequence[Saved], parallelism: int) -> list[Saved]:
    """Gives each subtask neighbouring items of a split list."""
    split = gathered([one.split for one in saved])
    return [
        structs.replace(
            share,
            split={
                name: items[len(items) * n // parallelism : len(items) * (n + 1) // parallelism]
                for name, items in split.items()
            },
        )
        for n, share in enumerate(redistribute(saved, parallelism))
    ]


@state()
class LendsACopy(StateStore):
    """Who may only read shared state gets a copy of it."""

    def shared(self, name: str, may_write: bool) -> Mapping[Key, Any]:
        entries = super().shared(name, may_write)
        return entries if may_write else dict(entries)


@state()
class KeepsNothingEmpty(StateStore):
    """Forgets a key group with its last entry."""

    def write(self, name: str, key: Key, value: Any) -> None:
        super().write(name, key, value)
        self.cells = {
            group: kept
            for group, cells in self.cells.items()
            if (kept := {name: entries for name, entries in cells.items() if entries})
        }


@joins()
class LastComeFirstServed(Serving):
    """Answers those that have waited for a model from the last one on."""

    def on_broadcast(self, here: Here, value: Any) -> None:
        here.split("waiting").reverse()
        super().on_broadcast(here, value)


@joins()
class SweepsOnAGrid(Join):
    """Forgets payments at multiples of 8 only: fewer timers, and a little more state."""

    def on_element(self, here: Here, value: Any) -> None:
        super().on_element(here, value)
        if here.side == 1:
            over = here.time + self.before
            here.delete_timer(over, "payment")
            here.set_timer(over + -over % 8, "payment")

    def on_due(self, here: Here, what: str) -> None:
        if what == "order":
            super().on_due(here, what)
            return
        payments = here.map("payments")
        for payment, time in payments.items():
            if time + self.before <= here.time:
                payments.remove(payment)
