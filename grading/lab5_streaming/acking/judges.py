"""Judges of part 5A2 (Storm's acker): messages reported done against tuples worked off."""

from __future__ import annotations

from collections import Counter, defaultdict

from distlab.check import Verdict, bounded_liveness, broken, kept
from distlab.core import MS
from distlab.grade.lab import Run
from distlab.grade.stability import is_fault_free
from distlab.grade.uptime import held_since
from distlab.trace import Kind
from labs.lab5_streaming.tuples import Ack, Emit, Init, Tuple, Work, Worked


def tree_of(message: int, fan: tuple[int, ...]) -> set[tuple[int, ...]]:
    """Paths of all tuples that come of a message."""
    paths: set[tuple[int, ...]] = set()
    level = [Work(message, (), fan)]
    while level:
        level = [child for work in level for child in work.children()]
        paths.update(work.path for work in level)
    return paths


def _runs_at_full_speed(run: Run) -> bool:
    """Return whether the run is fault-free and no task is slowed down."""
    return is_fault_free(run) and not run.scenario.shape.get("pace")


def done_means_done(run: Run) -> Verdict:
    """SM-S1: when a message is reported done, everything that came of it has been worked off."""
    worked: dict[int, set[tuple[int, ...]]] = defaultdict(set)
    entries = {entry.ret: entry for entry in run.history if entry.is_ok}
    for event in run.trace.of(Kind.SEND, Kind.RETURN):
        if event.kind == Kind.SEND and isinstance(event.what, Worked):
            worked[event.what.message].add(event.what.path)
        elif event.id in entries:
            op: Emit = entries[event.id].operation
            if missing := tree_of(op.message, op.fan) - worked[op.message]:
                return broken(
                    f"Message {op.message} was reported as done before all tuples derived from it had "
                    f"been processed. No bolt had processed the tuple at position {min(missing)} of its "
                    "tuple tree (one child index per level).",
                    entries[event.id].call,
                    event.id,
                    expected=f"{len(tree_of(op.message, op.fan))} processed tuples",
                    got=f"{len(worked[op.message])} processed",
                )
    return kept()


def ids_are_long(run: Run) -> Verdict:
    """SM-S1: ids are random numbers of 64 bits. Eight of them are all below 2^32 once in 2^256 runs."""
    bits: dict[str, list[int]] = defaultdict(list)
    for event in run.trace.of(Kind.SEND):
        if isinstance(event.what, Tuple):
            bits[event.node].append(event.what.id.bit_length())
            if len(bits[event.node]) == 8 and max(bits[event.node]) <= 32:
                return broken(
                    f"{event.node} uses tuple IDs that are too short: its first eight have at most "
                    f"{max(bits[event.node])} bits. Short IDs can XOR to zero by chance, so a message "
                    "could be reported as done too early.",
                    event.id,
                    expected="random 64-bit IDs",
                    got=event.what.id,
                )
    return kept()


def no_message_is_lost(run: Run) -> Verdict:
    """SM-S2: every message is done in the end, and soon after all is well."""
    deadline = run.notes["deadline"]
    for entry in run.history:
        done_at = entry.ended if entry.is_ok else None
        verdict = bounded_liveness(
            done_at, deadline, f"the completion of message {entry.operation.message}"
        )
        if not verdict.is_kept:
            return verdict
    return kept()


def done_without_delay(run: Run) -> Verdict:
    """SM-L1: where nothing is lost, a message is done as soon as its last Ack is at the acker."""
    if not _runs_at_full_speed(run):
        return kept()
    for entry in run.history:
        op: Emit = entry.operation
        hops = len(op.fan) + 3
        limit = entry.began + hops * run.scenario.noise.delay[1] + 5 * MS
        verdict = bounded_liveness(entry.ended, limit, f"the completion of message {op.message}")
        if not verdict.is_kept:
            return verdict
    return kept()


def costs_little(run: Run) -> Verdict:
    """SM-C1: one Ack for each tuple; nothing is emitted again before its time; ackers forget."""
    config = run.notes["config"]
    acks: Counter[str] = Counter()
    came: Counter[str] = Counter()
    began: dict[int, list[tuple[int, int]]] = defaultdict(list)
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        what = event.what
        if event.kind == Kind.DELIVER and isinstance(what, Tuple):
            came[event.node] += 1
        elif event.kind == Kind.SEND and isinstance(what, Ack):
            acks[event.node] += 1
            if acks[event.node] > came[event.node]:
                reason = (
                    f"{event.node} sent more Acks than it received tuples, {acks[event.node]} versus "
                    f"{came[event.node]}. A bolt must send at most one Ack per tuple."
                )
                return broken(reason, event.id, expected=f"at most {came[event.node]}")
        elif event.kind == Kind.SEND and isinstance(what, Tuple) and event.node == "spout":
            trees = began[what.work.message]
            if not trees or trees[-1][1] != what.root:
                trees.append((held_since(run, event.node, event.time), what.root))
            if len(trees) > 1:
                before, now = trees[-2][0], event.time
                if now - before < config.rotation * (config.buckets - 1) - 1 * MS:
                    return broken(
                        f"The spout replayed message {what.work.message} after only "
                        f"{(now - before) // MS} ms, before its tuple tree could have timed out.",
                        event.id,
                        expected=f"at least {config.rotation * (config.buckets - 1) // MS} ms",
                    )
    for address in config.ackers:
        view = run.probes.get(address)
        if view is not None and view.pending and all(entry.is_ok for entry in run.history):
            return broken(
                f"Memory leak: {address} still tracks tuple trees long after all messages have completed.",
                expected="0",
                got=view.pending,
            )
    return kept()


# -- situations ---------------------------------------------------------------------------------------


def lost_a_tuple(run: Run) -> bool:
    return any(isinstance(event.what[0], Tuple) for event in run.trace.of(Kind.DROP) if event.what)


def ack_came_first(run: Run) -> bool:
    """An Ack came before the Init of its tree."""
    early = set()
    for event in run.trace.of(Kind.DELIVER):
        if isinstance(event.what, Ack):
            early.add(event.what.root)
        elif isinstance(event.what, Init) and event.what.root in early:
            return True
    return False


def quiet_and_deep(run: Run) -> bool:
    return _runs_at_full_speed(run) and any(
        len(entry.operation.fan) > 1 for entry in run.history if isinstance(entry.operation, Emit)
    )
