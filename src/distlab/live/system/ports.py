"""Finds loopback ports for nodes that bind them later, and again after each restart."""

import random
import socket
from collections.abc import Iterator
from typing import Final

_SPARE: Final = range(20_000, 32_000)
"""The kernel gives higher ports to new connections, so any program could get one of those while a node is down."""
_TRIES: Final = 200


def spare_ports() -> Iterator[int]:
    """Yield different random ports, each of which is free for TCP and for UDP when it is yielded."""
    return filter(_is_free, random.SystemRandom().sample(_SPARE, _TRIES))


def _is_free(port: int) -> bool:
    for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
        with socket.socket(type=kind) as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                return False
    return True
