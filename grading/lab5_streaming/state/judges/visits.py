"""The checks of part 5C1, which compare the state and timers of ``Visits`` with its input across restarts."""

from __future__ import annotations

from collections import Counter, defaultdict
from itertools import pairwise
from typing import Any

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS
from distlab.grade.lab import Run
from distlab.grade.narrator import listed
from distlab.grade.stability import is_fault_free
from distlab.trace import Kind
from grading.lab5_streaming.state.facts import (
    Output,
    is_about,
    lives,
    outputs,
    outputs_of,
    rows,
    saved,
    steps,
    unfinished,
)
from labs.lab5_streaming.functions import Heard
from labs.lab5_streaming.stream import Watermark

SOON = 50 * MS
"""The maximum delay of a processing-time timer in a fault-free run."""


class Visitor:
    """The expected state of one key: its clicks so far, and its count per page."""

    def __init__(self) -> None:
        self.clicks: list[int] = []
        self.pages: Counter[Any] = Counter()


def _execution(life: int) -> str:
    if life == 0:
        return "the job's first incarnation (before any restart)"
    return f"incarnation {life + 1} of the job (after restart {life} from a savepoint)"


def _differing(state: list[Any], other: list[Any]) -> str:
    """Describe the parts of a visitor's state that differ from ``other``, for a failure message."""
    labels = ("click IDs", "[page, count] pairs", "parity bit")
    parts = zip(labels, state, other, strict=True)
    return ", ".join(f"{label} {mine}" for label, mine, theirs in parts if mine != theirs)


def _maps(maps: dict[str, Any], other: dict[str, Any]) -> str:
    """Describe the maps of the broadcast state that differ from ``other``, for a failure message."""
    return ", ".join(
        f"map {name!r} holding {one or 'nothing'}"
        for name, one in maps.items()
        if one != other[name]
    )


def state_goes_with_its_key(run: Run) -> Verdict:
    """Check that each click sees the state left by its key's earlier clicks, and that lists are restored (ST-S7)."""
    if not is_about(run, "visits"):
        return kept()
    visitors: dict[Any, Visitor] = defaultdict(Visitor)
    pages = {row[3][0]: row[3][1] for row in rows(run, 0)}
    restored: dict[int, dict[int, Output]] = defaultdict(dict)
    for output in outputs(run):
        visitor, value = visitors[output.key], output.value
        if output.what == "click":
            visitor.clicks.append(value[0])
            visitor.pages[pages[value[0]]] += 1
            counted = sorted(visitor.pages.items(), key=repr)
            expected = [visitor.clicks, [list(p) for p in counted], (len(visitor.clicks) + 1) % 2]
            got = [value[1], sorted(map(list, value[2]), key=lambda p: repr(tuple(p))), value[3]]
            if got != expected:
                return broken(
                    f"Subtask {output.subtask} read back state for key {output.key!r} that differs from "
                    "what the earlier records with that key should have left. The test job tracks a "
                    "user's clicks: their IDs, a count per page, and a parity bit that flips with each "
                    f"click. This happened in {_execution(output.life)}.",
                    output.event.id,
                    expected=_differing(expected, got),
                    got=_differing(got, expected),
                )
        elif output.what == "gone":
            visitors.pop(output.key, None)
        elif output.what == "restored":
            restored[output.life][output.subtask] = output
    if (verdict := unfinished(run)) is None:
        verdict = _lists(run, restored, pages)
    return kept() if verdict is None else verdict


def _lists(
    run: Run, restored: dict[int, dict[int, Output]], pages: dict[int, Any]
) -> Verdict | None:
    """Return a failing verdict unless split list items were divided evenly and union list items were copied to all."""
    widths = [len(tasks) for tasks in lives(run)]
    journal: list[int] = []
    for life, width in enumerate(widths):
        if life:
            found = [restored[life][subtask] for subtask in range(width)]
            shares, last = [output.value[0] for output in found], found[-1].event.id
            dealt = [Counter(repr(item) for o in found for item in o.value[n]) for n in (0, 1)]
            if dealt != [
                Counter(map(repr, journal)),
                Counter(repr(pages[click]) for click in journal),
            ]:
                reason = (
                    f"Items of a split list were lost or duplicated in {_execution(life)}. A split list "
                    "is list state that is divided among the subtasks, so each item must go to exactly "
                    "one subtask."
                )
                return broken(
                    reason,
                    last,
                    expected=f"items {sorted(journal)}, each once and with its page",
                    got=f"items by subtask: {shares}",
                )
            sizes = [len(share) for share in shares]
            if width != widths[life - 1] and max(sizes) - min(sizes) > 1:
                reason = (
                    f"Rescaling divided the {len(journal)} items of a split list (list state that is "
                    f"shared out among the subtasks) unevenly among {width} subtasks."
                )
                return broken(
                    reason,
                    last,
                    expected="list sizes that differ by at most one",
                    got=f"list sizes {listed([*map(str, sizes)])}",
                )
            for output in found:
                if output.value[2] != list(range(widths[life - 1])):
                    return broken(
                        f"Subtask {output.subtask} did not get exactly the saved items of a union list in "
                        f"{_execution(life)}. A union list is list state of which every new subtask must "
                        "receive the items of all old subtasks.",
                        output.event.id,
                        expected=f"items {list(range(widths[life - 1]))}",
                        got=f"items {output.value[2]}",
                    )
        journal += [row[3][0] for row in rows(run, 0, life)]
    return None


class Timers:
    """A model of the pending timers, which maps (timer name, key or click ID) to the time at which the timer is due."""

    def __init__(self, run: Run) -> None:
        arguments = run.scenario.shape["arguments"]
        self.gap, self.patience = arguments.get("gap", 5), arguments.get("patience", 30 * MS)
        self.pages = {row[3][0]: row[3][1] for row in rows(run, 0)}
        self.set: dict[tuple[str, Any], int] = {}
        self.origin: dict[tuple[str, Any], Output] = {}
        """The click that set each timer."""
        self.last: dict[Any, int] = {}
        """The last click of each key whose state has not been cleared."""

    def click(self, output: Output) -> None:
        click, key = output.value[0], output.key
        if key in self.last and self.pages[click] == "x":
            self.set.pop(("remind", self.last[key]), None)
        self.last[key] = click
        self.set["gone", key] = output.time + self.gap
        self.set["stale", click] = output.time + 2 * self.gap
        self.set["remind", click] = output.value[5] + self.patience
        for timer in (("gone", key), ("stale", click), ("remind", click)):
            self.origin[timer] = output

    def due(self, output: Output) -> int | None:
        """Remove the timer that produced ``output``, and return its due time, or None if it was not pending."""
        if output.what == "gone":
            self.last.pop(output.key, None)
            return self.set.pop(("gone", output.key), None)
        return self.set.pop((output.what, output.value[0]), None)


def timers_fire_once(run: Run) -> Verdict:
    """Check that each pending timer fires exactly once, when it is due, even across restarts (ST-S6)."""
    if not is_about(run, "visits"):
        return kept()
    timers, began, finished = Timers(run), dict[int, int](), 0
    waiting: dict[str, list[Output]] = defaultdict(list)
    """For each task, the event-time timers that have fired since it last forwarded a watermark."""
    for life, config, event in steps(run):
        began.setdefault(life, finished := event.time)
        if isinstance(event.what, Watermark):
            for output in waiting.pop(event.node, []):
                if output.time > event.what.time:
                    return _early(output, f"the watermark was only {event.what.time}")
        for output in outputs_of(event, life, config):
            if output.what == "click":
                timers.click(output)
            elif output.what != "restored":
                at = timers.due(output)
                if at is None or at != output.time:
                    fault = (
                        "no such timer was pending. A timer must not fire again after it has fired or "
                        "been deleted"
                        if at is None
                        else f"it was set for time {at}"
                    )
                    return broken(
                        f"{_timer(output)} fired for time {output.time}, but {fault}.", event.id
                    )
                if output.what != "remind":
                    waiting[event.node].append(output)
                elif (verdict := _rang(run, output, began[life])) is not None:
                    return verdict
    # Faults can delay a record until the job ends before its processing-time timer is due.
    due = [
        (timer, at)
        for timer, at in timers.set.items()
        if timer[0] != "remind" or max(at, run.well_from) + SOON <= finished
    ]
    if due and unfinished(run) is None:  # ST-S7 reports an unfinished job.
        timer, at = min(due, key=repr)
        click = timers.origin[timer]
        return never(
            f"The timer named {timer[0]!r} for key {click.key!r} was set for time {at}, but the job "
            f"finished without firing it. The timer was set while record {click.value[0]} was processed "
            f"in {_execution(click.life)}.",
            click.event.id,
        )
    return kept()


def _timer(output: Output) -> str:
    return f"The timer named {output.what!r} for key {output.key!r}"


def _early(output: Output, but: str) -> Verdict:
    reason = f"{_timer(output)} was set for time {output.time} but fired early, when {but}."
    return broken(reason, output.event.id)


def _rang(run: Run, output: Output, began: int) -> Verdict | None:
    """Return a failing verdict if a processing-time timer fired too early or too late.

    A timer that became due while the job was stopped must fire at ``began``, the start of the next incarnation.
    """
    now = output.value[1]
    if now < output.time:
        return _early(output, f"the processing time was only {now}")
    late = now - max(output.time, began)
    if late > SOON and is_fault_free(run, allow_loss=True, allow_duplicates=True):
        return broken(
            f"{_timer(output)} fired {late / 1000:g} ms after it was due, in a run without faults.",
            output.event.id,
            expected=f"a delay of at most {SOON // MS} ms",
            got=f"a delay of {late / 1000:g} ms",
        )
    return None


def same_everywhere(run: Run) -> Verdict:
    """Check that, in each savepoint, every subtask's broadcast state reflects all broadcasts so far (ST-S8)."""
    if not is_about(run, "visits"):
        return kept()
    told: dict[Any, int] = {}
    counts: Counter[Any] = Counter()
    for life in range(len(lives(run)) - 1):  # The last savepoint is never restored.
        for row in rows(run, 1, life):
            told[row[3][0]] = max(row[3][1], told.get(row[3][0], 0))
            counts[row[3][0]] += 1
        expected = {"notices": told, "counts": dict(counts)}
        for node, state in saved(run, life).items():
            got = {name: state.shared.get(name, {}) for name in expected}
            if got != expected:
                reason = (
                    f"The state that task {node} saved in savepoint {life + 1} of the job does not match "
                    "the (name, value) pairs broadcast to all tasks so far. For each name, the map "
                    "'notices' must hold the highest value, and the map 'counts' the number of "
                    "broadcasts."
                )
                return broken(
                    reason,
                    *_save_of(run, node),
                    expected=_maps(expected, got),
                    got=_maps(got, expected),
                )
    return _reads_what_it_was_told(run)


def _save_of(run: Run, node: str) -> list[int]:
    """Return a list with the event ID of the task's last access to the store, or an empty list if there was none."""
    events = [e.id for e in run.trace.of(Kind.STORE) if e.node == node]
    return events[-1:]


def _reads_what_it_was_told(run: Run) -> Verdict:
    """Check that each click sees the broadcasts that reached its subtask before it, and those of earlier
    incarnations.
    """
    known: dict[str, set[Any]] = {}
    expected: dict[int, list[Any]] = {}
    for life, _, event in steps(run):
        if event.node not in known:
            known[event.node] = {row[3][0] for past in range(life) for row in rows(run, 1, past)}
        if isinstance(event.what, Heard):
            for value in event.what.records.values:
                if event.what.side == 1:
                    known[event.node].add(value[0])
                else:
                    expected[value[0]] = sorted(known[event.node])
    for output in _clicks(run):
        click, seen = output.value[0], output.value[4]
        if click in expected and seen != expected[click]:
            return broken(
                f"While processing record {click}, a subtask read broadcast state that does not match the "
                "broadcasts that it had received. The state must hold exactly one entry for each name "
                "that was broadcast.",
                output.event.id,
                expected=f"entries for the names {expected[click]}",
                got=f"entries for the names {seen}",
            )
    return kept()


def nothing_stays(run: Run) -> Verdict:
    """Check that no savepoint holds values or an inactivity timer for a key whose state was cleared (ST-C3)."""
    if not is_about(run, "visits"):
        return kept()
    for life in range(len(lives(run)) - 1):
        gone = _gone(run, life)
        for node, state in saved(run, life).items():
            for group in state.groups.values():
                cells = {name for name, of in group.cells.items() for key in of if key in gone}
                timers = {
                    "a timer" for due in group.timers if due.key in gone and due.namespace == "gone"
                }
                if cells or timers:
                    return broken(
                        f"Task {node} wrote state to savepoint {life + 1} (a snapshot of the job) for a "
                        "key whose state the operator had cleared. Cleared state must be removed, or "
                        "snapshots grow without bound.",
                        *_save_of(run, node),
                        expected="no state for the key",
                        got=f"state for the key: {listed([*map(repr, sorted(cells)), *timers])}",
                    )
    return kept()


def _gone(run: Run, life: int) -> set[Any]:
    """Return the keys whose state was cleared as of the end of the given incarnation."""
    last = {o.key: o.what for o in outputs(run) if o.life <= life and o.what in ("click", "gone")}
    return {key for key, what in last.items() if what == "gone"}


# -- situations ---------------------------------------------------------------------------------------


def _clicks(run: Run) -> list[Output]:
    return [o for o in outputs(run) if o.what == "click"] if is_about(run, "visits") else []


def more_subtasks(run: Run) -> bool:
    widths = [len(tasks) for tasks in lives(run)]
    return any(first < second for first, second in pairwise(widths))


def fewer_subtasks(run: Run) -> bool:
    widths = [len(tasks) for tasks in lives(run)]
    return any(first > second for first, second in pairwise(widths))


def a_key_moved(run: Run) -> bool:
    """Return whether a key with state moved to another subtask at a restart."""
    last: dict[Any, Output] = {}
    for output in _clicks(run):
        before = last.get(output.key)
        has_moved = before and before.life < output.life and before.subtask != output.subtask
        if has_moved and len(output.value[1]) > 1:
            return True
        last[output.key] = output
    return False


def gone_before_a_savepoint(run: Run) -> bool:
    return is_about(run, "visits") and any(_gone(run, life) for life in range(len(lives(run)) - 1))


def _fired_later(run: Run, what: str) -> bool:
    """Return whether a timer named ``what`` was set in one incarnation and fired in a later one."""
    if not is_about(run, "visits"):
        return False
    set_in: dict[Any, int] = {}
    for output in outputs(run):
        if output.what == "click":
            set_in[output.key if what == "gone" else output.value[0]] = output.life
        elif output.what == what:
            name = output.key if what == "gone" else output.value[0]
            if set_in.get(name, output.life) < output.life:
                return True
    return False


def timer_in_another_life(run: Run) -> bool:
    return _fired_later(run, "gone")


def alarm_in_another_life(run: Run) -> bool:
    return _fired_later(run, "remind")


def told_in_two_orders(run: Run) -> bool:
    """Return whether two subtasks received the same broadcasts in different orders."""
    if not is_about(run, "visits"):
        return False
    received: dict[tuple[int, str], list[Any]] = defaultdict(list)
    for life, _, event in steps(run):
        if isinstance(event.what, Heard) and event.what.side == 1:
            received[life, event.node] += [tuple(value) for value in event.what.records.values]
    by_life: dict[int, set[tuple[Any, ...]]] = defaultdict(set)
    for (life, _), order in received.items():
        by_life[life].add(tuple(order))
    return any(len(orders) > 1 for orders in by_life.values())
