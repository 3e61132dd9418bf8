"""The redo file of a prepared transaction: the blocks in which the database's image differs from the one before.

The file's name ends with a checksum of the image before, which reveals an outside writer. A file of release 0.3.0 has
the whole image, and its name has a hash.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import msgspec
from crc32c import crc32c

from distlab.sql import Aborted

_MARKER: Final = slice(68, 72)
_STABLE: Final = (slice(24), slice(28, 92), slice(100, None))
"""All of an image but the counters and the version that SQLite writes only during a commit."""
_BLOCK: Final = 4096
_STRIDE: Final = 32 * _BLOCK
_Changes = tuple[int, dict[int, bytes], int]
"""The new size, the changed blocks by offset, and their checksum."""


def marker_in(image: bytes) -> int:
    return int.from_bytes(image[_MARKER], signed=True)


def checksum(image: bytes) -> str:
    value = 0
    for part in _STABLE:
        value = crc32c(memoryview(image)[part], value)
    return f"{value:08x}"


def changes(before: bytes, after: bytes) -> bytes:
    """Return the content of the redo file."""
    view = memoryview(after)

    def differing(start: int, end: int, step: int) -> Iterator[int]:
        for offset in range(start, min(end, len(after)), step):
            if not before.startswith(view[offset : offset + step], offset):  # this copies nothing
                yield offset

    blocks = {}
    for start in differing(0, len(after), _STRIDE):
        for offset in differing(start, start + _STRIDE, _BLOCK):
            blocks[offset] = after[offset : offset + _BLOCK]
    return msgspec.msgpack.encode((len(after), blocks, crc32c(b"".join(blocks.values()))))


class Redo:
    def __init__(self, file: Path) -> None:
        content = file.read_bytes()
        self._before = file.suffix[1:]
        self.is_whole = content.startswith(b"SQLite format 3")
        if self.is_whole:
            self._size, self._blocks = len(content), {0: content}
        else:
            self._size, self._blocks = _decoded(content)
        self.marker = marker_in(self._blocks[0])

    def fits(self, image: bytes) -> bool:
        if self.is_whole:
            return hashlib.sha256(image).hexdigest()[:32] == self._before
        return checksum(image) == self._before

    def applied_to(self, image: bytes) -> bytearray:
        result = bytearray(image[: self._size].ljust(self._size, b"\0"))
        for offset, block in self._blocks.items():
            result[offset : offset + len(block)] = block
        return result


def _decoded(content: bytes) -> tuple[int, dict[int, bytes]]:
    try:
        size, blocks, expected = msgspec.msgpack.decode(content, type=_Changes)
        if 0 in blocks and crc32c(b"".join(blocks.values())) == expected:
            return size, blocks
    except msgspec.DecodeError:
        pass
    raise Aborted("the redo file of a transaction in doubt is damaged: restore it")
