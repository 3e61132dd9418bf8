"""Joins the pieces in which a message crosses a TCP connection, if its framing is a common one."""

from __future__ import annotations

from distlab.hosted.decoding import MOST_EXAMINED, json_in

MOST_PIECES = 8
PREFIX = 4
"""The size of a message's length, if that comes first."""


class Joiner:
    """Follows one direction of one connection."""

    def __init__(self) -> None:
        self._pieces: list[bytes] = []

    def add(self, piece: bytes) -> bytes:
        """Return the message that this piece completes, or nothing."""
        self._pieces.append(piece)
        data = b"".join(self._pieces)
        if len(self._pieces) < MOST_PIECES and len(data) < MOST_EXAMINED and _is_unfinished(data):
            return b""
        self._pieces.clear()
        return data


def _is_unfinished(data: bytes) -> bool:
    if data.startswith(b"\0") and json_in(data) is None:
        length = int.from_bytes(data[:PREFIX])
        return len(data) < PREFIX + length < MOST_EXAMINED
    if data.startswith((b"{", b"[")):
        return not data.endswith(b"\n") and json_in(data) is None
    if b"HTTP/".startswith(data[:5]) or b"POST ".startswith(data[:5]):
        head, separator, body = data.lower().partition(b"\r\n\r\n")
        size = head.partition(b"content-length: ")[2].partition(b"\r")[0][:9]
        return not separator or (size.isdigit() and len(body) < int(size))
    return False
