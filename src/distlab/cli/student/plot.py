"""``distlab plot``: runs a lab's experiments, and prints and draws the results."""

from __future__ import annotations

import importlib
from collections.abc import Sequence
from importlib.util import find_spec
from pathlib import Path

import click

from distlab.cli.extras import TAIL, require_extra
from distlab.cli.paths import Typed
from distlab.cli.program import FAILED, PASSED, usage
from distlab.cli.state_folder import own_folder, require_project, shown, spared, write
from distlab.cli.targets import single_option
from distlab.cli.terminal.screen import Screen, styled, wrapped
from distlab.cli.views.source_lines import quoted
from distlab.course.assignments.loading import load_lab
from distlab.grade.experiments import Experiment, Measured, Panel
from distlab.grade.lab import Lab
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.live import BadInput
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import NoSuchThing, lab_argument, lab_names
from distlab.grade.runs.perform import problem_of
from distlab.grade.solution import load_solution, solutions_of, unwritten
from distlab.grade.unit_tests import Wrong
from distlab.grader.reports.result import Problem, State

TIME_LIMIT = 40.0
"""The CPU time limit for one experiment, in seconds."""


@click.command()
@single_option("--lab", "which lab: 8, lab8, lab8_tail")
@click.option("--solution", default="own", help="whose code to run: own, reference, alternative")
@click.option("--out", type=Typed(), default="", help="directory; default: in .distlab/plots/")
@click.option("--input", "source", type=Typed(), default="", help="a recorded workload to replay")
def plot(lab: str, solution: str, out: str, source: str) -> int:
    """Run a lab's experiments on your code, and plot the results."""
    require_project()
    if not lab:
        usage("which lab? Add LAB=8, for example")
    known = load_lab(lab)
    if solution not in solutions_of(known):
        raise NoSuchThing("solution", solution, solutions_of(known))
    screen = Screen()
    click.get_current_context().with_resource(screen.working("running the experiments"))
    experiments = _experiments_of(known, Path(source) if source else None)
    require_extra("drawing plots", "tail", {"matplotlib": TAIL["matplotlib"]})
    from distlab.cli.views.plots import CREATOR, as_png, as_svg

    folder = Path(out) if out else own_folder() / "plots" / known.name / solution
    if folder.exists() and not folder.is_dir():
        usage(f"{out} is a file, but OUT must be a directory")
    files = {
        one.plot: [spared(folder / f"{one.plot}.{end}", CREATOR.encode()) for end in ("svg", "png")]
        for one in experiments
    }
    panels, has_failed = _run_all(known, solution, experiments, screen)
    for name, drawn in panels.items():
        svg, png = files[name]
        write(png, as_png(drawn))
        screen.lines([styled(f"Wrote {shown(write(svg, as_svg(drawn)))} and {png.name}")])
    if not panels and not has_failed:
        screen.say(
            adapt_commands("Nothing was plotted. Write a part, or add SOLUTION=reference."), "odd"
        )
    return FAILED if has_failed or not panels else PASSED


def _experiments_of(lab: Lab, source: Path | None) -> Sequence[Experiment]:
    if find_spec(f"grading.{lab.name}.experiments") is None:
        grading = require_project() / "grading"
        others = [
            name
            for name in lab_names(with_drafts=True)
            if any((grading / name).glob("experiments*"))
        ]
        advice = f"; these labs do: {', '.join(others)}" if others else ""
        usage(f"{lab.name} has no experiments{advice}")
    try:
        return list(importlib.import_module(f"grading.{lab.name}.experiments").experiments(source))
    except BadInput as error:
        usage(str(error))


def _run_all(
    lab: Lab, solution: str, experiments: Sequence[Experiment], screen: Screen
) -> tuple[dict[str, list[Panel]], bool]:
    """Run and report each experiment. Return the panels of each plot, and whether the program failed in any."""
    missing = {part.code for part in unwritten(lab)} if solution == "own" else set()
    panels: dict[str, list[Panel]] = {}
    has_failed = False
    for experiment in experiments:
        part = f"{lab.number}{experiment.part}"
        screen.say(f"{part}  {experiment.title}", "head")
        result = None if experiment.part in missing else _run(lab, solution, experiment)
        if isinstance(result, Measured):
            panels.setdefault(experiment.plot, []).extend(result.panels)
            for name, values in result.figures.items():
                screen.lines([styled(f"  {name}")])
                screen.lines(styled(f"  {v:10,.1f}  {policy}") for policy, v in values.items())
        elif result is None or result.state is State.NOT_STARTED:
            screen.lines([styled(f"  Skipped: part {part} is not written yet.", "dim")])
        else:
            has_failed = True
            where = f" on {result.node}" if result.node else ""
            lines = wrapped(f"Your code failed{where}: {result.text}", screen.width, "  ")
            screen.lines(styled(line, "bad") for line in lines)
            for frame in result.frames[-1:]:
                screen.lines(quoted(frame, {}, screen.width))
            command = adapt_commands(
                f"make grade LAB={lab_argument(lab.name)} PART={experiment.part.lower()}"
            )
            screen.lines([styled(f"  To look for a small failing run: {command}")])
        screen.say("")
    return panels, has_failed


def _run(lab: Lab, name: str, experiment: Experiment) -> Measured | Problem:
    solution = load_solution(lab, lab.part(experiment.part), name, prior="own")
    try:
        with solution.limited(TIME_LIMIT):
            return experiment.run(solution)
    except Wrong as wrong:
        return Problem(State.FAILED, wrong.why)
    except (Exception, SystemExit, Stuck) as error:
        if (problem := problem_of(error, solution, again=experiment.run)) is None:
            raise
        return problem
