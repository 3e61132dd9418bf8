"""The gateway, a live node that serves HTTP. It is the client of all three services, and it holds the switches."""

from __future__ import annotations

import asyncio
import time
from collections import Counter
from typing import Any, Final, NamedTuple

from aiohttp import web

from distlab.core import MS, SECOND, Address, Config, Message, Node, Operation, Ticket, Timer
from distlab.grade.playground.guest_loop import GuestLoop
from distlab.grade.playground.http_server import HttpServer, Refusal, serve_operation
from distlab.live import mailbox_of
from grading.lab8_tail.hedging.fakes import ROOT
from grading.lab8_tail.playground import endpoints
from grading.lab8_tail.playground.cache_server import CACHES, Found, Lookup
from grading.lab8_tail.playground.database import DATABASE, NAIVE
from grading.lab8_tail.playground.leaves import LEAVES, RACKS
from grading.lab8_tail.playground.state_view import RecentRequests, State
from grading.lab8_tail.playground.switches import Counters, SetSwitches, Switches
from labs.lab8_tail.protocol import Cancel, Page, Query, Reply, Search
from labs.lab8_tail.rpc import Request, Response

SWITCHED: Final = (ROOT, *RACKS, NAIVE[1], DATABASE, CACHES)
TICK: Final = 200 * MS
GRACE: Final = 3 * SECOND
"""How long after a request's own deadline the gateway still waits for the reply."""
BATCH_SIZE: Final = 8
"""The number of batch queries that each leaf receives in each tick."""


class GatewayConfig(Config, frozen=True):
    port: int


class Find(Operation, frozen=True):
    """The same request as ``GET /search``."""

    q: str
    timeout_ms: int = endpoints.SEARCH_TIMEOUT_MS


class GatewayTick(Timer, frozen=True):
    pass


class Awaited(NamedTuple):
    reply: asyncio.Future[Any]
    node: Address
    deadline: int


class Gateway(Node):
    config: GatewayConfig

    guest: GuestLoop
    http: HttpServer
    switches: Switches
    awaited: dict[str, Awaited]
    started_at: int
    issued: Counter[str]
    counters: dict[str, dict[str, int]]
    recent: dict[str, RecentRequests]
    batch: list[tuple[Address, Query]]

    def on_start(self) -> None:
        self.switches, self.awaited, self.batch = Switches(), {}, []
        self.counters = {self.address: {"batch_done": 0}}
        self.started_at, self.issued = time.time_ns() // 10**6, Counter()
        self.recent = {path: RecentRequests() for path in endpoints.SERVICES}
        self.guest = GuestLoop(mailbox_of(self))
        self.http = HttpServer(self.guest.loop, self.config.port, self._respond)
        self.set_timer(GatewayTick(), 0)

    def probe(self) -> State:
        now = self.monotonic()
        traffic = {path: requests.summary(now) for path, requests in self.recent.items()}
        return State(self.switches, traffic, self.counters)

    def new_id(self, kind: str) -> str:
        """Return an ID that is unique across restarts. It ends with the number of the request."""
        self.issued[kind] += 1
        return f"{kind}{self.started_at}-{self.issued[kind]}"

    async def ask(
        self, node: Address, request: Search | Request | Lookup | SetSwitches, timeout: int = 0
    ) -> Any:
        """Send the request and return its reply. Raise ``Refusal`` if the node does not reply."""
        reply = self.guest.loop.create_future()
        self.awaited[request.id] = Awaited(reply, node, self.monotonic() + timeout + GRACE)
        self.send(node, request)
        return await reply

    async def spread_switches(self) -> None:
        """Send the switches to the nodes, and wait for those that are up to acknowledge them."""
        asked = (self.ask(n, SetSwitches(self.new_id("set"), self.switches)) for n in SWITCHED)
        await asyncio.gather(*asked, return_exceptions=True)

    def on_find(self, find: Find, ticket: Ticket) -> None:
        form = {"q": find.q, "timeout": str(find.timeout_ms)}
        serve_operation(self, ticket, self.guest, endpoints.search(self, form))

    def on_page(self, page: Page, sender: Address) -> None:
        self._complete(page.id, page)

    def on_response(self, response: Response, sender: Address) -> None:
        self._complete(response.id, response)

    def on_found(self, found: Found, sender: Address) -> None:
        self._complete(found.id, found)

    def on_counters(self, counters: Counters, sender: Address) -> None:
        if counters.values:
            self.counters[sender] = counters.values
        self._complete(counters.id, counters)

    def on_reply(self, reply: Reply, sender: Address) -> None:
        self.counters[self.address]["batch_done"] += 1

    def on_gateway_tick(self) -> None:
        now = self.monotonic()
        for request in [key for key, one in self.awaited.items() if one.deadline < now]:
            reply, node, _ = self.awaited.pop(request)
            reply.set_exception(Refusal(504, f"{node} did not reply. Check whether it is up."))
        for node in SWITCHED:
            self.send(node, SetSwitches("", self.switches))
        self._renew_batch_work()
        self.http.drop_slow_clients()
        self.guest.wake()
        self.set_timer(GatewayTick(), TICK)

    async def _respond(self, request: web.BaseRequest, body: bytes) -> web.Response:
        began = self.monotonic()
        response = await endpoints.respond(self, request, body)
        if request.path in self.recent:
            is_good = response.status == 200 and "X-Tainted" not in response.headers
            self.recent[request.path].add(began, self.monotonic(), is_good)
        return response

    def _complete(self, request: str, reply: Message) -> None:
        if (awaited := self.awaited.pop(request, None)) is not None:
            awaited.reply.set_result(reply)
            self.guest.wake()

    def _renew_batch_work(self) -> None:
        """Replace the previous batch queries with new ones, so that they cannot accumulate on a slow leaf."""
        for leaf, query in self.batch:
            self.send(leaf, Cancel(query.search, query.shard))
        self.batch = [
            (leaf, Query(f"batch{self.monotonic()}.{n}", shard, "", batch=self.switches.priorities))
            for shard, leaf in enumerate(LEAVES)
            for n in range(BATCH_SIZE if self.switches.batch else 0)
        ]
        for leaf, query in self.batch:
            self.send(leaf, query)
