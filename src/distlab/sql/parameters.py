"""Checks and copies a statement's rows of parameters, and packs them within the limit on its size."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

from distlab.sql.errors import Aborted
from distlab.sql.packing import Row, pack, unpack

MAX_STATEMENT_BYTES: Final = 4 << 20
MAX_BATCH_ROWS: Final = 4096
_MUTABLE: Final = (list, dict, bytearray, memoryview)


def _is_row(parameters: Any) -> bool:
    is_other_collection = isinstance(parameters, str | bytes | Mapping | set)
    return isinstance(parameters, Iterable) and not is_other_collection


def checked_row(parameters: Any) -> Row:
    if not _is_row(parameters):
        raise Aborted("the parameters must be a list or a tuple, with one value for each ?")
    return tuple(parameters)


def snapshot(parameters: Any) -> Any:
    """Copy a generator's row, because it may reuse its lists and dicts. An invalid row is refused later."""
    if type(parameters) not in (tuple, list) and not _is_row(parameters):
        return parameters
    row = tuple(parameters)
    for value in row:
        if isinstance(value, _MUTABLE):
            with contextlib.suppress(TypeError, ValueError, RecursionError):
                return unpack(pack([row]))[0]
    return row


def packed_within(rows: Sequence[Row], limit: int) -> Iterator[bytes]:
    packed = pack(rows)
    if len(packed) <= limit:
        yield packed
    elif len(rows) > 1:
        yield from packed_within(rows[: len(rows) // 2], limit)
        yield from packed_within(rows[len(rows) // 2 :], limit)
    else:
        raise Aborted("a statement and its parameters may have 4 MiB: divide the data")
