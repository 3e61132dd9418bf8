"""Part E3 with an id and a timer for each shard of a search; the best scores are merged as they come."""

from __future__ import annotations

from heapq import nlargest

from distlab.core import Address, Node, Ok, Ticket, Timer
from labs.lab6_coordination.shards import Gathered, Query, RootConfig, Scores, Search


class Silence(Timer, frozen=True):
    id: int


class TimeUp(Timer, frozen=True):
    ticket: Ticket


class Root(Node):
    config: RootConfig

    last_id: int
    asking: dict[int, tuple[Ticket, list[Address]]]
    """Id -> the search, and the shard's leaves with the next one first."""
    waiting: dict[Ticket, tuple[Search, list[int], dict[int, int]]]
    """Ticket -> the search, its best scores, and id -> shard of what is missing."""

    def on_start(self) -> None:
        self.last_id, self.asking, self.waiting = self.random.getrandbits(50), {}, {}

    def on_search(self, search: Search, ticket: Ticket) -> None:
        missing: dict[int, int] = {}
        self.waiting[ticket] = search, [], missing
        self.set_timer(TimeUp(ticket), search.within)
        for shard, leaves in enumerate(self.config.shards):
            self.last_id += 1
            missing[self.last_id] = shard
            self.asking[self.last_id] = ticket, self.random.sample(leaves, len(leaves))
            self.on_silence(Silence(self.last_id))

    def on_silence(self, silence: Silence) -> None:
        ticket, leaves = self.asking[silence.id]
        self.send(leaves[0], Query(silence.id, self.waiting[ticket][0].term))
        leaves.append(leaves.pop(0))
        self.set_timer(silence, self.config.hedge)

    def on_scores(self, scores: Scores, leaf: Address) -> None:
        if scores.id not in self.asking:
            return
        ticket, _ = self.asking.pop(scores.id)
        self.cancel_timer(Silence(scores.id))
        search, best, missing = self.waiting[ticket]
        best[:] = nlargest(search.limit, [*best, *scores.scores])
        del missing[scores.id]
        if not missing:
            self.set_timer(TimeUp(ticket), 0)

    def on_time_up(self, up: TimeUp) -> None:
        _, best, missing = self.waiting.pop(up.ticket)
        for number in missing:
            del self.asking[number]
            self.cancel_timer(Silence(number))
        self.finish(up.ticket, Ok(Gathered(tuple(best), tuple(missing.values()))))
