"""``distlab skeleton``: regenerates ``labs/`` from the reference solutions."""

from __future__ import annotations

from pathlib import Path

import click

from distlab.cli.program import FAILED, PASSED, NotReady
from distlab.cli.targets import single_option
from distlab.course.assignments.loading import load_lab
from distlab.course.publish.handout_points import write_points
from distlab.course.publish.install import apply, changes
from distlab.course.publish.lab_readme import with_readmes
from distlab.course.publish.skeleton import Style, derived_tree
from distlab.grade.costs import write_costs
from distlab.grade.project.layout import (
    SHIPPED,
    find_lab_name,
    has_readable_solutions,
    lab_names,
    root,
)
from distlab.grader.planted.verify_mutant import known_failures
from distlab.grader.selfcheck.verify import correct_solutions
from distlab.grader.stages.known_failures import as_file, file_of

style_option = click.option(
    "--style",
    type=click.Choice([style.value for style in Style]),
    default=Style.GUIDED.value,
    help="guided: with guidance for each function; bare: only signatures and contracts",
)


@click.command()
@single_option("--lab", "only this lab: 1, lab1 or lab1_mapreduce")
@style_option
@click.option("--check", is_flag=True, help="change nothing; fail if something would change")
@click.option(
    "--force", is_flag=True, help="also overwrite edited files; copies are kept in .distlab/update"
)
def skeleton(lab: str, style: str, check: bool, force: bool) -> int:
    """Regenerate labs/ from the reference solutions, the recorded failures of known bugs, and the handouts' points."""
    grading, labs = root() / "grading", root() / "labs"
    if not has_readable_solutions(root()):
        raise NotReady("there are no reference solutions here: a student's release has none")
    tree = with_readmes(root(), derived_tree(grading, Style(style)))
    todo = changes(labs, tree, lab=_folder(lab) if lab else "")
    before = _derived_files()
    if not check:
        apply(labs, tree, todo, force=force)
        for name in [find_lab_name(lab)] if lab else lab_names(with_drafts=True):
            known = load_lab(name)
            file_of(known).write_bytes(as_file(known_failures(known)))
            write_costs(known, correct_solutions(known), keeps_close=True)
        write_points(root() / "docs" / "labs")
    words = {
        "new": "new",
        "update": "update",
        "remove": "remove",
        "keep": "overwrite" if force else "KEPT",
    }
    for change in todo:
        click.echo(f"  {words[change.kind]:<9} labs/{change.path}")
    for file, content in _derived_files().items():
        if content != before.get(file):
            click.echo(f"  update    {file.relative_to(root())}")
    kept = [change for change in todo if change.kind == "keep"]
    if check:
        click.echo(
            f"{len(todo)} files of labs/ differ: make regenerate" if todo else "labs/ is up to date"
        )
        return FAILED if todo else PASSED
    if kept and not force:
        click.echo(f"{len(kept)} files were changed by hand and kept; --force overwrites them")
        return FAILED
    click.echo(
        f"labs/ is up to date ({len(todo)} files changed)" if todo else "labs/ is up to date"
    )
    return PASSED


def _derived_files() -> dict[Path, bytes]:
    """Return the contents of the generated files outside labs/."""
    places = ("docs/labs/*.md", "grading/*/known_failures.json", "grading/*/costs.json")
    return {file: file.read_bytes() for place in places for file in sorted(root().glob(place))}


def _folder(name: str) -> str:
    """Return the name of a lab's folder, even if the lab is unfinished and cannot be loaded."""
    folders = sorted(f.name for f in (root() / "grading").glob("lab*_*") if f.is_dir())
    for full in sorted(folders, key=lambda folder: folder in SHIPPED):
        if name.lower() in (full, full.split("_")[0], full.split("_")[0].removeprefix("lab")):
            return full
    return find_lab_name(name)
