"""The steps of parts 2B and 2C."""

from __future__ import annotations

from distlab.grade.lab import Step
from distlab.grade.unit_tests import unit_test
from grading.lab2_log.replication.steps import brokers
from grading.lab2_log.replication.unit_tests import asking, three_brokers

FIXED_LEADER = (
    Step(
        "The leader rejects an unsafe write",
        "step-reject",
        ["leader.check_min_insync"],
        [unit_test("four writes with two in-sync replicas", brokers.rejects_writes, "leader")],
        replaced_by="step-isr",
    ),
    Step(
        "One broker serves clients",
        "step-one-broker",
        [
            "leader.compute_high_watermark",
            "leader.produce_outcome",
            "leader.committed_batches",
            "leader.can_complete_fetch",
        ],
        [
            "two fetches with different max_wait",
            "one consumer has two waiting fetches",
            "a single broker",
        ],
        calls=["roles.is_newer_state", "roles.begin_epoch", "epochs.record_epoch_start"],
    ),
    Step(
        "Followers copy the log",
        "step-followers",
        [
            "follower.next_fetch",
            "follower.append_fetched",
            "leader.update_follower_progress",
            "leader.compute_high_watermark",
        ],
        [
            "a follower's high watermark stays within its log",
            "a follower's high watermark does not pass the leader's",
            "a follower syncs before its next fetch",
            "ListOffsets returns only committed offsets",
            "two produce requests with different timeouts",
            "a fetch waits for exactly min_bytes",
            "an overtaken fetch does not lower the high watermark",
            "no faults, and the whole log is read",
            "a consumer polls while records are uncommitted",
        ],
        calls=[
            "epochs.check_leader_epoch",
            "epochs.end_offset_for_epoch",
            "epochs.truncate_epochs",
            "reconcile.divergence",
            "reconcile.epoch_to_query",
            "reconcile.truncation_point",
        ],
    ),
    Step(
        "Followers leave and join the ISR",
        "step-isr",
        ["leader.compute_high_watermark", "leader.produce_outcome"],
        [
            "replies for acks=0, acks=1 and acks=all",
            "a proposed ISR member does not count for min_insync",
            "the high watermark waits for a proposed ISR member",
            "one follower is partitioned",
            "all followers are partitioned from the leader",
        ],
    ),
    Step(
        "A busy follower stays in sync",
        "step-busy",
        ["leader.update_follower_progress"],
        [
            "one follower stays a batch behind, and another slowly loses ground",
            "one follower is stuck, and another stops fetching",
        ],
    ),
)

LEADER_CHANGES = (
    Step(
        "A leader starts its epoch",
        "step-epoch",
        ["roles.is_newer_state", "roles.begin_epoch", "epochs.check_leader_epoch"],
        [
            unit_test("announcements arrive out of order", brokers.keeps_the_newest_state, "roles"),
            "a new leader gives followers lag_time to fetch",
            "requests from older and newer epochs",
        ],
    ),
    Step(
        "The leader finds where an epoch ends",
        "step-epoch-end",
        [
            "epochs.record_epoch_start",
            "epochs.end_offset_for_epoch",
            "reconcile.epoch_to_query",
            "reconcile.divergence",
        ],
        [
            unit_test("a leader becomes a follower", brokers.names_its_last_epoch, "reconcile"),
            "the leader supports both methods of reconciliation",
        ],
    ),
    Step(
        "A follower truncates its log",
        "step-truncate",
        ["reconcile.truncation_point", "epochs.truncate_epochs", "roles.begin_epoch"],
        [
            "no faults",
            "the leader changes",
            "a new leader ignores a late Fetched",
            "a new leader ignores a late EpochOffset",
            "a reply to a request from before a restart",
            *three_brokers.STORIES,
            "two brokers take turns as the leader, variant 0",
        ],
    ),
    Step(
        "The ISR is safe across elections",
        "step-elections",
        ["roles.begin_epoch"],
        [
            unit_test("a follower joins a new leader", asking.where_the_epoch_began, "roles"),
            "committed records stay readable after a reelection",
            "a leader restarts and is reelected",
            "an ISR proposal is pending when its epoch ends, variant 0",
            "a new leader has uncommitted records",
            "several elections follow in quick succession",
            "all brokers lose power",
        ],
    ),
)
