"""The judges of part 10C. They use the clients' history and the flow of messages, but not the messages' contents."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from distlab.check import Entry, Verdict, broken, kept, linear, never
from distlab.core import MS, Ok
from distlab.faults import Clog, Delay, Drop
from distlab.grade.facts import for_each, ms
from distlab.grade.lab import Run, Situation
from distlab.grade.narrator import counted, listed
from distlab.grade.runs.connectivity import is_connected
from distlab.grade.situations import died
from distlab.grade.uptime import after
from distlab.trace import Kind
from grading.lab10_leaderless.network.facts import consulted, is_starved
from grading.lab10_leaderless.quorums.cluster import SLACK, config_of
from labs.lab10_leaderless.quorum_protocol import Get, Put

MOST_LOSS = 0.1
"""The highest rate of message loss at which an operation must succeed."""
PROMPTLY = 200 * MS
"""The time within which an operation must succeed if no message to or from its quorum is lost or slow."""


def described(entry: Entry) -> str:
    """Return a phrase such as "the write of 'a' to 'x' at r1"."""
    operation = entry.operation
    what = f"write of {operation.value!r} to" if isinstance(operation, Put) else "read of"
    return f"the {what} {operation.key!r} at {entry.client}"


def writes(run: Run, key: str) -> list[Entry]:
    return [e for e in run.history if isinstance(e.operation, Put) and e.operation.key == key]


def reads(run: Run) -> list[Entry]:
    """Return the reads that succeeded."""
    return [e for e in run.history if isinstance(e.operation, Get) and e.is_ok]


def source_of(run: Run, read: Entry) -> Entry | None:
    """Return a write whose value a read returned. Prefer one that did not fail."""
    return min(sources_of(run, read), key=lambda entry: entry.is_failed, default=None)


def sources_of(run: Run, read: Entry) -> list[Entry]:
    earlier = (entry for entry in writes(run, read.operation.key) if entry.call < read.ret)
    return [entry for entry in earlier if entry.operation.value == read.value]


def must_see(run: Run, later: Entry, write: Entry) -> bool:
    """Return whether ``write`` was acknowledged before ``later`` began, and their quorums overlap."""
    overlaps = write.operation.w + later.operation.r > config_of(run.scenario.shape).n
    return write.is_ok and write.ret < later.call and overlaps


def quorum_of(entry: Entry) -> int:
    """Return the number of home replicas that the operation needs."""
    return max(entry.operation.r, getattr(entry.operation, "w", 0))


@for_each(reads)
def returns_written_values(run: Run, read: Entry) -> Iterator[Verdict]:
    if read.value is not None and source_of(run, read) is None:
        reason = f"No client wrote the value that {described(read)} returned."
        yield broken(
            reason, read.call, read.ret, expected="a written value, or None", got=repr(read.value)
        )


@for_each(reads)
def reads_overlap(run: Run, read: Entry) -> Iterator[Verdict]:
    source, sources = source_of(run, read), sources_of(run, read)
    for write in reversed(writes(run, read.operation.key)):
        if must_see(run, read, write) and all(must_see(run, write, one) for one in sources):
            n = config_of(run.scenario.shape).n
            reason = (
                f"Stale read: {described(read)} missed {described(write)}, which had been acknowledged. "
                f"Their quorums overlap, because W + R = {write.operation.w} + {read.operation.r} > {n}."
            )
            events = (source.ret if source else None, write.call, write.ret, read.call, read.ret)
            yield broken(
                reason, *events, expected=repr(write.operation.value), got=repr(read.value)
            )


@for_each(lambda run: [entry for entry in run.history if entry.is_ok])
def waits_for_quorum(run: Run, entry: Entry) -> Iterator[Verdict]:
    homes = config_of(run.scenario.shape).home_replicas(entry.operation.key)
    reached = sorted(consulted(run, entry) & {*homes})
    if len(reached) < quorum_of(entry):
        yield broken(
            f"Too few of the home replicas ({listed(sorted(homes))}) took part in "
            f"{described(entry)} before it succeeded.",
            entry.call,
            entry.ret,
            expected=counted(quorum_of(entry), "replica"),
            got=f"only {listed(reached)}" if reached else "none",
        )


@for_each(reads)
def failed_writes_stay_invisible(run: Run, read: Entry) -> Iterator[Verdict]:
    if (source := source_of(run, read)) is not None and source.is_failed:
        reason = f"A read returned {read.value!r}, although {described(source)} finished with Fail."
        events = sorted((source.call, source.ret, read.ret))
        yield broken(reason, *events, expected="Info", got="Fail")


def is_linearizable(run: Run) -> Verdict:
    """Check the keys whose operations all have majority quorums."""
    half, history = config_of(run.scenario.shape).n // 2, list[Entry]()
    weak = {
        e.operation.key
        for e in run.history
        if min(e.operation.r, getattr(e.operation, "w", half + 1)) <= half
    }
    for entry in run.history:
        operation = entry.operation
        if isinstance(operation, Put):
            history.append(replace(entry, operation=linear.Write(operation.value, operation.key)))
        elif entry.is_ok:  # a value of another type is not hashable, and was never written
            value = entry.value if isinstance(entry.value, str | None) else repr(entry.value)
            history.append(replace(entry, operation=linear.Read(operation.key), outcome=Ok(value)))
    history = [entry for entry in history if entry.operation.key not in weak]
    return linear.linearizable(history, linear.REGISTER) if history else kept()


@for_each(lambda run: run.history)
def is_available(run: Run, entry: Entry) -> Iterator[Verdict]:
    timeout, noise = config_of(run.scenario.shape).timeout, run.scenario.noise
    deadline, ended = entry.began + timeout, entry.ended
    latest = after(run, entry.client, entry.began, timeout + SLACK)
    if any(
        e.node == entry.client and entry.call < e.id and e.time <= latest
        for e in run.trace.of(Kind.CRASH)
    ):
        return
    needed = counted(quorum_of(entry), "home replica")
    outcome = (
        "no outcome"
        if ended is None
        else f"{type(entry.outcome).__name__} after {ms(ended - entry.began)}"
    )
    reached = _reachable(run, entry, entry.began + timeout // 2, deadline)
    is_lossy = noise.loss > MOST_LOSS or is_starved(run, entry.began + timeout // 2)
    has_failed = not entry.is_ok and (ended is not None or deadline <= run.time)
    if has_failed and not is_lossy and len(reached) >= quorum_of(entry):
        reason = (
            f"Although it needs only {needed}, {described(entry)} did not succeed. Its coordinator could reach "
            f"{listed(reached)} throughout the second half of the timeout."
        )
        yield never(reason, entry.call, entry.ret, expected="Ok", got=outcome)
    if (run.time if ended is None else ended) > latest:
        reason = (
            f"Its coordinator kept running, but {described(entry)} did not finish at the timeout."
        )
        yield never(
            reason, entry.call, entry.ret, expected=f"an outcome after {ms(timeout)}", got=outcome
        )
    reached = _reachable(run, entry, entry.began, entry.began + PROMPTLY)
    is_slow = ended is not None and ended > entry.began + PROMPTLY
    if is_slow and _is_fast(run) and len(reached) >= quorum_of(entry):
        reason = (
            f"Although it needs only {needed}, and {listed(reached)} could reply immediately, "
            f"{described(entry)} was slow."
        )
        yield broken(
            reason, entry.call, entry.ret, expected=f"Ok within {ms(PROMPTLY)}", got=outcome
        )


def _reachable(run: Run, entry: Entry, start: int, end: int) -> list[str]:
    homes = config_of(run.scenario.shape).home_replicas(entry.operation.key)
    return sorted(node for node in homes if is_connected(run, entry.client, node, start, end))


def _is_fast(run: Run) -> bool:
    """Return whether messages and syncs are quick and reliable, except during outages."""
    noise, faults = run.scenario.noise, run.scenario.plan.faults
    is_quick = max(noise.delay[1], noise.sync[1]) <= 5 * MS and not (noise.loss or noise.straggle)
    return is_quick and not any(isinstance(fault.do, Drop | Delay | Clog) for fault in faults)


READ_AFTER_WRITE = Situation(
    "a read succeeded after an acknowledged write with an overlapping quorum",
    lambda run: any(must_see(run, e, w) for e in reads(run) for w in writes(run, e.operation.key)),
)
REPLICA_RESTARTED = Situation("a replica crashed", died("r"))
