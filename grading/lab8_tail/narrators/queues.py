"""The narrator of part 8C, which explains failures in terms of queries, slices and twins."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping
from typing import Any

from distlab.grade.narrator import labeled, listed
from distlab.trace import Event, Kind
from grading.lab8_tail.narrators.common import TailNarrator, cell
from grading.lab8_tail.queues.facts import LeafFacts, QueryFacts, leaves
from labs.lab8_tail.leaf_base import RunSlice, SliceDone
from labs.lab8_tail.protocol import Cancel, Query, Reply, TwinStarted


def _label(message: Query | Cancel | TwinStarted | Reply) -> str:
    retry = getattr(message, "retry", 0)
    shard = f"/{message.shard}" * bool(message.shard)
    return f"{message.search!r}{shard}" + f" (retry {retry})" * bool(retry)


class Queues(TailNarrator):
    def subject(self, message: Any) -> Hashable:
        """Return the search, so that a proof also shows the cancellations of its other shards and retries."""
        return getattr(getattr(message, "query", message), "search", None)

    def name(self, message: Any) -> str:
        match message:
            case Query():
                slices = f" with {message.slices} slices" * (message.slices > 1)
                kind = "tied " * bool(message.twin) + "batch " * message.batch
                return f"{kind}query {_label(message)}{slices}"
            case RunSlice():
                kind = "batch" if message.query.batch else "interactive"
                return f"slice {message.index} of {kind} query {_label(message.query)}"
            case Cancel() | TwinStarted() | Reply():
                return f"{type(message).__name__} for {_label(message)}"
        return labeled(message)

    def phrase(self, event: Event) -> str:
        match event.kind, event.what:
            case Kind.SEND, RunSlice():
                return f"starts {self.name(event.what)}"
            case Kind.DELIVER, SliceDone(token):
                starts = self.find(
                    Kind.SEND, RunSlice, until=event.id, node=event.node, token=token
                )
                return f"finishes {self.name(starts[-1].what)}"
        return super().phrase(event)

    def proof(self) -> Iterable[Event]:
        """Add the messages about a query that was left waiting, which is the first piece of evidence."""
        if not self.evidence or not self.verdict.is_absence:
            return super().proof()
        first, last = self.evidence[0], self.evidence[-1]
        events = self.history(first.node, self.until)
        cancels = [e for e in events if isinstance(e.what, Cancel | TwinStarted)]
        subjects = {self.subject(event.what) for event in self.evidence}
        related = [
            e for e in cancels if self.subject(e.what) in subjects or first.id < e.id < last.id
        ]
        return [*super().proof(), *related[:2]]

    def _unfinished(self, node: str, until: int) -> tuple[list[QueryFacts], list[QueryFacts]]:
        """Return the leaf's running queries and its waiting queries."""
        queries = LeafFacts(leaves(self.run)[0].config, self.history(node, until)).queries.values()
        running = [
            query for query in queries if query.arrival and len(query.starts) > len(query.ends)
        ]
        return running, [query for query in queries if query.is_waiting]

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        if node not in self.run.cluster.with_role("leaf") or not leaves(self.run):
            return {}
        running, waiting = self._unfinished(node, self.at)
        return {
            "running": cell(_label(one.query) for one in running),
            "interactive queue": cell(_label(one.query) for one in waiting if not one.query.batch),
            "batch queue": cell(_label(one.query) for one in waiting if one.query.batch),
        }

    def waiting(self) -> Iterable[str]:
        for node in self.run.cluster.with_role("leaf"):
            running, waiting = self._unfinished(node, self.until)
            if waiting and not running:
                yield f"The device of {node} is idle, but {listed([one.name for one in waiting[:3]])} must still run."

    def suspected_methods(self) -> Iterable[str]:
        if self.promise == "TL-L2" and not self.verdict.is_absence:
            return self.methods_using("batch_every")
        cancellations = [e for e in self.proof() if isinstance(e.what, Cancel | TwinStarted)]
        return [*self.handlers_of(cancellations), *super().suspected_methods()]
