"""One server among mock peers, and the checks of parts 2D2 and 2D3.

Each stops at its goal, before a timer reaches a later step's function.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress

from distlab.core import MS, Address, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require, sent
from grading.lab2_log.quorum.fakes.scripted_peers import Follower
from grading.lab2_log.quorum.unit_tests import MEMBERS
from grading.lab2_log.quorum.unit_tests.follower import FollowerBench
from labs.lab2_log import quorum as q

_LONGEST_WAIT = 1_000 * MS
_WRITES = (
    q.Command("alice", 1, q.Append("k", "a")),
    q.Command("alice", 2, q.Cas("k", "a", "b")),
)


class Server(FollowerBench):
    """Server s1, whose peers reply only to these kinds of requests."""

    def __init__(
        self,
        solution: Solution,
        *kinds: type[Message],
        members: tuple[Address, ...] = MEMBERS,
        seed: int = 0,
    ) -> None:
        self.kinds = kinds
        self.followers = {"s2": Follower(), "s3": Follower()}
        super().__init__(solution.module("raft").Raft, q.ServerConfig(members), "s1", seed=seed)

    def reply(self, to: str, message: Message) -> Message | None:
        if to in self.followers and isinstance(message, self.kinds):
            return self.followers[to](message)
        return None

    @property
    def status(self) -> q.Status:
        status: q.Status = self.node.probe()
        return status

    def wait_until(self, goal: Callable[[], object], why: str) -> None:
        deadline = self.time + _LONGEST_WAIT
        # A leader that misses the goal runs into a later step's timer, whose stub is not the cause.
        later_stubs = [NotImplementedError] if self.status.role == "leader" else []
        with suppress(*later_stubs):
            while not goal() and self.time < deadline:
                self.advance(MS)
        require(goal(), why)

    def require_broadcast(self, wanted: q.PreVote | q.RequestVote, when: str) -> None:
        kind = type(wanted)
        self.wait_until(
            lambda: self.said(kind, to="s2") and self.said(kind, to="s3"),
            f"Server s1 did not send {kind.__name__} to both s2 and s3 {when}.",
        )
        expect(self.said(kind)[0], wanted, f"A new server's first {kind.__name__} is wrong.")

    def require_reply(self, request: Message, sender: str, wanted: Message, rule: str) -> None:
        start = len(self.effects)
        self.deliver(request, sender)
        self.wait_until(
            lambda: sent(self.effects[start:], type(wanted), to=sender),
            f"Server s1 did not reply to {type(request).__name__} with {type(wanted).__name__}.",
        )
        expect(
            sent(self.effects[start:], type(wanted), to=sender)[-1],
            wanted,
            f"Server s1 sent the wrong {type(wanted).__name__}. {rule}",
        )


def stores_and_applies(solution: Solution) -> None:
    server = Server(solution)
    entries = (q.Entry(1), q.Entry(1, _WRITES[0]), q.Entry(1, _WRITES[1]))
    why = "A follower must acknowledge the request's last entry, and repeat its round."
    server.require_reply(
        q.AppendEntries(1, 0, 0, entries[:2], 0, 7), "s2", q.AppendReply(1, True, 2, 7), why
    )
    expect(
        server.status.state.items,
        {},
        "The follower's state machine has items, although no entry is committed. "
        "It must apply only committed entries.",
    )
    server.require_reply(
        q.AppendEntries(1, 1, 1, entries[1:], 2, 8), "s2", q.AppendReply(1, True, 3, 8), why
    )
    expect(
        server.status.last_index,
        3,
        "The follower's log has the wrong last index after it received entries 1 and 2, and then 2 and 3.",
    )
    for _ in range(10):
        server.advance(server.config.heartbeat)
        server.deliver(q.AppendEntries(1, 3, 1, (), 2, 8), "s2")
    why = "The leader's commit index is 2, so it must apply exactly two entries."
    expect(server.status.applied, 2, f"The follower has the wrong applied index. {why}")
    expect(
        server.status.state.items,
        {"k": "a"},
        f"The follower's state machine has the wrong items. {why}",
    )
    server.deliver(q.AppendEntries(1, 0, 0, entries[:2], 0, 7), "s2")
    status = server.status
    expect(
        status.commit,
        2,
        "After a delayed request, the follower has the wrong commit index. It must never decrease.",
    )
    if status.last_index == 3:
        why = "After a restart, the follower's log has the wrong last index. It must persist acknowledged entries."
    else:
        why = (
            "After a delayed request, the follower's log has the wrong last index. "
            "It must keep the entries that it has acknowledged."
        )
    server.crash()
    server.start()
    expect(server.status.last_index, 3, why)


def commits_only_matching_entries(solution: Solution) -> None:
    server = Server(solution)
    server.deliver(q.AppendEntries(1, 0, 0, (q.Entry(1),) * 3, 0), "s2")
    server.deliver(q.AppendEntries(2, 1, 1, (), 3), "s3")
    require(
        server.status.commit <= 1,
        "The follower committed entries that may differ from those of its new leader. "
        "Its commit index must follow the leader's only up to the reply's match.",
        "a commit index of at most 1",
        f"a commit index of {server.status.commit}",
    )


def keeps_sending_heartbeats(solution: Solution) -> None:
    server = Server(solution, q.PreVote, q.RequestVote, q.AppendEntries)
    server.wait_until(lambda: server.said(q.AppendEntries), "The leader sent no AppendEntries.")
    server.advance(MS)
    for _ in range(2):  # ends before the first QuorumCheck, which would hide the cause
        require(
            sent(server.advance(2 * server.config.heartbeat), q.AppendEntries, to="s2"),
            "The idle leader stopped sending heartbeats. It must set the Heartbeat timer when it "
            "begins to lead, and again whenever that timer fires.",
        )


def serves_alone(solution: Solution) -> None:
    server = Server(solution, members=MEMBERS[:1])
    server.wait_until(
        lambda: server.status.role == "leader", "Server s1 did not become the leader."
    )
    server.wait_until(
        lambda: server.status.commit,
        "The only server of a cluster did not commit its no-op. It must not wait for any reply.",
    )
    for command, wanted, why in (
        (
            _WRITES[0],
            q.Reply("alice", 1, None),
            "A reply to a write must have the command's session, number and result.",
        ),
        (_WRITES[1], q.Reply("alice", 2, "a"), "The reply must have the command's result."),
        (_WRITES[1], q.Reply("alice", 2, "a"), "A retry must get the stored result."),
    ):
        server.require_reply(q.Request(command), "c1", wanted, why)


def starts_empty(solution: Solution) -> None:
    status = Server(solution).status
    expect(status.term, 0, "A new server has the wrong term.")
    expect(status.state, q.State(), "A new server's state machine is not an empty State.")


def serves_a_read(solution: Solution) -> None:
    server = Server(solution, q.PreVote, q.RequestVote, q.AppendEntries)
    server.wait_until(lambda: server.status.commit, "Server s1 did not commit its no-op as leader.")
    before = server.status.last_index
    read = q.Request(q.Command("alice", 1, q.Get("k")))
    server.require_reply(read, "c1", q.Reply("alice", 1, None), "The key has no value.")
    expect(
        server.status.last_index,
        before,
        "The leader's log has the wrong last index after a Get, which it must pass to reads.on_read.",
    )
