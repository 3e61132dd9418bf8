"""A helper for the unit tests of part A. It is here because it must run in the same process as your tables."""

from __future__ import annotations

import importlib
from collections.abc import Sequence
from itertools import islice
from typing import Any

from msgspec.structs import force_setattr

from labs.lab9_store import blocks
from labs.lab9_store.rows import Row, new_row, row_order

PlainRow = tuple[bytes, int, bytes | None]


class CountingDisk:
    """The methods of a disk that tables need."""

    def __init__(self) -> None:
        self.contents: dict[str, bytearray] = {}
        self.reads = 0

    def append(self, path: str, data: bytes) -> None:
        self.contents.setdefault(path, bytearray()).extend(data)

    def read(self, path: str, start: int = 0, length: int | None = None) -> bytes:
        self.reads += 1
        return bytes(self.contents[path][start:][:length])

    def size(self, path: str) -> int:
        return len(self.contents[path])

    def delete(self, path: str) -> None:
        self.contents.pop(path, None)


def examine(
    memtables: Sequence[Sequence[PlainRow]],
    tables: Sequence[Sequence[PlainRow]],
    block_size: int,
    queries: Sequence[tuple[str, str, tuple[Any, ...], int | None]],
) -> list[tuple[Any, int]]:
    """Build a tablet, and return the result of each query and the number of blocks that it read.

    A query is a target ("memtable" or "table" for the first of those, or "tablet"), a method, its arguments, and the
    number of rows to take from an iterator.
    """
    module = importlib.import_module("labs.lab9_store.tables")
    disk: Any = CountingDisk()
    tablet = module.Tablet([module.Memtable() for _ in memtables], [])
    for memtable, rows in zip(tablet.memtables, memtables, strict=True):
        for row in rows:
            memtable.add(new_row(*row))
    for number, rows in enumerate(tables):
        ordered = sorted((new_row(*row) for row in rows), key=row_order)
        module.write_table(disk, f"table-{number}", iter(ordered), block_size)
        tablet.tables.append(module.open_table(disk, f"table-{number}"))
    results = []
    for target, method, arguments, most in queries:
        disk.reads, result = 0, None
        if method == "blocks":
            table = tablet.tables[0]
            read = [blocks.read_block(disk, table.path, block) for block in table.footer.index]
            result = [[row.size for row in rows] for rows in read]
        elif method == "size":
            result = tablet.memtables[0].size
        elif method == "add":
            tablet.memtables[0].add(new_row(*arguments))
        elif target == "memtable":
            result = _plain(getattr(tablet.memtables[0], method)(*arguments), method, most)
        else:
            source = tablet if target == "tablet" else tablet.tables[0]
            result = _plain(getattr(source, method)(disk, *arguments), method, most)
        results.append((result, disk.reads))
    return results


def _plain(result: Any, method: str, most: int | None) -> Any:
    if method != "get" and result is not None:
        return [_plain(row, "get", None) for row in islice(result, most)]
    if isinstance(result, Row) and result.is_intact():
        return result.key, result.version, result.value
    return None if result is None else f"{result!r}, which is not an intact Row"


def lost_rows() -> list[str]:
    """Return the methods that do not return a row exactly as it is, if it does not match its checksum."""
    module = importlib.import_module("labs.lab9_store.tables")
    disk: Any = CountingDisk()
    rows, memtable = [Row(key, 10, b"1", 7) for key in (b"a", b"ab", b"ac")], module.Memtable()
    module.write_table(disk, "table", iter(rows), 50)
    table = module.open_table(disk, "table")
    tablet = module.Tablet([], [table])
    for row in rows:
        memtable.add(row)
    holds = {
        "SortedTable.get": table.get(disk, b"ab", 10) == rows[1],
        "SortedTable.rows": list(table.rows(disk, b"")) == rows,
        "Tablet.get": tablet.get(disk, b"ab", 10) == rows[1],
        "Tablet.scan": list(tablet.scan(disk, 10, b"", None)) == rows,
    }
    force_setattr(rows[1], "key", b"a\xe2")
    holds["Memtable.get"] = memtable.get(b"ab", 10) is rows[1]
    holds["Memtable.rows"] = any(row is rows[1] for row in memtable.rows(b""))
    return [method for method, is_right in holds.items() if not is_right]
