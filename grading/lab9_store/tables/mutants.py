"""Known bugs of part 9A."""

from __future__ import annotations

from bisect import bisect_left, bisect_right

from distlab.grade.mutants import Mutants
from labs.lab9_store import blocks
from labs.lab9_store.rows import Row, new_row, row_order
from labs.lab9_store.tables import (
    Memtable,
    SortedTable,
    Tablet,
    _version,
)

mutant = Mutants("A")


@mutant("OB-S1")
class AssumesIncreasingVersions(Memtable):
    """The memtable appends each row, although the rows of a moving partition arrive newest first."""

    def add(self, row):
        rows = self.versions.setdefault(row.key, [])
        position = bisect_right(rows, row.version, key=_version)
        if position == 0 or rows[position - 1].version != row.version:
            rows.append(row)
            self.size += row.size


@mutant("OB-S1")
class ReadExcludesItsVersion(Memtable):
    """A memtable read misses the row that has exactly the requested version."""

    def get(self, key, version):
        rows = self.versions.get(key, [])
        position = bisect_left(rows, version, key=_version)
        return rows[position - 1] if position else None


@mutant("OB-S1", replaces="tables:write_table")
def loses_last_block(disk, path, rows, block_size):
    """The rows after the last full block are never written."""
    writer, block, size, keys = blocks.TableWriter(disk, path), list[Row](), 0, set[bytes]()
    for row in rows:
        block.append(row)
        keys.add(row.key)
        size += row.size
        if size >= block_size:
            writer.add_block(block)
            block, size = [], 0
    writer.finish(blocks.build_bloom(keys))


@mutant("OB-S1")
class ReturnsNextKey(SortedTable):
    """If a key has no row at or below the version, a table returns the first row of the next key."""

    def get(self, disk, key, version):
        if not blocks.may_contain(self.footer.bloom, key):
            return None
        return next(self._rows_from(disk, key, version), None)


@mutant("OB-S1")
class FirstSourceWins(Tablet):
    """A tablet returns the first row that it finds, although a later table may have a newer one."""

    def get(self, disk, key, version):
        found = [memtable.get(key, version) for memtable in self.memtables]
        found += [table.get(disk, key, version) for table in self.tables]
        return next(filter(None, found), None)


@mutant("OB-S1")
class ScanSkipsTombstones(Tablet):
    """A scan skips a tombstone, and returns the older row that the tombstone should hide."""

    def scan(self, disk, version, start=b"", end=None):
        live: dict[bytes, Row] = {}
        for row in self.rows(disk, start):
            if row.version <= version and row.value is not None and (end is None or row.key < end):
                live.setdefault(row.key, row)
        return iter(live.values())


@mutant("OB-S1")
class EmptyValueIsDeleted(Tablet):
    """A scan treats the empty value as a tombstone."""

    def scan(self, *arguments):
        return (row for row in super().scan(*arguments) if row.value)


@mutant("OB-C1")
class IgnoresBloomFilter(SortedTable):
    """A read of an absent key reads a block of every table."""

    def get(self, disk, key, version):
        row = next(self._rows_from(disk, key, version), None)
        return row if row is not None and row.key == key else None


@mutant("OB-C1")
class SearchesIndexByKeyOnly(SortedTable):
    """A read of an old version reads all blocks with newer versions of its key."""

    def _rows_from(self, disk, key, version):
        position, index = (key, -version), self.footer.index
        first = bisect_left(index, key, key=lambda b: b.last_key)
        for number in range(first, len(index)):
            rows = blocks.read_block(disk, self.path, index[number])
            yield from rows[bisect_left(rows, position, key=row_order) :]


@mutant("OB-C1", replaces="tables:merge_rows")
def merges_eagerly(sources):
    """The merge sorts all rows before it returns the first one, so a short scan reads whole tables."""
    previous = None
    for row in sorted((row for rows in sources for row in rows), key=row_order):
        if previous is None or row.version != previous.version or row.key != previous.key:
            yield row
        previous = row


@mutant("OB-S1")
class CopiesRows(Memtable):
    """The memtable computes each row's checksum again, which hides damage."""

    def add(self, row):
        super().add(new_row(row.key, row.version, row.value))
