"""Sorts a program's packets into kinds, which serve the adversary as the classes of a node's messages do.

A vote request and a heartbeat are both just bytes, but they differ in their words: a method's name, or their keys.
A wrong guess only weakens an attack.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator
from functools import lru_cache

from distlab.core.values import Message
from distlab.hosted.decoding import MOST_EXAMINED, json_in
from distlab.hosted.decoding.pieces import Joiner
from distlab.hosted.messages import payload
from distlab.sim.network import readable
from distlab.sim.packets import Packet, Segment

PLUMBING = "(plumbing)"
"""The kind of a packet that says nothing about the protocol, such as a handshake or the first piece of a message."""
MOST_WORDS = 6

_METHOD = re.compile(rb"<methodName>([\w.]+)")
_NAME = re.compile(rb"<name>(\w+)")
_WORD = re.compile(rb"[A-Za-z_]{4,}")


class Kinds:
    """Follows the messages of one run."""

    def __init__(self) -> None:
        self._joiners = defaultdict[int, Joiner](Joiner)

    def of(self, cls: type[Message], encoded: bytes) -> str:
        if not issubclass(cls, Packet):
            return cls.__name__
        packet = readable(cls, encoded)
        data = payload(packet)
        if data and isinstance(packet, Segment):
            data = self._joiners[packet.end].add(data)
        return _kind_of_bytes(data[:MOST_EXAMINED]) if data.strip() else PLUMBING


@lru_cache(maxsize=256)
def _kind_of_bytes(data: bytes) -> str:
    if (value := json_in(data)) is not None:
        return " ".join(_words_of(value))
    if b"<?xml" in data:
        words = _METHOD.findall(data) or _NAME.findall(data)
    else:
        words = _WORD.findall(data)
    return b" ".join(words[:MOST_WORDS]).decode()


def _words_of(value: object, depth: int = 0) -> Iterator[str]:
    """Leave out what varies: inner lists, and names with digits, which are those of servers and values."""
    if isinstance(value, str) and len(value) > 1 and not any(map(str.isdigit, value)):
        yield value
    elif isinstance(value, dict) and depth < 2:
        for item in (*value, *value.values()):
            yield from _words_of(item, depth + 1)
    elif isinstance(value, list) and not depth:
        yield str(len(value))
        for item in value:
            yield from _words_of(item, depth + 1)
