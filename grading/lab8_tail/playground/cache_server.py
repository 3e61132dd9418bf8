"""The service of part F: a least-recently-used cache in front of each of four backends, and the student's controller.

The controller has its own process. The cache server only reports to it, so no request waits for it.
"""

from __future__ import annotations

from collections import OrderedDict
from dataclasses import dataclass, field
from typing import Final

from distlab.core import MS, Address, Message, Timer
from distlab.core.cluster import Member
from distlab.grade.solution import Solution
from grading.lab8_tail.playground.switches import BACKENDS, SetSwitches, Switched
from labs.lab8_tail.caches import ControllerConfig, Observation, Resize, Stats

CACHES, CONTROLLER = Address("caches"), Address("controller")
KEYS, VALUE_SIZE = 400, 1_000
"""Each backend has this many values, of this many bytes each."""
EQUAL_SHARES: Final = dict.fromkeys(BACKENDS, KEYS * VALUE_SIZE // 2)
FLOOR: Final = 20 * VALUE_SIZE
REPORT_SIZE: Final = 100
"""The number of requests in one ``Stats``. With fewer, there may be none between the two percentiles."""


class Lookup(Message, frozen=True):
    """Gateway to cache server: read one value of each backend. Without a key, the keys are random."""

    id: str
    key: int | None


class Found(Message, frozen=True):
    """Cache server to gateway: all values have been read."""

    id: str
    misses: tuple[str, ...]


class Fetched(Timer, frozen=True):
    """A backend has returned the value that the cache lacked."""

    id: str
    backend: str
    key: int


@dataclass
class LruCache:
    capacity: int
    """The allocation, in bytes."""
    values: OrderedDict[int, bytes] = field(default_factory=OrderedDict)
    used: int = 0

    def get(self, key: int) -> bytes | None:
        if key in self.values:
            self.values.move_to_end(key)
        return self.values.get(key)

    def put(self, key: int, value: bytes) -> None:
        self.used += len(value) - len(self.values.pop(key, b""))
        self.values[key] = value
        self.resize(self.capacity)

    def resize(self, capacity: int) -> None:
        self.capacity = capacity
        while self.used > capacity:
            self.used -= len(self.values.popitem(last=False)[1])


@dataclass
class OpenLookup:
    client: Address
    started: int
    latencies: Observation = field(default_factory=dict)
    misses: list[str] = field(default_factory=list)


class CacheServer(Switched):
    caches: dict[str, LruCache]
    lookups: dict[str, OpenLookup]
    observations: list[Observation]
    resizes: int
    invalid_resizes: int

    def on_start(self) -> None:
        super().on_start()
        self.caches = {backend: LruCache(size) for backend, size in EQUAL_SHARES.items()}
        self.lookups, self.observations = {}, []
        self.resizes = self.invalid_resizes = 0

    def view_counters(self) -> dict[str, int]:
        return self._allocations() | {"resizes": self.resizes, "invalid": self.invalid_resizes}

    def on_set_switches(self, message: SetSwitches, sender: Address) -> None:
        if not message.switches.robinhood:
            self._allocate(EQUAL_SHARES)
        super().on_set_switches(message, sender)

    def on_lookup(self, request: Lookup, sender: Address) -> None:
        lookup = self.lookups[request.id] = OpenLookup(sender, self.monotonic())
        for backend, cache in self.caches.items():
            key = self.random.randrange(KEYS) if request.key is None else request.key
            if cache.get(key) is None:
                lookup.misses.append(backend)
                self.set_timer(Fetched(request.id, backend, key), self._miss_time(backend))
            else:
                self._note_value(request.id, backend)

    def on_fetched(self, timer: Fetched) -> None:
        self.caches[timer.backend].put(timer.key, self.random.randbytes(VALUE_SIZE))
        self._note_value(timer.id, timer.backend)

    def on_resize(self, resize: Resize, sender: Address) -> None:
        sizes = resize.allocations
        if (
            sizes.keys() != EQUAL_SHARES.keys()
            or min(sizes.values()) < FLOOR
            or sum(sizes.values()) != sum(EQUAL_SHARES.values())
        ):
            self.invalid_resizes += 1
        elif self.switches.robinhood:
            self.resizes += 1
            self._allocate(sizes)

    def _miss_time(self, backend: str) -> int:
        is_slow = backend == self.switches.slow_backend
        return int((self.switches.slow_ms if is_slow else 10) * MS * self.random.uniform(1, 1.2))

    def _note_value(self, request: str, backend: str) -> None:
        lookup = self.lookups[request]
        lookup.latencies[backend] = self.monotonic() - lookup.started
        if len(lookup.latencies) < len(BACKENDS):
            return
        del self.lookups[request]
        self.send(lookup.client, Found(request, tuple(lookup.misses)))
        self.observations.append(lookup.latencies)
        if len(self.observations) == REPORT_SIZE:
            used = {name: cache.used for name, cache in self.caches.items()}
            self.send(CONTROLLER, Stats(tuple(self.observations), self._allocations(), used))
            self.observations = []

    def _allocations(self) -> dict[str, int]:
        return {backend: cache.capacity for backend, cache in self.caches.items()}

    def _allocate(self, sizes: dict[str, int]) -> None:
        for backend, size in sizes.items():
            self.caches[backend].resize(size)


def cache_members(solution: Solution) -> dict[str, Member]:
    config = ControllerConfig(CACHES, FLOOR, period=200 * MS)
    controller = Member(solution.module("robinhood").Controller, config)
    return {CACHES: Member(CacheServer), CONTROLLER: controller}
