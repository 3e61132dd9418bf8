"""The narrators of lab 2, which explain failures in the terms of each protocol."""

from grading.lab2_log.narrators.raft import Raft

NARRATORS = dict.fromkeys(("D1", "D2", "D3", "D4", "D5"), Raft)
