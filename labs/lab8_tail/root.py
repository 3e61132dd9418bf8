"""The root of the search service, with hedged requests (part B).

A page needs a reply from every shard, so it is as slow as the slowest of them. The root therefore sends a second
attempt, called a hedge, to another replica when the first one takes unusually long. A budget limits the hedges,
because under overload every attempt takes long, and hedging all of them would double the load.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from distlab.core import MS, Address, Node, Timer
from labs.lab8_tail.histogram import SlidingHistogram
from labs.lab8_tail.protocol import Cancel, Page, Query, QueryFailed, Reply, RootConfig, Search
from labs.lab8_tail.result_cache import ResultCache

# TODO 8B: define your timers, and the state that you keep for each search


class Root(Node):
    """Sends each search to all shards, and combines their results."""

    config: RootConfig
    cache: ResultCache
    # TODO 8B: declare your fields

    def on_start(self) -> None:
        self.cache = ResultCache(self.config.cache_size)
        raise NotImplementedError("8B: initialize your fields")

    def on_search(self, search: Search, sender: Address) -> None:
        raise NotImplementedError("8B: answer from the cache, or query the primary of every shard")

    def on_reply(self, reply: Reply, sender: Address) -> None:
        raise NotImplementedError("8B: use the first reply for each shard, and ignore the others")

    def on_query_failed(self, failure: QueryFailed, sender: Address) -> None:
        raise NotImplementedError("8B: only this attempt has ended")

    # TODO 8B: add the handlers of your timers, and any helper methods that you need
