"""Reads the bytes of a job's input files. Compression is recognized by content, because names mislead."""

from __future__ import annotations

import bz2
import gzip
import lzma
import os
import re
import zipfile
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, BinaryIO

from distlab.core.ignored_files import is_byproduct
from distlab.jobs.errors import UnusableJob

_BLOCK = 1 << 16
_UNREADABLE = {
    b"\x28\xb5\x2f\xfd": "is compressed with Zstandard: decompress it with unzstd",
    b"\x04\x22\x4d\x18": "is compressed with LZ4: decompress it with unlz4",
    b"7z\xbc\xaf": "is a 7-Zip archive: unpack it",
    b"\xd0\xcf\x11\xe0": "is a workbook: save it as CSV",
    b"PAR1\x15": "is a Parquet file: export it as text",
}


class ReplacedInput(UnusableJob):
    """A file was truncated, renamed or replaced while it was open, as in the rotation of a log."""


class InputFile:
    """An open input file. All of its errors are ``UnusableJob``."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._last_block = b""
        with reading(path):
            self._raw = path.open("rb", buffering=0)
            try:
                self._stream = _decompressed(path, self._raw)
            except BaseException:
                self._raw.close()
                raise
        self.is_compressed = self._stream is not self._raw

    def read(self) -> bytes:
        """Return the next block, decompressed, or nothing at the current end of the file."""
        with reading(self.path):
            block: bytes = self._stream.read(_BLOCK)
            if (
                not self._last_block
                and block[257:263] in (b"ustar\0", b"ustar ")
                and b"\0" in block[:257]
            ):
                raise UnusableJob(f"{self.path} is a tar archive: unpack it")
            if not self.is_compressed:
                self._require_same_file(self.tell() - len(block))
        self._last_block = block or self._last_block
        return block

    def _require_same_file(self, end: int) -> None:
        """Notice a log rotation, which truncates or replaces the file."""
        fileno = self._raw.fileno()
        size = len(self._last_block)
        try:
            is_same = os.path.samestat(os.fstat(fileno), self.path.stat())
        except FileNotFoundError:
            is_same = False
        if not is_same or os.pread(fileno, size, end - size) != self._last_block:
            raise ReplacedInput(
                f"{self.path} was rewritten or replaced while the job was reading it"
            )

    def tell(self) -> int:
        """Return the number of bytes read from the disk."""
        return self._raw.tell()

    def close(self) -> None:
        self._stream.close()
        self._raw.close()


def _decompressed(path: Path, raw: BinaryIO) -> Any:
    start = raw.read(10)
    raw.seek(0)
    for mark, advice in _UNREADABLE.items():
        if start.startswith(mark):
            raise UnusableJob(f"{path} {advice}")
    if start.startswith(b"\x1f\x8b"):
        return gzip.GzipFile(fileobj=raw)
    if re.match(rb"BZh[1-9](1AY&SY|\x17rE8P)", start):
        return bz2.BZ2File(raw)
    if start.startswith(b"\xfd7zXZ"):
        return lzma.LZMAFile(raw)
    if not start.startswith(b"PK\x03\x04"):
        return raw
    archive = zipfile.ZipFile(raw)
    files = [name for name in archive.namelist() if not re.search("^__MACOSX/|/$", name)]
    names = list(filter(_is_data, files)) or files
    if len(names) != 1:
        raise UnusableJob(
            f"{path} is a workbook or has several files: save it as CSV, or unpack it"
        )
    return archive.open(names[0])


def _is_data(member: str) -> bool:
    return not member.endswith(".DS_Store") and not any(map(is_byproduct, member.split("/")))


@contextmanager
def reading(path: Path) -> Iterator[None]:
    try:
        yield
    except (
        OSError,
        EOFError,
        RuntimeError,
        zlib.error,
        lzma.LZMAError,
        zipfile.BadZipFile,
    ) as error:
        reason = getattr(error, "strerror", None) or error
        raise UnusableJob(f"{path} cannot be read: {reason}") from None
