"""Measures a program before it is attacked: its common messages, and the time that it takes to recover."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from random import Random
from typing import TypeVar

from msgspec.structs import replace

from distlab.core.values import MS, SECOND, Address
from distlab.faults import Crash, Fault, Split, Stall
from distlab.grade.lab import Part
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.stages.adversary.attack import Attack
from distlab.grader.stages.adversary.kinds import PLUMBING
from distlab.grader.stages.adversary.observer import Profile

SHORTEST, LONGEST = 50 * MS, 2 * SECOND
"""The bounds of the measured timeout."""
HANDLING_BY_PROGRAM = 14 * MS
"""A program may sync a file and its directory for each change."""
MOST_PLACES = 100

Place = TypeVar("Place", Stall, Split)


def profile_of(part: Part, solution: Solution) -> Profile:
    assert part.adversary is not None
    start = Scenario(shape=part.adversary.shapes[0])
    attack = Attack(part, solution, start, Profile(), Random(0))
    visits: list[Fault] = []
    is_of_programs = attack.survey(visits)
    profile = measure(attack, visits)
    if not is_of_programs:
        return profile
    return replace(
        profile,
        common=profile.common | {PLUMBING},
        of_leader=profile.of_leader - {PLUMBING},
        handling=HANDLING_BY_PROGRAM,
        has_programs=True,
        gaps=_places(Stall, visits),
        writes=_places(Split, visits),
    )


def _places(kind: type[Place], visits: Iterable[Fault]) -> tuple[Place, ...]:
    found = (replace(visit.do, node="", n=1) for visit in visits if isinstance(visit.do, kind))
    return tuple(dict.fromkeys(found))[:MOST_PLACES]


def _with_gaps_by_role(
    profile: Profile, leader: Address, stable: Sequence[Fault], later: Sequence[Fault]
) -> Profile:
    of_leader = [v for v in stable if isinstance(v.do, Stall) and v.do.node == leader]
    of_followers = [v for v in stable if isinstance(v.do, Stall) and v.do.node != leader]
    usual = _places(Stall, stable)
    return replace(
        profile,
        gaps_of_leader=_places(Stall, of_leader),
        gaps_of_followers=_places(Stall, of_followers),
        gaps_of_elections=tuple(gap for gap in _places(Stall, later) if gap not in usual),
    )


def measure(attack: Attack, visits: Sequence[Fault] = ()) -> Profile:
    """Return the profile of the program in a new attack. A survey appends to ``visits`` meanwhile."""
    attack.call(attack.servers[0])
    attack.wait_for_reply(2 * LONGEST)
    attack.sleep(300 * MS)
    first, first_visit = len(attack.sent), len(visits)
    for server in attack.servers:
        attack.call(server)
        attack.wait_for_reply(LONGEST)
        attack.sleep(100 * MS)
    steady, busiest, crashed_at = attack.sent[first:], attack.busiest(), attack.now
    common = frozenset(sent.name for sent in steady)
    of_leader = common - {sent.name for sent in steady if sent.source != busiest}
    stores_values = all(len(attack.lacking(v)) < attack.majority for v in attack.acknowledged[-1:])
    replies = frozenset(attack.reply_classes)
    stable = visits[first_visit:]
    attack.inject(Crash(busiest))
    attack.call(busiest if attack.clients() else next(s for s in attack.servers if s != busiest))
    attack.wait_for_reply(2 * LONGEST)
    # The client's retries blur the time of the reply, so the first rare message, such as a vote request, comes first.
    rare = (
        s.time for s in attack.sent if s.time > crashed_at and s.name not in (*common, PLUMBING)
    )
    timeout = min(max(SHORTEST, (next(rare, attack.now) - crashed_at) * 5 // 4), LONGEST)
    profile = Profile(timeout, common, of_leader, replies, stores_values)
    return _with_gaps_by_role(profile, busiest, stable, visits[first_visit + len(stable) :])
