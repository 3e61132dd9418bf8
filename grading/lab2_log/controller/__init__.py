"""Part 2E, controller and ISR: promises and points. What judges them is in the modules beside this one."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab2_log.controller import cluster, generate, model, schedules
from grading.lab2_log.controller.judges import durability, leadership, liveness, situations
from grading.lab2_log.controller.judges.per_partition import judged_apart, seen_somewhere
from grading.lab2_log.controller.unit_tests import controller, decisions, random_walk, shutdown
from grading.lab2_log.replication.unit_tests.answering import (
    an_answer_that_says_nothing,
    an_answer_to_a_former_life,
    news_of_another_epoch,
    the_last_follower_leaves,
)
from grading.lab2_log.replication.unit_tests.asking import where_the_epoch_began

FAILED_OVER = Situation("another controller took over", seen_somewhere(situations.failed_over))
UNCLEAN = Situation(
    "a broker came back that had been killed", seen_somewhere(situations.was_unclean)
)
ELIGIBLE = Situation("a leader came from the ELR", seen_somewhere(situations.from_elr))
FLAGGED = Situation("an election was unclean, and allowed", seen_somewhere(situations.flagged))
GREW = Situation("a follower fell out of the ISR, and came back", seen_somewhere(situations.grew))
CHANGED = Situation("another broker led", seen_somewhere(situations.leaders_changed))
BURST = Situation("records came in a burst", situations.burst)

PART_E = Part(
    code="E",
    title="Controller and ISR",
    page="labs/lab2-controller.md",
    modules=("decisions", "controller", "insync", "membership"),
    cluster=cluster.stage,
    generate=generate.draw,
    schedules=schedules.SCHEDULES,
    exhaustive=(model.SMALL,),
    faults=ALL_FAULTS,
    runs=10,
    smaller=generate.SMALLER,
    promises=(
        Promise(
            "RL-S4",
            "A leader must be in the ISR and come from the ISR or ELR, unless its election is marked "
            "unclean.",
            9,
            "by-right",
            judge=judged_apart(leadership.rightful),
            needs=(UNCLEAN, ELIGIBLE, FLAGGED),
            unit_tests=(
                unit_test("a table of elections", decisions.elections, "decisions"),
                unit_test("another life, another epoch", decisions.a_new_epoch, "decisions"),
                unit_test("a long walk, beside the truth", random_walk.walks, "decisions"),
                unit_test("a clean end, and another one", shutdown.farewells, "membership"),
            ),
        ),
        Promise(
            "RL-S9",
            "The ISR must change by compare-and-set, and a commit must wait for every replica that may "
            "be in it.",
            9,
            "compare-and-set",
            judge=judged_apart(durability.changed_by_asking),
            needs=(GREW,),
            unit_tests=(
                unit_test("compare and set", decisions.compare_and_set, "decisions"),
                unit_test("a leader is answered", controller.leaders_are_answered, "controller"),
                unit_test("who comes in has caught up", decisions.caught_up, "insync"),
                unit_test("a newcomer, and where the epoch began", where_the_epoch_began),
                unit_test(
                    "an answer that settles nothing", an_answer_that_says_nothing, "membership"
                ),
            ),
        ),
        Promise(
            "RL-S7",
            "Each version must have one partition state and each epoch one leader, across controller "
            "failovers.",
            5,
            "one-decision",
            judge=judged_apart(leadership.one_decision),
            needs=(FAILED_OVER, CHANGED),
            unit_tests=(
                unit_test(
                    "who is deposed is silent", controller.who_is_deposed_is_silent, "controller"
                ),
            ),
        ),
        Promise(
            "RL-S1",
            "A record acknowledged with acks=all must be in the log of every replica in the ISR or ELR.",
            4,
            "nothing-lost",
            judge=judged_apart(durability.nothing_lost),
            needs=(FAILED_OVER, UNCLEAN, CHANGED),
        ),
        Promise(
            "RL-S10",
            "A record acknowledged with acks=all must be on every possible ISR member, at least "
            "min_insync of them.",
            2,
            "acknowledged",
            judge=judged_apart(durability.acknowledged),
            needs=(GREW,),
        ),
        Promise(
            "RL-L4",
            "A partition with an electable replica must have a leader within 2 s after the last fault "
            "ends.",
            4,
            "a-leader-in-time",
            judge=judged_apart(liveness.led),
            needs=(FAILED_OVER, CHANGED),
            unit_tests=(
                unit_test(
                    "the office ends, and somebody waits",
                    controller.the_operator_does_not_wait_for_ever,
                    "controller",
                ),
                unit_test(
                    "echoes of a former life", controller.echoes_keep_nobody_alive, "controller"
                ),
                unit_test(
                    "the operator is answered", controller.the_operator_is_answered, "controller"
                ),
                unit_test(
                    "the operator waits in line",
                    controller.the_operator_waits_in_line,
                    "controller",
                ),
            ),
        ),
        Promise(
            "RL-L1",
            "Soon after the last fault ends, every replica must be in sync and every record committed.",
            3,
            "in-sync-again",
            judge=judged_apart(liveness.in_sync_again),
            needs=(GREW,),
            unit_tests=(
                unit_test("the answer names another leader", news_of_another_epoch),
                unit_test("an answer to a former life", an_answer_to_a_former_life, "membership"),
                unit_test("the last follower leaves", the_last_follower_leaves, "membership"),
            ),
        ),
        Promise(
            "RL-L2",
            "A burst of records or a controller failover must not remove a healthy replica from the ISR.",
            2,
            "bursts",
            judge=judged_apart(liveness.nobody_is_thrown_out),
            needs=(BURST, FAILED_OVER),
            unit_tests=(
                unit_test("time, not records", decisions.in_time, "insync"),
                unit_test("a short silence", controller.a_short_silence, "controller"),
                unit_test("it stood still itself", controller.it_stood_still, "controller"),
                unit_test("active for the second time", controller.a_second_office, "controller"),
            ),
        ),
        Promise(
            "RL-C2",
            "The controller must write only decisions to the quorum's log, and must not resend them "
            "needlessly.",
            2,
            "cost-of-deciding",
            judge=liveness.written_seldom,
            unit_tests=(
                unit_test(
                    "what is heard", controller.what_is_heard_is_not_told_again, "controller"
                ),
                under_load("E", cluster.stage, generate.load),
            ),
        ),
    ),
    record=RECORD_MESSAGES,
)

PARTS = (PART_E,)
