"""The narrators of lab 2, which explain failures in the terms of each protocol."""

from distlab.grade.narrator import Narrator
from grading.lab2_log.narrators.brokers import Producer, Replication, SegmentStore
from grading.lab2_log.narrators.groups import Groups
from grading.lab2_log.narrators.raft import Raft

NARRATORS: dict[str, type[Narrator]] = {
    "A": SegmentStore,
    **dict.fromkeys(("B", "C", "E"), Replication),
    **dict.fromkeys(("D1", "D2", "D3", "D4", "D5"), Raft),
    "F": Producer,
    **dict.fromkeys(("G2", "G3"), Groups),
}
