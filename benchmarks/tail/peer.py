"""A search service that uses only aiohttp: ``python -m benchmarks.tail.peer ROLE SWITCHES FRONT_PORT LEAF_PORT...``.

The role is ``front``, or the number of a rack. The front queries the primary leaf of every shard over HTTP, and waits
for all of them. Each leaf serves one query at a time, with the same service times as lab 8's devices.
"""

from __future__ import annotations

import asyncio
import gc
import sys
from collections.abc import Awaitable, Callable
from itertools import count

import aiohttp
import msgspec
from aiohttp import web
from yarl import URL

from distlab.grade.playground import HOST
from grading.lab8_tail.playground.leaves import RACKS
from grading.lab8_tail.playground.switches import Switches
from grading.lab8_tail.workload.fakes import result_of

Handler = Callable[[web.BaseRequest], Awaitable[web.Response]]


def leaf(shard: int, switches: Switches) -> Handler:
    device = asyncio.Lock()

    async def handle(request: web.BaseRequest) -> web.Response:
        if ms := switches.query_ms(int(request.query["search"]), shard, shard + 1):
            async with device:
                await asyncio.sleep(ms / 1000)
        return web.Response(body=result_of(request.query["q"], shard).encode())

    return handle


def front(ports: list[int]) -> Handler:
    connector = aiohttp.TCPConnector(limit=0)
    session = aiohttp.ClientSession(
        connector=connector, cookie_jar=aiohttp.DummyCookieJar(), timeout=aiohttp.ClientTimeout()
    )
    leaves, numbers = [URL(f"http://{HOST}:{port}/") for port in ports], count()

    async def query(url: URL) -> str:
        async with session.get(url) as response:
            response.raise_for_status()
            return (await response.read()).decode()

    async def handle(request: web.BaseRequest) -> web.Response:
        fields = {"q": request.query["q"], "search": str(next(numbers))}
        results = await asyncio.gather(*(query(url.with_query(fields)) for url in leaves))
        page = {"results": results, "missing": (), "tainted": False}
        return web.Response(body=msgspec.json.encode(page), content_type="application/json")

    return handle


async def serve(role: str, switches: Switches, front_port: int, leaf_ports: list[int]) -> None:
    if role == "front":
        handlers = {front_port: front(leaf_ports)}
    else:
        shards = range(int(role), len(leaf_ports), len(RACKS))
        handlers = {leaf_ports[shard]: leaf(shard, switches) for shard in shards}
    for port, handler in handlers.items():
        server = web.Server(handler, access_log=None)
        await asyncio.get_running_loop().create_server(server, HOST, port)
    gc.freeze()  # as distlab's nodes do
    await asyncio.Event().wait()


if __name__ == "__main__":
    first, *others = map(int, sys.argv[3:])
    asyncio.run(serve(sys.argv[1], msgspec.json.decode(sys.argv[2], type=Switches), first, others))
