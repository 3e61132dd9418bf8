"""The safety checks of part 2D: Raft's invariants, state machine safety and linearizability."""

from __future__ import annotations

from typing import Any

import msgspec

from distlab.check import Entry as Call
from distlab.check import Verdict, broken, kept
from distlab.check import linear as ops
from distlab.check.linear import CAS, LIST, linearizable
from distlab.core import Ok
from distlab.grade.lab import Judge, Run, all_of
from distlab.trace import Kind
from grading.lab2_log.quorum.facts import Facts, facts, replayed
from grading.lab2_log.quorum.fakes.scripted_peers import differing, value_words
from grading.lab2_log.quorum.judges import restarts
from grading.lab2_log.quorum.judges.rules import violations
from labs.lab2_log.quorum import (
    Append,
    Cas,
    Entry,
    Get,
    Put,
    Status,
)


def judged(code: str, *judges: Judge) -> Judge:
    """Return a judge that first reports a scripted test's violations of the promise ``code``, and then runs
    ``judges``.
    """

    def told(run: Run) -> Verdict:
        script = run.notes.get("play")
        for complaint in script.complaints if script is not None else ():
            if complaint.code == code:
                return broken(
                    complaint.reason,
                    complaint.event,
                    expected=complaint.expected,
                    got=complaint.got,
                )
        return kept()

    return all_of(told, *judges)


def follows(*rules: str) -> Judge:
    """Return a judge that fails if the run violated any of the named rules of ``Facts.wrong`` or ``violations``."""

    def judge(run: Run) -> Verdict:
        wrong = facts(run).wrong | violations(run)
        for rule in rules:
            if rule in wrong:
                found = wrong[rule]
                return broken(
                    found.reason,
                    *filter(None, found.events),
                    expected=found.expected,
                    got=found.got,
                )
        return kept()

    return judge


def same_state(run: Run) -> Verdict:
    """Check RF-S5: each server's state must equal the result of applying each committed command once, in log order."""
    found = facts(run)
    done: dict[int, dict[str, str]] = {}
    for address, status in run.probes.items():
        if run.cluster.role(address) != "server":
            continue
        if not isinstance(status, Status):
            return broken(
                f"The probe() method of server {address} did not return a Status object, so the grader "
                "cannot check the server's state.",
                expected="a Status",
                got=status,
            )
        if status.applied > status.commit or status.applied > status.last_index:
            return broken(
                f"Server {address} applied entry {status.applied}, which is beyond its commit index or the end "
                "of its log.",
                *last_event(run, address),
                expected=f"entries applied up to index {min(status.commit, status.last_index)} at most",
                got=f"entries applied up to index {status.applied}",
            )
        if status.applied not in done:
            log = committed_log(found, status)
            if log is None:
                continue
            done[status.applied] = replayed(log)
        if status.state.items != (items := done[status.applied]):
            key = next(
                k
                for k in sorted(items.keys() | status.state.items.keys())
                if items.get(k) != status.state.items.get(k)
            )
            return broken(
                f"Server {address} has applied {status.applied} log entries, but its value for key "
                f"{key!r} is not the one that those entries produce. It must apply each committed command "
                "exactly once, in log order.",
                *last_event(run, address),
                expected=value_words(items.get(key)),
                got=value_words(status.state.items.get(key)),
            )
    return kept()


def restored_state(run: Run) -> Verdict:
    """Check RF-S5 right after each restart, because a leader's snapshot may replace a wrong state before the run ends.

    The handout says: "all servers must apply the same committed commands in the same order."
    """
    for event in run.trace.of(Kind.START):
        status = restarts.statuses(run).get((event.node, event.incarnation))
        log = None if status is None else committed_log(facts(run), status)
        if status is None or log is None or status.state.items == (items := replayed(log)):
            continue
        return broken(
            f"Server {event.node} restarted with {status.applied} applied log entries, but its data are not the "
            "result of those entries.",
            event.id,
            expected=differing(items, status.state.items),
            got=differing(status.state.items, items),
        )
    return kept()


def last_event(run: Run, address: str) -> list[int]:
    found = [e.id for e in run.trace.of(Kind.DELIVER) if e.node == address]
    return found[-1:]


def committed_log(found: Facts, status: Status) -> list[Entry] | None:
    """Return the log entries 1 to ``status.applied``, or None if some of them appear in no message."""
    own: dict[int, int] = {}
    index, term = status.last_index, status.last_term
    while index and (placed := found.placed.get((index, term))) is not None:
        own[index] = term
        index, term = index - 1, placed.before
    log = []
    for index in range(1, status.applied + 1):
        known = found.committed.get(index)
        named = known.term if known is not None else own.get(index)
        if named is None or (index, named) not in found.placed:
            return None
        log.append(found.placed[index, named].entry)
    return log


def linear(run: Run) -> Verdict:
    """Check RF-S7: the clients' history must be linearizable, and each append must take effect only once."""
    registers: list[Call] = []
    lists: list[Call] = []
    for call in run.history:
        operation = call.operation
        key = getattr(operation, "key", "")
        target = lists if key.startswith("l") else registers
        translated: Any
        match operation:
            case Put(key, value):
                translated = ops.Write(value, key)
            case Get(key):
                translated = ops.Read(key)
            case Append(key, text):
                translated = ops.Append(text.strip(), key)
            case Cas(key, old, new):
                translated = ops.Cas(old, new, key)
            case _:
                continue
        outcome = call.outcome
        if target is lists and isinstance(operation, Get) and call.is_ok:
            outcome = Ok(tuple((call.value or "").split()))
        target.append(msgspec.structs.replace(call, operation=translated, outcome=outcome))
    judged = [linearizable(c, model) for c, model in ((registers, CAS), (lists, LIST)) if c]
    return min(judged, key=lambda verdict: (not verdict.is_broken, verdict.is_kept), default=kept())
