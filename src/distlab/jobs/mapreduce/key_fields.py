"""The options of Hadoop's ``KeyFieldBasedComparator`` and ``KeyFieldBasedPartitioner``, such as ``-k2,2nr -k1,1``.

They resemble those of ``sort``, but apply only to the key. Positions count bytes, and blanks are never skipped.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from distlab.jobs.mapreduce.rows import terminated

_POSITION = r"([0-9]{1,9})(?:\.([0-9]{1,9}))?([nr]*)"
_KEY = re.compile(f"{_POSITION}(?:,{_POSITION})?")
_NUMBER = re.compile(rb"(-?)0*([0-9]*)(?:\.([0-9]*))?")
_INVERTED = bytes(reversed(range(256)))


class KeySpec(NamedTuple):
    """A part of the key. Fields and characters count from 1, and an end of 0 means the last one."""

    field: int = 1
    character: int = 1
    end_field: int = 0
    end_character: int = 0
    flags: str = ""

    def part_of(self, key: bytes, separator: bytes) -> bytes | None:
        """Return None if the key ends before this part begins."""
        fields = key.split(separator)

        def start_of(field: int) -> int:
            return sum(map(len, fields[: field - 1])) + (field - 1) * len(separator)

        start = start_of(self.field) + self.character - 1
        if self.field > len(fields) or start >= len(key):
            return None
        if not 0 < self.end_field <= len(fields):
            return key[start:]
        length = self.end_character or len(fields[self.end_field - 1])
        return key[start : start_of(self.end_field) + length]


def parse_options(text: str) -> tuple[list[KeySpec], list[str]]:
    """Return the parts, and the words that Hadoop ignores. Raises ``ValueError``."""
    specs: list[KeySpec] = []
    ignored: list[str] = []
    flags = ""
    words = iter(text.split())
    for word in words:
        if word in ("-n", "-r", "-nr"):
            flags += word[1:]
        elif word.startswith("-k"):
            specs.append(_key_spec(word[2:] or next(words, "")))
        else:
            ignored.append(word)
    if text and not specs:
        specs.append(KeySpec())
    return [spec._replace(flags=spec.flags or flags) for spec in specs], ignored


def _key_spec(text: str) -> KeySpec:
    found = _KEY.fullmatch(text)
    if not found or not int(found[1]) or not int(found[2] or 1):
        raise ValueError(
            f"-k{text} is not a key: write it as -k2,2nr or -k1.3,1.5, counting from 1"
        )
    ends = int(found[4] or 0), int(found[5] or 0)
    return KeySpec(int(found[1]), int(found[2] or 1), *ends, found[3] + (found[6] or ""))


def order_of(key: bytes, specs: Sequence[KeySpec], separator: bytes) -> bytes:
    """Return bytes that sort as the comparator sorts the keys. Keys that it finds equal are in the order of bytes."""
    order = b""
    for spec in specs:
        part = spec.part_of(key, separator)
        encoded = b"\0"
        if part is not None:
            encoded = b"\1" + (_number_order(part) if "n" in spec.flags else terminated(part))
        order += encoded.translate(_INVERTED) if "r" in spec.flags else encoded
    return order + key


def _number_order(part: bytes) -> bytes:
    """Encode the number at the start of the part, or 0 if it has none. No encoding begins with another one."""
    found = _NUMBER.match(part)
    assert found is not None
    whole, fraction = found[2], (found[3] or b"").rstrip(b"0")
    if not (whole or fraction):
        return b"\1"
    magnitude = len(whole).to_bytes(4) + whole + fraction + b"\0"
    return b"\0" + magnitude.translate(_INVERTED) if found[1] else b"\2" + magnitude


def partition_of(key: bytes, specs: Sequence[KeySpec], separator: bytes, count: int) -> int:
    """Use Hadoop's hash, because a program may choose its keys so that the reducers' outputs are in order."""
    units: list[int] = []
    for spec in specs:
        units += memoryview(spec.part_of(key, separator) or b"").cast("b")
    if not specs:  # the hash of a Java string
        text = key.decode(errors="replace").encode("utf-16-be")
        units = [int.from_bytes(text[at : at + 2]) for at in range(0, len(text), 2)]
    code = 0
    for unit in units:
        code = (31 * code + unit) & 0x7FFFFFFF
    return code % count
