"""What one server has received and promised so far, which limits what it may send."""

from __future__ import annotations

import sys
from collections import defaultdict
from collections.abc import Collection
from itertools import takewhile

from distlab.core import MS
from distlab.trace import Event
from grading.lab2_log.quorum.judges.rules.logs import Log, Logs, is_majority, last_of, last_sent
from labs.lab2_log.quorum import (
    AddServer,
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    PreVote,
    PreVoteReply,
    RemoveServer,
    Request,
    RequestVote,
    VoteReply,
)

RECENT = 100 * MS
"""A leader's message is certainly recent for this long: two thirds of the minimum election timeout."""


def own_term(message: object) -> int:
    """Return the current term of a message's sender, or 0 if the message does not show it."""
    return getattr(message, "term", 0) - isinstance(message, PreVote)


class Knowledge:
    """Lower and upper bounds on a server's state. Upper bounds survive restarts, because it may persist anything."""

    def __init__(self, name: str, logs: Logs, *, replies_directly: bool) -> None:
        self.name, self.logs = name, logs
        self.replies_directly = replies_directly
        self.acknowledged: Log = ()
        """The entries that the server has acknowledged, and that no later leader may have truncated."""
        self.acknowledged_in = 0
        """The ID of the event with which it acknowledged them."""
        self.may_have = {(0, 0)}
        """The term and index of each entry that it may ever have had."""
        self.has_unknown_log = False
        self.sent_term = self.highest_term = self.led_term = self.told_commit = self.last_event = 0
        self.promised_term = 0, 0
        """The highest term of its messages other than a PreVote, and the ID of the first such message."""
        self.covered = defaultdict[int, int](int)
        """For each term, the highest index up to which the leader's requests can have made the logs match."""
        self.early = defaultdict[int, set[tuple[int, int, int]]](set)
        """For each term: ``prev_index``, ``prev_term`` and last index of each request that does not fit yet."""
        self.leader_commits = defaultdict[int, int](int)
        self.pre_votes = defaultdict[int, set[str]](set)
        self.votes = defaultdict[int, set[str]](set)
        self.voted_in: dict[int, str] = {}
        self.claims: dict[tuple[str, int], tuple[tuple[int, int], int]] = {}
        """For each candidate and term: the best log end that it claimed, and the event ID."""
        self.matches = defaultdict[int, dict[str, int]](dict)
        """For each term that it led, the highest index that each follower has acknowledged."""
        self.newest_replies = defaultdict[int, dict[str, int]](dict)
        """For each term that it led, the ID of the event in which each follower sent its newest reply."""
        self.changes: set[AddServer | RemoveServer] = set()
        self.own_commit = 0
        self.restart(0)

    def restart(self, incarnation: int) -> None:
        self.incarnation = incarnation
        self.term, self.term_from = self.sent_term, 0
        """A lower bound on the current term, and the ID of the delivery that raised it."""
        self.log_end, self.log_end_from = (0, 0), 0
        """A lower bound on the end of the log in memory, and the ID of the event that showed it."""
        self.contact: Event | None = None
        """The latest message from a leader whose term was not outdated."""
        self._last_delivery: Event | None = None

    def answered_by(self, send: Event) -> Event | None:
        """Return the delivery that this message responds to, or None if that is unknown.

        A timer, or a program that holds messages back, may send a message that was prepared earlier, so that message
        need not reflect recent deliveries.
        """
        last = self._last_delivery
        is_direct = self.replies_directly and last is not None and last.id == send.cause
        return last if is_direct else None

    def least_log_end(self) -> tuple[tuple[int, int], int]:
        """Return a lower bound on the term and index of the last entry, and the ID of the event that shows it."""
        durable = last_of(self.acknowledged), self.acknowledged_in
        return max(durable, (self.log_end, self.log_end_from))

    def has_recent_leader(self, time: int, term: int) -> bool:
        contact = self.contact
        return contact is not None and contact.what.term == term and time < contact.time + RECENT

    def is_quorum(self, voters: Collection[str], log: Log, since: int) -> bool:
        """Return whether the voters and this leader are a majority of a membership that it may use from ``since`` on.

        It may have appended a requested change without having sent it yet.
        """
        known = self.logs.memberships(log, since)
        changed = [
            members | {change.server}
            if isinstance(change, AddServer)
            else members - {change.server}
            for members in known
            for change in self.changes
        ]
        return any(is_majority({self.name, *voters}, members) for members in (*known, *changed))

    def may_be_alone(self) -> bool:
        """Return whether it may be the only member at some time. It then leads and commits without any message."""
        entries = (placed.entry for placed in self.logs.facts.placed.values())
        lists = (self.logs.initial, *(entry.members for entry in entries if entry.members))
        removed = [change.server for change in self.changes if isinstance(change, RemoveServer)]
        return any(
            {*members} - {gone} == {self.name} for members in lists for gone in ("", *removed)
        )

    def committed_in(self, term: int) -> int:
        """Return the highest index of an entry of this term that the server may have committed as its leader."""
        log, matches = self.logs.of_leader.get(term), self.matches[term]
        if log is None:
            return sys.maxsize
        for index in range(len(log), 0, -1):
            if log[index - 1] != term:
                break
            if self.is_quorum([peer for peer in matches if matches[peer] >= index], log, index):
                return index
        return 0

    def stored_everywhere_in(self, term: int) -> int:
        """Return the index that all followers acknowledged in this term, which commits even older entries (§5.4.2)."""
        memberships = self.logs.memberships(self.logs.of_leader.get(term) or ())
        followers = set[str]().union(*memberships) - {self.name}
        return min((self.matches[term].get(peer, 0) for peer in followers), default=0)

    def may_know_committed(self, index: int) -> bool:
        if index > max(self.told_commit, self.own_commit):
            led = [t for t, (leader, *_) in self.logs.facts.leaders.items() if leader == self.name]
            commits = [*map(self.committed_in, led), *map(self.stored_everywhere_in, led)]
            self.own_commit = max(commits, default=0)
        is_known = index <= max(self.told_commit, self.own_commit)
        return is_known or self.has_unknown_log or self.may_be_alone()

    def note_received(self, event: Event) -> None:
        message, peer = event.what, event.peer
        self.last_event, self._last_delivery = event.id, event
        if isinstance(message, Request):
            if isinstance(operation := message.command.operation, AddServer | RemoveServer):
                self.changes.add(operation)
            return
        term = getattr(message, "term", 0)
        match message:
            case AppendEntries() | InstallSnapshot():
                self._note_request_of_leader(event)
            case AppendReply(_, success, index):
                newest, matches = self.newest_replies[term], self.matches[term]
                newest[peer] = max(newest.get(peer, 0), event.cause)
                if success:
                    matches[peer] = max(matches.get(peer, 0), index)
            case RequestVote(_, index, last_term):
                key, claim = (peer, term), ((last_term, index), event.id)
                self.claims[key] = max(self.claims.get(key, claim), claim)
            case PreVoteReply(_, asked, True):
                self.pre_votes[asked].add(peer)
            case VoteReply(_, True):
                self.votes[term].add(peer)
        self.highest_term = max(self.highest_term, own_term(message))
        # A server that has a leader may ignore a RequestVote (thesis §4.2.3).
        may_ignore = isinstance(message, RequestVote) and (self.contact or self.led_term)
        if term > self.term and not isinstance(message, PreVote) and not may_ignore:
            self.term, self.term_from = term, event.id

    def _note_request_of_leader(self, event: Event) -> None:
        message = event.what
        term, log = message.term, self.logs.of_leader.get(message.term)
        if term < self.term:
            return
        if self.contact is None or self.contact.what.term != term:
            pairs = zip(self.acknowledged, log or (), strict=False)
            self.acknowledged = tuple(a for a, _ in takewhile(lambda p: p[0] == p[1], pairs))
            self.log_end = 0, 0
        self.contact = event
        end = last_sent(message)[1]
        is_snapshot = isinstance(message, InstallSnapshot)
        start, start_term = (0, 0) if is_snapshot else (message.prev_index, message.prev_term)
        if log is None:
            self.has_unknown_log = True
        else:
            self.early[term].add((start, start_term, end))
            self._accept_fitting_requests(term, log)
        commit = end if is_snapshot else message.commit
        self.leader_commits[term] = max(self.leader_commits[term], commit)
        # An index that an earlier leader committed is committed in this leader's log too.
        known = min(max(self.leader_commits.values()), self.covered[term])
        self.told_commit = max(self.told_commit, known)

    def _accept_fitting_requests(self, term: int, log: Log) -> None:
        """A follower may keep a request that it rejected, and accept it once other requests have filled the gap."""
        for request in sorted(self.early[term]):
            start, start_term, end = request
            if (start_term, start) in self.may_have:
                self.early[term].remove(request)
                self.may_have.update(zip(log[start:end], range(start + 1, end + 1), strict=False))
                self.covered[term] = max(self.covered[term], end)

    def note_sent(self, event: Event) -> None:
        message = event.what
        if (term := own_term(message)) > self.sent_term:
            self.sent_term, self.highest_term = term, max(self.highest_term, term)
            self.term = max(self.term, term)
        if term > self.promised_term[0] and not isinstance(message, PreVote):
            self.promised_term = term, event.id
        # A later leader may have changed the log since this message was prepared.
        leader_term = self.contact.what.term if self.contact else 0
        match message:
            case AppendEntries() | InstallSnapshot():
                if term != self.led_term:
                    self.led_term, log = term, self.logs.of_leader[term]
                    self.has_unknown_log |= log is None
                    self.may_have.update((each, n) for n, each in enumerate(log or (), 1))
                if (end := last_sent(message)) > self.log_end and term > leader_term:
                    self.log_end, self.log_end_from = end, event.id
            case AppendReply(_, success, index):
                log = (self.logs.of_leader.get(term) or ())[:index] if success else ()
                if self.acknowledged[: len(log)] != log and term >= leader_term:
                    self.acknowledged, self.acknowledged_in = log, event.id
            case RequestVote(_, index, last_term) if term > leader_term:
                self.log_end, self.log_end_from = (last_term, index), event.id
            case VoteReply(_, True):
                self.voted_in[term] = event.peer
