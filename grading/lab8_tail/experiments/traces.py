"""Reads request traces in the format of github.com/dasebe/robinhoodcache, and replays them through LRU caches.

A trace has no latencies, so the replay models them: a hit takes about 1 ms, and a miss takes longer the more misses its
backend has in that round.
"""

from __future__ import annotations

import codecs
from collections import Counter, OrderedDict
from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import Annotated, Literal, NamedTuple

import msgspec
from msgspec import Meta, Struct

from distlab.core import MS
from distlab.grade.live import BadInput
from grading.lab8_tail.caching.model import CACHE_SIZE, MB, REQUESTS, Policy, RoundResult

MAX_BYTES, MAX_BACKENDS, MIN_REQUESTS = 32 * MB, 64, 2 * REQUESTS
CACHED_SHARE = 0.2
"""The size of the cache, as a share of the total size of the trace's cacheable objects."""
EXAMPLE = '{"t": 0, "d": [{"ads": {"S": [512], "U": ["banner-1"], "C": [1]}}]}'


class _Queries(Struct, rename={"sizes": "S", "urls": "U", "cacheable": "C"}):
    sizes: list[Annotated[int, Meta(ge=0, le=2**40)]]
    urls: list[str]
    cacheable: list[Literal[0, 1] | bool]


class _Line(Struct):
    d: list[dict[Annotated[str, Meta(pattern=r"^[^\x00-\x1f]{1,64}\Z")], _Queries]]


class TraceQuery(NamedTuple):
    backend: str
    url: str
    size: int
    is_cacheable: bool


Trace = list[list[TraceQuery]]
"""The queries of each request."""


def read_trace(file: Path) -> Trace:
    """Return the requests that have at least one query. Raises ``BadInput``."""
    trace, decoder = [], msgspec.json.Decoder(_Line)
    for number, line in enumerate(
        _text_of(file).replace("\r\n", "\n").replace("\r", "\n").split("\n"), 1
    ):
        try:
            request = list(_queries_of(decoder.decode(line))) if line.strip() else []
        except (msgspec.DecodeError, ValueError, RecursionError) as error:
            raise BadInput(
                f"{file}, line {number}: {error}. Each line must be one request, such as {EXAMPLE}"
            ) from None
        if request:
            trace.append(request)
    if len(trace) < MIN_REQUESTS:
        raise BadInput(
            f"{file} has {len(trace)} requests with queries, but two rounds need {MIN_REQUESTS}: use a longer trace"
        )
    if (backends := len({query.backend for request in trace for query in request})) > MAX_BACKENDS:
        raise BadInput(
            f"{file} has {backends} backends, but the limit is {MAX_BACKENDS}: merge or remove some"
        )
    if not any(query.is_cacheable and query.size for request in trace for query in request):
        raise BadInput(
            f'{file} has nothing to cache: some query needs 1 in "C" and a size above 0 in "S"'
        )
    return trace


def _text_of(file: Path) -> str:
    try:
        with file.open("rb") as stream:
            data = stream.read(MAX_BYTES + 1)
    except OSError as error:
        raise BadInput(
            f"cannot read {file}: {error.strerror}. INPUT must be a trace file"
        ) from None
    if data.startswith((b"\x1f\x8b", b"PK\x03\x04")):
        raise BadInput(f"{file} is compressed: unpack it first")
    if len(data) > MAX_BYTES:
        raise BadInput(
            f"{file} is larger than the limit of {MAX_BYTES // MB} MB: use its first lines (head -n 50000)"
        )
    is_wide = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    try:
        return data.decode("utf-16" if is_wide else "utf-8-sig")
    except UnicodeDecodeError:
        raise BadInput(f"{file} is not UTF-8 text: convert it to UTF-8") from None


def _queries_of(line: _Line) -> Iterator[TraceQuery]:
    for layer in line.d:
        for backend, queries in layer.items():
            if not len(queries.sizes) == len(queries.urls) == len(queries.cacheable):
                raise ValueError(f'"S", "U" and "C" of backend {backend!r} differ in length')
            for url, size, cacheable in zip(
                queries.urls, queries.sizes, queries.cacheable, strict=True
            ):
                yield TraceQuery(backend, url, size, bool(cacheable))


class LruCache:
    """One backend's share of the cache."""

    def __init__(self) -> None:
        self.sizes: OrderedDict[str, int] = OrderedDict()
        self.used = self.capacity = 0

    def resize(self, capacity: int) -> None:
        self.capacity = capacity
        while self.used > capacity:
            self.used -= self.sizes.popitem(last=False)[1]

    def access(self, url: str, size: int) -> bool:
        """Return whether the object was cached. If it was not, cache it now."""
        if url in self.sizes:
            self.sizes.move_to_end(url)
            return True
        if size <= self.capacity:
            self.sizes[url] = size
            self.used += size
            self.resize(self.capacity)
        return False


def replay(trace: Trace, policy: Policy) -> Iterator[RoundResult]:
    """Yield the result of each complete round. Sizes are scaled so that the cache has the model's size."""
    objects = {(q.backend, q.url): q.size for request in trace for q in request if q.is_cacheable}
    scale = CACHE_SIZE / (CACHED_SHARE * max(1, sum(objects.values())))
    queries = Counter(query.backend for request in trace for query in request)
    # Every backend has the same capacity: the queries that the busiest one would get in a round without a cache.
    capacity = max(queries.values()) * REQUESTS / len(trace)
    caches, random = {backend: LruCache() for backend in sorted(queries)}, Random(0)
    allocations = dict.fromkeys(caches, CACHE_SIZE // len(caches))
    for start in range(0, len(trace) - REQUESTS + 1, REQUESTS):
        for backend, cache in caches.items():
            cache.resize(allocations[backend])
        outcomes = [
            [
                (q.backend, q.is_cacheable and caches[q.backend].access(q.url, int(q.size * scale)))
                for q in request
            ]
            for request in trace[start : start + REQUESTS]
        ]
        misses = Counter(backend for request in outcomes for backend, hit in request if not hit)
        slow = {name: 20 * MS / max(0.05, 1 - count / capacity) for name, count in misses.items()}
        observations = []
        for request in outcomes:
            latencies: dict[str, int] = {}
            for backend, hit in request:
                latency = int(random.uniform(0.5, 1.5) * (MS if hit else slow[backend]))
                latencies[backend] = max(latency, latencies.get(backend, 0))
            observations.append(latencies)
        slowest = sorted(max(latencies.values()) for latencies in observations)
        yield RoundResult(slowest[REQUESTS * 99 // 100 - 1], allocations)
        used = {backend: cache.used for backend, cache in caches.items()}
        allocations = policy(observations, dict(allocations), used)
