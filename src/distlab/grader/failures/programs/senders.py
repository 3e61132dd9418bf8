"""Finds the line that sent a message.

A packet may leave long after the program's call, as when ZeroMQ first has to connect, and a stream may join or split
its writes. So packets are matched with calls by their contents.
"""

from __future__ import annotations

from collections import defaultdict
from pathlib import Path
from types import FrameType
from typing import NamedTuple

from distlab.hosted.messages import payload
from distlab.hosted.variables import own_frames
from distlab.trace import Event

SENDING = frozenset(("send", "sendall", "sendto", "write"))
_MODELS = ("distlab.hosted.aio.", "distlab.hosted.sockets.", "distlab.hosted.zeromq.backend")
MOST_COMPARED = 4096
"""The bytes of each write that are kept."""


class _Write(NamedTuple):
    step: int
    data: bytes
    place: str


class Senders:
    def __init__(self) -> None:
        self._writes = defaultdict[str, list[_Write]](list)

    def note(self, node: str, step: int, frame: FrameType) -> None:
        """Take in the call of a function whose name is in :data:`SENDING`."""
        if not frame.f_globals.get("__name__", "").startswith(_MODELS) or not (
            own := own_frames(frame)
        ):
            return
        for value in frame.f_locals.values():
            if isinstance(value, bytes | bytearray | memoryview) and value:
                self._writes[node].append(_Write(step, bytes(value[:MOST_COMPARED]), _place(own)))

    def place_of(self, sent: Event) -> str:
        """Return the line, or nothing if only a library's code has sent the packet."""
        if not (data := payload(sent.what)[:MOST_COMPARED]):
            return ""
        earlier = [write for write in self._writes[sent.node] if write.step <= sent.id]
        equal = [write for write in earlier if write.data == data]
        found = equal or [w for w in earlier if data in w.data or data.startswith(w.data)]
        # Two lines may send the same bytes in one step.
        return " or ".join(dict.fromkeys(w.place for w in found if w.step == found[-1].step))


def _place(frames: list[FrameType]) -> str:
    """Name the caller too, because a program often has one function that sends everything."""
    *callers, last = frames
    text = f"{Path(last.f_code.co_filename).name}:{last.f_lineno}"
    if callers and callers[-1].f_code.co_name != "<module>":
        text += f", from {callers[-1].f_code.co_name}:{callers[-1].f_lineno}"
    return text
