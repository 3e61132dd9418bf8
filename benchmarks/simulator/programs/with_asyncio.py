"""The program with asyncio's streams."""

import asyncio
import json
import sys
from collections.abc import Sequence

PORT = 7000


async def backup() -> None:
    data = {}

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while line := await reader.readline():
            key, value = json.loads(line)
            data[key] = value
            writer.write(b"ok\n")
            await writer.drain()
        writer.close()

    server = await asyncio.start_server(serve, port=PORT)
    await server.serve_forever()


async def primary(writes: int, backups: Sequence[str]) -> int:
    await asyncio.sleep(0.01)
    links = [await asyncio.open_connection(name, PORT) for name in backups]
    replies = 0
    for number in range(writes):
        for _, writer in links:
            writer.write(json.dumps([f"key{number}", number]).encode() + b"\n")
            await writer.drain()
        for reader, _ in links:
            replies += await reader.readline() == b"ok\n"
    for _, writer in links:
        writer.close()
    return replies


if __name__ == "__main__":
    if sys.argv[1] == "backup":
        asyncio.run(backup())
    else:
        print(asyncio.run(primary(int(sys.argv[1]), sys.argv[2:])))
