"""The judges of part 9E. All keys and values of its scenarios are ASCII, and a flip makes a byte non-ASCII."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS
from distlab.faults import KillJob, Pause, SlowNode
from distlab.grade.lab import Run, Situation
from distlab.trace import Kind
from grading.lab9_store.checking.cluster import REPAIR_TIME
from grading.lab9_store.simulation import facts
from grading.lab9_store.simulation import judges as common
from grading.lab9_store.simulation.facts import Observation, observed, quoted
from labs.lab9_store.caller import Transact
from labs.lab9_store.entries import rows_in
from labs.lab9_store.protocol import StoreConfig
from labs.lab9_store.replica import Propose

DETECTION_TIME = 2 * StoreConfig(()).scrub_period
AT_REST = ("memtable", "table")

FLIPPED = Situation("a bit was flipped", lambda run: bool(observed(run, "flipped a bit")))
DAMAGED_AT_REST = Situation(
    "stored data was damaged",
    lambda run: any(each.fields["place"] in AT_REST for each in observed(run, "flipped a bit")),
)


def _flips(run: Run, before: int, node: str = "") -> list[Observation]:
    flips = observed(run, "flipped a bit")
    return [each for each in flips if each.id < before and node in ("", each.node)]


def _after_flip(run: Run, reason: str, event: int, node: str = "") -> Verdict:
    return broken(reason, *(each.id for each in _flips(run, event, node)[-1:]), event)


def clients_get_intact_values(run: Run) -> Verdict:
    for entry in run.history:
        values = entry.value if isinstance(entry.value, tuple) else (entry.value,)
        for value in values:
            if isinstance(value, str) and "\\x" in value:
                reason = (
                    f"{entry.client}'s {entry.operation!r} returned the damaged value '{value}'."
                )
                return _after_flip(run, reason, entry.ret)
    return kept() if run.history.of_type(Transact) else common.is_linearizable(run)


def damage_does_not_spread(run: Run) -> Verdict:
    for event in run.trace.sent(Propose):
        for entry in event.what.entries:
            for row in rows_in(entry):
                if not row.is_intact():
                    reason = (
                        f"{event.node} proposed a {type(entry).__name__} entry with the damaged {row!r}, so the damage "
                        "can reach every replica of its group."
                    )
                    return _after_flip(run, reason, event.id)
    for each in observed(run, "stored a row"):
        key, value = each.fields["key"], each.fields["value"]
        if not (key + (value or b"")).isascii():
            checksum = "a valid" if each.fields["is_intact"] else "an invalid"
            reason = f"{each.node} stored a damaged row (key {quoted(key)}, {quoted(value)}) with {checksum} checksum."
            return _after_flip(run, reason, each.id)
    for each in observed(run, "merged a damaged row"):
        reason = (
            f"{each.node} started a merge with a damaged row of key {quoted(each.fields['key'])}. The merge would "
            "put it into a block with a valid checksum."
        )
        return _after_flip(run, reason, each.id, each.node)
    for each in observed(run, "installed a copy"):
        if each.fields["damage"]:
            reason = f"{each.node} installed a copy of another replica's tables, although {each.fields['damage']}."
            return _after_flip(run, reason, each.id)
    return kept()


def _is_hindered(run: Run, flip: Observation, audit: Observation) -> bool:
    """Return whether a job of the replica was killed, paused or slow between the flip and the audit."""
    for event in run.trace.of(Kind.FAULT):
        fault = event.what
        if event.node == flip.node and isinstance(fault, KillJob | Pause | SlowNode):
            lasts = getattr(fault, "duration", 0) + 2 * getattr(fault, "factor", 0) * MS
            if event.time <= audit.time and flip.time <= event.time + lasts:
                return True
    return False


def damage_is_found(run: Run) -> Verdict:
    for audit in observed(run, "has not noticed damage"):
        flips = [
            each for each in _flips(run, audit.id, audit.node) if each.fields["place"] in AT_REST
        ]
        is_late = audit.time - flips[-1].time >= DETECTION_TIME
        if is_late and not _is_hindered(run, flips[-1], audit):
            return never(
                f"{audit.node} had not started a repair {DETECTION_TIME // MS} ms (two scrubbing periods) after a bit "
                f"was flipped: {audit.fields['damage']}.",
                flips[-1].id,
            )
    return kept()


def damage_is_repaired(run: Run) -> Verdict:
    deadline = f"{REPAIR_TIME // MS} ms after the last operation"
    for node, view in facts.views(run).items():
        copies = [each.id for each in observed(run, "started a copy") if each.node == node]
        if view.is_suspended:
            reason = f"{node} had not finished its repair {deadline}, although another replica had intact tables."
            return never(reason, *copies[-1:])
        if view.damage:
            flips = _flips(run, 1 << 62, node)
            return never(
                f"{node} was still damaged {deadline}: {view.damage}.", *(f.id for f in flips[-1:])
            )
    return kept()


def intact_replicas_are_not_repaired(run: Run) -> Verdict:
    for copy in observed(run, "started a copy"):
        places = {each.fields["place"] for each in _flips(run, copy.id, copy.node)}
        is_behind = any(
            e.node == copy.node and e.id < copy.id for e in observed(run, "fell behind")
        )
        if not is_behind and not places & {*AT_REST, "Committed"}:
            reason = f"{copy.node} started a repair, although none of its own data or entries was damaged."
            return _after_flip(run, reason, copy.id)
    return kept()
