"""The unit tests of part 2D, which deliver individual messages to one Raft server."""

from __future__ import annotations

from distlab.check import Verdict, unknown
from distlab.core import MS, Address, Message
from distlab.core.effects import Effect
from distlab.core.solo import Solo
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, require, sent
from grading.lab2_log.quorum.fakes.scripted_peers import Follower
from grading.lab2_log.quorum.unit_tests.follower import FollowerBench
from labs.lab2_log.quorum import (
    AddServer,
    AppendEntries,
    AppendReply,
    Command,
    Entry,
    Get,
    NotLeader,
    Put,
    RemoveServer,
    Reply,
    Request,
    RequestVote,
    ServerConfig,
    Status,
    VoteReply,
)

MEMBERS = (Address("s1"), Address("s2"), Address("s3"))
ROUNDS, SNAPSHOT_AFTER = 400, 20
ROOM = 64_000
"""The limit on the total file size, in bytes. The key-value state itself needs less than 2,000 bytes."""


def files_stay_small(solution: Solution) -> None:
    """The files must stay small after 400 writes to ten keys, and the server must recover its log from them."""
    config = ServerConfig(MEMBERS, snapshot_after=SNAPSHOT_AFTER)
    server = FollowerBench(solution.module("raft").Raft, config, "s1")
    prev = 0
    for index in range(1, ROUNDS + 1):
        command = Command("c1/1", index, Put(f"k{index % 10}", f"{index:0100}"))
        message = AppendEntries(1, prev, 1 if prev else 0, (Entry(1, command),), index)
        effects = server.deliver(message, "s2")
        if not _agreed(effects, index):
            raise Wrong(
                f"Follower s1 did not acknowledge log entry {index}, although that entry directly "
                "followed the end of its log.",
            )
        prev = index
    files = server.files
    size = sum(files.size(name) for name in files.files())
    if size > ROOM:
        raise Wrong(
            f"The files of server s1 hold {size:,} bytes after {ROUNDS} log entries. The server must "
            f"replace old entries with a snapshot every {SNAPSHOT_AFTER} entries, which keeps the files "
            "small.",
            f"at most {ROOM:,} bytes",
            f"{size:,} bytes",
        )
    server.crash()
    server.start()
    status: Status = server.node.probe()
    require(
        status.last_index == ROUNDS,
        "After a restart from its snapshot, the log of server s1 has the wrong last index. "
        f"The server had acknowledged {ROUNDS} entries.",
        f"last entry {ROUNDS}",
        f"last entry {status.last_index}",
    )


def _kinds(messages: list[Message]) -> str:
    return ", ".join(f"a {type(message).__name__} message" for message in messages) or "no message"


def _agreed(effects: list[Effect], index: int) -> bool:
    return any(reply.success and reply.match == index for reply in sent(effects, AppendReply))


TERMS = 130
"""The number of terms in the voting test, enough for a server that compacts its vote file to do so once or twice."""


def votes_of_many_terms(solution: Solution) -> None:
    """A server that voted for s2 must not vote for s3 in that term after a crash, in any of many terms."""
    for first_crash in (2, TERMS):
        server = FollowerBench(solution.module("raft").Raft, ServerConfig(MEMBERS), "s1")
        for term in range(1, TERMS + 1):
            given = sent(server.deliver(RequestVote(term, 0, 0), "s2"), VoteReply)
            if term < first_crash or not any(reply.granted for reply in given):
                continue
            server.crash()
            server.start()
            again = sent(server.deliver(RequestVote(term, 0, 0), "s3"), VoteReply)
            if any(reply.granted for reply in again):
                raise Wrong(
                    f"Server s1 voted for s2 in term {term}, restarted, and then voted for s3 in the same term.",
                    "a denied vote for s3",
                    "a granted vote for s3",
                )


class Leader(Bench):
    """A test harness in which the server under test is the leader of correct mock followers."""

    def __init__(
        self,
        solution: Solution,
        members: tuple[Address, ...],
        heartbeat: int = 50 * MS,
        election: tuple[int, int] = (150 * MS, 300 * MS),
    ) -> None:
        self.followers = {name: Follower() for name in MEMBERS if name != "s1"}
        self.entries: dict[int, Entry] = {}
        """The log entries that the leader has sent, by index."""
        self.seq = 0
        config = ServerConfig(members, heartbeat, election)
        super().__init__(solution.module("raft").Raft, config, "s1")
        self.advance(1_000 * MS)

    def reply(self, to: str, message: Message) -> Message | None:
        if isinstance(message, AppendEntries):
            self.entries |= dict(enumerate(message.entries, message.prev_index + 1))
        follower = self.followers.get(Address(to))
        return None if follower is None else follower(message)

    def ask(self, operation: AddServer | RemoveServer | Get | Put) -> list[Message]:
        """Send one client request, and return the messages that the client receives within three heartbeat
        intervals.
        """
        self.seq += 1
        effects = self.deliver(Request(Command("c1/1", self.seq, operation)), "c1")
        return sent(effects + self.advance(150 * MS), to="c1")


def commits_at_all(solution: Solution) -> Verdict | None:
    """A program that commits nothing violates no promise about committed entries, but has not kept one either."""
    leader = Leader(solution, MEMBERS)
    leader.ask(Put("k", "v"))
    if not leader.node.probe().commit:
        leader.advance(3_000 * MS)
    return None if leader.node.probe().commit else unknown("the leader committed no entry")


def a_follower_names_its_leader(solution: Solution) -> None:
    """A follower must immediately redirect a client to its leader."""
    server = FollowerBench(solution.module("raft").Raft, ServerConfig(MEMBERS), "s1")
    server.deliver(AppendEntries(1, 0, 0, (), 0), "s2")
    request = Request(Command("c1/1", 1, Put("k", "v")))
    told = sent(server.deliver(request, "c1"), NotLeader)
    if not told or told[0].leader != "s2":
        raise Wrong(
            "Follower s1 did not redirect a client's request to its leader, s2.",
            "a NotLeader reply that names s2",
            f"a NotLeader reply that names {told[0].leader or 'no leader'}"
            if told
            else "no NotLeader reply",
        )


def a_change_is_answered(solution: Solution) -> None:
    """The leader must reply to a committed membership change without waiting for the client to retry."""
    leader = Leader(solution, MEMBERS)
    for operation in (RemoveServer(MEMBERS[2]), AddServer(MEMBERS[2])):
        messages = leader.ask(operation)
        if not any(isinstance(m, Reply) and m.seq == leader.seq for m in messages):
            raise Wrong(
                f"The leader never replied to the client that requested the membership change {operation}, "
                "although all servers stored it.",
                "a Reply message",
                _kinds(messages),
            )


def changes_nothing(solution: Solution) -> None:
    """Adding an existing member or removing a non-member must not put a new membership into the log."""
    leader = Leader(solution, MEMBERS)
    for operation in (RemoveServer(Address("s9")), AddServer(MEMBERS[1])):
        leader.ask(operation)
        for index, entry in leader.entries.items():
            if entry.members is not None:
                raise Wrong(
                    f"The leader's log entry {index} for {operation} has a new list of members, although the "
                    "cluster already has the requested members.",
                    "an entry whose `members` field is None",
                    f"an entry with the members [{', '.join(entry.members)}]",
                )


def somebody_is_left(solution: Solution) -> None:
    """A request to remove the last member must leave the membership unchanged, and must get a reply."""
    leader = Leader(solution, MEMBERS[:2])
    leader.ask(RemoveServer(MEMBERS[1]))
    messages = leader.ask(RemoveServer(MEMBERS[0]))
    status: Status = leader.node.probe()
    if status.members != MEMBERS[:1] or status.role != "leader":
        raise Wrong(
            "Server s1, the only member of the cluster, changed its role or its members when it was "
            "asked to remove itself. It must ignore that request.",
            "s1 as leader, with members: s1",
            f"s1 as {status.role}, with members: {', '.join(status.members) or 'none'}",
        )
    if not any(isinstance(m, Reply) for m in messages):
        raise Wrong(
            "A client asked the leader to remove the last member of the cluster and got no reply. That "
            "request must be acknowledged, although it has no effect.",
            "a Reply message",
            _kinds(messages),
        )


def read_once(solution: Solution) -> None:
    """A read must get exactly one reply."""
    messages = Leader(solution, MEMBERS).ask(Get("k"))
    if len(messages) != 1 or not isinstance(messages[0], Reply):
        raise Wrong(
            "A client sent one read (Get) to the leader but did not receive exactly one reply.",
            "1 Reply message in 150 ms",
            f"{len(messages)} {'message' if len(messages) == 1 else 'messages'} in 150 ms"
            if messages
            else "no message in 150 ms",
        )


def heartbeat_interval_is_configured(solution: Solution) -> None:
    """With a heartbeat interval of 10 ms, an idle leader sends each follower at least 25 messages in 500 ms."""
    leader = Leader(solution, MEMBERS, heartbeat=10 * MS)
    count = len(sent(leader.advance(500 * MS), AppendEntries, to="s2"))
    require(
        count >= 25,
        "The idle leader s1 sent follower s2 too few heartbeats in 500 ms. In this test, config.heartbeat is 10 ms.",
        "about 50 AppendEntries messages",
        f"{count} AppendEntries messages",
    )


def duplicate_rejections_are_ignored(solution: Solution) -> None:
    """Deliver many copies of an old rejection from a follower that has caught up since."""
    copies, most = 20, 5
    leader = Leader(solution, MEMBERS)
    for number in range(3):
        leader.ask(Put("k", f"v{number}"))
    requests = leader.said(AppendEntries, to="s2")
    if not requests:  # other promises report a server that does not lead
        return
    rejection = AppendReply(requests[-1].term, False, 0, requests[0].round)
    # Bypass the bench's wait for a reply, which would let heartbeats fire.
    effects = [e for _ in range(copies) for e in Solo.deliver(leader, rejection, "s2")]
    resent = len(sent(effects, AppendEntries, to="s2"))
    require(
        resent <= most,
        f"The leader sent {resent} AppendEntries for {copies} copies of an old rejection from "
        "follower s2, although s2 had acknowledged the whole log.",
        f"at most {most} AppendEntries",
        f"{resent} AppendEntries",
    )


def quorum_check_is_configured(solution: Solution) -> None:
    """With an election timeout of 30 to 60 ms, a leader that gets no replies steps down within 250 ms."""
    leader = Leader(solution, MEMBERS, heartbeat=10 * MS, election=(30 * MS, 60 * MS))
    leader.followers.clear()
    leader.advance(250 * MS)
    require(
        leader.node.probe().role != "leader",
        "Server s1 was still the leader 250 ms after its followers stopped replying. Such a leader can commit "
        "nothing, so it must step down within two maximum election timeouts, of 60 ms each in this test.",
        "s1 as follower",
        "s1 as leader",
    )


def leader_persists_before_it_counts_itself(solution: Solution) -> None:
    """A write that only one of two followers has stored must be on the leader's disk when the leader replies."""
    leader = Leader(solution, MEMBERS)
    follower = leader.followers[MEMBERS[1]]
    leader.followers.clear()
    seen = len(leader.said(AppendEntries, to="s2"))
    # A burst makes a leader postpone its disk writes, and a read makes it send the postponed entries.
    operations: list[Put | Get] = [*(Put("k", f"v{n}") for n in range(8)), Get("k")]
    for number, operation in enumerate(operations):
        Solo.deliver(leader, Request(Command(f"c1/{number}", 1, operation)), "c1")
    for _ in range(100):
        requests = leader.said(AppendEntries, to="s2")
        replies, seen = [follower(request) for request in requests[seen:]], len(requests)
        if replies and replies[-1] is not None:  # the earlier replies are lost
            leader.deliver(replies[-1], "s2")
        else:
            leader.advance(1 * MS)
        if leader.said(Reply):
            break
    sessions = {reply.session for reply in leader.said(Reply)}
    acknowledged = [
        index
        for index, entry in enumerate(follower.log, 1)
        if entry.command is not None and entry.command.session in sessions
    ]
    index = max(acknowledged, default=0)
    leader.crash()
    leader.start()
    status: Status = leader.node.probe()
    require(
        status.last_index >= index,
        f"Leader s1 reported log entry {index} as committed and then lost it in a crash, so only one of "
        "three servers has that entry. A leader must persist an entry before it counts itself toward "
        "the majority.",
        f"at least {index} entries in the log of s1 after its restart",
        f"a log that ends at index {status.last_index}",
    )
