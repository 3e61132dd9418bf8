"""Measures how known bugs are named: mutants take the place of students' programs.

Theory of operation. A mutant that is compared with itself proves little, so it is put into a *variant*, a right program
that differs from the reference in what one can see. Its name is asked twice: with the bug among the known ones, and
without it, as most bugs of students are. A name is *right*; a *twin*, if that bug changes the same function, and so
leads to the right place; or *wrong*.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import chain, zip_longest
from random import Random

import msgspec
from msgspec import Struct

from distlab.grade.failures.known_bugs import likeness
from distlab.grade.lab import Lab, Mutant
from distlab.grade.solution import find_mutant, load_mutant, patch
from distlab.sim import stream


class Naming(Struct, frozen=True):
    """The names that a mutant's program gets. A name is empty if nothing is said."""

    bug: str
    part: str
    variant: str
    """The variant that it is put into; empty if none can take it."""
    known: str
    """The name, with the bug among the known ones."""
    unknown: str
    """The name without it."""
    twins: tuple[str, ...]
    """Other mutants that change the same function."""

    def verdict(self, name: str) -> str:
        """``right``, ``twin``, ``wrong`` or ``silent``."""
        if name in ("", self.bug):
            return "right" if name else "silent"
        return "twin" if name in self.twins else "wrong"


def sample(lab: Lab, parts: Sequence[str], seed: int) -> list[str]:
    """Names of the mutants of these parts in random order, one of each part in turn. Load the reference first."""
    random = stream(seed, "names", lab.name)
    by_part = [[m.name for m in lab.mutants() if m.part == code] for code in parts]
    for names in by_part:
        random.shuffle(names)
    return [name for name in chain(*zip_longest(*by_part)) if name]


def names_of(lab: Lab, bug: str, seed: int) -> Naming:
    """Ask for the names of one mutant's program. The reference is loaded, and must not have run yet."""
    mutant = find_mutant(lab, bug)
    twins = tuple(
        m.name for m in lab.mutants() if m is not mutant and _changes(m) & _changes(mutant)
    )
    variants = _put_into_variants(lab, mutant, stream(seed, "variant", bug))
    variant, changes = next(variants, ("", (mutant,)))
    for change in changes[:-1]:
        patch(lab, change)
    solution = load_mutant(lab, changes[-1])
    alike = likeness(lab, lab.part(mutant.part), solution)
    known, unknown = alike.bug(), alike.bug(besides=bug)
    return Naming(
        bug,
        mutant.part,
        variant,
        known.bug if known else "",
        unknown.bug if unknown else "",
        twins,
    )


def _changes(mutant: Mutant) -> set[tuple[str, str]]:
    """(place in the reference, function) that the mutant replaces."""
    if not isinstance(mutant.by, type):
        return {(mutant.replaces, "")}
    return {(mutant.replaces, name) for name, value in vars(mutant.by).items() if callable(value)}


def _put_into_variants(
    lab: Lab, mutant: Mutant, random: Random
) -> Iterator[tuple[str, tuple[Mutant, ...]]]:
    """(variant, the changes that make it the mutant's place), in random order."""
    variants = [variant for variant in lab.variants() if variant.part == mutant.part]
    for variant in random.sample(variants, len(variants)):
        if variant.replaces != mutant.replaces:
            yield variant.name, (variant, mutant)
        elif isinstance(variant.by, type) and isinstance(mutant.by, type):
            bases = (mutant.by, variant.by)
            by = type(mutant.by)(mutant.by.__name__, bases, {"__module__": mutant.by.__module__})
            yield variant.name, (msgspec.structs.replace(mutant, by=by),)
