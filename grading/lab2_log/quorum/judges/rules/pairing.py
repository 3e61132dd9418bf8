"""Decides whether a reply can be attributed to the request whose handler sent it. Replies carry no request ID."""

from __future__ import annotations

from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.trace import Kind
from labs.lab2_log.quorum import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    PreVote,
    PreVoteReply,
    RequestVote,
    VoteReply,
)

REPLY_TO: dict[type, type] = {
    PreVote: PreVoteReply,
    RequestVote: VoteReply,
    AppendEntries: AppendReply,
    InstallSnapshot: AppendReply,
}


@once_per_run
def replies_directly(run: Run) -> bool:
    """Return whether each reply came from the handler of a fitting request, and that handler sent no different reply.

    Otherwise, the program holds replies or requests back, so any handler may send the reply to an earlier request.
    """
    servers = set(run.cluster.with_role("server"))
    kinds = set(REPLY_TO.values())
    expected: dict[int, tuple[str, type | None]] = {}
    first_replies: dict[int, object] = {}
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        kind = type(event.what)
        if event.kind == Kind.DELIVER:
            expected[event.id] = (event.peer, REPLY_TO.get(kind))
        elif kind in kinds and event.node in servers:
            first = first_replies.setdefault(event.cause, event.what)
            if expected.get(event.cause) != (event.peer, kind) or first != event.what:
                return False
    return True
