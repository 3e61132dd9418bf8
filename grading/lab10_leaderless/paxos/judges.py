"""The judges of part 10F. They use the clients' history and the faults, but not the messages."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from distlab.check import Entry, Verdict, broken, kept, linear, never
from distlab.core import Info
from distlab.grade.facts import for_each, ms
from distlab.grade.lab import Run, Situation
from distlab.grade.narrator import listed
from distlab.grade.runs.connectivity import is_connected
from distlab.grade.uptime import after
from distlab.trace import Event, Kind
from grading.lab10_leaderless.network.facts import is_starved
from grading.lab10_leaderless.paxos.cluster import config_of
from grading.lab10_leaderless.quorums.cluster import SLACK
from grading.lab10_leaderless.quorums.judges import MOST_LOSS
from labs.lab10_leaderless.paxos_protocol import Cas, Read, Write


def described(entry: Entry) -> str:
    """Return a phrase such as "the write of 'a' to 'x' at r1"."""
    operation = entry.operation
    if isinstance(operation, Cas):
        what = f"compare-and-set of {operation.key!r} from {operation.old!r} to {operation.new!r}"
    elif isinstance(operation, Write):
        what = f"write of {operation.value!r} to {operation.key!r}"
    else:
        what = f"read of {operation.key!r}"
    return f"the {what} at {entry.client}"


def observations(run: Run) -> list[Entry]:
    """Return the operations that returned a register's value, unless that was the initial value."""
    return [e for e in run.history if e.value is not None and not isinstance(e.operation, Write)]


def source_of(run: Run, observer: Entry) -> Entry | None:
    """Return an operation that proposed the returned value. Prefer another operation that did not fail."""
    for entry in sorted(_on_same_key(run, observer), key=lambda e: e is observer or e.is_failed):
        operation = entry.operation
        if not isinstance(operation, Read):
            proposed = operation.new if isinstance(operation, Cas) else operation.value
            if proposed == observer.value:
                return entry
    return None


@for_each(observations)
def returns_written_values(run: Run, entry: Entry) -> Iterator[Verdict]:
    source, value = source_of(run, entry), repr(entry.value)
    if source is None:
        reason = f"No client wrote the value that {described(entry)} returned."
        yield broken(reason, entry.call, entry.ret, expected="a written value, or None", got=value)
    elif source is entry:
        reason = f"The result must be the previous value, but {described(entry)} returned its own new value."
        yield broken(reason, entry.call, entry.ret, expected="the previous value", got=value)
    elif source.is_failed:
        reason = (
            f"Although {described(source)} finished with Fail, {described(entry)} returned {value}."
        )
        events = sorted((source.call, source.ret, entry.ret))
        yield broken(reason, *events, expected="Info", got="Fail")


def is_linearizable(run: Run) -> Verdict:
    history = [replace(entry, operation=_translated(entry.operation)) for entry in run.history]
    return linear.linearizable(history, linear.CAS) if history else kept()


def _translated(operation: Read | Write | Cas) -> linear.Read | linear.Write | linear.Cas:
    if isinstance(operation, Cas):
        return linear.Cas(operation.old, operation.new, operation.key)
    if isinstance(operation, Write):
        return linear.Write(operation.value, operation.key)
    return linear.Read(operation.key)


@for_each(lambda run: [entry for entry in run.history if not entry.is_ok])
def lone_proposer_succeeds(run: Run, entry: Entry) -> Iterator[Verdict]:
    config = config_of(run.scenario.shape)
    deadline = entry.began + config.timeout
    if run.scenario.noise.loss > MOST_LOSS or _crash_during(run, entry, deadline + SLACK):
        return
    if entry.ended is None and run.time < deadline:  # a pause has postponed the call
        return
    others = [
        other
        for other in _on_same_key(run, entry)
        if other is not entry and (not entry.ret or other.call < entry.ret)
    ]
    if not all(_has_ended_before(run, other, entry) for other in others):
        return
    # An unsuccessful operation may have left a higher ballot on a minority, which interrupts the accept phase.
    may_be_preempted = not isinstance(entry.operation, Read) and not all(e.is_ok for e in others)
    if may_be_preempted and isinstance(entry.outcome, Info):
        return
    start = deadline - config.timeout // 2
    reached = [str(n) for n in config.nodes if is_connected(run, entry.client, n, start, deadline)]
    if len(reached) > len(config.nodes) // 2 and not is_starved(run, start):
        reason = (
            f"No other operation on its key was pending, but {described(entry)} did not succeed. Its proposer "
            f"could reach {listed(reached)} throughout the second half of the timeout."
        )
        yield never(reason, entry.call, entry.ret, expected="Ok", got=_outcome(entry))


@for_each(lambda run: run.history)
def finishes_in_time(run: Run, entry: Entry) -> Iterator[Verdict]:
    timeout = config_of(run.scenario.shape).timeout
    latest = after(run, entry.client, entry.began, timeout + SLACK)
    is_late = (run.time if entry.ended is None else entry.ended) > latest
    if is_late and not _crash_during(run, entry, latest):
        reason = f"Its proposer kept running, but {described(entry)} did not finish by the timeout."
        expected = f"an outcome within {ms(timeout)}"
        yield never(reason, entry.call, entry.ret, expected=expected, got=_outcome(entry))


def _on_same_key(run: Run, entry: Entry) -> list[Entry]:
    return [other for other in run.history if other.operation.key == entry.operation.key]


def _crash_during(run: Run, entry: Entry, until: int) -> Event | None:
    """Return the first crash of the operation's proposer between the call and the time ``until``."""
    crashes = (e for e in run.trace.of(Kind.CRASH) if e.node == entry.client)
    return next((e for e in crashes if entry.call < e.id and e.time <= until), None)


def _has_ended_before(run: Run, other: Entry, entry: Entry) -> bool:
    crash = _crash_during(run, other, entry.began)
    return 0 < other.ret < entry.call or (crash is not None and crash.id < entry.call)


def _outcome(entry: Entry) -> str:
    if entry.ended is None:
        return "no outcome"
    return f"{type(entry.outcome).__name__} after {ms(entry.ended - entry.began)}"


VALUE_FOUND = Situation(
    "an operation returned a written value", lambda run: bool(observations(run))
)
