"""The judges of part 10D. They use the history, the nodes' stored values, and the flow and size of messages."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations, pairwise, product

from distlab.check import Entry, Verdict, broken, kept, never
from distlab.core import MS
from distlab.core.codec import encode
from distlab.grade.facts import for_each, ms, stated
from distlab.grade.lab import Run, Situation
from distlab.grade.narrator import counted, listed
from distlab.grade.runs.connectivity import is_connected
from distlab.grade.stability import is_fault_free
from distlab.grade.uptime import after
from distlab.trace import Kind
from grading.lab10_leaderless.dynamo.cluster import SETTLING_TIME, config_of
from grading.lab10_leaderless.dynamo.facts import described, facts, has_siblings, stored
from grading.lab10_leaderless.network.facts import consulted, is_starved
from labs.lab10_leaderless.version_protocol import Read, Write

MOST_LOSS = 0.1
"""The highest rate of message loss at which an operation must succeed."""
SLACK = 100 * MS
"""The time after the timeout within which an operation must finish."""
PATIENCE = 30 * MS
"""The time for which a coordinator must rely on the home replicas alone."""
CONTEXT_PER_NODE = 40
"""The number of characters of a context that each node of the cluster allows."""
LONG_CHAIN = 40
MOST_GROWTH = 60
"""The number of bytes by which messages may grow after the first quarter of a long chain of writes."""


def reads(run: Run) -> list[Entry]:
    return [entry for entry in run.history.of_type(Read) if entry.is_ok]


def acknowledged(run: Run) -> list[Entry]:
    return [entry for entry in run.history.of_type(Write) if entry.is_ok]


def surviving(run: Run) -> list[Entry]:
    """Return the acknowledged writes of which some running node must have a copy at the end."""
    down = len(config_of(run.scenario.shape).nodes) - len(run.probes)
    return [entry for entry in acknowledged(run) if down < entry.operation.w]


def quorum_of(entry: Entry) -> int:
    size: int = entry.operation.w if isinstance(entry.operation, Write) else entry.operation.r
    return size


def _wrong_values(
    run: Run, key: str, values: list[str], holder: str, *events: int
) -> Iterator[Verdict]:
    """Check that the values can come from different writes, of which none failed and none had seen another."""
    known, sources = facts(run), dict[str, list[Entry]]()
    for value in values:
        writes = known.sources(key, value, max(events, default=None))
        sources[value] = [write for write in writes if not write.is_failed]
        if not writes:
            yield broken(f"No client wrote {value!r} to {key!r}, but {holder} it.", *events)
        elif not sources[value]:
            write = writes[0]
            reason = f"Although {described(write)} finished with Fail, {holder} its value."
            yield broken(reason, write.call, write.ret, *events, expected="Info", got="Fail")
        elif values.count(value) > len(sources[value]):
            written, held = counted(len(sources[value]), "time"), values.count(value)
            reason = f"The value {value!r} was written {written}, but {holder} it {held} times."
            yield broken(reason, *events)
    for one, other in combinations(values, 2):
        pairs = [(a, b) for a, b in product(sources[one], sources[other]) if a is not b]
        if pairs and not any(known.are_concurrent(*pair) for pair in pairs):
            old, new = sorted(pairs[-1], key=lambda write: write.call)
            current = values.copy()
            current.remove(old.operation.value)
            reason = (
                f"Although {described(new)} had seen {old.operation.value!r}, {holder} both values."
            )
            cited = known.read_before[new.call].ret, new.call, *events
            yield broken(reason, *cited, expected=current, got=values)


@for_each(reads)
def returns_current_values(run: Run, read: Entry) -> Iterator[Verdict]:
    if not has_siblings(read):
        reason = f"The result of {described(read)} has the wrong type."
        yield broken(
            reason,
            read.ret,
            expected="Siblings(a tuple of strings, a string)",
            got=repr(read.value),
        )
    else:
        values, holder = sorted(read.value.values), f"{described(read)} returned"
        yield from _wrong_values(run, read.operation.key, values, holder, read.call, read.ret)


def _must_overlap(run: Run, write: Entry, read: Entry) -> bool:
    """Return whether the read followed the write, and both had strict quorums that overlap."""
    config = config_of(run.scenario.shape)
    if write.operation.key != read.operation.key or write.ret > read.call:
        return False
    is_quick = all((entry.ended or 0) - entry.began < PATIENCE for entry in (write, read))
    is_strict = len(config.nodes) == config.n or (is_quick and is_fault_free(run))
    return is_strict and quorum_of(write) + quorum_of(read) > config.n


@for_each(reads)
def reads_overlap(run: Run, read: Entry) -> Iterator[Verdict]:
    covered = facts(run).accounted_for(read.operation.key, read.value.values, read.ret)
    for write in acknowledged(run):
        if write.call not in covered and _must_overlap(run, write, read):
            reason = (
                f"Although their quorums overlap, {described(read)} missed {described(write)}, "
                "and it returned no value whose writer had seen that one."
            )
            wanted = f"{write.operation.value!r} among the values"
            events = write.call, write.ret, read.call, read.ret
            yield broken(reason, *events, expected=wanted, got=sorted(read.value.values))


@for_each(lambda run: [entry for entry in run.history if entry.is_ok])
def waits_for_quorum(run: Run, entry: Entry) -> Iterator[Verdict]:
    if len(reached := sorted(consulted(run, entry))) < quorum_of(entry):
        reason = f"Too few nodes took part in {described(entry)} before it succeeded."
        wanted = counted(quorum_of(entry), "node")
        yield broken(reason, entry.call, entry.ret, expected=wanted, got=f"only {listed(reached)}")
    homes = config_of(run.scenario.shape).home_replicas(entry.operation.key)
    is_early = (entry.ended or 0) - entry.began < PATIENCE
    if is_early and len({*reached} & {*homes}) < quorum_of(entry) and _must_wait(run, entry):
        reason = f"No request was overdue, but {described(entry)} counted a fallback node within {ms(PATIENCE)}."
        wanted = f"{quorum_of(entry)} of {listed(sorted(homes))}"
        yield broken(reason, entry.call, entry.ret, expected=wanted, got=listed(reached))


def _must_wait(run: Run, entry: Entry) -> bool:
    """Return whether no home replica can have left a request of the coordinator unanswered for long."""
    sends = (event.time for event in run.trace.of(Kind.SEND) if event.node == entry.client)
    calls = (other.began for other in run.history if other.client == entry.client)
    first = min(next(sends, entry.began), *calls)
    return is_fault_free(run) or (entry.ended or 0) - first < PATIENCE


@for_each(surviving)
def loses_nothing(run: Run, write: Entry) -> Iterator[Verdict]:
    key, value = write.operation.key, write.operation.value
    held = {node: stored(run, node, key) for node in run.probes}
    everywhere = sorted({one for values in held.values() for one in values})
    if write.call not in facts(run).accounted_for(key, everywhere):
        reason = (
            f"Lost write: {described(write)} was acknowledged, but at the end no node's probe() reports "
            "that value, or a value whose writer had seen it."
        )
        yield broken(
            reason, write.call, write.ret, expected=f"{value!r} among the values", got=everywhere
        )
    for node in config_of(run.scenario.shape).home_replicas(key):
        yield from _wrong_values(run, key, held.get(node, []), f"at the end {node} stores")


@for_each(lambda run: run.history)
def is_available(run: Run, entry: Entry) -> Iterator[Verdict]:
    config, node = config_of(run.scenario.shape), entry.client
    latest = after(run, node, entry.began, config.timeout + SLACK)
    if any(
        e.node == node and entry.call < e.id and e.time <= latest for e in run.trace.of(Kind.CRASH)
    ):
        return
    outcome = type(entry.outcome).__name__ if entry.outcome else "no outcome"
    if not entry.is_ok and run.scenario.noise.loss <= MOST_LOSS:
        start, end = entry.began + config.timeout // 4, entry.began + config.timeout
        reached = [
            str(other) for other in config.nodes if is_connected(run, node, other, start, end)
        ]
        if len(reached) >= quorum_of(entry) and not is_starved(run, start):
            reason = (
                f"Although it needs only {counted(quorum_of(entry), 'node')}, {described(entry)} did not "
                f"succeed. Its coordinator could reach {listed(reached)}."
            )
            yield never(reason, entry.call, entry.ret, expected="Ok", got=outcome)
    if (run.time if entry.ended is None else entry.ended) > latest:
        reason = (
            f"Its coordinator kept running, but {described(entry)} did not finish at the timeout."
        )
        wanted = f"an outcome after {ms(config.timeout)}"
        yield never(reason, entry.call, entry.ret, expected=wanted, got=outcome)


@for_each(surviving)
def reaches_home_replicas(run: Run, write: Entry) -> Iterator[Verdict]:
    key, value = write.operation.key, write.operation.value
    held = {str(n): facts(run).accounted_for(key, stored(run, n, key)) for n in run.probes}
    holders = [node for node, calls in held.items() if write.call in calls]
    for home in config_of(run.scenario.shape).home_replicas(key):
        if holders and home in run.probes and home not in holders:
            reason = (
                f"The home replica {home} still lacks {described(write)}, more than {ms(SETTLING_TIME)} "
                f"after the last fault. The write is stored on {listed(holders)}."
            )
            wanted = f"{value!r} on {home}"
            yield never(reason, write.call, write.ret, expected=wanted, got=stored(run, home, key))


@for_each(lambda run: filter(has_siblings, run.history))
def contexts_stay_small(run: Run, read: Entry) -> Iterator[Verdict]:
    nodes, context = len(config_of(run.scenario.shape).nodes), read.value.context
    if len(context) > CONTEXT_PER_NODE * nodes:
        yield broken(
            f"The context from {described(read)} is too long for {nodes} servers: {context[:100]}...",
            read.ret,
            expected=f"at most {CONTEXT_PER_NODE * nodes} characters",
            got=len(context),
        )


def messages_stay_small(run: Run) -> Verdict:
    """Check a long chain of writes, each of which replaces the one before, so that the data does not grow."""
    known = facts(run)
    calls = [write.call for write in known.writes]
    if "undisturbed" in run.scenario.shape and not stated(run, "undisturbed"):
        return kept()
    if len(calls) < LONG_CHAIN or any(
        old not in known.has_seen[new] for old, new in pairwise(calls)
    ):
        return kept()
    start = calls[len(calls) // 4]
    sizes = {event.id: len(encode(event.what)) for event in run.trace.of(Kind.SEND)}
    early = max((size for event, size in sizes.items() if event < start), default=0)
    for event, size in sizes.items():
        if size > early + MOST_GROWTH:
            reason = "Messages grow with the number of writes, although each write replaces the one before."
            return broken(reason, event, expected=f"at most {early + MOST_GROWTH} bytes", got=size)
    return kept()


CONCURRENT_WRITES = Situation(
    "two writes of a key were acknowledged, and neither had seen the other",
    lambda run: any(
        one.operation.key == other.operation.key and facts(run).are_concurrent(one, other)
        for one, other in combinations(acknowledged(run), 2)
    ),
)
MANY_CLIENTS = Situation(
    f"{LONG_CHAIN} clients wrote, and a read succeeded",
    lambda run: (
        len({e.operation.client for e in acknowledged(run)}) >= LONG_CHAIN and bool(reads(run))
    ),
)
