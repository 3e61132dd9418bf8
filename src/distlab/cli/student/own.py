"""``distlab own``: scores a student's own test by the mutants that it catches."""

from __future__ import annotations

import contextlib

import click

from distlab.cli.program import FAILED, PASSED, usage
from distlab.cli.targets import single_option
from distlab.grade.loading.offered import example_arguments
from distlab.grade.project.layout import find_lab_name, root


@click.command()
@single_option("--lab", "which lab: 1, lab1 or lab1_mapreduce")
def own(lab: str) -> int:
    """Score your own tests (own_test.py, test_*.py) by the known bugs that they catch."""
    from distlab.grader.lints.verdict_lint import verdict_mistakes
    from distlab.grader.processes.runner import score_own
    from distlab.grader.pytest_tests.student_tests import BONUS, own_test_files

    if not lab:
        usage(f"which lab? Add {example_arguments()[0]}, for example")
    name = find_lab_name(lab)
    with contextlib.suppress(OSError):  # scoring reports a missing or unreadable file
        files = own_test_files(root() / "labs" / name)
        sources = {file.relative_to(root()).as_posix(): file.read_bytes() for file in files}
        for finding in verdict_mistakes(sources):
            click.echo(f"warning: {finding}")
    with click.progressbar(length=100, label="trying the known bugs", width=30) as bar:
        result = score_own(name, lambda done, of: bar.update(done * 100 // of - bar.pos))
    if result.objection:
        click.echo(f"Your own test scores nothing yet: {result.objection}")
        click.echo(
            "Your test must pass on every correct solution before the bugs that it catches count."
        )
        return FAILED
    for part in result.parts:
        total = len(part.caught) + len(part.missed)
        click.echo(
            f"Part {part.code}: your own test catches {len(part.caught)} of {total} known bugs: "
            f"{part.points}/{BONUS}"
        )
        for mutant in part.caught:
            click.echo(f"  caught  {mutant}")
        if part.missed:
            missed = len(part.missed)
            click.echo(f"  missed  {missed} more: what could go wrong that you have not tried?")
    return PASSED
