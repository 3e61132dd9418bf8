"""Wire format: a packet of frames, each an envelope and the bytes of a message.

Pure: bytes in, :class:`Envelope` out. No sockets, no clock.

Theory of operation. A packet is

    key of the run (8 bytes) | CRC-32 of the first CHECKED bytes of what follows | frames in MessagePack

The key tells members of the run from strangers. A blob of :data:`APART` bytes or more has a packet to itself, and
follows it as a ZeroMQ part of its own, so that it is never copied into one buffer with its envelope; the checksum
covers its first bytes, too. Anything else raises :class:`Hostile`, is counted, and dropped. A bit that a fault plan
flips stands for damage that the network's checksum does not find: so the proxy computes the checksum again, and sets
the flag :data:`FLIPPED`.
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
"""``sequence`` messages of the session have been handled."""
CLOSE: Final = 5
"""The session is closed or unknown; with session 0: the sender's incarnation has ended, with all of its sessions."""

FLIPPED: Final = 1
"""Flag: a fault plan has changed a bit of the blob."""

ANY_INCARNATION: Final = (1 << 32) - 1
"""``to_incarnation`` of datagrams through the proxy: whichever incarnation has the address on arrival gets them."""

APART: Final = 64 * 1024
"""Bytes from which a blob is a ZeroMQ part of its own: below this, copying is cheaper."""
CHECKED: Final = 4096
"""Bytes that the checksum covers: one over everything would double the cost of a large message."""

KEY_SIZE: Final = 8
_BODY_FROM: Final = KEY_SIZE + 4


class Hostile(Exception):
    """A packet that no member of this run sent, or that was damaged. Its text is a key of the counter of drops."""


Kind = Annotated[int, Meta(ge=DATAGRAM, le=CLOSE)]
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
    """The receiver's incarnation: frames that were queued for a dead one must not reach the next."""
    session: Number
    """The session's id; 0 for datagrams."""
    sequence: Number
    """Number of the message in its session, from 1; for ``CREDIT``, of messages handled."""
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
"""An envelope, and the size of the blob behind it."""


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
