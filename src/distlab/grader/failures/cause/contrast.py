"""Describes how the student's version and our version of one call differ."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from distlab.grader.failures.cause.calls import Call
from distlab.grader.failures.cause.effects import Effect
from distlab.grader.failures.state_changes import difference, narrowed

LONGEST = 185
"""The length of a description in characters, without the step that precedes it."""
LONGEST_VALUE = 50
MOST_DIFFERENCES = MOST_INPUTS = 3
DEEPEST = 9

_TOKEN = re.compile(r"""'[^']*'|"[^"]*"|\w+|.""", re.DOTALL)


class Difference(NamedTuple):
    """What only the student's version did, and what ours does. One of them may be empty."""

    theirs: str
    ours: str
    field: str = ""
    """The field that it is about, such as ``self.votes``."""
    medium: str = ""
    """The medium of the effect that only one version has."""
    path: str = ""
    """The expression to which the two versions give different values."""


def differences(theirs: Call, ours: Call) -> list[Difference]:
    """Return the differences, the most visible first."""
    pairs = list(_unmatched(theirs.effects, ours.effects))
    outputs = [pair for pair in pairs if any(each and each.is_output for each in pair)]
    found = [
        *_of_result(theirs, ours),
        *(_of_effects(*pair) for pair in _one_of_each(outputs)),
        *_of_state(theirs, ours),
        *(_of_effects(*pair) for pair in _one_of_each(pairs) if pair not in outputs),
    ]
    return found or [*_of_order(theirs.effects, ours.effects)][:1]


def described(theirs: Call, ours: Call, found: Sequence[Difference]) -> tuple[str, str]:
    """Return two versions of a sentence that lacks its capital: one about the student's call, and one that compares."""
    shown = list(found[:MOST_DIFFERENCES])
    while len(_compared(shown)) > LONGEST and len(shown) > 1:
        shown.pop()
    compared = _compared(shown)
    did = _listed([each.theirs for each in shown if each.theirs])
    own = f"yours {did}" if did else _DECIDES
    # A field that only our version reads is often the missing condition.
    unread = {name: text for name, text in ours.inputs.items() if name not in theirs.inputs}
    inputs = theirs.inputs if theirs.result != "None" else {}
    both = unread | dict(inputs) if theirs.result != ours.result else {}
    return (
        _sentence(_arguments(theirs.arguments, inputs, LONGEST - len(own)), own),
        compared
        and _sentence(_arguments(theirs.arguments, both, LONGEST - len(compared)), compared),
    )


def _sentence(arguments: str, outcome: str) -> str:
    return arguments + outcome + "." * (not outcome.endswith("..."))


_DECIDES = "your call decides the failure"


def _compared(found: Sequence[Difference]) -> str:
    theirs = _listed([each.theirs for each in found if each.theirs])
    ours = _listed([each.ours for each in found if each.ours])
    if len(found) == 1 and found[0].path:
        ours = ours.replace(f"sets {found[0].path} to", "sets it to", 1)
    if len(found) == 1 and theirs.startswith("returned ") and ours.startswith("returns "):
        return f"yours {theirs} instead of {ours.removeprefix('returns ')}"
    if theirs and ours:
        is_paired = all(each.theirs and each.ours for each in found)
        return f"yours {theirs}; {'' if is_paired else 'instead, '}ours {ours}"
    if theirs:
        return f"yours {theirs}; ours does not"
    return f"ours also {ours}" if ours else ""


def _arguments(arguments: Mapping[str, str], inputs: Mapping[str, str], room: int) -> str:
    """Return as many arguments and inputs as fit. Objects that show only their class are left out."""
    shown: list[str] = []
    for name, text in (*arguments.items(), *[*inputs.items()][:MOST_INPUTS]):
        for version in () if text.startswith("<") else _abridged(text):
            if len(f"for {_listed([*shown, f'{name}={version}'])}, ") <= room:
                shown.append(f"{name}={version}")
                break
    return f"for {_listed(shown)}, " if shown else ""


def _abridged(text: str) -> Iterator[str]:
    """Yield the value with ever fewer levels of brackets, and then its beginning. The outermost level is kept."""
    for levels in (DEEPEST, 2, 1):
        depth, kept = 0, []
        for token in _TOKEN.findall(text):
            depth -= token in ")]}"
            if depth <= levels:
                kept.append(_short(token))
            elif kept[-1] != "...":
                kept.append("...")
            depth += token in "([{"
        if len(version := "".join(kept)) <= 2 * LONGEST_VALUE:
            yield version
    if len(version) > LONGEST_VALUE:
        yield from (f"{version[:cut]}..." for cut in (90, 60) if cut < len(version))


def _listed(items: Sequence[str]) -> str:
    return " and ".join(filter(None, (", ".join(items[:-1]), *items[-1:])))


def _short(text: str) -> str:
    return text if len(text) <= LONGEST_VALUE else f"{text[: LONGEST_VALUE - 3]}..."


def _apart(one: str, other: str) -> tuple[str, str]:
    """Shorten two values so that their first difference stays visible."""
    same = next((n for n, (a, b) in enumerate(zip(one, other, strict=False)) if a != b), None)
    start = (min(len(one), len(other)) if same is None else same) - LONGEST_VALUE // 3
    if max(len(one), len(other)) <= LONGEST_VALUE or start <= LONGEST_VALUE // 3:
        return _short(one), _short(other)
    # Begin with a whole field or item, which is the same in both values.
    end = start + LONGEST_VALUE // 3
    start = next((n for n in range(end, start - 1, -1) if one[:n].endswith(", ")), start)
    return _short(f"...{one[start:]}"), _short(f"...{other[start:]}")


def _of_result(theirs: Call, ours: Call) -> Iterator[Difference]:
    if (theirs.result, theirs.error) == (ours.result, ours.error):
        return
    one, other = _apart(theirs.result, ours.result)
    yield Difference(
        f"raised {theirs.error}" if theirs.error else f"returned {one or 'an iterator'}",
        f"raises {ours.error}" if ours.error else f"returns {other or 'an iterator'}",
    )


def _of_state(theirs: Call, ours: Call) -> Iterator[Difference]:
    seen = set()
    for name, value in theirs.after.items():
        if ours.after.get(name, value) == value:
            continue
        path, old, new, right = narrowed(theirs.before.get(name, ""), value, ours.after[name])
        field, what = ".".join(name.split(".")[:2]), name + path
        if right == old:
            yield Difference(f"changed {what}{_change(old, new)}", "", field)
        elif new == old:
            yield Difference("", f"changes {what}{_change(old, right)}", field)
        else:
            new, right = _apart(new, right)
            # An argument may be a part of the node's state, and then has the same difference.
            if (key := (what.rpartition(".")[2], new, right)) not in seen:
                seen.add(key)
                yield Difference(
                    f"set {what} to {new}", f"sets {what} to {right}", field, path=what
                )


def _change(old: str, new: str) -> str:
    if len(old) + len(new) <= LONGEST_VALUE:
        return f" from {old} to {new}" if old else f" to {new}"
    return f" ({_short(text)})" if (text := difference(old, new, ())) else ""


Pair = tuple[Effect | None, Effect | None]


def _unmatched(theirs: Sequence[Effect], ours: Sequence[Effect]) -> Iterator[Pair]:
    """Yield the effects that only one version has. Two of the same kind with different fields form a pair."""
    left, right = (
        list(dict.fromkeys(each._replace(detail="") for each in side)) for side in (theirs, ours)
    )
    missing = [each for each in right if each not in left]
    for effect in (each for each in left if each not in right):
        other = next((each for each in missing if each.kind == effect.kind), None)
        missing = [each for each in missing if each is not other]
        yield effect, other
    yield from ((None, each) for each in missing)


def _one_of_each(pairs: Sequence[Pair]) -> list[Pair]:
    """Return one pair for each verb and subject, because a broadcast has the same difference for every peer."""
    found: dict[object, Pair] = {}
    for pair in pairs:
        found.setdefault(tuple(each and each.kind[:2] for each in pair), pair)
    return list(found.values())


def _of_effects(theirs: Effect | None, ours: Effect | None) -> Difference:
    if theirs is None or ours is None:
        return Difference(
            f"{theirs.verb.past} {_whole(theirs)}" if theirs else "",
            f"{ours.verb.present} {_whole(ours)}" if ours else "",
            medium=next(each.medium for each in (theirs, ours) if each),
        )
    values = [
        (name, _apart(one, other))
        for (name, one), (_, other) in zip(theirs.fields, ours.fields, strict=False)
        if one != other
    ][:2]
    did, does = (_listed([f"{name}={pair[n]}" for name, pair in values]) for n in (0, 1))
    return Difference(
        f"{theirs.verb.past} {theirs.subject}{theirs.target} with {did}",
        f"{ours.verb.present} it with {does}",
    )


def _whole(effect: Effect) -> str:
    fields = ", ".join(f"{name}={value}" for name, value in effect.fields)
    shown = f"({fields})" if 0 < len(fields) <= LONGEST_VALUE else ""
    return f"{effect.subject}{shown}{effect.target}"


def _of_order(theirs: Sequence[Effect], ours: Sequence[Effect]) -> Iterator[Difference]:
    """Compare two lists of the same effects: their counts, their order, and last their details."""
    left, right = ([each._replace(detail="") for each in side] for side in (theirs, ours))
    for each in left:
        if left.count(each) != right.count(each):
            yield Difference(
                f"{each.verb.past} {_whole(each)} {_times(left.count(each))}",
                f"does so {_times(right.count(each))}",
            )
    for one, other in zip(left, right, strict=False):
        if one != other and not (one.is_output and other.is_output):
            yield Difference(
                f"{one.verb.past} {_whole(one)} before it {other.verb.past} {_whole(other)}",
                "has the opposite order",
            )
    for one, other in zip(theirs, ours, strict=False):
        if one.kind == other.kind and one.detail != other.detail:
            yield Difference(f"{one.verb.past} {_whole(one)}{one.detail}", f"sets it{other.detail}")


def _times(count: int) -> str:
    return "once" if count == 1 else f"{count} times"
