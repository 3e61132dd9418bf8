"""Measures how accurately reports identify known bugs, using mutants in place of students' programs.

Comparing a mutant with itself would prove little. Its bug is therefore inserted into a *variant*, which is a
correct program that behaves differently from the reference. The grader identifies the bug twice: once with the
bug in its list of known bugs, and once without, as for most students' bugs. An answer is *right*, *wrong*, or a
*twin*. A twin is another bug in the same function, which still leads to the right place.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import chain, zip_longest
from random import Random

import msgspec
from msgspec import Struct

from distlab.grade.lab import Edits, Lab, Mutant
from distlab.grade.solution import find_mutant, load_mutant, patch
from distlab.grader.failures.known_bugs import likeness
from distlab.sim import stream


class Naming(Struct, frozen=True):
    """The known bugs that the grader names for one mutant. A name is empty if the grader suggests none."""

    bug: str
    part: str
    variant: str
    """The variant into which the bug is inserted, or an empty string if none is compatible."""
    known: str
    """The grader's answer when this bug is in its list of known bugs."""
    unknown: str
    """The grader's answer when this bug is not in that list."""
    twins: tuple[str, ...]
    """Other mutants that change the same function."""

    def verdict(self, name: str) -> str:
        """Classify the grader's answer as ``right``, ``twin``, ``wrong`` or ``silent``."""
        if name in ("", self.bug):
            return "right" if name else "silent"
        return "twin" if name in self.twins else "wrong"


def sample(lab: Lab, parts: Sequence[str], seed: int) -> list[str]:
    """Return the names of these parts' mutants in random order, alternating between parts. Load the reference first."""
    random = stream(seed, "names", lab.name)
    by_part = [[m.name for m in lab.mutants_of_reference() if m.part == code] for code in parts]
    for names in by_part:
        random.shuffle(names)
    return [name for name in chain(*zip_longest(*by_part)) if name]


def names_of(lab: Lab, bug: str, seed: int) -> Naming:
    """Have the grader identify one mutant's bug. The reference must be loaded, and must not have run yet."""
    mutant = find_mutant(lab, bug)
    twins = tuple(
        m.name for m in lab.mutants() if m is not mutant and changes_of(m) & changes_of(mutant)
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


def changes_of(mutant: Mutant) -> set[tuple[str, str]]:
    """Return the locations and functions of the reference that the mutant replaces."""
    if not isinstance(mutant.by, type):
        return {(mutant.replaces, "")}
    return {(mutant.replaces, name) for name, value in vars(mutant.by).items() if callable(value)}


def _put_into_variants(
    lab: Lab, mutant: Mutant, random: Random
) -> Iterator[tuple[str, tuple[Mutant, ...]]]:
    """Yield each compatible variant, in random order, with the changes that apply both it and the mutant."""
    variants = [variant for variant in lab.variants() if variant.part == mutant.part]
    for variant in random.sample(variants, len(variants)):
        if changes := combined(mutant, variant):
            yield variant.name, changes


def combined(mutant: Mutant, variant: Mutant) -> tuple[Mutant, ...]:
    """Return the changes that apply both, or none if both replace the same function."""
    if isinstance(mutant.by, Edits) != isinstance(variant.by, Edits):  # of two different solutions
        return ()
    if variant.replaces != mutant.replaces:
        return variant, mutant
    if isinstance(variant.by, type) and isinstance(mutant.by, type):
        bases = (mutant.by, variant.by)
        by = type(mutant.by)(mutant.by.__name__, bases, {"__module__": mutant.by.__module__})
        return (msgspec.structs.replace(mutant, by=by),)
    return ()
