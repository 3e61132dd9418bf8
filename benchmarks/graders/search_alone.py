"""Measures how many mutants the search finds without the tests that were written for them.

    python -m benchmarks.graders.search_alone [--lab 2] [--every 2 --skip 1] [--stages]

A student's bug has no schedule, so this share estimates how many such bugs lose points. The benchmark takes every K-th
mutant of the simulated parts, and keeps those that some simulated run exposes. It then grades each without schedules,
saved runs, unit tests and exhaustive searches. A mutant counts as found if it crashes or breaks any promise.

With ``--stages``, each stage searches on its own. Extra faults are then added to the schedules that the mutant passes.
"""

from __future__ import annotations

import argparse
import time
from collections.abc import Sequence
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from multiprocessing import get_context
from typing import NamedTuple

from msgspec.structs import replace

from distlab.course.assignments.loading import load_lab
from distlab.grade.lab import Lab, Part, Schedule
from distlab.grade.runs.perform import judge, perform
from distlab.grade.solution import Solution, lab_names, load_mutant, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.sandbox.copies import in_copy
from distlab.grader.stages.added_faults import AddedFaults
from distlab.grader.stages.adversary import Attacks
from distlab.grader.stages.crash_points import CrashPoints
from distlab.grader.stages.guided_runs import GuidedRuns
from distlab.grader.stages.known_failures import listed
from distlab.grader.stages.one_node import OneNodeRuns
from distlab.grader.stages.scenarios import RandomRuns, Schedules
from distlab.grader.stages.stage import SearchStage
from distlab.grader.stages.stress import StressRuns

Stages = Sequence[type[SearchStage]]

SEARCH: Stages = (RandomRuns, OneNodeRuns, StressRuns, Attacks, GuidedRuns)
STAGES: dict[str, Stages] = {
    "Extra faults": (Schedules, AddedFaults, CrashPoints),
    "Random runs": (RandomRuns,),
    "Runs of one node": (OneNodeRuns,),
    "Stress runs": (StressRuns,),
    "Adversary": (Attacks,),
    "Hypothesis": (GuidedRuns,),
}


class Outcome(NamedTuple):
    mutant: str
    found_by: frozenset[str]
    """The names of the searches that found the mutant."""


def without_failing_schedules(part: Part, solution: Solution) -> Part:
    def passes(schedule: Schedule) -> bool:
        done = perform(part, solution, schedule.scenario)
        judged = (promise for promise in part.promises if promise.judge)
        return not done.problem and not any(judge(promise, done).is_broken for promise in judged)

    return replace(part, schedules=[schedule for schedule in part.schedules if passes(schedule)])


def outcome(lab: Lab, searches: dict[str, Stages], seed: int, index: int) -> Outcome | None:
    """Search for one mutant's bug. Return None if no simulated run exposes it."""
    mutant = lab.mutants()[index]
    part, solution = lab.part(mutant.part), load_mutant(lab, mutant)
    grading = partial(Grading, lab, solution=solution, keep=False, guard_runs=0)
    if not any(promise.judge for promise in part.promises if promise.code == mutant.breaks):
        return None
    has_witness = any(known.bug == mutant.name for known in listed(lab))
    if not has_witness and not grading(part, only=mutant.breaks).first_failure(
        Schedules, AddedFaults, *SEARCH
    ):
        return None
    if any(Schedules in stages for stages in searches.values()):
        part = without_failing_schedules(part, solution)
    found = (
        name for name, stages in searches.items() if grading(part, seed=seed).first_failure(*stages)
    )
    return Outcome(mutant.name, frozenset(found))


def outcome_in_copy(
    name: str, searches: dict[str, Stages], seed: int, index: int
) -> Outcome | None:
    return outcome(load_lab(name), searches, seed, index)


def outcomes(lab: Lab, searches: dict[str, Stages], options: argparse.Namespace) -> list[Outcome]:
    load_solution(lab, lab.parts[0], "reference")
    simulated = [
        index for index, mutant in enumerate(lab.mutants()) if lab.part(mutant.part).generate
    ]
    chosen = simulated[options.skip :: options.every]
    search = partial(in_copy, outcome_in_copy, lab.name, searches, options.seed)
    with ProcessPoolExecutor(options.jobs, get_context("fork")) as workers:
        return [found for found in workers.map(search, chosen) if found is not None]


def cpu_seconds(name: str, code: str) -> dict[str, float]:
    """Return the CPU time that each stage takes for the reference solution of a part."""
    lab, seconds = load_lab(name), {}
    part = lab.part(code)
    solution = load_solution(lab, part, "reference")
    for title, stages in {"Schedules": (Schedules,), **STAGES}.items():
        began = time.process_time()
        Grading(lab, part, solution, keep=False, guard_runs=0).first_failure(*stages)
        seconds[title] = time.process_time() - began
    seconds["Extra faults"] -= seconds.pop("Schedules")
    return seconds


def print_labs(labs: Sequence[Lab], options: argparse.Namespace) -> None:
    print("| Lab | Found | Of | Share |\n|---|--:|--:|--:|")
    every: list[Outcome] = []
    for lab in labs:
        results = outcomes(lab, {"search": SEARCH}, options)
        every += results
        missed = " ".join(result.mutant for result in results if not result.found_by)
        print(row(str(lab.number), results), missed * options.names, flush=True)
    print(row("All", every))


def row(title: str, results: Sequence[Outcome]) -> str:
    found = sum(bool(result.found_by) for result in results)
    return f"| {title} | {found} | {len(results)} | {found / max(1, len(results)):.0%} |"


def print_stages(labs: Sequence[Lab], options: argparse.Namespace) -> None:
    results = [result for lab in labs for result in outcomes(lab, STAGES, options)]
    parts = [(lab.name, part.code) for lab in labs for part in lab.parts if part.generate]
    times = [in_copy(cpu_seconds, *part) for part in parts]
    print(
        f"| Stage | Found, of {len(results)} | Found by no other stage | CPU time |\n|---|--:|--:|--:|"
    )
    for title in STAGES:
        found = sum(title in result.found_by for result in results)
        alone = sum(result.found_by == {title} for result in results)
        print(f"| {title} | {found} | {alone} | {sum(each[title] for each in times):.0f} s |")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("--lab", help="only these labs, such as 2 or 2,4")
    parser.add_argument("--every", type=int, default=2, metavar="K", help="take every K-th mutant")
    parser.add_argument(
        "--skip", type=int, default=1, help="the position of the first mutant to take"
    )
    parser.add_argument("--seed", type=int, default=2)
    parser.add_argument(
        "--jobs", type=int, help="the number of processes; by default, one per core"
    )
    parser.add_argument("--stages", action="store_true", help="measure each stage on its own")
    parser.add_argument("--names", action="store_true", help="list the mutants that were missed")
    options = parser.parse_args()
    import distlab.grade.laws  # noqa: F401 - a grading imports Hypothesis only once per lab

    labs = [load_lab(name) for name in (options.lab.split(",") if options.lab else lab_names())]
    (print_stages if options.stages else print_labs)(labs, options)


if __name__ == "__main__":
    main()
