"""Finds out what a release lacks of lab 2, without loading that lab."""

from __future__ import annotations

from distlab.grade.project.kept_cluster import missing_parts
from distlab.grade.solution import lab_names
from distlab.jobs import UnusableJob

LAB = "lab2_log"


def require_lab() -> None:
    if LAB not in lab_names(with_drafts=True):
        raise UnusableJob(
            "topics are stored by the cluster of lab 2, which this release does not include. Use files instead"
        )


def require_idempotence() -> None:
    """Refuse to send a numbered batch to brokers that would crash on it."""
    if "2F" in missing_parts(LAB):
        raise UnusableJob(
            "writing to a topic needs the duplicate detection of part 2F, whose solution this release withholds. "
            "Write part 2F and restart lab 2's cluster, or write the results only to files"
        )
