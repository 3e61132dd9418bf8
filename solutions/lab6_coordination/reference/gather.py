"""Scatter and gather, by a deadline (part E3; Burns and Oppenheimer, §5.3).

Theory of operation. A search is as slow as its slowest shard, so the root does two things about silence. It asks the
shard's next replica: a hedged request. And at the deadline it answers with what it has, and names the shards that are
missing: only the caller knows whether a part of the answer is of use.
"""

from __future__ import annotations

from dataclasses import dataclass

from distlab.core import Address, Node, Ok, Ticket, Timer
from labs.lab6_coordination.shards import Gathered, Query, RootConfig, Scores, Search


# BEGIN SOLUTION 6E3: your timers, and what you keep of a search
class Hedge(Timer, frozen=True):
    """The silent shards of a search are to be asked, for the ``round``-th time (from 0)."""

    id: int
    round: int


class Deadline(Timer, frozen=True):
    id: int


@dataclass
class Open:
    """A search without an answer."""

    search: Search
    ticket: Ticket
    heard: dict[int, tuple[int, ...]]
    """Shard -> its scores."""


# END SOLUTION


class Root(Node):
    """Asks all shards, and merges their answers."""

    config: RootConfig

    # BEGIN SOLUTION 6E3: declare your state
    searches: dict[int, Open]
    # END SOLUTION

    def on_start(self) -> None:
        # BEGIN SOLUTION 6E3: assign your state
        self.searches = {}
        # END SOLUTION

    def on_search(self, search: Search, ticket: Ticket) -> None:
        # BEGIN SOLUTION 6E3: scatter
        number = self._new_id()
        self.searches[number] = Open(search, ticket, {})
        self.set_timer(Deadline(number), search.within)
        self.on_hedge(Hedge(number, 0))
        # END SOLUTION

    def on_scores(self, scores: Scores, leaf: Address) -> None:
        # BEGIN SOLUTION 6E3: gather
        if (known := self.searches.get(scores.id)) is not None:
            shard = next(n for n, leaves in enumerate(self.config.shards) if leaf in leaves)
            known.heard[shard] = scores.scores
            if not self._silent(known):
                self._answer(scores.id)
        # END SOLUTION

    # BEGIN SOLUTION 6E3: your timers' handlers, and your own helpers
    def on_hedge(self, hedge: Hedge) -> None:
        if (known := self.searches.get(hedge.id)) is not None:
            for shard in self._silent(known):
                self.send(self._leaf(shard, hedge.round), Query(hedge.id, known.search.term))
            self.set_timer(Hedge(hedge.id, hedge.round + 1), self.config.hedge)

    def on_deadline(self, deadline: Deadline) -> None:
        if deadline.id in self.searches:
            self._answer(deadline.id)

    def _new_id(self) -> int:
        """Random, since answers to the queries of an earlier life may still come."""
        return self.random.getrandbits(48)

    def _leaf(self, shard: int, turn: int) -> Address:
        leaves = self.config.shards[shard]
        return leaves[turn % len(leaves)]

    def _silent(self, known: Open) -> tuple[int, ...]:
        return tuple(n for n in range(len(self.config.shards)) if n not in known.heard)

    def _merged(self, known: Open) -> Gathered:
        scores = sorted((one for some in known.heard.values() for one in some), reverse=True)
        return Gathered(tuple(scores[: known.search.limit]), self._silent(known))

    def _answer(self, number: int) -> None:
        known = self.searches.pop(number)
        self.finish(known.ticket, Ok(self._merged(known)))

    # END SOLUTION
