"""Reconstructs the terms, votes, log entries and commits of a run, and records the first violation of each Raft
rule.

All facts come from the messages between servers, not from their internal state. By log matching, ``(index,
term)`` identifies an entry and all entries before it. A leader's message shows part of its log, and the
predecessors known from other messages give the earlier part. When a leader reports entries as committed, every
later leader must have them.
"""

from __future__ import annotations

from typing import Any

from msgspec import Struct

from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from labs.lab2_log.quorum import (
    AppendEntries,
    AppendReply,
    Entry,
    InstallSnapshot,
    PreVoteReply,
    RequestVote,
    ServerConfig,
    VoteReply,
)
from labs.lab2_log.store import execute

_OWN_TERM = (RequestVote, VoteReply, AppendEntries, AppendReply, InstallSnapshot, PreVoteReply)


class Wrong(Struct, frozen=True):
    """A violation of one of Raft's rules, with the events that show it."""

    rule: str
    reason: str
    events: tuple[int, ...]
    expected: str = ""
    got: str = ""


class Placed(Struct, frozen=True):
    """A log entry, the term of the preceding entry, and the event that first showed the entry."""

    entry: Entry
    before: int
    event: int


class Committed(Struct, frozen=True):
    """A record that the leader of ``leader_term`` reported an entry from ``term`` as committed."""

    term: int
    leader_term: int
    event: int


class Facts:
    """The terms, votes, log entries and commits that the messages of one run show."""

    def __init__(self, run: Run) -> None:
        self.wrong: dict[str, Wrong] = {}
        """The first violation of each rule, by the rule's name."""
        self.leaders: dict[int, tuple[str, int, int]] = {}
        """For each term: its leader, the leader's incarnation, and the event ID of the leader's first message."""
        self.placed: dict[tuple[int, int], Placed] = {}
        """Every log entry that was sent, by its index and term."""
        self.committed: dict[int, Committed] = {}
        self.candidates: dict[tuple[str, int], tuple[int, int, int]] = {}
        """For each candidate and term: the last term, last index and event ID of the candidate's RequestVote."""
        self.rosters: dict[int, tuple[str, ...]] = {}
        """The cluster's members as of each committed membership change or snapshot, by log index."""
        self.terms: list[tuple[int, int, str]] = []
        """The time, term and sender of each message whose term was higher than all earlier ones."""
        self.initial = _members_of(run)
        self._said: dict[str, tuple[int, int]] = {}
        self._votes: dict[tuple[str, int], tuple[str, int]] = {}
        self._bounds: dict[str, tuple[int, int, int, int]] = {}
        puppets = run.cluster.with_role("puppet")
        for event in run.trace.of(Kind.SEND, Kind.DELIVER):
            if event.kind == Kind.DELIVER:
                self._may_be_cut(event)
                continue
            # A mock peer simulates a delayed message by sending it late, so its terms may appear to decrease.
            if isinstance(event.what, _OWN_TERM) and event.node not in puppets:
                self._term(event)
            match event.what:
                case AppendEntries():
                    self._leads(event)
                    self._entries(event)
                case InstallSnapshot():
                    self._leads(event)
                    self._snapshot(event)
                case AppendReply(success=True):
                    self._acknowledged(event)
                case RequestVote():
                    self._candidate(event)
                case VoteReply(granted=True):
                    self._vote(event)

    def _note(
        self, rule: str, reason: str, *events: int, expected: Any = "", got: Any = ""
    ) -> None:
        if rule not in self.wrong:
            self.wrong[rule] = Wrong(rule, reason, events, str(expected), str(got))

    # -- terms and votes --------------------------------------------------------------------------------------------

    def _term(self, event: Event) -> None:
        term, node = event.what.term, event.node
        before, said = self._said.get(node, (0, 0))
        if term < before:
            self._note(
                "term",
                f"The term of server {node} decreased from {before} to {term}. A term must never "
                "decrease, even across a restart.",
                said,
                event.id,
                expected=f"term {before} or higher",
                got=f"term {term} in its {type(event.what).__name__} message",
            )
        elif term > before:
            self._said[node] = (term, event.id)
            if not self.terms or term > self.terms[-1][1]:
                self.terms.append((event.time, term, node))

    def _candidate(self, event: Event) -> None:
        ask: RequestVote = event.what
        self.candidates[event.node, ask.term] = (ask.last_term, ask.last_index, event.id)
        self._gives_vote(event, event.node, ask.term)

    def _vote(self, event: Event) -> None:
        vote: VoteReply = event.what
        self._gives_vote(event, event.peer, vote.term)
        claim = self.candidates.get((event.peer, vote.term))
        bound = self._bounds.get(event.node)
        # Entries of the vote's own term arrived after the election, so this may repeat an earlier, correct vote.
        if claim is None or bound is None or bound[0] >= vote.term:
            return
        if claim[:2] < bound[1:3]:
            self._note(
                "up to date",
                f"Server {event.node} voted for {event.peer}, whose log is less up to date than its own.",
                bound[3],
                claim[2],
                event.id,
                expected=f"no vote, because the voter's log reaches entry {bound[2]} of term {bound[1]}",
                got=f"a vote for a log that ends with entry {claim[1]} of term {claim[0]}",
            )

    def _gives_vote(self, event: Event, candidate: str, term: int) -> None:
        voter = event.node
        other, earlier = self._votes.setdefault((voter, term), (candidate, event.id))
        if other != candidate:
            self._note(
                "vote",
                f"Server {voter} voted for both {other} and {candidate} in term {term}.",
                earlier,
                event.id,
                expected=f"one vote in term {term}",
                got=f"two votes in term {term}",
            )

    # -- leaders ----------------------------------------------------------------------------------------------------

    def _leads(self, event: Event) -> None:
        """Check RF-S1 (election safety) whenever a server acts as leader."""
        term = event.what.term
        node, incarnation, first = self.leaders.setdefault(
            term, (event.node, event.incarnation, event.id)
        )
        if (node, incarnation) != (event.node, event.incarnation):
            who = (
                f"Servers {node} and {event.node} both became leader"
                if node != event.node
                else f"Server {node} acted as leader both before and after a restart"
            )
            self._note(
                "one leader",
                f"{who} in term {term}. Only one election can be won in each term.",
                first,
                event.id,
                expected=f"one leader in term {term}",
                got=f"two leaders in term {term}"
                + (f" ({node} before and after its restart)" if node == event.node else ""),
            )

    def _entries(self, event: Event) -> None:
        m: AppendEntries = event.what
        before, index = m.prev_term, m.prev_index
        for entry in m.entries:
            index += 1
            known = self.placed.get((index, entry.term))
            if known is None:
                self.placed[index, entry.term] = Placed(entry, before, event.id)
                if entry.members is not None and entry.term == m.term:
                    self._changes(event, index, entry)
            elif known.entry != entry or known.before != before:
                what = "commands" if known.entry != entry else "predecessors"
                self._note(
                    "one name",
                    f"Log entry {index} of term {entry.term} was sent with two different {what}, "
                    "although entries with the same index and term must be identical.",
                    known.event,
                    event.id,
                    expected=_content(known.entry)
                    if what == "commands"
                    else f"a preceding entry of term {known.before}",
                    got=_content(entry)
                    if what == "commands"
                    else f"a preceding entry of term {before}",
                )
            self._must_have(event, m.term, index, entry.term)
            before = entry.term
        if m.prev_index:
            self._must_have(event, m.term, m.prev_index, m.prev_term)
        tip_term = m.entries[-1].term if m.entries else m.prev_term
        self._commits(event, m.term, index, tip_term, m.commit)

    def _snapshot(self, event: Event) -> None:
        m: InstallSnapshot = event.what
        self._must_have(event, m.term, m.last_index, m.last_term)
        self._commits(event, m.term, m.last_index, m.last_term, m.last_index)
        if m.members is not None:
            self.rosters[m.last_index] = m.members

    def _changes(self, event: Event, index: int, entry: Entry) -> None:
        """Check that a new membership change adds or removes one server, and that the entries it must wait for are
        committed.
        """
        commit, term = event.what.commit, entry.term
        assert entry.members is not None
        before = self.placed[index, term].before
        first = index if before != term else 0
        members: tuple[str, ...] | None = None
        at = index - 1
        while (known := self.placed.get((at, before))) is not None and members is None:
            if before == term and known.before != term:
                first = at
            members = known.entry.members
            if members is not None and commit < at:
                self._note(
                    "firm ground",
                    f"Leader {event.node} started a membership change in log entry {index} before the "
                    f"previous change, in entry {at}, was committed. Overlapping changes can create two "
                    "separate majorities.",
                    known.event,
                    event.id,
                    expected=f"a commit index of at least {at}",
                    got=f"a commit index of {commit}",
                )
            at, before = at - 1, known.before
        if commit < first:
            self._note(
                "firm ground",
                f"Leader {event.node} started a membership change before it had committed any "
                f"entry of its own term (term {term}). Until it has, an earlier leader's "
                "uncommitted membership change could still conflict with the new one.",
                event.id,
                expected=f"a commit index of at least {first} (the first entry of term {term})",
                got=f"a commit index of {commit}",
            )
        if at == 0 and members is None:
            members = self.initial
        moved = {*(members or entry.members)} ^ {*entry.members}
        if len(moved) > 1 or len({*entry.members}) < len(entry.members):
            self._note(
                "one by one",
                f"Leader {event.node} changed the list of cluster members from "
                f"[{', '.join(members or ())}] to [{', '.join(entry.members)}]. A change must add or "
                "remove a single server.",
                event.id,
                expected="one server added or removed",
                got=f"{len(moved)} servers added or removed"
                if len(moved) > 1
                else "a server that is listed twice",
            )

    @property
    def members(self) -> tuple[str, ...]:
        """Return the latest membership that is known to be committed."""
        return self.rosters[max(self.rosters)] if self.rosters else self.initial

    def _must_have(self, event: Event, leader_term: int, index: int, term: int) -> None:
        """Check leader completeness: this leader's entry at ``index`` must be the one that was committed there, if
        any.
        """
        done = self.committed.get(index)
        if done is not None and done.leader_term <= leader_term and done.term != term:
            self._note(
                "complete",
                f"Log entry {index} was committed in term {done.leader_term}. Server {event.node}, the "
                f"leader of term {leader_term}, has a different entry at that index.",
                done.event,
                event.id,
                expected=f"the committed entry, created in term {done.term}",
                got=f"an entry created in term {term}",
            )

    def _commits(
        self, event: Event, leader_term: int, tip: int, tip_term: int, commit: int
    ) -> None:
        """Record that the entries up to ``commit`` are committed, in a leader's log that is known up to index
        ``tip``.
        """
        index, term = tip, tip_term
        while index > commit and index:
            known = self.placed.get((index, term))
            if known is None:
                return
            index, term = index - 1, known.before
        while index:
            done = self.committed.get(index)
            if done is not None:
                if done.term == term:
                    return
                self._note(
                    "one commit",
                    f"Two different entries were committed at log index {index}.",
                    done.event,
                    event.id,
                    expected=f"the entry that was committed first, created in term {done.term}",
                    got=f"an entry created in term {term}, committed by server {event.node}",
                )
                return
            self.committed[index] = Committed(term, leader_term, event.id)
            known = self.placed.get((index, term))
            if known is None:
                return
            if known.entry.members is not None:
                self.rosters[index] = known.entry.members
            index, term = index - 1, known.before

    # -- lower bounds on each server's log -----------------------------------------------------------------------------

    def _acknowledged(self, event: Event) -> None:
        """Record that a follower has the acknowledged entry, if that entry is known to be from the reply's term."""
        reply: AppendReply = event.what
        if (reply.match, reply.term) in self.placed:
            old = self._bounds.get(event.node)
            if old is None or old[0] < reply.term or old[2] < reply.match:
                self._bounds[event.node] = (reply.term, reply.term, reply.match, event.id)

    def _may_be_cut(self, event: Event) -> None:
        """Forget what a follower acknowledged once a later leader contacts it, because that leader may truncate its
        log.
        """
        if isinstance(event.what, AppendEntries | InstallSnapshot):
            bound = self._bounds.get(event.node)
            if bound is not None and bound[0] < event.what.term:
                del self._bounds[event.node]


def replayed(log: list[Entry]) -> dict[str, str]:
    """Return the key-value state that results from applying ``log``, skipping duplicate commands."""
    items: dict[str, str] = {}
    commands = [entry.command for entry in log if entry.command is not None]
    for n, one in enumerate(commands):
        if not any(c.session == one.session and c.seq >= one.seq for c in reversed(commands[:n])):
            execute(items, one.operation)
    return items


def _content(entry: Entry) -> str:
    command = entry.command
    if command is None:
        return "an entry without a command"
    return f"{command.operation!r} (request {command.seq} of client session {command.session})"


def _members_of(run: Run) -> tuple[str, ...]:
    """Return the initial members, as listed in the servers' config."""
    for member in run.cluster.members.values():
        if isinstance(member.config, ServerConfig):
            return member.config.members
    return ()


facts = once_per_run(Facts)
