"""Runs the server g1a alone, as a coordinator and as a participant. The key ``fig`` belongs to group g2."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import Any

from distlab.core import MS, Ok, Operation, Ticket
from distlab.faults import Plan
from distlab.grade.lab import OneNode, Stage
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import Solution
from grading.lab9_store.sharding import one_node as moves
from grading.lab9_store.sharding.one_node import KEYS, SERVER, WORLD
from labs.lab9_store.entries import Decide, Entry, MajorMerge
from labs.lab9_store.observed import WATCHED, Stepwise
from labs.lab9_store.protocol import (
    Commit,
    Inquiry,
    NewVersion,
    Prepare,
    ReadAt,
    Reply,
    Report,
    Resolve,
    Result,
    Vote,
)
from labs.lab9_store.rows import new_row, partition_of

REMOTE = partition_of(b"fig")
FIRST_MERGE = 250
OLD_SNAPSHOTS = {"old": 100, "older": 50}
"""The transactions that began before the first major merge. The others begin when a call first names them."""


class ReadKey(Operation, frozen=True):
    """A transaction reads a key."""

    name: str
    key: str


class TryCommit(Operation, frozen=True):
    """A transaction's client sends its ``Commit``. The first such call fixes the keys."""

    name: str
    keys: tuple[str, ...]
    stalls: bool = False
    """Whether g2 votes only at ``Conclude``."""


class Conclude(Operation, frozen=True):
    """The other nodes take their next step for a transaction: they vote, ask for its outcome, or decide it."""

    name: str
    agrees: bool


class NextMerge(Operation, frozen=True):
    """The root requests a major merge, if g1 has reported the previous one."""


def prepares_of(commit: Commit) -> list[Prepare]:
    """Return one ``Prepare`` for each partition, beginning with the primary."""
    numbers = list(dict.fromkeys(partition_of(row.key) for row in commit.rows))
    parts = ((n, tuple(row for row in commit.rows if partition_of(row.key) == n)) for n in numbers)
    return [Prepare(commit.txn, n, numbers[0], rows, WORLD) for n, rows in parts]


class World(moves.World):
    snapshots: dict[str, int]
    commits: dict[str, Commit]
    votes: dict[tuple[int, int], bool]
    """Whether each partition has voted "yes" for each transaction."""
    outcomes: dict[int, int]
    """The outcomes that g2 has recorded."""
    refusals: set[int]
    """The transactions that have a conflict in g2."""
    stalled: set[int]
    merged: int
    """The latest merge version that g1 has reported for all of its partitions."""

    def on_start(self) -> None:
        super().on_start()
        self.snapshots, self.commits, self.votes, self.outcomes = dict(OLD_SNAPSHOTS), {}, {}, {}
        self.refusals, self.merged = set(), FIRST_MERGE
        self.stalled = set()
        self.entries.append(MajorMerge(FIRST_MERGE, 0))
        self.publish(merge_version=FIRST_MERGE)

    def repeatable(self) -> list[Entry]:
        return [e for e in super().repeatable() if not (isinstance(e, Decide) and e.version)]

    def submit(self, entry: ReadAt | Prepare | Resolve) -> None:
        self.tell(entry)
        if self.is_peer_leading:
            self.append(entry)

    def snapshot(self, name: str) -> int:
        if name not in self.snapshots:
            self.snapshots[name] = self.new_version()
        return self.snapshots[name]

    def _overtake(self) -> None:
        """Read a key that is never locked, at a snapshot above every version that is still in flight."""
        snapshot = self.new_version()
        self.submit(ReadAt(f"overtaker-{snapshot}", 1, WORLD, new_row(b"mango", snapshot, None)))

    def on_new_version(self, call: NewVersion) -> None:
        version = self.new_version()
        if len(self.entries) % 2:
            self._overtake()
        self.send(SERVER, Reply(call.session, call.seq, Result(version)))

    def on_read_key(self, read: ReadKey, ticket: Ticket) -> None:
        row = new_row(read.key.encode(), self.snapshot(read.name), None)
        self.submit(ReadAt(f"reader-{ticket}", 1, WORLD, row))
        self.finish(ticket, Ok())

    def on_try_commit(self, attempt: TryCommit, ticket: Ticket) -> None:
        name, value = attempt.name, (b"t%d" % ticket, b"", None)[ticket % 3]
        rows = tuple(new_row(key.encode(), 0, value) for key in attempt.keys)
        commit = self.commits.setdefault(name, Commit(name, 1, self.snapshot(name), rows))
        primary, *others = prepares_of(commit)
        if attempt.stalls:
            self.stalled.add(commit.txn)
        if primary.partition == REMOTE:
            for prepare in others:
                self.submit(prepare)
        else:
            self.tell(commit)
            if self.is_peer_leading:
                self.append(primary)
                if self.layout.assignments[primary.partition].epoch > 1 or ticket % 4 == 0:
                    self._abort(primary)
        self.finish(ticket, Ok())

    def on_conclude(self, conclude: Conclude, ticket: Ticket) -> None:
        if commit := self.commits.get(conclude.name):
            primary, *others = prepares_of(commit)
            if primary.partition == REMOTE:
                self._decide(commit.txn, others, conclude.agrees)
            elif self.is_peer_leading:
                self._abort(primary)
            elif (commit.txn, REMOTE) in self.votes:
                self._vote(commit.txn)
                self.tell(Inquiry(commit.txn, REMOTE, primary.partition))
            elif not conclude.agrees:
                self.refusals.add(commit.txn)
        self.finish(ticket, Ok())

    def _decide(self, txn: int, others: list[Prepare], agrees: bool) -> None:
        commits = agrees and all(self.votes.get((txn, each.partition)) for each in others)
        version = self.outcomes.setdefault(txn, self.new_version() if commits else 0)
        if version:
            self._overtake()
        for prepare in others:
            self.submit(Resolve(txn, prepare.partition, version))

    def _abort(self, primary: Prepare) -> None:
        """Abort a transaction as g1b, and propose a commit that comes too late or that was never prepared."""
        txn, number = primary.txn, primary.partition
        is_known = any(isinstance(e, Prepare) and e.txn == txn for e in self.entries)
        self.append(*[Decide(txn, number, 0)] * is_known, Decide(txn, number, self.new_version()))

    def on_prepare(self, prepare: Prepare) -> None:
        if prepare.partition == REMOTE:
            self.votes[prepare.txn, REMOTE] = prepare.txn not in self.refusals
            if (
                prepare.txn % 300 and prepare.txn not in self.stalled
            ):  # the others wait for ``Conclude``
                self._vote(prepare.txn)

    def _vote(self, txn: int) -> None:
        self.tell(Vote(txn, REMOTE, self.votes[txn, REMOTE]))

    def on_vote(self, vote: Vote) -> None:
        self.votes[vote.txn, vote.partition] = vote.is_yes
        for commit in (each for each in self.commits.values() if each.txn == vote.txn):
            primary, *others = prepares_of(commit)
            is_prompt = primary.partition == REMOTE and vote.txn % 300 == 0
            has_votes = all((vote.txn, each.partition) in self.votes for each in others)
            if is_prompt and has_votes and vote.txn not in self.outcomes:
                self._decide(vote.txn, others, agrees=True)

    def on_inquiry(self, inquiry: Inquiry) -> None:
        if inquiry.txn in self.outcomes:
            self.tell(Resolve(inquiry.txn, inquiry.partition, self.outcomes[inquiry.txn]))

    def on_resolve(self, resolve: Resolve) -> None:
        """Accept an outcome, which needs no reply."""

    def on_report(self, report: Report) -> None:
        super().on_report(report)
        versions = [version for _, _, version in report.serving]
        if len(versions) == len(WATCHED) and min(versions) > self.merged:
            self.merged = min(versions)
            self._ask_again()

    def _ask_again(self) -> None:
        """Deliver late copies of the requests about the transactions that the horizon has passed."""
        for commit in self.commits.values():
            primary = partition_of(commit.rows[0].key)
            if primary != REMOTE and commit.txn < self.layout.horizon:
                self.tell(commit)
                if self.votes.get((commit.txn, REMOTE)):
                    self.tell(Inquiry(commit.txn, REMOTE, primary))

    def on_next_merge(self, _: NextMerge, ticket: Ticket) -> None:
        if self.merged == self.layout.merge_version:
            self.publish(merge_version=self.new_version(), horizon=self.merged)
        if self.is_peer_leading:
            aborts = (entry for entry in self.repeatable() if isinstance(entry, Decide))
            self.append(MajorMerge(self.layout.merge_version, self.layout.horizon), *aborts)
        self.finish(ticket, Ok())


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    server = solution.extended(solution.module("server").TransactionServer, Stepwise)
    return moves.stage(scenario, server, World, (ReadKey, TryCommit, Conclude, NextMerge))


def generate(random: Random) -> Scenario:
    names = [*random.sample(sorted(OLD_SNAPSHOTS), 1), "t1"]

    def name(random: Random) -> str:
        if random.random() < 0.2:
            names.append(f"t{len(names)}")
        return random.choice(names[-random.choice([1, 2, len(names)]) :])

    def read(random: Random) -> tuple[str, dict[str, Any]]:
        return "ReadKey", {"name": name(random), "key": random.choice(KEYS)}

    def commit(random: Random) -> tuple[str, dict[str, Any]]:
        keys = random.sample(KEYS, random.choice([1, 1, 2, 2, 3]))
        if random.random() < 0.7:
            keys.insert(random.randint(0, len(keys)), "fig")
        return "TryCommit", {"name": name(random), "keys": keys}

    def conclude(random: Random) -> tuple[str, dict[str, Any]]:
        return "Conclude", {
            "name": random.choice([names[0], *names[-3:]]),
            "agrees": random.random() < 0.8,
        }

    def merge(random: Random) -> tuple[str, dict[str, Any]]:
        return "NextMerge", {}

    draws = (commit, conclude, read, moves.ask, moves.repeat, merge, moves.reassign)
    weights = (7, 5, 3, 1, 2, random.choice([1, 3]), random.choice([0, 1, 2, 2]))
    timeout = random.choice([20, 60, 300]) * MS
    if timeout < 300 * MS and random.random() < 0.3:
        return _stalled(random, timeout, (commit, read, moves.ask, moves.repeat, moves.reassign))
    return moves.walk(random, draws, weights, config={"transaction_timeout": timeout})


def _stalled(random: Random, timeout: int, draws: Sequence[moves.Draw]) -> Scenario:
    """Return a transaction that lacks a vote for far longer than the timeout, while retries and other work go on."""
    retry = {"name": "stalled", "keys": [random.choice(KEYS), "fig"], "stalls": True}
    others = random.sample(draws, 2)
    is_busy = random.random() < 0.7
    calls = []
    for at in range(10 * MS, timeout + 130 * MS, timeout // 2):
        calls.append(Call(at, WORLD, "TryCommit", retry))
        rival = "TryCommit", {"name": f"at-{at}", "keys": [random.choice(KEYS)]}
        operation, arguments = rival if is_busy else random.choice(others)(random)
        calls.append(Call(at + 5 * MS, WORLD, operation, arguments))
    return Scenario(tuple(calls), Plan((), MS), shape={"config": {"transaction_timeout": timeout}})


TRANSACTIONS = OneNode(node=SERVER, cluster=cluster, generate=generate, runs=50, late=30 * MS)
