"""The checks of one server's elections, for the steps of part 2D1.

The peers of the first checks grant every pre-vote, so those pass before and after the student adds PreVote.
"""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require, sent
from grading.lab2_log.quorum.steps.servers import Server
from grading.lab2_log.quorum.unit_tests import MEMBERS
from labs.lab2_log import quorum as q

_SHORTEST, _LONGEST = q.ServerConfig(()).election
_SOON = _SHORTEST * 2 // 3
"""A time within which no election timer may fire, even one that counts the ticks of a periodic timer."""


def _candidate(solution: Solution, seed: int = 0) -> Server:
    server = Server(solution, q.PreVote, seed=seed)
    server.advance(_SOON)
    _require_silence(server, 0, "it started")
    server.wait_until(
        lambda: server.said(q.PreVote, q.RequestVote),
        "Server s1 did not send RequestVote after its election timeout.",
    )
    when = "both had granted their pre-votes" if server.said(q.PreVote) else "its election timeout"
    server.require_broadcast(q.RequestVote(1, 0, 0), f"after {when}")
    return server


def _require_silence(server: Server, start: int, since: str) -> None:
    require(
        not sent(server.effects[start:], q.PreVote, q.RequestVote),
        f"Server s1 asked for votes within {_SOON // MS} ms after {since}. "
        "That must reset its election timer, to a timeout from config.election.",
    )


def campaigns(solution: Solution) -> None:
    server = _candidate(solution)
    expect(server.status.role, "candidate", "Server s1 has the wrong role while it asks for votes.")
    server.wait_until(
        lambda: q.RequestVote(2, 0, 0) in server.said(q.RequestVote),
        "Candidate s1 got no votes in term 1, but did not ask for votes in term 2. "
        "It must start a new election after each timeout.",
    )
    server.crash()
    server.start()
    expect(
        (server.status.role, server.status.term),
        ("follower", 2),
        "After a restart, server s1 has the wrong role or term. It must persist its term before it asks for votes.",
    )


def times_out_randomly(solution: Solution) -> None:
    times = {_candidate(solution, seed).time for seed in range(12)}
    require(
        len(times) > 1,
        "Twelve new servers all had the same election timeout, which must be random.",
    )


def votes(solution: Solution) -> None:
    server = Server(solution)
    for term, sender, wanted, why in (
        (1, "s2", q.VoteReply(1, True), "The first candidate of a term must get the vote."),
        (1, "s2", q.VoteReply(1, True), "The same candidate must get the vote again."),
        (2, "s3", q.VoteReply(2, True), "A server has a new vote in each term."),
    ):
        server.require_reply(q.RequestVote(term, 0, 0), sender, wanted, why)
    replies = sent(server.deliver(q.RequestVote(1, 0, 0), "s3"), q.VoteReply)
    for reply in replies[-1:]:
        expect(
            reply,
            q.VoteReply(2, False),
            "Server s1 sent the wrong VoteReply. In term 2, it must reject a request of term 1.",
        )


def waits_after_voting(solution: Solution) -> None:
    server = Server(solution)
    for term in range(1, 11):
        # A newer term may reset the timer too, so the server learns of it earlier.
        server.deliver(q.VoteReply(term, False), "s3")
        server.advance(_SOON)
        if server.said(q.PreVote, q.RequestVote):
            return
        start = len(server.effects)
        why = "A server has a new vote in each term."
        server.require_reply(q.RequestVote(term, 0, 0), "s2", q.VoteReply(term, True), why)
        server.advance(_SOON)
        _require_silence(server, start, "it granted a vote")


def wins(solution: Solution) -> None:
    server = Server(solution, q.PreVote, q.RequestVote, q.AppendEntries)
    server.wait_until(
        lambda: server.status.role == "leader",
        "Server s1 got all votes, but did not become the leader.",
    )
    server.wait_until(
        lambda: server.said(q.AppendEntries), "The new leader s1 did not start replication."
    )
    if server.status.last_index:  # the fake of part D2 appends nothing
        server.wait_until(
            lambda: server.status.commit,
            "Leader s1 did not accept its followers' replies, so it committed nothing.",
        )
    server.advance(_LONGEST - 10 * MS)  # the first QuorumCheck belongs to a later step
    expect(
        (server.status.role, server.status.term),
        ("leader", 1),
        "Server s1 won term 1, and its followers keep replying, but its role or term has changed. "
        "A leader has no election timeout.",
    )


def loses(solution: Solution) -> None:
    server = _candidate(solution)
    server.deliver(q.VoteReply(1, False), "s2")
    require(server.status.role != "leader", "Server s1 became the leader after a denied vote.")
    server.deliver(q.VoteReply(5, False), "s3")
    expect(
        (server.status.role, server.status.term),
        ("follower", 5),
        "Server s1 has the wrong role or term after a VoteReply of term 5. It must adopt a newer term.",
    )


def wins_alone(solution: Solution) -> None:
    server = Server(solution, members=MEMBERS[:1])
    server.wait_until(
        lambda: server.status.role == "leader",
        "The only server of a cluster did not become the leader. It must not wait for any reply.",
    )


def follows(solution: Solution) -> None:
    server = _candidate(solution)
    why = "A candidate must follow a server that has won the same term."
    for _ in range(5):
        server.require_reply(q.AppendEntries(1, 0, 0, (), 0), "s2", q.AppendReply(1, True, 0), why)
        expect(
            (server.status.role, server.status.leader),
            ("follower", "s2"),
            f"Server s1 has the wrong role or leader. {why}",
        )
        start = len(server.effects)
        server.advance(_SOON)
        _require_silence(server, start, "a heartbeat from its leader")


def drops_an_old_acknowledgement(solution: Solution) -> None:
    server = Server(solution, q.PreVote, q.RequestVote)
    server.deliver(q.VoteReply(2, False), "s3")
    server.wait_until(lambda: server.said(q.AppendEntries), "Server s1 did not become the leader.")
    server.deliver(q.AppendReply(1, True, server.status.last_index), "s2")
    expect(
        server.status.commit,
        0,
        "The leader of term 3 has the wrong commit index after an AppendReply of term 1, which it must drop.",
    )


def answers_pre_votes(solution: Solution) -> None:
    server = Server(solution)
    server.deliver(q.AppendEntries(1, 0, 0, (q.Entry(1),), 0), "s2")
    server.advance(_SOON)
    why = "It had a message from its leader within the minimum election timeout."
    server.require_reply(q.PreVote(9, 1, 1), "s3", q.PreVoteReply(1, 9, False), why)
    server.advance(_LONGEST)
    term = server.status.term
    why = "Its leader has been silent, so it must grant the pre-vote, and reply with its own term."
    server.require_reply(q.PreVote(9, 1, 1), "s3", q.PreVoteReply(term, 9, True), why)
    require(server.status.term < 9, "Server s1 adopted the term of a PreVote, which it must not.")
    leader = Server(solution, q.PreVote, q.RequestVote, q.AppendEntries)
    leader.wait_until(lambda: leader.said(q.AppendEntries), "Server s1 did not become the leader.")
    why = "A leader must deny every pre-vote."
    leader.require_reply(q.PreVote(9, 9, 8), "s3", q.PreVoteReply(1, 9, False), why)


def asks_for_pre_votes(solution: Solution) -> None:
    server = Server(solution)
    server.require_broadcast(q.PreVote(1, 0, 0), "after its election timeout")
    count = len(server.said(q.PreVote))
    server.wait_until(
        lambda: len(server.said(q.PreVote)) > count,
        "Server s1 did not ask again when its PreVote got no reply. It must ask after each election timeout.",
    )
    expect(
        server.status.term,
        0,
        "Server s1 has the wrong term after asking for pre-votes, which must not change the term.",
    )


def learns_from_a_denial(solution: Solution) -> None:
    server = Server(solution)
    server.require_broadcast(q.PreVote(1, 0, 0), "after its election timeout")
    server.deliver(q.PreVoteReply(0, 1, False), "s2")
    expect(
        server.status.term,
        0,
        "Server s1 has the wrong term after a denied pre-vote, which must not start a new term.",
    )
    server.deliver(q.PreVoteReply(5, 1, False), "s3")
    expect(
        server.status.term,
        5,
        "Server s1 has the wrong term after a PreVoteReply of term 5. It must adopt a newer term.",
    )


def ignores_late_pre_votes(solution: Solution) -> None:
    server = Server(solution)
    heartbeat = q.AppendEntries(1, 0, 0, (), 0)
    server.deliver(heartbeat, "s2")
    server.wait_until(lambda: server.said(q.PreVote), "Server s1 did not ask for pre-votes.")
    server.deliver(heartbeat, "s2")
    for peer in ("s2", "s3"):
        server.deliver(q.PreVoteReply(1, 2, True), peer)
    require(
        not server.said(q.RequestVote),
        "Server s1 became a candidate because of delayed pre-votes. A heartbeat from its leader had ended that round.",
    )


def waits_to_be_added(solution: Solution) -> None:
    server = Server(solution, members=MEMBERS[1:])
    server.advance(2 * _LONGEST)
    require(
        not server.said(q.PreVote, q.RequestVote),
        "Server s1 asked for votes, although only s2 and s3 are members. "
        "It may campaign only while members.may_campaign is true.",
    )
