"""The promises that several parts of 2D check, each with its own points and required situations."""

from __future__ import annotations

from distlab.grade.lab import Promise, Situation, UnitTest
from grading.lab2_log.quorum.judges import liveness, safety
from grading.lab2_log.quorum.judges.safety import follows, judged


def one_vote(points: int, *needs: Situation, unit_tests: tuple[UnitTest, ...] = ()) -> Promise:
    return Promise(
        "RF-S6",
        "A server's term must never decrease, and it must vote at most once per term, even across "
        "restarts.",
        points,
        "labs/lab2-quorum.md#one-vote",
        judge=judged("RF-S6", follows("term", "vote", "newer term")),
        needs=needs,
        unit_tests=unit_tests,
    )


def leader_completeness(
    points: int, *needs: Situation, unit_tests: tuple[UnitTest, ...] = ()
) -> Promise:
    return Promise(
        "RF-S4",
        "Leader completeness: once a log entry is committed, every leader that is elected later "
        "must have that entry in its log.",
        points,
        "leader-completeness",
        judge=judged("RF-S4", follows("up to date", "complete", "voter's log", "commit")),
        needs=needs,
        unit_tests=unit_tests,
    )


def same_state(points: int, *needs: Situation, unit_tests: tuple[UnitTest, ...] = ()) -> Promise:
    return Promise(
        "RF-S5",
        "State machine safety: all servers must apply the same committed commands in the same order.",
        points,
        "labs/lab2-quorum.md#same-state",
        judge=judged(
            "RF-S5",
            follows("one commit"),
            safety.same_state,
            follows("snapshot"),
            safety.restored_state,
        ),
        needs=needs,
        unit_tests=unit_tests,
    )


def linearizability(
    points: int, *needs: Situation, unit_tests: tuple[UnitTest, ...] = ()
) -> Promise:
    return Promise(
        "RF-S7",
        "Linearizability: reads must see all completed writes, and each write must take effect once.",
        points,
        "labs/lab2-quorum.md#one-machine",
        judge=judged("RF-S7", safety.linear, follows("reply")),
        needs=needs,
        unit_tests=unit_tests,
    )


def durability(points: int, *needs: Situation, unit_tests: tuple[UnitTest, ...] = ()) -> Promise:
    return Promise(
        "RF-S8",
        "A server must not lose or change acknowledged log entries when it crashes.",
        points,
        "labs/lab2-quorum.md#one-name",
        judge=judged("RF-S8", follows("one name", "acknowledged entries", "membership")),
        needs=needs,
        unit_tests=unit_tests,
    )


def availability(points: int, *needs: Situation, unit_tests: tuple[UnitTest, ...] = ()) -> Promise:
    answered = liveness.answered_in_time, liveness.answered_during_faults
    return Promise(
        "RF-L1",
        "While a majority of the servers is up and connected, each client command must complete "
        "within ten election timeouts (3 s).",
        points,
        "labs/lab2-quorum.md#in-time",
        judge=judged("RF-L1", *answered, liveness.recovers, liveness.campaigns, follows("grant")),
        needs=needs,
        unit_tests=unit_tests,
    )


def catching_up(points: int, *needs: Situation, unit_tests: tuple[UnitTest, ...] = ()) -> Promise:
    return Promise(
        "RF-L3",
        "A follower that has fallen behind must apply all committed log entries within 2 s "
        "after the last crash or network fault ends.",
        points,
        "labs/lab2-quorum.md#catching-up",
        judge=judged(
            "RF-L3", liveness.has_caught_up, liveness.keeps_up, follows("backtracking", "no-op")
        ),
        needs=needs,
        unit_tests=unit_tests,
    )
