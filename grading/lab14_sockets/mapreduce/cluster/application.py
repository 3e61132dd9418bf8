"""The grader's ``mr_app``. Its calls take time, and announce their beginning and end with datagrams.

Nothing receives those, but the trace keeps them even if the worker dies, and a fault can be aimed at one of them.
"""

import json
import socket
import time

NOTES = ("client", 9)
MARK = "seen in"
"""Each value has these words, by which a judge recognizes it in any message."""
SECONDS_PER_WORD, SECONDS_PER_KEY = 0.25, 0.5


def pairs_of(name: str, text: str) -> list[tuple[str, str]]:
    return [(word, f"{MARK} {name.removeprefix('in/')}") for word in text.split()]


def result_of(values: list[str]) -> str:
    return f"{len(values)}x {', '.join(sorted(values))}"


def map(name: str, text: str) -> list[tuple[str, str]]:  # noqa: A001
    _compute("map", name, SECONDS_PER_WORD * len(text.split()))
    return pairs_of(name, text)


def reduce(key: str, values: list[str]) -> str:
    _compute("reduce", key, SECONDS_PER_KEY)
    return result_of(values)


def partition(key: str, reducers: int) -> int:
    return sum(key[:1].encode()) % reducers


_sockets: list[socket.socket] = []
"""The judges import this module too, and must not open a socket."""


def _compute(function: str, subject: str, seconds: float) -> None:
    if not _sockets:
        _sockets.append(socket.socket(type=socket.SOCK_DGRAM))
    _sockets[0].sendto(json.dumps(["begin", function, str(subject)]).encode(), NOTES)
    time.sleep(seconds)
    _sockets[0].sendto(json.dumps(["end", function, str(subject)]).encode(), NOTES)
