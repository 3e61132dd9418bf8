"""Predicates for the situations that at least one run of part 2D must reach before a promise can pass."""

from __future__ import annotations

from distlab.grade.lab import Run
from grading.lab2_log.quorum.facts import facts
from grading.lab2_log.quorum.judges import restarts
from labs.lab2_log.quorum import (
    AddServer,
    AppendReply,
    Get,
    InstallSnapshot,
    RemoveServer,
    VoteReply,
)


def was_steady(run: Run) -> bool:
    """Return whether one follower had a fault while the other servers stayed connected to an elected leader."""
    since = run.scenario.shape.get("steady")
    if since is None or not run.scenario.plan.faults:
        return False
    found = facts(run)
    before = max((term for time, term, _ in found.terms if time < since), default=0)
    return before in found.leaders


def leader_was_elected(run: Run) -> bool:
    return bool(facts(run).leaders)


def leader_changed(run: Run) -> bool:
    """Return whether more than one term had a leader."""
    return len(facts(run).leaders) > 1


def votes_collided(run: Run) -> bool:
    """Return whether some term had several candidates, or an election without a winner."""
    found = facts(run)
    candidates: dict[int, set[str]] = {}
    for node, term in found.candidates:
        candidates.setdefault(term, set()).add(node)
    return any(len(nodes) > 1 for nodes in candidates.values()) or bool(
        candidates.keys() - found.leaders.keys()
    )


def tail_was_cut(run: Run) -> bool:
    """Return whether leaders of two terms wrote different entries at the same index."""
    indices = [index for index, _ in facts(run).placed]
    return len(indices) > len(set(indices))


def voter_came_back(run: Run) -> bool:
    """Return whether a server granted a vote, crashed, and replied to a leader after its restart."""
    voted = {
        (event.node, event.incarnation) for event in run.trace.sent(VoteReply) if event.what.granted
    }
    return any(
        (event.node, event.incarnation - 1) in voted for event in run.trace.sent(AppendReply)
    )


def members_changed(run: Run) -> bool:
    """Return whether both an AddServer and a RemoveServer command succeeded."""
    return {AddServer, RemoveServer} <= {type(c.operation) for c in run.history if c.is_ok}


def leader_was_removed(run: Run) -> bool:
    """Return whether a leader appended an entry that removed itself, and that entry was committed."""
    found = facts(run)
    return any(
        (placed := found.placed.get((index, done.term))) is not None
        and placed.entry.members is not None
        and done.term in found.leaders
        and found.leaders[done.term][0] not in placed.entry.members
        for index, done in found.committed.items()
    )


def asked_again(run: Run) -> bool:
    """Return whether the same command appeared at two log indexes."""
    seen: dict[tuple[str, int], int] = {}
    for (index, _), placed in facts(run).placed.items():
        command = placed.entry.command
        if command is not None and seen.setdefault((command.session, command.seq), index) != index:
            return True
    return False


def snapshot_was_sent(run: Run) -> bool:
    """Return whether a server received a snapshot from a leader."""
    return bool(run.trace.delivered(InstallSnapshot))


def snapshot_was_taken(run: Run) -> bool:
    """Return whether a server, rather than a mock peer, sent a snapshot."""
    return any(run.cluster.role(e.node) == "server" for e in run.trace.sent(InstallSnapshot))


def snapshot_was_loaded(run: Run) -> bool:
    """Return whether a server restarted with a log that lacks its first entries."""
    return any(status.kept < status.last_index for status in restarts.statuses(run).values())


def read_under_change(run: Run) -> bool:
    """Return whether a read succeeded in a run with more than one leader."""
    return leader_changed(run) and any(
        isinstance(call.operation, Get) and call.is_ok for call in run.history
    )
