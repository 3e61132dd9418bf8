"""Stress runs: a part's random scenarios, with their own calls but with many more faults.

The stage knows only a part's failure model, so it also suits designs and bugs that no schedule foresaw.
:mod:`.plans` adds faults before a run starts. :mod:`.messages`, :mod:`.echoes` and :mod:`.effects` choose faults during
the run, and :mod:`.recording` turns them into an ordinary scenario. :mod:`.recipes` combines these means.

Every failure in a run that the model allows counts.
"""

from __future__ import annotations

from functools import partial

from distlab.grader.reports.sources import Source
from distlab.grader.stages.one_more_fault import OneMoreFault
from distlab.grader.stages.stage import Subject
from distlab.grader.stages.stress.recipes import draw_stress
from distlab.grader.stages.stress.recorded_runs import RecordedRuns


class StressRuns(RecordedRuns):
    """Runs ``Part.stress_runs`` scenarios, in proportion to the number of random runs."""

    def __init__(self, subject: Subject) -> None:
        targets = OneMoreFault.of(subject.lab, subject.part).targets_in
        draw = partial(draw_stress, subject.part, targets=targets)
        super().__init__(subject, Source.STRESS_RUN, "stress", subject.stress_runs, draw)
