"""Correct programs of part 13D that behave differently from the reference."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.mutants import Variants
from labs.lab13_design.shard_protocol import Layout
from labs.lab13_design.shards import Server, Tick

variant = Variants("D")


@variant()
class AllServersReply(Server):
    """Every server of a group sends every reply and confirmation."""

    def apply(self, entry, is_own):
        super().apply(entry, True)


@variant()
class FinishesEachMoveFirst(Server):
    """Takes the next layout only when all shards that have left are confirmed."""

    def on_layout(self, layout: Layout) -> None:
        if not self.leaving:
            super().on_layout(layout)


@variant()
class PollsRarely(Server):
    """Polls for layouts and resends shards only every 200 ms, which is the limit."""

    def on_tick(self, tick: Tick) -> None:
        super().on_tick(tick)
        self.cancel_timer(Tick(tick.turn + 1))
        self.set_timer(Tick(tick.turn + 1), 200 * MS)
