"""Checks one server during and after outages, which may last as long as the failure model allows.

A whole cluster is too costly to run for a minute, so a server that gives up, or waits ever longer, is tested alone.
"""

from __future__ import annotations

from itertools import count

from distlab.core import MS, SECOND, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, require, sent
from grading.lab2_log.quorum.fakes.scripted_peers import append, entries
from grading.lab2_log.quorum.judges.liveness import CAUGHT_UP, SILENT
from grading.lab2_log.quorum.unit_tests import MEMBERS, Leader
from grading.lab2_log.quorum.unit_tests.follower import FollowerBench
from labs.lab2_log.quorum import (
    AppendReply,
    Command,
    Entry,
    NotLeader,
    PreVote,
    PreVoteReply,
    Put,
    Reply,
    Request,
    ServerConfig,
)

LONG_OUTAGE = 65 * SECOND
MISSED = 100
"""The number of entries that a follower misses, which is the limit of RF-L3."""


class _Loser(Bench):
    """A server whose requests for votes are lost. With ``gets_pre_votes``, its peers grant each pre-vote."""

    def __init__(self, solution: Solution, *, gets_pre_votes: bool) -> None:
        self.gets_pre_votes = gets_pre_votes
        super().__init__(solution.module("raft").Raft, ServerConfig(MEMBERS), "s1")

    def reply(self, to: str, message: Message) -> Message | None:
        if self.gets_pre_votes and isinstance(message, PreVote):
            return PreVoteReply(0, message.term, granted=True)
        return None


def keeps_campaigning(solution: Solution) -> None:
    """The handout says: "The timer starts afresh when it fires", with a timeout "from `config.election`"."""
    for gets_pre_votes, lost in ((False, "pre-votes"), (True, "votes")):
        server = _Loser(solution, gets_pre_votes=gets_pre_votes)
        while server.time < LONG_OUTAGE:
            require(
                sent(server.advance(SILENT), PreVote),
                f"After {server.time // MS:,} ms in which all its requests for {lost} were lost, s1 had sent "
                f"no PreVote for {SILENT // MS} ms. It must ask again after each election timeout.",
                "a PreVote",
                "no PreVote",
            )


class _BusyLeader(Leader):
    """A leader whose link to s3 may lose the requests or the replies."""

    lost = ""

    def reply(self, to: str, message: Message) -> Message | None:
        if to == "s3" and self.lost == "requests":
            return None
        reply = super().reply(to, message)
        return None if to == "s3" and self.lost == "replies" else reply

    def write(self, number: int, pause: int) -> None:
        self.deliver(Request(Command(f"c1/{number}", 1, Put("k", f"v{number}"))), "c1")
        self.advance(pause)


def busy_leader_repairs_a_follower(solution: Solution) -> None:
    """The handout says: "A follower that has fallen behind must apply all committed log entries within 2 s after the
    last crash or network fault ends." Clients do not stop writing for that.
    """
    for lost, idle in (("requests", 0), ("replies", 0), ("requests", LONG_OUTAGE)):
        leader, numbers = _BusyLeader(solution, MEMBERS), count()
        leader.lost, began = lost, leader.time
        leader.advance(idle)
        for _ in range(10 if idle else MISSED):
            leader.write(next(numbers), 5 * MS)
        follower, due = leader.followers[MEMBERS[2]], leader.node.probe().commit
        leader.lost, ended = "", leader.time
        while follower.last_commit < due and leader.time < ended + CAUGHT_UP:
            leader.write(next(numbers), 20 * MS)
        require(
            follower.last_commit >= due,
            f"Follower s3 had not caught up {CAUGHT_UP // MS:,} ms after its link to leader s1 had lost "
            f"all {lost} for {(ended - began) // MS:,} ms. The leader must retransmit unacknowledged "
            "entries, even while a client keeps writing.",
            f"a commit index of at least {due} on s3",
            f"a commit index of {follower.last_commit}",
        )


def busy_follower_applies(solution: Solution) -> None:
    """The same sentence binds a follower whose leader is so busy that each of its messages has entries."""
    server = FollowerBench(solution.module("raft").Raft, ServerConfig(MEMBERS), "s1")
    due, pause = 10, 20 * MS
    log = entries(*[1] * (due + CAUGHT_UP // pause))
    server.deliver(append(1, log, 0, due), "s2")
    for index in range(due, len(log)):
        server.deliver(append(1, log, index, index + 1, commit=index), "s2")
        server.advance(pause)
        if server.node.probe().applied >= due:
            return
    raise Wrong(
        f"Follower s1 had not applied {due} committed entries after {CAUGHT_UP // MS:,} ms, while its leader "
        f"sent a new entry every {pause // MS} ms.",
        f"at least {due} applied",
        f"{server.node.probe().applied} applied",
    )


def deposed_leader_redirects(solution: Solution) -> None:
    """The handout says: "It must also redirect the clients that are still waiting."

    The server may wait with that until the next leader has replaced their entries.
    """
    for cause in ("a newer leader", "a reply with a newer term", "a lack of replies"):
        leader = Leader(solution, MEMBERS)
        if leader.node.probe().role != "leader":  # other promises report this
            return
        follower = leader.followers[MEMBERS[1]]
        leader.followers.clear()
        waiting = {("c1/1", 1): "c1", ("c1/2", 4): "c1", ("c2/1", 2): "c2"}
        for (session, seq), client in waiting.items():
            leader.deliver(Request(Command(session, seq, Put("k", session))), client)
        term = follower.term + 1
        if cause == "a reply with a newer term":
            leader.deliver(AppendReply(term, False, 0), "s3")
        elif cause == "a lack of replies":
            leader.advance(SILENT)
        others = (Entry(term, Command(f"c3/{n}", 1, Put("k", "v"))) for n in range(len(waiting)))
        log = (*follower.log, Entry(term), *others)
        request = append(term, log, len(follower.log), commit=len(log))
        for _ in range(4):
            leader.deliver(request, "s2")
            leader.advance(50 * MS)
        for (session, seq), client in waiting.items():
            replies = leader.said(NotLeader, Reply, to=client)
            own = [reply for reply in replies if (reply.session, reply.seq) == (session, seq)]
            require(
                own and all(isinstance(reply, NotLeader) for reply in own),
                f"Server s1 did not redirect client {client}, which waits for command {seq} of session "
                f"{session!r}. It had stepped down because of {cause}, and the next leader replaced that "
                "entry.",
                "a NotLeader reply",
                own[-1] if own else "no reply",
            )
