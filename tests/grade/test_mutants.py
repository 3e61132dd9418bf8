"""Mutants are registered where they are defined."""

from pathlib import Path

import pytest

from distlab.core import Address, Node
from distlab.grade.lab import Mutant
from distlab.grade.mutants import Mutants, mutants_in


class Store(Node):
    """What a student wrote."""


def test_a_mutants_metadata_is_derived_from_its_class() -> None:
    mutant = Mutants("G3")

    @mutant("CG-L5", source="KIP-62")
    class NoLastWords2(Store):
        """Leaves without a word;
        the next owner waits."""

    assert mutant.listed == [
        Mutant(
            name="no-last-words-2",
            code="",
            part="G3",
            replaces="test_mutants:Store",
            by=NoLastWords2,
            story="Leaves without a word; the next owner waits.",
            source="KIP-62",
            breaks="CG-L5",
            kind="liveness",
        )
    ]


def test_a_mutant_that_extends_another_replaces_the_labs_class() -> None:
    mutant, base = Mutants("A"), type("Store", (), {"__module__": "labs.lab9_toy.store"})
    first = mutant("X-S1")(type("First", (base,), {}))
    mutant("X-S1")(type("Second", (first,), {}))
    assert [each.replaces for each in mutant.listed] == ["store:Store", "store:Store"]


def test_explicit_metadata_wins_and_the_function_is_unchanged() -> None:
    mutant = Mutants("A")

    @mutant("MR-C1", part="B", name="all-to-one", kind="safety", replaces="deal:places[hash]")
    def to_the_first(node: Address) -> int:
        """All go to one."""
        return 0

    assert to_the_first(Address("a")) == 0
    (listed,) = mutant.listed
    assert (listed.name, listed.part, listed.kind) == ("all-to-one", "B", "safety")
    assert listed.replaces == "deal:places[hash]"


def test_a_labs_mutants_are_found_at_any_depth(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    source = 'from distlab.grade.mutants import Mutants\nmutant = Mutants("{0}")\n'
    source += 'mutant("X-S1", name="of-{0}", replaces="a:b")(1)\n'
    for place, part in (
        ("mutants.py", "A"),
        ("jobs/mutants/early.py", "B"),
        ("late/mutants.py", "C"),
    ):
        file = tmp_path / "lab_of_three" / place
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(source.format(part))
    (tmp_path / "lab_of_three/__init__.py").touch()
    monkeypatch.syspath_prepend(tmp_path)
    assert {m.name for m in mutants_in("lab_of_three")()} == {"of-A", "of-B", "of-C"}
