"""Reconstructs logs and memberships from all entries that were sent in a run."""

from __future__ import annotations

from collections.abc import Collection

from distlab.grade.lab import Run
from distlab.trace import Kind
from grading.lab2_log.quorum.facts import Facts
from labs.lab2_log.quorum import (
    AddServer,
    AppendEntries,
    Entry,
    InstallSnapshot,
    RemoveServer,
    Request,
)

Log = tuple[int, ...]
"""The terms of a log's entries, beginning with entry 1. By log matching, they identify the entries."""

Members = frozenset[str]


def last_of(log: Log) -> tuple[int, int]:
    """Return the term and the index of the last entry, which order logs by how up to date they are (§5.4.1)."""
    return (log[-1] if log else 0), len(log)


def last_sent(message: AppendEntries | InstallSnapshot) -> tuple[int, int]:
    """Return the term and the index of the last entry that the message covers."""
    if isinstance(message, InstallSnapshot):
        return message.last_term, message.last_index
    term = message.entries[-1].term if message.entries else message.prev_term
    return term, message.prev_index + len(message.entries)


def is_majority(voters: Collection[str], members: Members) -> bool:
    return 2 * len(members.intersection(voters)) > len(members)


class Logs:
    """The logs of one run. A log is unknown (None) if one of its entries appears in no message."""

    def __init__(self, run: Run, facts: Facts) -> None:
        self.facts, self.initial = facts, frozenset(facts.initial)
        self.has_changes = bool(run.history.of_type(AddServer) or run.history.of_type(RemoveServer))
        self.has_snapshots = run.scenario.shape.get("snapshot_after") is not None
        self.first_requests: dict[tuple[str, int], tuple[int, object]] = {}
        """For each command's session and number: the ID of the event that first sent it, and its operation."""
        self.first_indexes: dict[tuple[str, int], int] = {}
        """For each command's session and number: the lowest index at which any log had it."""
        self._logs: dict[tuple[int, int], Log | None] = {(0, 0): ()}
        ends: dict[int, tuple[int, int]] = {}
        for event in run.trace.of(Kind.SEND):
            message = event.what
            if isinstance(message, AppendEntries | InstallSnapshot):
                ends[message.term] = max(ends.get(message.term, (0, 0)), last_sent(message))
            elif isinstance(message, Request):
                key = message.command.session, message.command.seq
                self.first_requests.setdefault(key, (event.id, message.command.operation))
        for (index, _), placed in sorted(facts.placed.items(), reverse=True):
            if (command := placed.entry.command) is not None:
                self.first_indexes[command.session, command.seq] = index
        is_unique = "one leader" not in facts.wrong and "one name" not in facts.wrong
        self.of_leader = {
            t: self.ending_with(*end) if is_unique else None for t, end in ends.items()
        }
        """For each term, its leader's log as far as that leader ever sent it."""

    def ending_with(self, term: int, index: int) -> Log | None:
        """Return the log whose last entry has this term and index."""
        missing = []
        while (term, index) not in self._logs and (index, term) in self.facts.placed:
            missing.append(term)
            term, index = self.facts.placed[index, term].before, index - 1
        log = self._logs.get((term, index))
        for term in reversed(missing):
            index += 1
            log = self._logs[term, index] = None if log is None else (*log, term)
        return log

    def entries(self, log: Log) -> list[Entry]:
        return [self.facts.placed[index, term].entry for index, term in enumerate(log, 1)]

    def memberships(self, log: Log, since: int = 0) -> list[Members]:
        """Return the membership at index ``since``, and each later one in the log."""
        found = [self.initial]
        for index, entry in enumerate(self.entries(log) if self.has_changes else (), 1):
            if entry.members is not None:
                found[(0 if index <= since else len(found)) :] = [frozenset(entry.members)]
        return found

    def members_at(self, term: int, index: int) -> Members | None:
        """Return the latest membership in the log that ends with this entry, or None if it is unknown."""
        log = self.ending_with(term, index) if self.has_changes else ()
        return None if log is None else self.memberships(log)[-1]
