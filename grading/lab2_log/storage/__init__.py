"""Part 2A, a log on one disk: promises, points, and what must have been seen."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS, FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab2_log.storage import cluster, generate, judges, schedules
from grading.lab2_log.storage.unit_tests import segments, storage, truncation

PAGE = "labs/lab2.md"

LOST = Situation("a crash took records that nobody had promised", judges.lost_something)
CAME_BACK = Situation("the log was read after a crash", judges.read_after_crash)

INDEX = {"entries in memory": 12}
"""What may be kept in memory for each batch: an index of all."""

PART_A = Part(
    code="A",
    title="Segment store",
    page=PAGE,
    modules=("checksum", "batch", "segment", "commitlog", "cleaner", "storage"),
    cluster=cluster.stage,
    generate=generate.draw,
    schedules=schedules.SCHEDULES,
    faults=ALL_FAULTS - {FaultKind.CLOCK},  # records grow old by the wall clock
    runs=60,
    smaller=generate.SMALLER,
    promises=(
        Promise(
            "LOG-S1",
            "Each appended batch must get the next offset in the log.",
            4,
            "next-offset",
            judge=judges.judge("LOG-S1"),
            unit_tests=(unit_test("random programs", storage.law(storage.QUIET), code="LOG-S1"),),
        ),
        Promise(
            "LOG-S2",
            "The record at an offset must never change.",
            3,
            "never-changes",
            judge=judges.judge("LOG-S2"),
            unit_tests=(
                unit_test("random programs", storage.law(storage.QUIET, times=4), code="LOG-S2"),
                unit_test("a copy comes twice", storage.copies_do_not_overlap, code="LOG-S2"),
            ),
        ),
        Promise(
            "LOG-S3",
            "Durability: after a crash, the log must be a prefix that has every batch acknowledged with "
            "acks=all.",
            9,
            "prefix",
            judge=judges.judge("LOG-S3"),
            needs=(LOST, CAME_BACK),
            unit_tests=(
                unit_test(
                    "random programs with crashes",
                    storage.law(storage.CRASHES, times=10),
                    code="LOG-S3",
                ),
                unit_test("a bit rots", storage.rot, code="LOG-S3"),
                unit_test(
                    "a bit rots in the segment that grows",
                    storage.rot_where_it_grows,
                    code="LOG-S3",
                ),
                unit_test("what was cut off stays away", storage.the_dead_stay_dead, code="LOG-S3"),
                unit_test("cut, and begun anew", storage.cut_and_begun_anew, code="LOG-S3"),
                unit_test(
                    "torn before the old recovery point", storage.torn_further_down, code="LOG-S3"
                ),
                unit_test("a crash during a truncation", truncation.crash_during_truncation),
                unit_test("cut to nothing", storage.cut_to_nothing, code="LOG-S3"),
                unit_test("an index entry is torn", storage.torn_beside_the_batches, code="LOG-S3"),
                unit_test(
                    "a gap before the active segment", storage.cleaned_at_its_end, code="LOG-S3"
                ),
                unit_test("any requests and crashes", segments.matches_model, code="LOG-S3"),
            ),
        ),
        Promise(
            "LOG-S4",
            "A read must return the same batches as a scan of the whole log.",
            5,
            "found",
            judge=judges.judge("LOG-S4"),
            unit_tests=(
                unit_test("random programs", storage.law(storage.QUIET), code="LOG-S4"),
                unit_test("large batches", storage.large_batches, code="LOG-S4"),
                unit_test("cut in a gap", storage.cut_in_a_gap, code="LOG-S4"),
            ),
        ),
        Promise(
            "LOG-S5",
            "Retention must delete old segments whole, oldest first, and they must never reappear.",
            4,
            "old",
            judge=judges.judge("LOG-S5"),
            unit_tests=(
                unit_test("old segments go", storage.retention_works, code="LOG-S5"),
                unit_test(
                    "old records in new files", storage.old_records_in_new_files, code="LOG-S5"
                ),
                unit_test("one reason is enough", storage.one_reason_is_enough, code="LOG-S5"),
                unit_test("cleaned bytes", storage.cleaned_bytes_do_not_count, code="LOG-S5"),
                unit_test("killed while segments go", storage.gone_twice, code="LOG-S5"),
                unit_test("batches larger than a segment", storage.larger_than_a_segment),
                unit_test("a small old segment", storage.small_and_old, code="LOG-S5"),
                unit_test(
                    "an old record before a young one", storage.young_behind_old, code="LOG-S5"
                ),
                unit_test("old segments and restarts", storage.old_though_restarted, code="LOG-S5"),
                unit_test("no segment is too large", storage.no_more_than_promised, code="LOG-S5"),
                unit_test(
                    "random programs",
                    storage.law(storage.QUIET, configs=storage.RETENTION),
                    code="LOG-S5",
                ),
                unit_test(
                    "random programs with crashes",
                    storage.law(storage.CRASHES, configs=storage.RETENTION),
                    code="LOG-S5",
                ),
            ),
        ),
        Promise(
            "LOG-S6",
            "Compaction must keep the newest record of each key at its original offset.",
            4,
            "newest",
            judge=judges.judge("LOG-S6"),
            unit_tests=(
                unit_test("old values go", storage.compaction_works, code="LOG-S6"),
                unit_test("tombstones stay for a while", storage.early_tombstones, code="LOG-S6"),
                unit_test("records without a key stay", storage.without_a_key, code="LOG-S6"),
                unit_test("a cleaned segment's index is torn", storage.torn_after_cleaning),
                unit_test("the power fails between two renames", storage.half_renamed),
                unit_test("an empty value", storage.empty_values, code="LOG-S6"),
                unit_test(
                    "the power fails while a key is deleted",
                    storage.deleted_for_good,
                    code="LOG-S6",
                ),
                unit_test(
                    "random programs",
                    storage.law(storage.QUIET, configs=storage.COMPACTION),
                    code="LOG-S6",
                ),
                unit_test(
                    "random programs with crashes",
                    storage.law(storage.CRASHES, configs=storage.COMPACTION, times=16),
                    code="LOG-S6",
                ),
            ),
        ),
        Promise(
            "LOG-S7",
            "A read must be rejected if, and only if, its offset is outside the log.",
            3,
            "nothing",
            judge=judges.judge("LOG-S7"),
            unit_tests=(
                unit_test("random programs", storage.law(storage.QUIET, times=4), code="LOG-S7"),
            ),
        ),
        Promise(
            "LOG-S8",
            "End-to-end integrity: a consumer must get exactly the data that the producer's CRC covers.",
            6,
            "end-to-end",
            judge=judges.judge("LOG-S8"),
            unit_tests=(
                unit_test("CRC-32C of RFC 3720", storage.crc_values, code="LOG-S8"),
                unit_test("Kafka's format 2", storage.layout, code="LOG-S8"),
                unit_test("damage shows", storage.damage, code="LOG-S8"),
                unit_test("a damaged copy", storage.copies_are_checked, code="LOG-S8"),
                unit_test(
                    "damaged batches among sound ones",
                    storage.law({**storage.QUIET, "damaged": 4}, times=2),
                    code="LOG-S8",
                ),
                unit_test("a bit rots", storage.rot, code="LOG-S8"),
                unit_test(
                    "a bit rots before the cleaner comes", storage.rot_and_clean, code="LOG-S8"
                ),
            ),
        ),
        Promise(
            "LOG-C1",
            "A lookup or a restart must read only a few kilobytes, however large the log is.",
            2,
            "cost",
            unit_tests=(
                unit_test("400 records in one segment", storage.price, code="LOG-C1"),
                unit_test("forty small segments", storage.price_of_many_segments, code="LOG-C1"),
                under_load("A", cluster.stage, generate.load, free=INDEX),
            ),
        ),
    ),
    record=RECORD_MESSAGES,
)

PARTS = (PART_A,)
