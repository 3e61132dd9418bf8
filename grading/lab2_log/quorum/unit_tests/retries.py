"""Checks retries on every short history of one key, with values from a tiny domain.

Most runs write each value once. A write that changes nothing, or a Cas that fails now and would succeed later, needs
equal values and a retry at the right moment. There are few enough such histories to try them all.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import product
from typing import NamedTuple

from distlab.core import MS, Address, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, expect, require
from grading.lab2_log.quorum.fakes.scripted_peers import Follower, append, value_words
from grading.lab2_log.quorum.judges.liveness import CAUGHT_UP, IN_TIME
from grading.lab2_log.quorum.unit_tests.follower import FollowerBench
from labs.lab2_log.quorum import (
    Append,
    Cas,
    Change,
    Command,
    Entry,
    Put,
    Reply,
    Request,
    ServerConfig,
    Status,
)
from labs.lab2_log.store import execute

MEMBERS = (Address("s1"), Address("s2"), Address("s3"))
STEP = 50 * MS
UNCOMMITTED = 100
"""The number of acknowledged entries that follow each snapshot, which is more than one batch."""
LONG_TEXT = 'a long value: \u00e9\u4e16\0\n\\"|' * 4_000
"""A value of over 64 kB, with characters that a file format might use as separators."""


class History(NamedTuple):
    """The commands on one key, in log order. A second copy of ``retried`` follows them."""

    key: str
    commands: tuple[Command, ...]
    retried: Command

    def outcome(self) -> tuple[str | None, str | None]:
        """Return the key's final value and the result of ``retried``, if each command is executed once."""
        items: dict[str, str] = {}
        results = {command: execute(items, command.operation) for command in self.commands}
        return items.get(self.key), results[self.retried]

    def __str__(self) -> str:
        commands = (f"{c.operation!r} as command {c.seq} of {c.session!r}" for c in self.commands)
        return f"{', '.join(commands)}, and again command {self.retried.seq} of {self.retried.session!r}"


def _writes(key: str) -> list[Change]:
    swaps = (Cas(key, old, new) for old, new in ((None, "a"), ("", "a"), ("a", ""), ("a", "a")))
    return [Put(key, ""), Put(key, "a"), Append(key, "a"), Append(key, ""), *swaps]


def histories() -> Iterator[History]:
    """Yield each write on each initial value, followed by a write of its own session or of another one."""
    choices = product((None, "", "a"), range(len(_writes(""))), range(3), ("bob", "alice"))
    for number, (initial, first, second, writer) in enumerate(choices):
        key = f"k{number}"
        setup = () if initial is None else (Command(f"bob/{number}", 1, Put(key, initial)),)
        # A read takes a sequence number but no entry, so the numbers in a log have gaps.
        retried = Command(f"alice/{number}", 9, _writes(key)[first])
        later = Command(f"{writer}/{number}", 11, _writes(key)[second])
        yield History(key, (*setup, retried, later), retried)


class _Server(FollowerBench):
    """Server s1, which follows s2 at first. Its peers reply only once ``followers`` is filled."""

    def __init__(self, solution: Solution, snapshot_after: int | None) -> None:
        self.followers: dict[str, Follower] = {}
        config = ServerConfig(MEMBERS, snapshot_after=snapshot_after)
        super().__init__(solution.module("raft").Raft, config, "s1")

    def reply(self, to: str, message: Message) -> Message | None:
        return self.followers[to](message) if to in self.followers else None

    @property
    def status(self) -> Status:
        status: Status = self.node.probe()
        return status

    def restart(self) -> None:
        last_index = self.status.last_index
        self.crash()
        self.start()
        why = (
            "After a restart, the log of follower s1 has the wrong last index. "
            f"It had acknowledged {last_index} entries."
        )
        expect(self.status.last_index, last_index, why)

    def apply_all(self, log: tuple[Entry, ...]) -> bool:
        """Send heartbeats that commit the whole log, and return whether the server applies it."""
        deadline = self.time + CAUGHT_UP
        while self.status.applied < len(log) and self.time < deadline:
            self.deliver(append(1, log, len(log), commit=len(log)), "s2")
            self.advance(STEP)
        return self.status.applied == len(log)

    def results_as_leader(
        self, log: tuple[Entry, ...], commands: Sequence[Command]
    ) -> dict[str, str | None]:
        """Elect the server, retry the commands, and return the result for each session that gets one."""
        self.followers = {name: Follower(1, log) for name in MEMBERS[1:]}
        deadline = self.time + IN_TIME
        while self.status.applied <= len(log) and self.time < deadline:
            self.advance(STEP)
        for command in commands:
            self.deliver(Request(command), "c1")
        self.advance(STEP)
        return {reply.session: reply.result for reply in self.said(Reply)}


def _log_of(cases: Sequence[History]) -> tuple[Entry, ...]:
    commands = [command for case in cases for command in case.commands]
    commands += [case.retried for case in cases]
    return (Entry(1), *(Entry(1, command) for command in commands))


def _check(server: _Server, log: tuple[Entry, ...], cases: Sequence[History], did: str) -> None:
    """Require the values and the stored results that follow from executing each command once."""
    items = server.status.state.items
    for case in cases:
        value, _ = case.outcome()
        if items.get(case.key) != value:
            raise Wrong(
                f"Key {case.key!r} has the wrong value after server s1 {did} these entries: {case}. "
                "A command must be executed only if its number is higher than its session's latest.",
                value_words(value),
                value_words(items.get(case.key)),
            )
    latest = [case for case in cases if case.commands[-1].session != case.retried.session]
    results = server.results_as_leader(log, [case.retried for case in latest])
    for case in latest:
        _, result = case.outcome()
        # Other promises report a server that does not lead, or does not reply.
        if results.get(case.retried.session, result) != result:
            raise Wrong(
                f"Leader s1 gave the wrong result for a retry of {case.retried.operation!r} after it {did} "
                f"these entries: {case}. A retry of a session's latest command must get the stored result.",
                repr(result),
                repr(results[case.retried.session]),
            )


def _run_once(solution: Solution, cases: Sequence[History]) -> None:
    server, log = _Server(solution, None), _log_of(cases)
    for start in range(0, len(log), server.config.batch):
        server.deliver(append(1, log, start, start + server.config.batch), "s2")
    if server.apply_all(log):  # other promises report a follower that does not catch up
        _check(server, log, cases, "applied")


def every_write_runs_once(solution: Solution) -> None:
    """The handout says: "Execute it only if its number is higher than its session's latest; a retry of the latest gets
    the stored result."
    """
    cases = list(histories())
    try:
        _run_once(solution, cases)
    except Wrong:
        for case in cases:  # The report is easier to read if one history fails alone.
            _run_once(solution, [case])
        _run_once(solution, cases)
        raise


def every_write_is_durable(solution: Solution) -> None:
    """The handout says: "A server must not lose or change acknowledged log entries when it crashes."

    The server restarts after each batch. Its snapshots must include the session table and "the remaining entries".
    """
    cases = list(histories())
    long = Entry(1, Command("carol/1", 1, Put("long", LONG_TEXT)))
    log = (*_log_of(cases), long)
    server = _Server(solution, UNCOMMITTED)
    for start in range(0, len(log), server.config.batch):
        end = start + server.config.batch
        # The commit comes separately, because a snapshot would rewrite the entries that were just saved.
        commit = max(0, start - UNCOMMITTED)
        for request in (append(1, log, start, end), append(1, log, end, end, commit)):
            server.deliver(request, "s2")
            server.restart()
    server.apply_all(log)
    server.restart()
    require(
        server.apply_all(log),
        f"Follower s1 acknowledged {len(log)} entries and restarted, and then did not apply them.",
        f"{len(log)} applied",
        f"{server.status.applied} applied",
    )
    require(
        server.status.state.items.get("long") == LONG_TEXT,
        f"Follower s1 acknowledged a write of {len(LONG_TEXT):,} characters, but lacked that value after a restart.",
    )
    _check(server, log, cases, "restarted from snapshots while it applied")
