"""Chooses the *recipe* of each attack: the function that drives it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from random import Random
from typing import Any

from distlab.core.values import MS
from distlab.faults import Noise
from distlab.grader.stages.adversary.attack import Attack
from distlab.grader.stages.adversary.duels import comeback, duel, late_votes, overtake
from distlab.grader.stages.adversary.lockstep import lockstep
from distlab.grader.stages.adversary.outages import brief_loss, outage
from distlab.grader.stages.adversary.races import RACES
from distlab.grader.stages.adversary.reigns import reigns
from distlab.grader.stages.adversary.shuffle import shuffle
from distlab.grader.stages.adversary.sleepers import returning_sleeper, sleeper
from distlab.grader.stages.adversary.takeover import takeover
from distlab.grader.stages.adversary.threads import crowd, tear

Recipe = Callable[[Attack], None]
Shape = dict[str, Any]

KINDS: Mapping[str, tuple[Recipe, ...]] = {
    "reigns": (reigns,),
    "lockstep": (lockstep,),
    "patient lockstep": (partial(lockstep, is_patient=True),),
    "takeover": (takeover,),
    "shuffle": (shuffle,),
    "race": RACES,
    "brief loss": (brief_loss,),
    "outage": (outage,),
    "one-way outage": (partial(outage, is_one_way=True),),
    "crowd": (crowd,),
    "comeback": (comeback,),
    "duel": (duel,),
    "late votes": (late_votes, overtake),
    "tear": (tear,),
    "sleeper": (sleeper,),
    "returning sleeper": (returning_sleeper,),
}
"""The keys of :attr:`~distlab.grade.lab.Target.mix`, with the recipes that take turns within each."""

OLD_KINDS: Mapping[str, str] = dict.fromkeys(
    ("oversleep", "sleeping leader", "sleeping follower", "sleeping candidate"), "sleeper"
)
"""Keys of earlier releases, which an instructor's lab may still use."""

OUTAGES = (*KINDS["outage"], *KINDS["one-way outage"])
"""The recipes whose faults last until an operation finishes or misses its deadline."""


def _with_current_keys(mix: Mapping[str, int]) -> Mapping[str, int]:
    """Add up the weights of keys that name the same kind, or each of them would repeat the same first turns."""
    weights = Counter[str]()
    for kind, weight in mix.items():
        weights[OLD_KINDS.get(kind, kind)] += weight
    return weights


def turn_of(mix: Mapping[str, int], number: int) -> tuple[str, int]:
    """Return the kind of attack ``number``, counting from 1, and how many of that kind precede it.

    Each kind's attacks are spread evenly.
    """
    mix = _with_current_keys(mix)
    places = [((turn + 0.5) / mix[kind], kind, turn) for kind in mix for turn in range(mix[kind])]
    rounds, place = divmod(number - 1, len(places))
    _, kind, turn = sorted(places)[place]
    return kind, rounds * mix[kind] + turn


def recipe_of(mix: Mapping[str, int], number: int) -> Recipe:
    kind, turn = turn_of(mix, number)
    return KINDS[kind][turn % len(KINDS[kind])]


def draw_shape(random: Random, recipe: Recipe, shapes: Sequence[Shape]) -> Shape:
    """The sleepers' plots are written for the smallest and the largest cluster."""
    if recipe in (sleeper, returning_sleeper):
        choose = min if recipe is sleeper else max
        return choose(shapes, key=lambda shape: sum(shape.values()))
    return random.choice(shapes)


def draw_noise(random: Random, recipe: Recipe) -> Noise:
    if recipe not in RACES:  # the recipe decides which messages are lost
        return Noise(seed=random.getrandbits(32), delay=(MS, 2 * MS), sync=(MS, 3 * MS))
    return Noise(
        seed=random.getrandbits(32),
        delay=(MS, random.choice([2, 2, 5]) * MS),
        sync=(MS, 3 * MS),
        loss=random.choice([0, 0, 0, 0.05]),
        duplicate=random.choice([0, 0, 0.2]),
        straggle=random.choice([0, 0, 0, 0.2]),
    )
