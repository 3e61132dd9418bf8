"""``make regenerate``: updates every file that is derived from the labs' handwritten files.

The order matters. Grading a part reads the recorded costs, and the known failures are derived from the witnesses.
Most generators run in their own processes, because each loads other code as the package ``labs``.

Nothing stores which sources a file was generated from, because such a hash changes with every comment. Skeletons and
tables are always written again. A measurement is checked against the current code, and is repeated only if it is
missing or no longer holds. ``FRESH=1`` repeats the measurements that still hold, too.
"""

import shlex
import subprocess
import sys
import traceback

import click

from distlab.course.assignments.loading import load_lab
from distlab.course.publish.handout_points import write_points
from distlab.grade.costs import write_costs
from distlab.grade.lab import Lab
from distlab.grade.project.layout import NoSuchThing, find_lab_name, grading_folder, lab_names, root
from distlab.grade.solution import load_solution
from distlab.grader.processes.children import answers
from distlab.grader.processes.request import MutantsVerified, VerifyMutants
from distlab.grader.selfcheck.verify import correct_solutions
from tools import drawings

MUTANTS_PER_CHILD = 30


def run(title: str, module: str, *arguments: str) -> None:
    """Run a generator, and show its output only if it fails."""
    click.echo(title)
    command = [sys.executable, "-m", module, *arguments]
    done = subprocess.run(command, cwd=root(), capture_output=True, text=True, check=False)
    if done.returncode:
        click.echo(done.stdout + done.stderr, err=True)
        raise click.ClickException(
            f"the step '{title}' failed. Fix the problem above, and run make regenerate again.\n"
            f"To repeat only this step: {shlex.join(command)}"
        )


def record_witnesses(lab: Lab) -> None:
    """Record a witness for each mutant that lacks a working one. A mutant that is not caught is an error."""
    load_solution(lab, lab.parts[0], "reference")
    names = tuple(mutant.name for mutant in lab.mutants())
    asks = [
        VerifyMutants(lab.name, names[first : first + MUTANTS_PER_CHILD], record=True, quick=True)
        for first in range(0, len(names), MUTANTS_PER_CHILD)
    ]
    failed: list[str] = []
    for _, answer in answers(asks):
        assert isinstance(answer, MutantsVerified)
        failed += (kill.mutant for kill in answer.kills if not kill.is_as_expected)
    if failed:
        raise click.ClickException(
            f"these mutants of {lab.name} do not fail as they declare: {', '.join(sorted(failed))}.\n"
            f"To see why: .venv/bin/distlab verify-graders --lab {lab.name} --mutant {min(failed)}"
        )


def regenerate_lab(lab: Lab, *, is_fresh: bool = False) -> None:
    """Run the lab's generators."""
    name = lab.name
    only_outdated = () if is_fresh else ("--outdated",)
    click.echo(f"{name}: costs")
    write_costs(lab, correct_solutions(lab), keeps_close=not is_fresh)
    click.echo(f"{name}: witnesses")
    record_witnesses(lab)
    run(f"{name}: dependencies", "tools.part_needs", name, *only_outdated)
    run(f"{name}: skeletons", "distlab", "skeleton", "--lab", name)
    if name in lab_names() and any(grading_folder(name).glob("live*")):
        run(f"{name}: coverage of live runs", "tools.live_coverage", name, *only_outdated)


@click.command()
@click.option("--lab", default="", help="only this lab: 1, lab1 or lab1_mapreduce")
@click.option(
    "--fresh", type=bool, default=False, help="1: also repeat the measurements that still hold"
)
def main(lab: str, fresh: bool) -> None:
    """Update the generated files of the labs."""
    try:
        names = [find_lab_name(lab)] if lab else lab_names(with_drafts=True)
    except NoSuchThing as error:
        raise click.UsageError(str(error)) from None
    for name in names:
        try:
            regenerate_lab(load_lab(name), is_fresh=fresh)
        except click.ClickException:
            raise
        except Exception as error:  # The author's code may raise anything.
            traceback.print_exc()
            raise click.ClickException(
                f"{name} could not be loaded. Fix the error above, or delete the generated file "
                "that is damaged, and run make regenerate again."
            ) from error
    run("lists of labs, and tables in the handouts", "tools.lab_lists")
    write_points(root() / "docs" / "labs")
    if drawings.outdated():  # Otherwise Graphviz need not be installed.
        run("drawings", "tools.drawings")
    click.echo("The generated files are up to date.")


if __name__ == "__main__":
    main()
