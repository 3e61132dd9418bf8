"""The promises and points of part 9A, memtables and sorted tables."""

from __future__ import annotations

from distlab.grade.lab import Part, Promise
from distlab.grade.unit_tests import unit_test
from grading.lab9_store.tables import unit_tests as tests

PART = Part(
    code="A",
    title="Versions",
    page="labs/lab9.md",
    modules=("tables",),
    promises=(
        Promise(
            "OB-S1",
            "A read or scan at a version must return each key's newest write at or below it, and no "
            "value for a deleted key.",
            13,
            "reads-at-a-version",
            unit_tests=(
                unit_test("a memtable", tests.memtable, "tables"),
                unit_test("a sorted table", tests.sorted_table, "tables"),
                unit_test("a tablet", tests.tablet, "tables"),
                unit_test("damaged rows", tests.unchanged_rows, "tables"),
                unit_test("any rows", tests.any_rows, "tables"),
            ),
        ),
        Promise(
            "OB-C1",
            "A point read must read at most two blocks of each table, and a scan only the blocks "
            "that it needs.",
            7,
            "bounded-reads",
            unit_tests=(
                unit_test("the size of blocks", tests.block_sizes, "tables"),
                unit_test("point reads", tests.point_reads, "tables"),
                unit_test("absent keys", tests.absent_keys, "tables"),
                unit_test("short scans", tests.short_scans, "tables"),
            ),
        ),
    ),
)
