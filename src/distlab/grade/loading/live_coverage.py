"""Which parts each live run of a lab exercises, and which run therefore suits a half-finished lab.

A run imports far more than it calls: lab 2's brokers import the controller's modules, for example. The facts are
therefore measured on the reference, by ``python -m tools.live_coverage``, and stored in ``grading/LAB/``. A lab without
that file works too, but nothing is claimed about its runs.

A run is identified by the full name of its module, such as ``grading.lab2_log.quorum.live``.
"""

from __future__ import annotations

import msgspec
from msgspec import Struct

from distlab.grade.lab import Lab, Part
from distlab.grade.loading.required_modules import unusable
from distlab.grade.project.layout import grading_folder

FILE = "live_coverage.json"


class Coverage(Struct, frozen=True):
    """The contents of :data:`FILE`."""

    blocks: dict[str, list[str]] = {}
    """The modules in which each part has solution blocks, by the part's code."""
    runs: dict[str, dict[str, list[str]]] = {}
    """For each run: those of these modules in which a block of the part was executed."""
    with_input: list[str] = []
    """The runs that accept ``INPUT``. Their modules cannot be asked, because some import the solution."""


class LiveRuns:
    """The live runs of one lab."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.whole = f"grading.{lab.name}.live"
        self.options = {self.whole: ""}
        """The value of ``PART`` that selects each run."""
        for option, module in lab.live.items():
            self.options.setdefault(f"grading.{lab.name}.{module}", option.lower())
        self.coverage = Coverage()
        file = grading_folder(lab.name) / FILE
        if file.exists():
            self.coverage = msgspec.json.decode(file.read_bytes(), type=Coverage)

    def is_measured(self, run: str) -> bool:
        return run in self.coverage.runs

    def modules_run(self, run: str, part: Part) -> list[str]:
        """Return the modules in which the run executes code of this part."""
        return self.coverage.runs.get(run, {}).get(part.code, [])

    def unreached_stubs(self, run: str) -> set[str]:
        """Return the codes of the parts whose stubs may remain in another part's files during this run."""
        if not self.is_measured(run):
            return set()
        found = set()
        for part in self.lab.parts:
            executed = set(self.modules_run(run, part))
            others = [other for other in self.lab.parts if other is not part]
            if all(executed.isdisjoint(other.modules) for other in others):
                found.add(part.code)
        return found

    def own_parts(self, run: str) -> list[Part]:
        """Return the parts for which the run executes the student's code."""
        replaced = unusable(self.lab, self.unreached_stubs(run))
        return [p for p in self.lab.parts if p not in replaced and self.modules_run(run, p)]

    def best_for(self, part: Part, *, is_own: bool) -> str | None:
        """Return the run that exercises most of the part, if any. With ``is_own``, it must use the student's code."""
        runs = [run for run in self.options if self.modules_run(run, part)]
        if is_own:
            runs = [run for run in runs if part in self.own_parts(run)]

        def rank(run: str) -> tuple[int, bool]:
            is_named_after_part = self.options[run] in (part.code.lower(), part.code[0].lower())
            return len(self.modules_run(run, part)), is_named_after_part

        return max(runs, key=rank, default=None)

    def default(self, *, has_input: bool) -> str:
        """Return the whole lab's run, unless only another one exercises any of the student's parts."""
        if self.own_parts(self.whole):
            return self.whole
        for part in self.lab.parts:
            run = self.best_for(part, is_own=True)
            if run and (not has_input or run in self.coverage.with_input):
                return run
        return self.whole
