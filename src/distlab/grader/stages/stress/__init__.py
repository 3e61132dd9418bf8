"""Stress runs: a part's random scenarios, with their own calls but with many more faults.

The stage knows only a part's failure model, so it also suits designs and bugs that no schedule foresaw.
:mod:`.plans` adds faults before a run starts. :mod:`.messages`, :mod:`.echoes` and :mod:`.effects` choose faults during
the run, and :mod:`.recording` turns them into an ordinary scenario. :mod:`.recipes` combines these means.

Every failure in a run that the model allows counts.
"""

from __future__ import annotations

from collections.abc import Mapping

from msgspec.structs import replace

from distlab.grade.runs.perform import perform
from distlab.grader.reports.sources import Source, label, read_label
from distlab.grader.stages.one_more_fault import OneMoreFault
from distlab.grader.stages.stage import SearchStage, Subject, Test, Trial
from distlab.grader.stages.stress.recipes import draw_stress
from distlab.sim import stream


class StressRuns(SearchStage):
    """Runs ``Part.stress_runs`` scenarios, in proportion to the number of random runs."""

    def __init__(self, subject: Subject) -> None:
        self._subject = subject
        self._count = subject.stress_runs
        self._targets = OneMoreFault.of(subject.lab, subject.part).targets_in

    def planned(self, seed: int) -> int:
        return self._count

    def run_seeded(self, test: Test, seed: int, effects: Mapping[str, int]) -> None:
        for number in range(1, self._count + 1):
            test(self.trial(seed, number))

    def find(self, label: str, seed: int) -> Trial | None:
        source, name = read_label(label)
        is_ours = source is Source.STRESS_RUN and name.isdecimal() and self._count
        return self.trial(seed, int(name)) if is_ours else None

    def trial(self, seed: int, number: int) -> Trial:
        """Make the stress run with this number. The trial has no run if the program crashed."""
        lab, part = self._subject.lab, self._subject.part
        random = stream(seed, "stress", lab.name, part.code, number)
        recording = draw_stress(part, random, self._targets)
        done = perform(part, self._subject.solution, recording.start, prepare=recording.attach)
        scenario = recording.scenario()
        return Trial(
            Source.STRESS_RUN,
            label(Source.STRESS_RUN, number),
            scenario,
            run=replace(done.run, scenario=scenario) if done.run and not done.problem else None,
        )
