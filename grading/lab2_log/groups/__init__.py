"""The promises and points of part 2G (consumer groups), and the situations that its runs must reach."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, all_of, only_if
from distlab.grade.stability import is_fault_free
from distlab.grade.unit_tests import unit_test
from grading.lab2_log import failure_models
from grading.lab2_log.groups import cluster, generate
from grading.lab2_log.groups.judges import coordinators, liveness, members, situations
from grading.lab2_log.groups.judges.per_group import each_group, in_some_group
from grading.lab2_log.groups.schedules.consuming import CONSUMING
from grading.lab2_log.groups.schedules.coordinating import COORDINATING
from grading.lab2_log.groups.unit_tests import assignors, commits, group_log, rebalances, timeouts
from grading.lab2_log.groups.unit_tests import members as member_unit_tests

PAGE = "labs/lab2-groups.md"

TAKEN_OVER = Situation(
    "a partition moved from one member to another", in_some_group(situations.was_taken_over)
)
REFUSED = Situation("a stale commit was rejected", in_some_group(situations.was_refused))
FAILED_OVER = Situation("another coordinator took over", in_some_group(situations.failed_over))
STUCK = Situation("an application stopped polling", in_some_group(situations.was_stuck))
KEPT = Situation(
    "a member kept a partition through a rebalance", in_some_group(situations.kept_some)
)

FAULT_KINDS = frozenset((FaultKind.MESSAGES, FaultKind.POWER, FaultKind.PAUSE))
"""The kinds of faults to inject. Disk faults are left out, because coordinators and members have no disks."""

PART_G1 = Part(
    code="G1",
    title="Groups: assignors",
    page=PAGE,
    modules=("assignors",),
    promises=(
        Promise(
            "CG-S1",
            "Every partition of a topic must be assigned to exactly one of the group's "
            "consumers that subscribe to that topic.",
            2,
            "one-share",
            unit_tests=(
                unit_test("every partition has exactly one owner", assignors.exactly_once),
                unit_test(
                    "every partition has exactly one owner in generated groups",
                    assignors.exactly_once_law,
                ),
            ),
        ),
        Promise(
            "CG-S5",
            "Partitions must be spread evenly over a group's consumers. The 'sticky' assignment "
            "strategy must also move as few as possible between consumers.",
            4,
            "balance",
            unit_tests=(
                unit_test("Javadoc: range", assignors.javadoc_range),
                unit_test("Javadoc: round-robin", assignors.javadoc_round_robin),
                unit_test("Javadoc: sticky", assignors.javadoc_sticky),
                unit_test("KAFKA-7026", assignors.kafka_7026),
                unit_test("range splits each topic", assignors.cuts_each_topic),
                unit_test("round-robin assigns in order", assignors.deals_in_order),
                unit_test("round-robin with unequal subscriptions", assignors.takes_turns),
                unit_test("sticky is balanced", assignors.balanced),
                unit_test("sticky moves few partitions", assignors.moves_little),
                unit_test("a large group grows", assignors.scales_out),
            ),
        ),
        Promise(
            "CG-S4",
            "The 'cooperative' assignment strategy (consumers keep reading during a "
            "reassignment) must not give a consumer a partition that another may still own.",
            2,
            "two-steps",
            unit_tests=(
                unit_test(
                    "a partition is revoked before it is reassigned", assignors.lets_go_first
                ),
            ),
        ),
    ),
)

PART_G2 = Part(
    code="G2",
    title="Groups: coordinator",
    page=PAGE,
    modules=("coordinator",),
    cluster=cluster.stage,
    failure_model=failure_models.GROUPS,
    generate=generate.draw_coordinating,
    schedules=COORDINATING,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.POWER, FaultKind.PAUSE)),
    runs=45,
    smaller=generate.SMALLER,
    promises=(
        Promise(
            "CG-S1",
            "A partition must be owned by at most one consumer in each generation of a consumer "
            "group (the period between two reassignments of partitions).",
            2,
            "one-assignment-per-generation",
            judge=each_group(all_of(coordinators.one_owner, coordinators.logged_first)),
            needs=(FAILED_OVER,),
            unit_tests=(
                unit_test("replies wait for the log", group_log.not_before_the_log),
                unit_test("all members leave and others join", group_log.all_gone),
                unit_test("admin requests get replies", group_log.tools),
                unit_test(
                    "the leader receives the latest subscriptions", rebalances.says_what_it_was_told
                ),
                unit_test(
                    "the log confirms an old assignment late", group_log.a_late_word_of_the_log
                ),
                unit_test("a member with another assignor", rebalances.rejects_another_assignor),
            ),
        ),
        Promise(
            "CG-S2",
            "A group's coordinator must accept offset commits (saved read positions) only from "
            "consumers that took part in the latest reassignment of partitions.",
            3,
            "fencing-commits",
            judge=each_group(coordinators.fenced),
            needs=(REFUSED,),
            unit_tests=(
                unit_test("a zombie's commit is rejected", commits.zombie),
                unit_test("commits during a rebalance", commits.last_words),
            ),
        ),
        Promise(
            "CG-S3",
            "Once a group's coordinator acknowledges an offset commit (a consumer's saved read "
            "position), it must never be lost, even if another coordinator takes over.",
            3,
            "acknowledged-commits",
            judge=each_group(coordinators.remembered),
            needs=(FAILED_OVER, TAKEN_OVER),
            unit_tests=(
                unit_test("duplicate commits", commits.echo),
                unit_test(
                    "a commit is stale for one of its partitions",
                    commits.overtaken_in_part,
                ),
                unit_test(
                    "a stale commit arrives during a log write", commits.overtaken_on_the_way
                ),
                unit_test("requests wait until the log is loaded", group_log.not_before_it_is_read),
                unit_test(
                    "an offset is not visible before it is logged",
                    group_log.only_what_is_in_the_log,
                ),
            ),
        ),
        Promise(
            "CG-L1",
            "Within 1 s after the last fault or change to a consumer group, every partition "
            "must be owned by one consumer, and its existing records must be processed.",
            1,
            "whole-again",
            judge=each_group(liveness.is_whole),
            unit_tests=(
                unit_test(
                    "the leader crashes between JoinGroup and SyncGroup", rebalances.leader_dies
                ),
                unit_test("a member does not rejoin", rebalances.does_not_come),
                unit_test("long timeouts expire", timeouts.each_expires),
                unit_test("a member leaves during a rebalance", rebalances.leaves_in_a_rebalance),
                unit_test(
                    "a member and the coordinator crash together",
                    rebalances.dies_with_its_coordinator,
                ),
            ),
        ),
        Promise(
            "CG-L2",
            "A change to a group's consumers or partitions must cause at most one rebalance "
            "(reassignment of partitions), or two with the two-step 'cooperative' strategy.",
            1,
            "no-herd",
            judge=each_group(coordinators.few_rebalances),
            unit_tests=(
                unit_test("a failover causes no rebalance", group_log.goes_on),
                unit_test("a duplicate JoinGroup", rebalances.echo_of_a_join),
                unit_test("an empty group waits for others", rebalances.waits_for_others),
                unit_test("the initial delay follows the config", rebalances.uses_configured_delay),
                unit_test("heartbeats are not logged", group_log.a_quiet_group),
                under_load("G2", cluster.stage, generate.load),
            ),
        ),
        Promise(
            "CG-L4",
            "A group's coordinator must not remove a consumer that keeps sending heartbeats "
            "and, when asked to rejoin the group, does so before its timeout.",
            1,
            "in-time-for-the-group",
            judge=each_group(coordinators.nobody_in_time_is_out),
            unit_tests=(
                unit_test(
                    "a member that waits for Joined does not expire", rebalances.waits_patiently
                ),
                unit_test("the reply to a JoinGroup is lost", rebalances.the_answer_is_lost),
                unit_test("a retried JoinGroup gets the same reply", rebalances.answers_again),
                unit_test("commits keep a session alive", rebalances.speaks_by_commits),
                unit_test("each member has its own timeouts", timeouts.none_expires_early),
                unit_test(
                    "a duplicate JoinGroup in the next rebalance",
                    rebalances.echo_while_it_works,
                ),
                unit_test("a duplicate LeaveGroup", rebalances.echo_of_a_farewell),
            ),
        ),
    ),
    record=RECORD_MESSAGES,
)

PART_G3 = Part(
    code="G3",
    title="Groups: member",
    page=PAGE,
    modules=(
        "member",
        "member_state",
        "member_requests",
        "member_group",
        "member_offsets",
        "member_records",
        "places",
    ),
    cluster=cluster.stage,
    failure_model=failure_models.GROUPS,
    generate=generate.draw_consuming,
    schedules=CONSUMING,
    faults=FAULT_KINDS,
    redelivers_across_restarts=False,
    runs=50,
    smaller=generate.SMALLER,
    promises=(
        Promise(
            "CG-S2",
            "A consumer must deliver records and commit offsets (save its read position) only "
            "for partitions that are currently assigned to it.",
            2,
            "ownership",
            judge=each_group(all_of(members.owns_while_it_commits, members.hands_out_its_own)),
            needs=(REFUSED,),
        ),
        Promise(
            "CG-S3",
            "At-least-once delivery: a consumer group must not skip any record.",
            3,
            "nothing-skipped",
            judge=each_group(
                all_of(
                    members.nothing_skipped,
                    members.takes_what_it_asked_for,
                    members.commits_are_true,
                    members.commits_its_reset,
                )
            ),
            needs=(TAKEN_OVER,),
            unit_tests=(
                unit_test("lag", member_unit_tests.lags),
                unit_test("a stale fetch reply", member_unit_tests.ignores_stale_fetch),
                unit_test(
                    "a commit while the coordinator is loading",
                    member_unit_tests.rejected_commit_is_not_ok,
                ),
            ),
        ),
        Promise(
            "CG-S4",
            "The records of a partition must be processed by only one consumer of a group at a "
            "time.",
            2,
            "one-at-a-time",
            judge=each_group(members.one_at_a_time),
            needs=(TAKEN_OVER, KEPT),
        ),
        Promise(
            "CG-L1",
            "Within 1 s after the last fault or change to a consumer group, every partition "
            "must be owned by one consumer, and its existing records must be processed.",
            1,
            "recovery-and-leaving",
            unit_tests=(unit_test("a poll with a longer wait", timeouts.long_poll_ends),),
            judge=each_group(
                all_of(
                    members.says_farewell,
                    liveness.polls_end,
                    liveness.is_whole,
                    liveness.carries_on,
                )
            ),
            needs=(FAILED_OVER,),
        ),
        Promise(
            "CG-L2",
            "Without faults, a consumer must rejoin its group only if the group's members or "
            "partitions change. A rejoin must report the partitions it wants to keep.",
            1,
            "no-unnecessary-rejoins",
            judge=each_group(all_of(coordinators.joins_once, liveness.keeps_its_share)),
            needs=(KEPT,),
            unit_tests=(
                unit_test("the leader's assignor", member_unit_tests.uses_configured_assignor),
                unit_test(
                    "a shorter heartbeat interval", member_unit_tests.uses_configured_heartbeat
                ),
                under_load("G3", cluster.stage, generate.load),
            ),
        ),
        Promise(
            "CG-L3",
            "A consumer must leave its group if its application has not asked for records "
            "(polled) for longer than the setting max_poll_interval.",
            1,
            "stuck",
            judge=each_group(liveness.stuck_is_out),
            needs=(STUCK,),
            unit_tests=(
                unit_test(
                    "a longer max_poll_interval",
                    member_unit_tests.uses_configured_max_poll_interval,
                ),
            ),
        ),
        Promise(
            "CG-L5",
            "In a run without faults, a rebalance (a reassignment of partitions among "
            "consumers) must not cause any record to be delivered twice.",
            1,
            "twice",
            judge=only_if(
                lambda run: is_fault_free(run, allow_stragglers=True),
                each_group(liveness.commits_on_the_way),
            ),
            needs=(TAKEN_OVER,),
        ),
    ),
    record=RECORD_MESSAGES,
)

PARTS = (PART_G1, PART_G2, PART_G3)
