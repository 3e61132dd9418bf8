"""The judge of part 12C that inspects the sites. Those of the outputs' contents are in ``system``."""

from __future__ import annotations

from distlab.check import Verdict, kept, never
from distlab.core import Address
from distlab.grade.facts import ids
from distlab.grade.lab import Run, Situation
from distlab.trace import Kind
from grading.lab12_pipeline.system.cluster import SITES
from labs.lab12_pipeline.deployment import Checkpoint, Launched


def described(checkpoint: Checkpoint | None) -> str:
    if checkpoint is None:
        return "the beginning"
    return f"checkpoint {checkpoint.number} of attempt {checkpoint.attempt}"


def job_is_running(run: Run) -> Verdict:
    sites = [run.probes.get(Address(site)) for site in SITES]
    if any(view is None or view.attempt for view in sites):
        return kept()
    last = [e for e in run.trace.of(Kind.DELIVER) if e.node == "master"]
    replies = [e for e in last if isinstance(e.what, Launched)][-1:] + last[-1:]
    return never("The faults had ended, but no site was running the job.", *ids(*replies))


def _has_moved(run: Run) -> bool:
    return len({e.node for e in run.trace.sent(Launched) if not e.what.error}) > 1


MOVED = Situation("the job moved to the other site", _has_moved)
