"""The liveness checks of part 2D: availability, stable leadership, follower catch-up and throughput."""

from __future__ import annotations

from distlab.check import Entry as Call
from distlab.check import Verdict, broken, kept, unknown
from distlab.core import MS, Address
from distlab.faults import SlowDisk, SlowNode
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.grade.runs.connectivity import is_connected, stalled_since
from distlab.grade.stability import has_settled, healed_at
from distlab.trace import Event, Kind
from grading.lab2_log.quorum.facts import facts
from grading.lab2_log.quorum.judges.rules import is_checked
from grading.lab2_log.quorum.judges.safety import last_event
from labs.lab2_log.quorum import (
    AddServer,
    AppendEntries,
    AppendReply,
    NotLeader,
    PreVote,
    PreVoteReply,
    Put,
    RemoveServer,
    Request,
    RequestVote,
    ServerConfig,
    Status,
)

ELECTION = 300 * MS
"""The maximum election timeout, which is the same in every scenario."""
IN_TIME = 10 * ELECTION
"""The time within which a command must complete while a majority is up and connected (RF-L1)."""
SILENT = 2 * ELECTION + 100 * MS
"""The time within which a server without a leader must ask for votes, even if its first timeout only ends a role."""
ENOUGH = 100
"""The minimum number of commands for which throughput is checked."""
SETTLED = 1_000 * MS
"""The time by which clients have found the first leader, in a run without faults."""
CAUGHT_UP = 2_000 * MS
"""The time within which all servers must catch up after the last fault ends (RF-L3)."""


def _majority_from(run: Run) -> int:
    """Return the time from which a majority is up and connected. A schedule may set it in its shape."""
    return healed_at(run.scenario, not_before=run.scenario.shape.get("well_from", 0))


def answered_in_time(run: Run) -> Verdict:
    """Check RF-L1: a command must complete within ten election timeouts of its start or of the last fault's end."""
    if "play" in run.scenario.shape:
        return kept()
    well = _majority_from(run)
    for call in run.history:
        deadline = max(call.began, well) + IN_TIME
        if call.is_ok and call.ended is not None and call.ended <= deadline:
            continue
        is_retried = call.ended is None or call.ended > deadline
        if (call.began >= well or is_retried) and run.time >= deadline:
            return broken(
                f"The client command {call.operation!r} did not complete within ten election timeouts, "
                "although a majority of the servers was up and connected.",
                call.call,
                call.ret,
                expected=f"a reply by {deadline / 1000:.0f} ms",
                got="no reply"
                if call.ended is None
                else f"{call.outcome!r} at {call.ended / 1000:.0f} ms",
            )
    return kept()


def answered_during_faults(run: Run) -> Verdict:
    """Check RF-L1 while a minority is down or cut off, in runs with fixed members and a client that asks them all."""
    shape = run.scenario.shape
    if shape.keys() & {"play", "servers_of", "members"} or run.history.of_type(RemoveServer):
        return kept()
    for call in run.history:
        if (since := stalled_since(run, call, "server", IN_TIME)) is not None:
            return broken(
                f"The client command {call.operation!r} did not complete within ten election timeouts, "
                "although a majority of the servers could communicate.",
                call.call,
                expected=f"a reply by {(since + IN_TIME) / 1000:.0f} ms",
                got="no reply by then",
            )
    return kept()


def campaigns(run: Run) -> Verdict:
    """Check RF-L1: a member that receives only client requests and pre-vote messages must keep timing out."""
    found = facts(run)
    removed = {_moved(call) for call in run.history.of_type(RemoveServer)}
    members = {*found.initial} - removed
    is_slow = any(isinstance(e.what, SlowDisk | SlowNode) for e in run.trace.of(Kind.FAULT))
    if not is_checked(run) or is_slow or len(members) < 2:
        return kept()
    members -= {*run.cluster.with_role("puppet")}
    joins = {(at, found.committed[at].term): {*now} - removed for at, now in found.rosters.items()}
    last: dict[str, Event] = {}
    for event in run.trace.of(Kind.START, Kind.SEND, Kind.DELIVER, Kind.SYNCED):
        node, what, before = event.node, event.what, last.get(event.node)
        is_late = before is not None and node in members and event.time > before.time + SILENT
        if before and is_late and is_connected(run, node, node, before.time, event.time):
            reason = (
                f"Member {node} had no leader for {(event.time - before.time) // MS} ms, but asked for no "
                "pre-votes. It must ask after each election timeout, and a PreVote must not reset its timer."
            )
            return broken(reason, before.id, event.id, expected="a PreVote", got="no PreVote")
        if isinstance(what, AppendReply) and event.kind == Kind.SEND and what.success:
            members |= {node} & joins.get((what.match, what.term), set())
        ignored = (PreVote, Request) if event.kind == Kind.DELIVER else (PreVoteReply, NotLeader)
        if not isinstance(what, ignored):
            last[node] = event
    return kept()


def recovers(run: Run) -> Verdict:
    """Check RF-L1: a server must not stop itself after a restart, unless its disk has failed."""
    if run.tally.keys().isdisjoint(("failsync", "failread", "filldisk", "rot")):
        for event in run.trace.of(Kind.STOP):
            if event.incarnation and event.node in run.cluster.with_role("server"):
                reason = (
                    f"Server {event.node} stopped itself after a restart: {event.what}. It must recover from a "
                    "power failure at any moment."
                )
                return broken(reason, event.id, expected="a running server", got="a stopped server")
    return kept()


def leader_stays(run: Run) -> Verdict:
    """Check RF-L4: no server may start an election while the leader can reach a majority."""
    since = stated(run, "steady")
    if since is None:
        return kept()
    found = facts(run)
    before = max((term for time, term, _ in found.terms if time < since), default=0)
    if before not in found.leaders:  # no leader had been elected yet
        return kept()
    for event in run.trace.sent(RequestVote):
        if event.time >= since:
            if _may_fail_quorum_check(run, before):
                return kept()
            leader, _, elected = found.leaders[before]
            news = [
                each
                for each in run.trace.delivered(RequestVote, AppendReply)
                if (each.node, each.peer) == (leader, event.node) and each.what.term > before
            ]
            harm = "A needless election interrupts a working leader."
            if news:
                harm = f"Its term {news[0].what.term} later reached that leader, which must then step down."
            return broken(
                f"Server {event.node} started an election for term {event.what.term}, although the leader "
                f"of term {before} could still reach a majority. {harm}",
                elected,
                *(each.id for each in news[:1]),
                event.id,
                expected="no new election",
                got=f"an election for term {event.what.term}",
            )
    return kept()


def _may_fail_quorum_check(run: Run, term: int) -> bool:
    """Return whether the term's leader fell silent after the minimum election timeout without a majority's replies."""
    config = ServerConfig(facts(run).initial)
    leader = facts(run).leaders[term][0]
    last = max((e.time for e in run.trace.sent(AppendEntries) if e.what.term == term), default=0)
    # Stepping down sends no message, but it happened before the next heartbeat was due.
    since = last + config.heartbeat - config.election[0]
    replies = run.trace.delivered(AppendReply)
    active = {e.peer for e in replies if e.node == leader and since < e.time <= last}
    return len(active | {leader}) < config.majority


def has_caught_up(run: Run) -> Verdict:
    """Check RF-L3: all members must have applied the same number of entries 2 s after the last fault ends."""
    if "play" in run.scenario.shape or not run.scenario.calls:
        return kept()
    is_settled = has_settled(run, CAUGHT_UP, not_before=_majority_from(run))
    if not is_settled or run.scenario.shape.get("never_well"):
        return kept()
    members = members_in_the_end(run)
    states = {a: s for a, s in run.probes.items() if isinstance(s, Status) and a in members}
    if not states:
        return unknown("no server is running")
    first = max(states.values(), key=lambda s: s.applied)
    for address, status in states.items():
        if status.applied < first.applied:
            return broken(
                f"Server {address} did not catch up within {CAUGHT_UP // MS} ms after the last fault "
                f"ended. It had applied only {status.applied} of the {first.applied} committed log "
                "entries.",
                *last_event(run, address),
                expected=f"{first.applied} applied",
                got=f"{status.applied} applied",
            )
    return kept()


def keeps_up(run: Run) -> Verdict:
    """Check RF-L3 while clients still write: a follower "must apply all committed log entries within 2 s after the last
    crash or network fault ends".

    Only the entries that the last leader had committed 2 s before the end of the run are due. Runs with small batches
    are exempt, because a long backlog then needs too many round trips.
    """
    shape, since = run.scenario.shape, run.time - CAUGHT_UP
    is_exempt = shape.keys() & {"play", "live", "never_well", "members"} or has_settled(
        run, CAUGHT_UP
    )
    if is_exempt or run.scenario.plan.heal_at is None or since < _majority_from(run):
        return kept()
    has_small_batches = "batch" in shape and shape["batch"] < ServerConfig(()).batch
    if has_small_batches or run.history.of_type(RemoveServer) or not facts(run).terms:
        return kept()
    _, term, _ = facts(run).terms[-1]
    requests = [e for e in run.trace.sent(AppendEntries) if e.what.term == term and e.time <= since]
    restarted = {event.node for event in run.trace.of(Kind.START) if event.time > since}
    due = max((event.what.commit for event in requests), default=0)
    for address, status in run.probes.items():
        if isinstance(status, Status) and status.applied < due and address not in restarted:
            return broken(
                f"Server {address} did not catch up within {CAUGHT_UP // MS} ms after the last fault ended, while "
                f"clients kept writing. It had applied only {status.applied} of the {due} log entries that were "
                "committed before that time.",
                *last_event(run, address),
                expected=f"at least {due} applied",
                got=f"{status.applied} applied",
            )
    return kept()


def members_in_the_end(run: Run) -> tuple[str, ...]:
    """Return the members that the newest leader reports, or the latest committed membership if there is no leader."""
    told = [s for s in run.probes.values() if isinstance(s, Status) and s.role == "leader"]
    newest = max(told, key=lambda status: status.term, default=None)
    return (newest.members if newest is not None else ()) or facts(run).members


def _moved(call: Call) -> Address:
    """Return the server that a membership change adds or removes."""
    assert isinstance(call.operation, AddServer | RemoveServer)
    return call.operation.server


def in_force(run: Run) -> Verdict:
    """Check RF-M2: the final membership must reflect the acknowledged changes, and a removed leader must step down."""
    if "play" in run.scenario.shape:
        return kept()
    has_completed_call = any(call.ended is not None for call in run.history)
    if not has_completed_call or not has_settled(run, CAUGHT_UP, not_before=_majority_from(run)):
        return kept()
    members = members_in_the_end(run)
    changes = [c for c in run.history if isinstance(c.operation, AddServer | RemoveServer)]
    gone = {_moved(c) for c in changes if isinstance(c.operation, RemoveServer)}
    first = {*facts(run).initial}
    for call in changes:
        server = _moved(call)
        others = [c for c in changes if _moved(c) == server and c is not call]
        is_last = all(c.ended is not None and c.ended < call.began for c in others)
        is_added = isinstance(call.operation, AddServer)
        may_be_alone = first <= gone | {server}  # the last member cannot be removed
        if call.is_ok and is_last and not may_be_alone and is_added != (server in members):
            return broken(
                f"The client command {call.operation!r} succeeded, but server {server} is "
                f"{'not' if is_added else 'still'} a cluster member at the end of the run.",
                call.call,
                call.ret,
                expected=f"a member list {'with' if is_added else 'without'} {server}",
                got=f"the member list {', '.join(members)}",
            )
    for address, status in run.probes.items():
        is_leader = isinstance(status, Status) and status.role == "leader"
        if is_leader and address not in members:
            return broken(
                f"Server {address} was removed from the cluster but is still acting as leader.",
                *last_event(run, address),
                expected="a follower",
                got="a leader",
            )
    return kept()


def throughput(run: Run) -> Verdict:
    """Check RF-L2: a busy cluster must complete about one command per round trip, even if 20% of messages are lost.

    On an idle cluster without loss, a single command must complete in a few round trips, without waiting for a
    heartbeat.
    """
    pace = stated(run, "pace")
    if pace is None:
        return kept()
    if (most := pace.get("alone")) is not None:
        for call in run.history.entries[1:]:  # the first command has to find the leader
            if call.began >= SETTLED and (call.ended is None or call.ended > call.began + most):
                return broken(
                    f"The client command {call.operation!r} took longer than {most // MS} ms, although "
                    "the cluster was idle and no messages were lost. It needs only two round trips: "
                    "client to leader, and leader to follower.",
                    call.call,
                    call.ret,
                    expected=(f"a reply within {most // MS} ms"),
                    got="no reply"
                    if call.ended is None
                    else f"a reply after {(call.ended - call.began) / 1000:.0f} ms",
                )
        return kept()
    calls = [call for call in run.history if isinstance(call.operation, Put)][pace["skip"] :]
    if len(calls) < ENOUGH:
        return kept()
    deadline = min(call.began for call in calls) + len(calls) * pace["rtt"]
    in_time = sum(
        call.is_ok and call.ended is not None and call.ended <= deadline for call in calls
    )
    if in_time < (most := len(calls) * 9 // 10):  # the last few commands may be delayed by losses
        return broken(
            f"Throughput is too low: only {in_time} of {len(calls)} commands completed in the time that "
            f"{len(calls)} network round trips take. At least {most} must complete in that time.",
            expected=f"at least {most} commands completed by {deadline / 1000:.0f} ms",
            got=f"{in_time} completed by then",
        )
    return kept()
