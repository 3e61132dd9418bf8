"""Judges of requests and their answers: each is compared with the log."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from distlab.check import Verdict, broken, kept, never
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Judge, Run
from distlab.grade.unit_tests import MOMENT
from distlab.grade.uptime import after, end_of
from grading.lab6_coordination.service.facts import Facts, facts, ms
from grading.lab6_coordination.service.facts.connections import Stay
from grading.lab6_coordination.service.facts.log import Step
from grading.lab6_coordination.tree.facts import looked_up
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.replica import Write
from labs.lab6_coordination.service import Status


def first(verdicts: Iterator[Verdict]) -> Verdict:
    """The first complaint; kept if there is none."""
    return next(verdicts, kept())


def open_until(known: Facts, stay: Stay) -> int:
    """The time until which a server owes the connection answers and events."""
    moved = stay.ended and known.applied(stay.life, stay.ended.zxid)
    ends = (end_of(known.run, stay.life), stay.broke, moved.time if moved else None)
    return min(end for end in ends if end is not None)


@once_per_run
def _entries(run: Run) -> dict[tuple[int, int, int], Step]:
    """(session, connection, xid) -> the first entry of that write."""
    return {
        (step.change.session, step.change.connection, step.change.xid): step
        for step in reversed(facts(run).log)
        if isinstance(step.change, Write)
    }


# -- results ------------------------------------------------------------------------------------------


class Difference(NamedTuple):
    """A server shows a node as the log does not have it."""

    where: str
    """``write``, ``read``, or ``tree`` for the tree at the run's end."""
    path: str
    zxid: int
    verdict: Verdict


@once_per_run
def differences(run: Run) -> list[Difference]:
    """The earliest in the log comes first: later ones may follow from it."""
    return sorted([*_wrong_results(run), *_wrong_trees(run)], key=lambda one: one.zxid)


def _wrong_results(run: Run) -> Iterator[Difference]:
    known = facts(run)
    for stay in known.stays:
        for request, reply in stay.exchanges():
            if reply is None or not 0 <= reply.what.zxid < len(known.log):
                break
            operation, zxid = request.what.operation, reply.what.zxid
            step, is_read = known.log[zxid], isinstance(operation, p.ReadOperation)
            if (
                not is_read
                and _entries(run).get((stay.session, stay.number, reply.what.xid)) is not step
            ):
                break  # `writes_once` says so
            wanted = p.Result() if is_read else step.result
            if isinstance(operation, p.Lookup):
                wanted = looked_up(step.nodes, operation)
            if reply.what.result != wanted:
                why = (
                    f"{stay.server} returned a result for {operation} that does not match the state of "
                    f"the tree after log entry {zxid} (the zxid in its reply)."
                )
                verdict = broken(why, request.id, reply.id, expected=wanted, got=reply.what.result)
                path = getattr(operation, "path", "")
                yield Difference("read" if is_read else "write", path, zxid, verdict)


def _wrong_trees(run: Run) -> Iterator[Difference]:
    log = facts(run).log
    for server, status in run.probes.items():
        if isinstance(status, Status) and status.zxid < len(log):
            nodes = log[status.zxid].nodes
            for path in sorted({*nodes, *status.nodes}, reverse=True):  # children before parents
                wanted = looked_up(nodes, p.GetData(path))
                if (got := status.nodes.get(path, p.Result(p.NO_NODE))) != wanted:
                    why = (
                        f"At the end of the run, {server}'s copy of znode {path!r} does not match the "
                        f"log. The server has applied the entries up to zxid {status.zxid}, and they lead "
                        "to a different state."
                    )
                    yield Difference(
                        "tree", path, status.zxid, never(why, expected=wanted, got=got)
                    )
                    break


def agrees(where: str) -> Judge:
    """A judge of the results of writes, of reads, or of the trees at the end."""
    return lambda run: first(one.verdict for one in differences(run) if one.where == where)


# -- writes -------------------------------------------------------------------------------------------


def writes_once(run: Run) -> Verdict:
    """Each proposed write was asked for, and is proposed once; each answered one has its entry."""
    return first(_wrong_writes(run))


def _wrong_writes(run: Run) -> Iterator[Verdict]:
    known = facts(run)
    asked = {
        Write(stay.session, stay.number, event.what.xid, event.what.operation)
        for stay in known.stays
        for event in stay.of(p.Request)
        if isinstance(event.what.operation, p.WriteOperation)
    }
    proposed: dict[Write, int] = {}
    for change, event in known.proposals:
        if isinstance(change, Write):
            if change not in asked:
                yield broken(
                    f"{event.node} proposed a write that no client had sent on that connection: {change}.",
                    event.id,
                )
            if change in proposed:
                yield broken(
                    f"{event.node} proposed the same write to the log twice, so it could be executed "
                    f"twice. The write was {change.operation}.",
                    proposed[change],
                    event.id,
                )
            proposed[change] = event.id
    for stay in known.stays:
        for request, reply in stay.exchanges():
            operation = request.what.operation
            if reply is None or not isinstance(operation, p.WriteOperation):
                continue
            step = _entries(run).get((stay.session, stay.number, request.what.xid))
            answers = f"{stay.server} replied to {operation}"
            if step is None or step.commit > reply.id:
                yield broken(
                    f"{answers} before that request was committed to the replicated log.",
                    request.id,
                    reply.id,
                )
            elif not step.has_effect:
                yield broken(
                    f"{answers}, but the write must have no effect, because its connection had ended before "
                    "it reached the log.",
                    step.commit,
                    reply.id,
                )
            elif reply.what.zxid != step.zxid:
                why = f"{answers} with a zxid that is not the zxid of the write's log entry."
                yield broken(why, step.commit, reply.id, expected=step.zxid, got=reply.what.zxid)


# -- order --------------------------------------------------------------------------------------------


def in_order(run: Run) -> Verdict:
    """Replies come in the order of the requests, each as of a zxid that fits between its neighbours'."""
    return first(verdict for stay in facts(run).stays for verdict in _disorder(facts(run), stay))


def _disorder(known: Facts, stay: Stay) -> Iterator[Verdict]:
    requests, before = stay.of(p.Request), stay.welcome
    least = stay.began.zxid if stay.began else 0
    for index, reply in enumerate(stay.of(p.Reply)):
        request = (
            requests[index] if index < len(requests) and requests[index].id < reply.id else None
        )
        xid, zxid = reply.what.xid, reply.what.zxid
        answers = f"{stay.server} replied to request {xid} of {stay.client}"
        if request is None:
            yield broken(f"{answers}, but no request was pending on this connection.", reply.id)
        elif request.what.xid != xid:
            why = f"{answers} before it replied to request {request.what.xid}, which was next in order."
            yield broken(
                why, request.id, reply.id, expected=f"xid {request.what.xid}", got=f"xid {xid}"
            )
        elif isinstance(request.what.operation, p.WriteOperation):
            if index and zxid <= least:
                why = (
                    f"{stay.server} executed the requests of {stay.client} out of order. Request {xid} is "
                    f"a write at log position (zxid) {zxid}, but an earlier request was answered from the "
                    f"state at position {least}, which already includes that write."
                )
                yield broken(
                    why,
                    before.id,
                    reply.id,
                    expected=f"an earlier reply with a zxid below {zxid}",
                    got=least,
                )
        elif not least <= zxid <= known.committed_before(reply.id):
            most = known.committed_before(reply.id)
            why = (
                f"{answers} with zxid {zxid}, but the zxid must be between {least} (which the client has "
                f"already seen) and {most} (the end of the log)."
            )
            yield broken(why, before.id, reply.id, expected=f"{least} to {most}", got=zxid)
        least, before = max(least, zxid), reply


# -- time ---------------------------------------------------------------------------------------------


def prompt(run: Run) -> Verdict:
    """A write is proposed when it comes; a request is answered when all that it depends on is there."""
    return first(verdict for stay in facts(run).stays for verdict in _delays(run, stay))


def _delays(run: Run, stay: Stay) -> Iterator[Verdict]:
    known, ready = facts(run), 0
    end = open_until(known, stay)
    proposed = {
        change.xid: event.time
        for change, event in known.proposals
        if isinstance(change, Write)
        and (change.session, change.connection) == (stay.session, stay.number)
    }
    for request in stay.of(p.Request):
        operation, due = request.what.operation, after(known.run, stay.server, request.time, MOMENT)
        if (
            isinstance(operation, p.WriteOperation)
            and proposed.get(request.what.xid, end) > due < end
        ):
            why = (
                f"{stay.server} received a write, but did not propose it to the replicated log "
                f"immediately. The write was {operation}."
            )
            yield never(why, request.id, expected=f"by {ms(due)}", got="later, or never")
    replies = {reply.what.xid: reply for reply in stay.of(p.Reply)}
    for request in stay.of(p.Request):
        ready = max(ready, request.time)
        if isinstance(request.what.operation, p.WriteOperation):
            step = _entries(run).get((stay.session, stay.number, request.what.xid))
            if step is None or (applied := known.applied(stay.life, step.zxid)) is None:
                return
            ready = max(ready, applied.time)
        due, reply = after(known.run, stay.server, ready, MOMENT), replies.get(request.what.xid)
        if (reply.time if reply else end) > due < end:
            why = (
                f"{stay.server} could have replied to {request.what.operation} at {ms(ready)}, but it had "
                f"still not replied by {ms(due)}."
            )
            yield never(
                why, request.id, expected=f"by {ms(due)}", got=ms(reply.time) if reply else "never"
            )
        if reply is None:
            return
        ready = max(ready, reply.time)
