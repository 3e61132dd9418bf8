"""The messages and configurations of the search service (parts B and C). Times are in microseconds.

A client sends a ``Search`` to the root. The root sends a ``Query`` to a leaf for every shard of the index, and
combines the leaves' replies into one ``Page``.
"""

from __future__ import annotations

from distlab.core import MS, SECOND, Address, Config, Message


class Search(Message, frozen=True):
    """Client to root: a request for one page of results."""

    id: str
    """Unique among all searches."""
    text: str
    kind: str = "web"
    """The request class. Each class has its own latency distribution."""
    idempotent: bool = True
    """Whether running the search twice has the same effect as running it once."""
    timeout: int = 200 * MS
    """The search's deadline is this long after it arrives at the root."""


class Page(Message, frozen=True):
    """Root to client: the response to a search."""

    id: str
    results: tuple[str, ...]
    """The result of each shard that replied, in the order of the shards' numbers."""
    missing: tuple[int, ...] = ()
    """The shards that have no result, in ascending order."""
    tainted: bool = False
    """Whether any shard is missing."""


class Query(Message, frozen=True):
    """Root to leaf: one attempt to search one shard. The root of part B sets only the first four fields."""

    search: str
    """The ID of the search."""
    shard: int
    text: str
    kind: str = "web"
    slices: int = 1
    """The number of pieces into which the work is divided. It is at least 1."""
    batch: bool = False
    """Whether this is batch work rather than interactive work."""
    twin: Address | None = None
    """For a tied request, the leaf that receives the other copy."""
    retry: int = 0
    """How often the root has sent this query before. A retry is a new query: earlier cancellations do not apply."""


class Reply(Message, frozen=True):
    """Leaf to root: the result of a query."""

    search: str
    shard: int
    result: str


class QueryFailed(Message, frozen=True):
    """Leaf to root: this leaf cannot execute the query. Another replica may still succeed."""

    search: str
    shard: int


class Cancel(Message, frozen=True):
    """Root to leaf: the result of this query is no longer needed. The leaf does not acknowledge it."""

    search: str
    shard: int
    retry: int = 0


class TwinStarted(Message, frozen=True):
    """Leaf to leaf: the sender has started its copy of a tied request."""

    search: str
    shard: int
    retry: int = 0


class Replica(Config, frozen=True):
    """A leaf that has a copy of a shard."""

    leaf: Address
    domain: str
    """The leaf's failure domain, such as its rack."""


class RootConfig(Config, frozen=True):
    """The configuration of the root."""

    shards: tuple[tuple[Replica, ...], ...]
    """The replicas of shard 0, shard 1 and so on. The first replica of a shard is its primary."""
    hedge_percent: int = 10
    """The hedges that are allowed for every 100 first attempts."""
    hedge_burst: int = 5
    """The hedges that are allowed in any interval in addition to ``hedge_percent``."""
    window: int = 1 * SECOND
    """How long a latency sample counts as recent."""
    min_samples: int = 20
    """The number of recent samples that a request class needs before its percentiles are used."""
    default_delay: int = 50 * MS
    """The hedging delay of a request class that has fewer than ``min_samples`` recent samples."""
    cache_size: int = 1_000
    """The capacity of the result cache, in pages."""


class LeafConfig(Config, frozen=True):
    """The configuration of a leaf."""

    device: Address
    batch_every: int = 5
    """Batch work is guaranteed one of this many consecutive slices."""
    max_reordering: int = 1 * SECOND
    """A cancellation arrives at most this long before the query that it cancels."""
