"""Finds a job's input files, and reads their bytes. Compression is recognized by content, because names mislead."""

from __future__ import annotations

import bz2
import glob
import gzip
import lzma
import os
import re
import zipfile
import zlib
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any, BinaryIO

from distlab.jobs.errors import UnusableJob

_BLOCK = 1 << 16
_UNREADABLE = {
    b"\x28\xb5\x2f\xfd": "is compressed with Zstandard: decompress it with unzstd",
    b"\x04\x22\x4d\x18": "is compressed with LZ4: decompress it with unlz4",
    b"7z\xbc\xaf": "is a 7-Zip archive: unpack it",
    b"\xd0\xcf\x11\xe0": "is a workbook: save it as CSV",
    b"PAR1\x15": "is a Parquet file: export it as text",
}


def find_files(
    given: str, out: Path, hidden: tuple[str, ...] = (".", "_")
) -> tuple[list[Path], list[Path]]:
    """Return the files that a path or a pattern names, and the entries that were left out of its directories.

    Those are the names with a ``hidden`` prefix; the default is Hadoop's. Raises ``UnusableJob``.
    """
    named = [given] if os.path.lexists(given) else glob.glob(given, recursive=True)  # noqa: PTH207
    if not named:
        raise UnusableJob(f"there is no input {given}: name a file, a directory or a pattern")
    files: list[Path] = []
    skipped: list[Path] = []
    seen = {os.path.realpath(out)}
    waiting = sorted(map(Path, named), reverse=True)
    unwanted = {path for path in waiting if _is_hidden_from(given, path, hidden)}
    while waiting:
        path = waiting.pop()
        real = os.path.realpath(path)
        if real in seen or Path(real).is_relative_to(os.path.realpath(out)):
            skipped.append(path)  # the job's own output, or a second link to something
        elif path in unwanted:
            skipped.append(path)
        elif path.is_dir():
            with _reading(path):
                for entry in sorted(path.iterdir(), reverse=True):
                    (skipped if entry.name.startswith(hidden) else waiting).append(entry)
        elif path.is_file():
            files.append(path)
        else:
            raise UnusableJob(
                f"{path} is not a regular file, so it cannot be read again after a crash"
            )
        seen.add(real)
    if not files:
        raise UnusableJob(f"{given} has no input files outside the output directory")
    return sorted(files, key=_numbers_in_order), skipped


def _is_hidden_from(pattern: str, path: Path, hidden: tuple[str, ...]) -> bool:
    """Return whether only a wildcard has matched a hidden name, as ``out/*`` matches ``out/_state``."""
    explicit = [part for part in Path(pattern).parts if part.startswith(hidden)]
    names = (name for name in path.parts if name.startswith(hidden) and name not in explicit)
    return not all(any(fnmatchcase(name, part) for part in explicit) for name in names)


def input_lines(files: Sequence[Path], skipped: Sequence[Path]) -> list[str]:
    """Describe the result of :func:`find_files`."""
    size = sum(file.stat().st_size for file in files)
    lines = [f"input: {files[0] if len(files) == 1 else f'{len(files):,} files'}, {size:,} bytes"]
    if skipped:
        more = f" and {len(skipped) - 3} more" if len(skipped) > 3 else ""
        lines.append(f"not read: {', '.join(map(str, skipped[:3]))}{more}")
    return lines


def _numbers_in_order(path: Path) -> list[str | int]:
    """Sort part-2 before part-10."""
    pieces = re.split("([0-9]+)", str(path))
    return [int(piece) if index % 2 else piece for index, piece in enumerate(pieces)]


class InputFile:
    """An open input file. All of its errors are ``UnusableJob``."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._last_block = b""
        with _reading(path):
            self._raw = path.open("rb", buffering=0)
            try:
                self._stream = _decompressed(path, self._raw)
            except BaseException:
                self._raw.close()
                raise
        self.is_compressed = self._stream is not self._raw

    def read(self) -> bytes:
        """Return the next block, decompressed, or nothing at the current end of the file."""
        with _reading(self.path):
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
        is_same = os.path.samestat(os.fstat(fileno), self.path.stat())
        if not is_same or os.pread(fileno, size, end - size) != self._last_block:
            raise UnusableJob(f"{self.path} was rewritten or replaced while the job was reading it")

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
    names = [name for name in archive.namelist() if not re.search("^__MACOSX/|/$", name)]
    if len(names) != 1:
        raise UnusableJob(
            f"{path} is a workbook or has several files: save it as CSV, or unpack it"
        )
    return archive.open(names[0])


@contextmanager
def _reading(path: Path) -> Iterator[None]:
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
