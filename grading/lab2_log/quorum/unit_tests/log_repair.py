"""Checks log repair on every pair of small logs, with the server as the leader and as the follower.

Repair depends on how two logs relate: either may be longer, and they may conflict from any index on, across one term or
several. Random faults produce some of these combinations only rarely, but there are few enough to try them all.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations_with_replacement, product

from msgspec.structs import replace

from distlab.core import MS, Address, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, require, sent
from grading.lab2_log.quorum.fakes.scripted_peers import Follower, append, entry, in_words
from grading.lab2_log.quorum.judges.liveness import CAUGHT_UP, IN_TIME
from grading.lab2_log.quorum.judges.rules.logs import Log, last_of
from grading.lab2_log.quorum.unit_tests.follower import FollowerBench
from labs.lab2_log.quorum import AppendEntries, AppendReply, Entry, ServerConfig, Status

ENTRIES = 3
TERMS = 3
MEMBERS = tuple(Address(f"s{n}") for n in range(1, 6))
"""Each log is on two servers. The fifth has no entries, so its vote can elect either side in any term."""
STEP = 50 * MS
MOST_REQUESTS = 1_000
"""The mock followers reply in no time, so an endless exchange would keep the clock from reaching the deadline."""


def pairs_of_logs() -> Iterator[tuple[Log, Log]]:
    """Yield the pairs that Raft can produce, shortest first, except those that only number their terms differently."""
    logs: list[Log] = []
    for length in range(ENTRIES + 1):
        logs += combinations_with_replacement(range(1, TERMS + 1), length)
    for one, other in product(logs, logs):
        shared = _shared_length(one, other)
        terms = {*one, *other}
        # A term has one leader with one log, so it cannot continue on both sides of a fork.
        is_possible = set(one[shared:]).isdisjoint(other[shared:])
        if is_possible and len(terms) == max(terms, default=0):
            yield one, other


def _shared_length(one: Log, other: Log) -> int:
    return max(n for n in range(len(one) + 1) if one[:n] == other[:n])


def _entries(log: Log) -> tuple[Entry, ...]:
    """Return entries with these terms. Each term begins with a no-op."""
    return tuple(
        entry(term, n + 1) if term in log[:n] else Entry(term) for n, term in enumerate(log)
    )


def _shown(log: Log) -> str:
    return f"[{' '.join(map(str, log))}]"


def _fill(server: Bench, log: Log) -> None:
    """Let s4, the leader of the log's last term, replicate the log to the server."""
    batch = server.config.batch
    for start in range(0, len(log), batch):
        server.deliver(append(log[-1], _entries(log), start, start + batch), "s4")


class _NewLeader(Bench):
    """Servers s4 and s5 elect the server and fall silent, so it can commit only by repairing both s2 and s3."""

    def __init__(self, solution: Solution, own: Log, other: Log, batch: int) -> None:
        term = max((*own, *other), default=0)
        self.voters = {"s4": Follower(term, _entries(own)), "s5": Follower(term)}
        self.followers = {name: Follower(term, _entries(other)) for name in ("s2", "s3")}
        self.requests = 0
        super().__init__(solution.module("raft").Raft, ServerConfig(MEMBERS, batch=batch), "s1")
        _fill(self, own)
        while not self.requests and self.time < IN_TIME:
            self.advance(STEP)

    def reply(self, to: str, message: Message) -> Message | None:
        if not isinstance(message, AppendEntries):
            return self.voters[to](message) if to in self.voters else None
        self.requests += 1
        if to in self.voters or self.requests > MOST_REQUESTS:
            return None
        reply = self.followers[to](message)
        # Any lower index is allowed. s2 skips to the end of its log, and s3 goes back by one entry.
        if to == "s3" and isinstance(reply, AppendReply) and not reply.success:
            return replace(reply, match=max(0, message.prev_index - 1))
        return reply


def leader_repairs_every_log(solution: Solution) -> None:
    """A new leader must bring each follower up to its no-op, and tell it that the no-op is committed."""
    for number, (own, other) in enumerate(pairs_of_logs()):
        leader = _NewLeader(solution, own, other, batch=(64, 1, 2)[number % 3])
        if not leader.requests:  # other promises report a server that does not lead
            return
        deadline = leader.time + CAUGHT_UP
        followers = leader.followers
        while any(follower.last_commit <= len(own) for follower in followers.values()):
            if leader.time >= deadline:
                logs = {name: tuple(e.term for e in each.log) for name, each in followers.items()}
                name = min(logs, key=lambda n: (last_of(logs[n]), followers[n].last_commit))
                raise Wrong(
                    f"Follower {name} had not caught up {CAUGHT_UP // MS} ms after s1 became leader. The leader "
                    f"began with the log {_shown(own)}, and {name} with {_shown(other)} (each entry is shown by "
                    "its term).",
                    f"the leader's log with its no-op, and commit index {len(own) + 1}",
                    f"the log {_shown(logs[name])}, and commit index {followers[name].last_commit}",
                )
            leader.advance(STEP)


def follower_accepts_every_repair(solution: Solution, *, crashes: bool = False) -> None:
    """A leader tries each index that does not match, and then sends its log in two parts, which may overlap."""
    for number, (leaders, own) in enumerate(pairs_of_logs()):
        log = (*leaders, TERMS + 1)
        shared = _shared_length(log, own)
        server = FollowerBench(solution.module("raft").Raft, ServerConfig(MEMBERS), "s1")
        _fill(server, own)
        setting = (
            f"Follower s1 began with the log {_shown(own)}, and its leader has {_shown(log)} (each entry is "
            "shown by its term)."
        )
        if not crashes:
            for start in range(len(log), shared, -1):
                _offer(server, log, start, len(log), setting, fits=False)
        for start, end in ((number % (shared + 1), shared + 1), (shared, len(log))):
            _offer(server, log, start, end, setting, fits=True)
            if crashes:
                server.crash()
                server.start()
            status: Status = server.node.probe()
            # The follower may have kept a rejected request, and so have more of the leader's log.
            ends = [last_of(log[:length]) for length in range(end, len(log) + 1)]
            require(
                (status.last_term, status.last_index) in ends,
                f"{setting} It acknowledged entry {end}{' and restarted' if crashes else ''}, but its log "
                "does not end with that entry or a later one of the leader's.",
                f"the leader's log, at least up to entry {end} of term {log[end - 1]}",
                f"a log that ends with entry {status.last_index} of term {status.last_term}",
            )


def every_repair_is_durable(solution: Solution) -> None:
    """Each step of a repair must survive a crash, and no truncated entry may come back."""
    follower_accepts_every_repair(solution, crashes=True)


def _offer(server: Bench, log: Log, start: int, end: int, setting: str, *, fits: bool) -> None:
    """Send the entries after ``start`` up to ``end``, and require success exactly if they fit the server's log."""
    replies = sent(server.deliver(append(log[-1], _entries(log), start, end), "s2"), AppendReply)
    replies = replies or sent(server.advance(STEP), AppendReply)
    # A rejection beside an acknowledgement may belong to an earlier request.
    reply = max(replies, key=lambda each: each.success, default=None)
    require(
        reply is not None and reply.success == fits,
        f"{setting} It did not {'accept' if fits else 'reject'} an AppendEntries with prev_index {start}.",
        "an acknowledgement" if fits else "a rejection",
        in_words(reply),
    )
    # The handout says of a rejection's match: "It must be below the rejected one".
    hint = min(each.match for each in replies)
    require(
        fits or hint < start,
        f"{setting} It rejected an AppendEntries with prev_index {start}, but did not name a lower index to try "
        "next.",
        f"a match below {start}",
        f"a match of {hint}",
    )
