"""Checks which candidate gets a server's vote, after denials, disk writes and restarts.

A lost or wasted vote shows only if another candidate asks in the same term, which random runs seldom arrange.
"""

from __future__ import annotations

from itertools import product

from distlab.core import Address, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require, sent
from grading.lab2_log.quorum.facts import replayed
from grading.lab2_log.quorum.fakes.scripted_peers import append, entries
from grading.lab2_log.quorum.unit_tests.follower import FollowerBench
from labs.lab2_log.quorum import (
    Answered,
    AppendReply,
    Entry,
    InstallSnapshot,
    PreVote,
    RequestVote,
    ServerConfig,
    State,
    VoteReply,
)

MEMBERS = tuple(Address(f"s{n}") for n in range(1, 6))
TERM = 70_000
"""The term of the election, which does not fit into two bytes."""
OWN_LOG = entries(1, 1)
LOG = entries(1, 2, 2, 2, 2, 2)
"""The log of the candidates that deserve the vote."""
REQUEST = RequestVote(TERM, len(LOG), LOG[-1].term)

_SESSIONS = {e.command.session: Answered(1, None) for e in LOG if e.command is not None}
SAVES: dict[str, Message | None] = {
    "restarted": None,
    "stored entries of an earlier term": append(TERM, LOG, 1, 3),
    "applied enough entries for a snapshot": append(TERM, LOG, 1, 5, commit=4),
    "received a snapshot": InstallSnapshot(
        TERM, len(LOG), LOG[-1].term, State(replayed([*LOG]), _SESSIONS)
    ),
}
"""What may change a voter's files while it has no entry of the new term, with the leader's message that causes it."""


def _restart(server: Bench) -> None:
    server.crash()
    server.start()


def _voter(solution: Solution, log: tuple[Entry, ...] = OWN_LOG) -> Bench:
    """Return a server that has entries, but no leader that would let it ignore candidates (thesis §4.2.3)."""
    config = ServerConfig(MEMBERS, snapshot_after=2)
    server = FollowerBench(solution.module("raft").Raft, config, "s1")
    for start in range(0, len(log), config.batch):
        server.deliver(append(log[-1].term, log, start, start + config.batch), "s4")
    _restart(server)
    return server


def _grants(server: Bench, request: RequestVote, candidate: str) -> bool:
    replies = sent(server.deliver(request, candidate), VoteReply, to=candidate)
    return any(reply.granted and reply.term == request.term for reply in replies)


def compares_long_logs(solution: Solution) -> None:
    """The handout says: "the one whose last entry has the higher term is more *up to date*. If those terms are equal,
    the longer log is."
    """
    server = _voter(solution, entries(*[9] * 120))
    claims = (
        *((term, index, False) for term, index in ((8, 121), (8, 5_000_000), (9, 99), (9, 119))),
        *((term, index, True) for term, index in ((9, 120), (9, 1_000), (10, 2), (1_000, 119))),
    )
    for term, (last_term, last_index, is_due) in enumerate(claims, TERM):
        require(
            _grants(server, RequestVote(term, last_index, last_term), "s2") == is_due,
            f"Server s1 {'did not vote' if is_due else 'voted'} for the first candidate of a new term, "
            f"whose log ends with entry {last_index} of term {last_term}. Its own log ends with entry 120 "
            "of term 9.",
            "a granted vote" if is_due else "a denied vote",
            "no granted vote" if is_due else "a granted vote",
        )


def only_a_grant_uses_the_vote(solution: Solution) -> None:
    """The handout says: "A server votes for the first candidate that asks in each term, but must not vote for one whose
    log is less up to date than its own."
    """
    earlier: dict[str, Message] = {
        "a RequestVote of that term from s3, whose log is too short": RequestVote(TERM, 1, 1),
        "a RequestVote of the term before from s3": RequestVote(TERM - 1, len(LOG), LOG[-1].term),
        "a PreVote for that term from s3": PreVote(TERM, len(LOG), LOG[-1].term),
    }
    for first, second in product(earlier, repeat=2):
        server = _voter(solution)
        for name in (first, second):
            server.deliver(earlier[name], "s3")
        require(
            _grants(server, REQUEST, "s2"),
            f"Server s1 did not vote for s2 in term {TERM}, although s2 was the first candidate with an up-to-date "
            f"log. Before that, s1 had received only {' and '.join(dict.fromkeys((first, second)))}.",
            "a granted vote",
            "no granted vote",
        )


def vote_in_a_known_term_is_saved(solution: Solution) -> None:
    """The handout says: "Call persistence.save_ballot before you send a message that depends on a new term or vote"."""
    news: dict[str, Message] = {
        "a RequestVote whose log was too short": RequestVote(TERM, 1, 1),
        "a late VoteReply": VoteReply(TERM, False),
        "a late AppendReply": AppendReply(TERM, False, 0),
    }
    for name, restarts in product(news, (False, True)):
        server = _voter(solution)
        server.deliver(news[name], "s5")
        if restarts:
            _restart(server)
        if not _grants(server, REQUEST, "s2"):  # other promises report a server that does not vote
            continue
        _restart(server)
        require(
            not _grants(server, REQUEST, "s3"),
            f"Server s1 voted for both s2 and s3 in term {TERM}. "
            f"It had learned of that term from {name}, and restarted between the votes.",
            "a denied vote for s3",
            "a granted vote for s3",
        )


def every_save_keeps_the_vote(solution: Solution) -> None:
    """The handout says that a new file "must be complete and must include the term, the vote and the remaining
    entries".
    """
    for names in product(SAVES, repeat=2):
        server = _voter(solution)
        if not _grants(server, REQUEST, "s2"):  # other promises report a server that does not vote
            return
        for name in names:
            if (message := SAVES[name]) is None:
                _restart(server)
            else:
                server.deliver(message, "s2")
        _restart(server)
        require(
            not _grants(server, REQUEST, "s3"),
            f"Server s1 voted for both s2 and s3 in term {TERM}. "
            f"Between the votes, it {', '.join(names)}, and restarted.",
            "a denied vote for s3",
            "a granted vote for s3",
        )
