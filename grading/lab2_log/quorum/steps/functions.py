"""The checks that call single functions, before the server can run them."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, expect, skeleton_function
from labs.lab2_log.quorum import Answered, Append, Cas, Command, Entry, ServerConfig, State
from labs.lab2_log.raft_log import RaftLog


def _log(*terms: int) -> RaftLog:
    return RaftLog(entries=[Entry(term) for term in terms])


def counts_majorities(solution: Solution) -> None:
    is_majority = skeleton_function(solution, "election.is_majority", 2)
    for voters, size, wanted in (
        (2, 3, True),
        (1, 3, False),
        (2, 4, False),
        (3, 4, True),
        (1, 1, True),
    ):
        members = tuple(Address(f"s{n + 1}") for n in range(size))
        server = Bench(solution.module("raft_state").Server, ServerConfig(members), "s1").node
        found = is_majority(server, set(members[:voters]))
        expect(found, wanted, f"is_majority is wrong for {voters} of {size} members.")


def compares_logs(solution: Solution) -> None:
    is_up_to_date = skeleton_function(solution, "election.is_up_to_date", 3)
    for term, index, wanted in (
        (2, 3, True),
        (2, 4, True),
        (2, 2, False),
        (3, 1, True),
        (1, 5, False),
    ):
        expect(
            is_up_to_date(term, index, _log(1, 1, 2)),
            wanted,
            f"is_up_to_date is wrong for a candidate whose log ends with entry {index} of term {term}. "
            "The voter's log ends with entry 3 of term 2.",
        )


def executes_once(solution: Solution) -> None:
    apply = skeleton_function(solution, "machine.apply", 2)
    state = State()
    first = Command("alice", 1, Append("k", "a"))
    second = Command("alice", 2, Cas("k", "a", "b"))
    for command, value, case in (
        (None, None, "a no-op"),
        (first, "a", "a session's first command"),
        (first, "a", "a retry of the session's latest command"),
        (second, "b", "the session's second command"),
        (first, "b", "a late copy of the session's first command"),
        (Command("bob", 1, Append("k", "b")), "bb", "another session's first command"),
    ):
        result = apply(state, command)
        expect(state.items.get("k"), value, f"Key 'k' has the wrong value after {case}: {command}.")
        if command is second:
            expect(result, "a", f"apply returned the wrong result for {second}.")
    expect(
        apply(state, second),
        "a",
        f"apply returned the wrong result for a retry of {second}. A retry must get the stored result.",
    )


def finds_results(solution: Solution) -> None:
    cached_result = skeleton_function(solution, "machine.cached_result", 2)
    latest = Answered(2, "a")
    for session, seq, wanted in (("alice", 2, latest), ("alice", 3, None), ("bob", 1, None)):
        expect(
            cached_result(State({}, {"alice": latest}), Command(session, seq, Cas("k", "a", "b"))),
            wanted,
            f"cached_result is wrong for command {seq} of session {session!r}. "
            "Only commands 1 and 2 of session 'alice' have been executed.",
        )


def finds_the_commit_index(solution: Solution) -> None:
    commit_index = skeleton_function(solution, "replication.majority_commit_index", 4)
    for match, commit, wanted in (
        ([5], 0, 5),
        ([4, 0, 5], 1, 4),
        ([0, 0, 5], 1, 1),
        ([3, 5, 0, 5], 1, 3),
        ([4, 0, 3, 5, 5], 3, 4),
        ([2, 0, 5], 1, 1),
    ):
        expect(
            commit_index(list(match), _log(1, 1, 3, 3, 3), 3, commit),
            wanted,
            f"majority_commit_index is wrong for the match indexes {match} and the commit index {commit}. "
            "The leader is in term 3, and its entries have the terms 1 1 3 3 3.",
        )
