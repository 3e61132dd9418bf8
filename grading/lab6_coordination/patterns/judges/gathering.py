"""Judges of part E3. An answer of a leaf belongs to the search whose term the leaf was asked for, whatever its id."""

from __future__ import annotations

from itertools import pairwise
from typing import NamedTuple

import msgspec

from distlab.check import Verdict, broken, kept, never
from distlab.core import Ok
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run, Situation
from distlab.grade.unit_tests import MOMENT
from distlab.grade.uptime import after, end_of
from distlab.trace import Event
from grading.lab6_coordination.patterns.facts import by_id, config, life, operations
from grading.lab6_coordination.patterns.fakes import scores_of
from grading.lab6_coordination.service.facts import ms
from labs.lab6_coordination.shards import Gathered, Query, Scores, Search


class Fan(NamedTuple):
    """A search, with its messages by shard."""

    call: Event
    end: Event | None
    until: int
    """Time of its answer, or of the root's end."""
    asked: list[list[Event]]
    heard: list[Event | None]
    """The first answer of each shard, if it came while the search was open."""


@once_per_run
def fans(run: Run) -> list[Fan]:
    events, shards, found = by_id(run), config(run, "root").shards, []
    answers = [
        (events[events[e.cause].cause].what.query.term, e) for e in run.trace.delivered(Scores)
    ]
    for _, call, end in operations(run, Search):
        own = [e for term, e in answers if term == call.what.term and life(e) == life(call)]
        own = [e for e in own if end is None or e.id < end.id]
        queries = [e for e in run.trace.sent(Query) if e.what.term == call.what.term]
        asked = [[e for e in queries if e.peer in leaves] for leaves in shards]
        heard = [next((e for e in own if e.peer in leaves), None) for leaves in shards]
        found.append(Fan(call, end, end.time if end else end_of(run, life(call)), asked, heard))
    return found


def _gathered(end: Event) -> Gathered | None:
    try:
        value = end.what.value if isinstance(end.what, Ok) else None
        return msgspec.convert(msgspec.to_builtins(value), Gathered)
    except msgspec.ValidationError:
        return None


def honest(run: Run) -> Verdict:
    for call, end, _, _, heard in fans(run):
        if end is None:
            continue
        text = f"The result of the search for {call.what.term!r}"
        if (got := _gathered(end)) is None:
            return broken(
                f"{text} is not of the form Ok(Gathered(...)).", call.id, end.id, got=end.what
            )
        missing = tuple(
            n
            for n, one in enumerate(heard)
            if one is None
            or (n in got.missing and end.time <= after(run, "root", one.time, MOMENT))
        )
        if got.missing != missing:
            text += " lists the wrong shards as missing. It must list exactly the shards that did not reply."
            return broken(text, call.id, end.id, expected=missing, got=got.missing)
        found = (scores_of(n, call.what.term) for n in range(len(heard)) if n not in missing)
        best = tuple(sorted(sum(found, ()), reverse=True)[: call.what.limit])
        if got.scores != best:
            text += (
                " must consist of the highest scores from the shards that replied, in descending order and "
                f"at most {call.what.limit} of them, but it does not."
            )
            shown = sorted(one.id for one in heard if one)
            return broken(text, call.id, *shown, end.id, expected=best, got=got.scores)
    return kept()


def punctual(run: Run) -> Verdict:
    for call, end, until, _, heard in fans(run):
        term, times = call.what.term, [one.time for one in heard if one]
        due, why = after(run, "root", call.time, call.what.within + MOMENT), "by its deadline"
        if len(times) == len(heard):
            if (complete := after(run, "root", max(times), MOMENT)) < due:
                due, why = complete, "as soon as all shards had replied"
        elif end and end.time < (least := call.time + call.what.within - MOMENT):
            text = (
                f"The search for {term!r} returned before its deadline, although some shards had not replied "
                "yet."
            )
            return broken(text, call.id, end.id, expected=f"not before {ms(least)}")
        if until > due:
            text, got = (
                f"The search for {term!r} did not return a result {why}.",
                ms(until) if end else "none",
            )
            return never(text, call.id, expected=f"by {ms(due)}", got=got)
    return kept()


def persistent(run: Run) -> Verdict:
    root = config(run, "root")
    for call, _, until, asked, heard in fans(run):
        for shard, (leaves, queries, one) in enumerate(zip(root.shards, asked, heard, strict=True)):
            over = min(one.time if one else until, call.time + call.what.within - MOMENT)
            owed = [(f"shard {shard}", MOMENT, [*queries[:1]], 1)]
            turn = len(leaves) * (root.hedge + MOMENT)
            owed += [(leaf, turn, [e for e in queries if e.peer == leaf], 0) for leaf in leaves]
            owed.append((f"shard {shard}", root.hedge + MOMENT, queries, 0))
            for whom, gap, sends, only_first in owed:
                times = [call.time, *(e.time for e in sends), over]
                for since, then in [*pairwise(times)][: only_first or None]:
                    if min(then, over) > (due := after(run, "root", since, gap)):
                        text = (
                            "The server that coordinates the search did not send the query "
                            f"{call.what.term!r} to {whom} by {ms(due)}. It must query every shard "
                            "immediately, and then try the shard's replicas in turn until one replies."
                        )
                        return never(text, call.id, expected=f"a Query by {ms(due)}")
    return kept()


def sparing(run: Run) -> Verdict:
    for call, _, until, asked, heard in fans(run):
        for shard, (queries, one) in enumerate(zip(asked, heard, strict=True)):
            for n, query in enumerate(queries):
                text = (
                    f"The server that coordinates the search sent the query {call.what.term!r} to shard "
                    f"{shard}"
                )
                if query.time < (least := call.time + n * config(run, "root").hedge - MOMENT):
                    expected = f"not before {ms(least)}"
                    return broken(
                        f"{text} again too soon. It must wait for the hedging delay (config.hedge) "
                        "between queries to one shard.",
                        call.id,
                        query.id,
                        expected=expected,
                    )
                if query.time > after(run, "root", one.time if one else until, MOMENT):
                    return broken(
                        f"{text} after the shard had replied or the search had finished.",
                        one and one.id,
                        query.id,
                    )
    return kept()


SHARD_MISSING = Situation(
    "a search finished without a reply from one of its shards",
    lambda run: any(fan.end and None in fan.heard for fan in fans(run)),
)
