"""Finds out what a release lacks of lab 2, without loading that lab."""

from __future__ import annotations

from distlab.grade.project.layout import lab_names, root
from distlab.grade.project.released import withheld_parts
from distlab.grade.project.stubs import parts_with_stubs
from distlab.jobs import UnusableJob

LAB = "lab2_log"


def require_lab() -> None:
    if LAB not in lab_names(with_drafts=True):
        raise UnusableJob(
            "topics are stored by the cluster of lab 2, which this release does not include. Use files instead"
        )


def missing_parts() -> list[str]:
    """Return the parts of lab 2, such as ``2F``, that the release withholds and the student has not written."""
    withheld = withheld_parts(root())
    if not withheld:
        return []
    unwritten: set[str] = set()
    for file in (root() / "labs" / LAB).glob("*.py"):
        unwritten.update(f"2{code}" for code in parts_with_stubs(file))
    return sorted(unwritten.intersection(withheld))


def require_idempotence() -> None:
    """Refuse to send a numbered batch to brokers that would crash on it."""
    if "2F" in missing_parts():
        raise UnusableJob(
            "writing to a topic needs the duplicate detection of part 2F, whose solution this release withholds. "
            "Write part 2F and restart lab 2's cluster, or write the results only to files"
        )
