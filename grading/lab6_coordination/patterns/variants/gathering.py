"""Correct implementations of part 6E3 that the grader must accept."""

from __future__ import annotations

from distlab.core import MS, Address, Ok, Ticket
from distlab.grade.mutants import Variants
from grading.lab6_coordination.patterns.variants.common import Moment
from labs.lab6_coordination.gather import Deadline, Hedge, Root
from labs.lab6_coordination.shards import Query, Scores, Search

variant = Variants("E3")


@variant()
class BeginsAtTheLastLeaf(Root):
    """Queries the replicas in reverse order."""

    def _leaf(self, shard: int, turn: int) -> Address:
        return super()._leaf(shard, -1 - turn)


@variant()
class AnswersBeforeTheDeadline(Root):
    """Finishes a search 20 ms before its deadline, to leave time for delivering the result."""

    def on_search(self, search: Search, ticket: Ticket) -> None:
        super().on_search(Search(search.term, search.within - 20 * MS, search.limit), ticket)


@variant()
class AnswersAMomentLater(Root):
    """Merges the scores immediately, but returns the result 20 ms later."""

    merged: dict[int, Ok]

    def _finish_search(self, number: int) -> None:
        known = self.searches.pop(number)
        self.merged = {**getattr(self, "merged", {}), known.ticket: Ok(self._merged(known))}
        self.set_timer(Moment(known.ticket), 20 * MS)

    def on_moment(self, moment: Moment) -> None:
        self.finish(Ticket(moment.number), self.merged.pop(moment.number))


@variant()
class HedgesAMomentLater(Root):
    """Sends each round of hedged queries 20 ms later than ``config.hedge`` requires."""

    def on_hedge(self, hedge: Hedge) -> None:
        super().on_hedge(hedge)
        if hedge.id in self.searches:
            self.set_timer(Hedge(hedge.id, hedge.round + 1), self.config.hedge + 20 * MS)


@variant()
class IdsFromItsDisk(Root):
    """Derives search IDs from the length of a file, which it extends and syncs before it sends a query."""

    def _new_id(self) -> int:
        self.disk.append("ids", b".")
        self.disk.sync("ids", "/")
        return self.disk.size("ids")


@variant()
class CancelsItsDeadlines(Root):
    """Cancels the deadline timer of a finished search."""

    def _finish_search(self, number: int) -> None:
        self.cancel_timer(Deadline(number))
        super()._finish_search(number)


@variant()
class HedgesAheadOfTime(Root):
    """Sends each hedged query 20 ms before the corresponding multiple of ``config.hedge``."""

    def on_hedge(self, hedge: Hedge) -> None:
        super().on_hedge(hedge)
        if hedge.round == 0:
            self.set_timer(Hedge(hedge.id, 1), max(0, self.config.hedge - 20 * MS))


@variant()
class AnIdForEachQuery(Root):
    """Gives each query its own ID, whose upper bits identify the search."""

    def send(self, to: Address, message) -> None:
        super().send(to, Query(message.id << 12 | self.random.getrandbits(12), message.term))

    def on_scores(self, scores: Scores, leaf: Address) -> None:
        super().on_scores(Scores(scores.id >> 12, scores.scores), leaf)
