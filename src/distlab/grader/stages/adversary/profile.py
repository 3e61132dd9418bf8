"""Measures a program before it is attacked: its common messages, and the time that it takes to recover."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.core.values import MS, SECOND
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


def profile_of(part: Part, solution: Solution) -> Profile:
    assert part.adversary is not None
    start = Scenario(shape=part.adversary.shapes[0])
    attack = Attack(part, solution, start, Profile(), Random(0))
    visits: list[Fault] = []
    if not attack.survey(visits):
        return measure(attack)
    profile = measure(attack)
    places = dict.fromkeys(replace(visit.do, node="", n=1) for visit in visits)
    return replace(
        profile,
        common=profile.common | {PLUMBING},
        of_leader=profile.of_leader - {PLUMBING},
        handling=HANDLING_BY_PROGRAM,
        has_programs=True,
        gaps=tuple(place for place in places if isinstance(place, Stall))[:MOST_PLACES],
        writes=tuple(place for place in places if isinstance(place, Split))[:MOST_PLACES],
    )


def measure(attack: Attack) -> Profile:
    """Return the profile of the program in a new attack."""
    attack.call(attack.servers[0])
    attack.wait_for_reply(2 * LONGEST)
    attack.sleep(300 * MS)
    first = len(attack.sent)
    for server in attack.servers:
        attack.call(server)
        attack.wait_for_reply(LONGEST)
        attack.sleep(100 * MS)
    steady, busiest, crashed_at = attack.sent[first:], attack.busiest(), attack.now
    common = frozenset(sent.name for sent in steady)
    of_leader = common - {sent.name for sent in steady if sent.source != busiest}
    stores_values = all(len(attack.lacking(v)) < attack.majority for v in attack.acknowledged[-1:])
    replies = frozenset(attack.reply_classes)
    attack.inject(Crash(busiest))
    attack.call(busiest if attack.clients() else next(s for s in attack.servers if s != busiest))
    attack.wait_for_reply(2 * LONGEST)
    # The client's retries blur the time of the reply, so the first rare message, such as a vote request, comes first.
    rare = (
        s.time for s in attack.sent if s.time > crashed_at and s.name not in (*common, PLUMBING)
    )
    timeout = min(max(SHORTEST, (next(rare, attack.now) - crashed_at) * 5 // 4), LONGEST)
    return Profile(timeout, common, of_leader, replies, stores_values)
