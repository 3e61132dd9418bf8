"""The rules for terms, pre-votes and votes."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.grade.narrator import listed
from distlab.trace import Event
from grading.lab2_log.quorum.facts import Wrong
from grading.lab2_log.quorum.judges.rules.knowledge import Knowledge, own_term
from grading.lab2_log.quorum.judges.rules.logs import is_majority
from labs.lab2_log.quorum import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    PreVote,
    PreVoteReply,
    RequestVote,
    Status,
    VoteReply,
)


def _check_term(server: Knowledge, event: Event) -> Iterator[Wrong]:
    term, name = own_term(event.what), server.name
    if term < server.term and server.term_from and server.answered_by(event):
        reason = (
            f"Server {name} received a message of term {server.term}, but stayed in term {term}. It must adopt a "
            "newer term immediately."
        )
        yield Wrong(
            "newer term",
            reason,
            (server.term_from, event.id),
            f"term {server.term}",
            f"term {term}",
        )
    # Pre-votes may have made it a candidate for a term just before it crashed.
    elif (
        term > server.highest_term
        and not server.pre_votes[term]
        and not server.logs.has_changes
        and len(server.logs.initial) > 1
    ):
        reason = (
            f"Server {name} moved to term {term}, although no other server had reached that term or granted a "
            "pre-vote for it."
        )
        yield Wrong("pre-vote", reason, (event.id,), f"term {server.highest_term}", f"term {term}")


def check_restored_term(server: Knowledge, status: Status, start: int) -> Iterator[Wrong]:
    """The handout says: "A server must persist its term, vote and log before it sends any message that depends on
    them."
    """
    term, shown_by = server.promised_term
    if status.term < term:
        reason = (
            f"Server {server.name} sent a message in term {term}, but restarted in term {status.term}. A term must "
            "never decrease, even across a restart."
        )
        yield Wrong(
            "term", reason, (shown_by, start), f"term {term} or higher", f"term {status.term}"
        )


def _check_campaign(server: Knowledge, event: Event) -> Iterator[Wrong]:
    yield from _check_term(server, event)
    ask, name, logs = event.what, server.name, server.logs
    log = logs.ending_with(ask.last_term, ask.last_index)
    if log is not None and not any(name in members for members in logs.memberships(log)):
        reason = f"Server {name} asked for votes, although its log has never listed it as a member."
        yield Wrong("membership", reason, (event.id,), "no election", type(ask).__name__)
    if isinstance(ask, PreVote):
        return
    voters, members = (
        {name, *server.pre_votes[ask.term]},
        logs.members_at(ask.last_term, ask.last_index),
    )
    if members is not None and not is_majority(voters, members):
        reason = (
            f"Server {name} started an election for term {ask.term} without pre-votes for that term from a "
            "majority."
        )
        yield Wrong("pre-vote", reason, (event.id,), *_tally(voters, members))


def _is_owed(server: Knowledge, request: Event, term: int) -> bool:
    """Return whether a server in this term must grant the request, because it repeats one that the server granted."""
    ask = request.what
    is_repeated = isinstance(ask, RequestVote) and ask.term == term
    return (
        is_repeated
        and server.voted_in.get(term) == request.peer
        and term not in server.leader_commits
    )


def _check_vote(server: Knowledge, event: Event) -> Iterator[Wrong]:
    yield from _check_term(server, event)
    vote, name = event.what, server.name
    if (
        not vote.granted
        and (request := server.answered_by(event))
        and _is_owed(server, request, vote.term)
    ):
        reason = f"Server {name} denied a RequestVote of {event.peer}, although it had voted for that server."
        yield Wrong("grant", reason, (request.id, event.id), "a grant", "a denial")
    # Once the term has a leader, the voter's log may have grown since it cast the vote that it now repeats.
    if not vote.granted or vote.term in server.leader_commits:
        return
    own, shown_by = server.least_log_end()
    claim, asked_in = server.claims.get((event.peer, vote.term), (None, 0))
    if claim is not None and claim < own:
        yield Wrong(
            "voter's log",
            f"Server {name} voted for {event.peer}, whose log is less up to date than its own.",
            (shown_by, asked_in, event.id),
            f"a denial, because the voter's log reaches entry {own[1]} of term {own[0]}",
            f"a grant for a log that ends with entry {claim[1]} of term {claim[0]}",
        )


def _check_pre_vote(server: Knowledge, event: Event) -> Iterator[Wrong]:
    yield from _check_term(server, event)
    if (
        event.what.granted
        and server.contact
        and server.answered_by(event)
        and server.has_recent_leader(event.time, event.what.term)
    ):
        reason = (
            f"Server {server.name} granted a pre-vote, although it had a message from its leader within the minimum "
            "election timeout."
        )
        yield Wrong("pre-vote", reason, (server.contact.id, event.id), "a denial", "a grant")


def _check_leader(server: Knowledge, event: Event) -> Iterator[Wrong]:
    yield from _check_term(server, event)
    term, name, logs = event.what.term, server.name, server.logs
    if term != server.led_term and (candidacy := logs.facts.candidates.get((name, term))):
        voters, members = {name, *server.votes[term]}, logs.members_at(*candidacy[:2])
        if members is not None and not is_majority(voters, members):
            reason = f"Server {name} became leader of term {term} without votes in that term from a majority."
            yield Wrong(
                "majority of votes", reason, (candidacy[2], event.id), *_tally(voters, members)
            )


def _tally(voters: set[str], members: frozenset[str]) -> tuple[str, str]:
    return f"a majority of {listed(sorted(members))}", f"only {listed(sorted(voters))}"


CHECKS = {
    PreVote: _check_campaign,
    RequestVote: _check_campaign,
    PreVoteReply: _check_pre_vote,
    VoteReply: _check_vote,
    AppendEntries: _check_leader,
    InstallSnapshot: _check_leader,
    AppendReply: _check_term,
}
