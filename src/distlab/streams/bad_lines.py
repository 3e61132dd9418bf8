"""What the parsers of all formats share: their results, and the characters that they ignore."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

INVISIBLE = " \t\ufeff\x1a\xa0\u200b"
"""Byte order marks also occur inside files that were joined, and Ctrl-Z ends some files from Windows."""
NOT_UTF8 = 'it is not UTF-8, or not in the named encoding: give the source the right one, such as encoding="cp1252"'


@dataclass
class BadLine:
    file: str
    line: int
    reason: str
    text: str


Record = dict[str, Any] | str | BadLine
Parsed = Record | None
"""None means that a followed file has no complete record yet."""
