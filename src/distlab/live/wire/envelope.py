"""The wire format. A packet holds frames, each of which is an :class:`Envelope` and the bytes of a message.

This module uses no sockets or clocks. A packet has this layout::

    key of the run (8 bytes) | CRC-32 of the first CHECKED bytes of what follows | frames in MessagePack

The key distinguishes this run's packets from any others. A payload of :data:`APART` bytes or more gets its own
packet and follows it as a separate ZeroMQ part, which avoids copying it. The checksum also covers that payload's
first bytes. Any invalid packet raises :class:`Hostile`, and is counted and dropped.

A bit flip from a fault plan models corruption that the network's checksum misses. The proxy therefore recomputes
the checksum, and sets the flag :data:`FLIPPED`.
"""

from __future__ import annotations

import zlib
from collections.abc import Sequence
from typing import Annotated, Final

import msgspec
from msgspec import Meta, Struct

from distlab.core.codec import MESSAGE_LIMIT

DATAGRAM: Final = 0
CONNECT: Final = 1
"""Requests a session."""
ACCEPT: Final = 2
"""Opens the session."""
STREAM: Final = 3
"""A message in a session."""
CREDIT: Final = 4
"""Acknowledges that ``sequence`` messages of the session have been handled."""
CLOSE: Final = 5
"""The session is closed or unknown. Session 0 means that the sender's incarnation and all its sessions have ended."""
MARK: Final = 6
"""Asks for an ``ECHO`` of ``sequence``, which shows that all earlier frames have been handled. Both may be lost."""
ECHO: Final = 7

FLIPPED: Final = 1
"""Flag: a fault plan has changed a bit of the blob."""

ANY_INCARNATION: Final = (1 << 32) - 1
"""The ``to_incarnation`` of proxied datagrams, which go to whichever incarnation is running when they arrive."""

APART: Final = 64 * 1024
"""The size in bytes from which a payload is sent as a separate ZeroMQ part. For smaller ones, copying is cheaper."""
CHECKED: Final = 4096
"""The number of bytes that the checksum covers. Covering all bytes would double the cost of a large message."""

KEY_SIZE: Final = 8
_BODY_FROM: Final = KEY_SIZE + 4


class Hostile(Exception):
    """A packet is damaged or does not come from this run. The message is the reason under which the drop is counted."""


Kind = Annotated[int, Meta(ge=DATAGRAM, le=ECHO)]
Number = Annotated[int, Meta(ge=0)]
Blob = bytes | memoryview


class Envelope(Struct, frozen=True, array_like=True, gc=False):
    """Header of a message."""

    kind: Kind
    flags: Number
    source: Number
    """The sender's index in the cluster's members."""
    to: Number
    source_incarnation: Number
    to_incarnation: Number
    """The receiver's incarnation. Frames that were queued for a crashed incarnation must not reach the next one."""
    session: Number
    """The session's id; 0 for datagrams."""
    sequence: Number
    """The number in its session, from 1. ``CREDIT``: messages handled."""
    cause: Number
    """Id of the send event in the trace."""
    name: bytes
    """The tag of the message's class."""


Frame = tuple[Envelope, Blob]

_encode = msgspec.msgpack.Encoder().encode
_frames: msgspec.msgpack.Decoder[Sequence[Frame]] = msgspec.msgpack.Decoder(
    Annotated[list[tuple[Envelope, bytes]], Meta(min_length=1)]
)
_apart = msgspec.msgpack.Decoder(tuple[Envelope, int])
"""Decodes an envelope and the size of the separate payload that follows it."""


def seal(key: bytes, frames: Sequence[Frame]) -> tuple[bytes, Blob]:
    """Encode frames as (packet, large blob or ``b""``). A frame with a large blob must be the only one."""
    envelope, apart = frames[0]
    if len(apart) < APART:
        body, apart = _encode(frames), b""
    else:
        body = _encode((envelope, len(apart)))
    return key + _checksum(body, apart) + body, apart


def unseal(key: bytes, packet: bytes, apart: Blob = b"") -> Sequence[Frame]:
    """Decode a packet; ``apart`` is the part that followed it, if any. Raises ``Hostile``."""
    if not packet.startswith(key):
        raise Hostile("foreign")
    body = memoryview(packet)[_BODY_FROM:]
    if packet[KEY_SIZE:_BODY_FROM] != _checksum(body, apart):
        raise Hostile("damaged")
    try:
        if not apart:
            return _frames.decode(body)
        envelope, size = _apart.decode(body)
    except msgspec.DecodeError:
        raise Hostile("malformed") from None
    if len(apart) != size or size > MESSAGE_LIMIT:
        raise Hostile("truncated")
    return [(envelope, apart)]


def _checksum(body: Blob, apart: Blob) -> bytes:
    return zlib.crc32(apart[:CHECKED], zlib.crc32(body[:CHECKED])).to_bytes(4, "little")
