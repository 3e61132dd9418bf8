"""Measures which parts each live run exercises, and writes ``grading/LAB/live_coverage.json``.

The run uses a copy of the reference in which each solution block creates a file when it is first executed. Files
work across the processes of nodes and jobs, and survive their kills.

    python -m tools.live_coverage [--check] [--outdated] [LAB ...]
"""

import ast
import importlib
import inspect
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import click
import msgspec

from distlab.grade.lab import Lab
from distlab.grade.loading.live_coverage import FILE, Coverage, LiveRuns
from distlab.grade.project.layout import grading_folder, lab_names, root, solutions_folder
from distlab.grade.project.markers import blocks
from distlab.grade.solution import load_definition, load_whole

_RECORDER = """
import functools, pathlib

@functools.cache
def _executed(part):
    pathlib.Path({marks!r}, part + " " + {module!r}).touch()
"""


def measure(lab: Lab) -> Coverage:
    """Perform each live run of the lab, and return the blocks that it executed."""
    runs = {run: executed_by(lab, option) for run, option in LiveRuns(lab).options.items()}
    return _with_runs(lab, runs)


def is_outdated(lab: Lab) -> bool:
    """Return whether the stored file has other runs or blocks than the lab. This performs no run."""
    stored = LiveRuns(lab)
    runs = stored.coverage.runs
    return runs.keys() != stored.options.keys() or _with_runs(lab, runs) != stored.coverage


def _with_runs(lab: Lab, runs: dict[str, dict[str, list[str]]]) -> Coverage:
    with_blocks: dict[str, list[str]] = {}
    for file in _reference_files(lab):
        for code in {block.part for block in blocks(file.read_text())}:
            with_blocks.setdefault(code, []).append(file.stem)
    load_whole(lab, "reference")
    return Coverage(with_blocks, runs, list(filter(_reads_input, runs)))


def _reads_input(run: str) -> bool:
    return "folder" in inspect.signature(importlib.import_module(run).stage).parameters


def executed_by(lab: Lab, option: str) -> dict[str, list[str]]:
    """Return the modules in which the run ``PART=option`` executes a block, by the code of the block's part."""
    with tempfile.TemporaryDirectory() as name:
        project = Path(name)
        marks = project / "marks"
        marks.mkdir()
        (project / "grading").symlink_to(root() / "grading")
        shutil.copytree(root() / "labs", project / "labs")
        for file in _reference_files(lab):
            (project / "labs" / lab.name / file.name).write_text(_instrumented(file, marks))
        command = [sys.executable, "-m", "distlab", "live", "--lab", lab.name, "--part", option]
        environment = os.environ | {"DISTLAB_ROOT": name}
        done = subprocess.run(
            command, cwd=project, env=environment, capture_output=True, text=True, check=False
        )
        if done.returncode:
            raise click.ClickException(f"the live run failed:\n{done.stdout}{done.stderr}")
        found: dict[str, list[str]] = {}
        for mark in sorted(marks.iterdir()):
            code, module = mark.name.split()
            found.setdefault(code, []).append(module)
        return found


def _reference_files(lab: Lab) -> list[Path]:
    return sorted((solutions_folder(lab.name) / "reference").glob("*.py"))


def _instrumented(file: Path, marks: Path) -> str:
    """Return the module's source with a call of ``_executed`` wherever a function enters a block."""
    source = file.read_text()
    tree = ast.parse(source)
    marked = blocks(source)

    def instrument(body: list[ast.stmt]) -> None:
        for position, statement in enumerate(body):
            for block in marked:
                if block.first < statement.lineno < block.last:
                    body[position:position] = ast.parse(f"_executed({block.part!r})").body
                    return
            if isinstance(statement, ast.If | ast.For | ast.While | ast.With):
                instrument(statement.body)

    for node in list(ast.walk(tree)):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            instrument(node.body)
    # While the module is being imported, a block that builds a table does not count as exercised.
    position = next(
        (n for n, node in enumerate(tree.body) if not isinstance(node, ast.Expr | ast.ImportFrom)),
        len(tree.body),
    )
    tree.body[position:position] = ast.parse("def _executed(part): pass").body
    end = len(tree.body)
    if ast.unparse(tree.body[-1]).startswith("if __name__ =="):  # a script never gets past this
        end -= 1
    tree.body[end:end] = ast.parse(_RECORDER.format(marks=str(marks), module=file.stem)).body
    return ast.unparse(tree)


def write(lab: Lab, coverage: Coverage) -> None:
    """Write the lab's file, with one line for each run."""

    def line(value: object) -> str:
        return msgspec.json.format(msgspec.json.encode(value, order="sorted"), indent=0).decode()

    runs = ",\n".join(f'  "{run}": {line(found)}' for run, found in coverage.runs.items())
    fields = (
        f' "blocks": {line(coverage.blocks)}',
        f' "runs": {{\n{runs}\n }}',
        f' "with_input": {line(coverage.with_input)}',
    )
    (grading_folder(lab.name) / FILE).write_text("{\n" + ",\n".join(fields) + "\n}\n")


@click.command()
@click.argument("labs", nargs=-1)
@click.option("--check", is_flag=True, help="only compare with the stored files")
@click.option(
    "--outdated", "only_outdated", is_flag=True, help="skip a lab that has the same runs and blocks"
)
def main(labs: tuple[str, ...], check: bool, only_outdated: bool) -> None:
    """Measure which parts the live runs of each lab exercise."""
    outdated = []
    for lab in map(load_definition, labs or lab_names()):
        if only_outdated and not is_outdated(lab):
            continue
        click.echo(f"running {lab.name}")
        coverage = measure(lab)
        if not check:
            write(lab, coverage)
        elif coverage != LiveRuns(lab).coverage:
            outdated.append(lab.name)
    if outdated:
        sys.exit(f"{FILE} is outdated in {', '.join(outdated)}: run make regenerate FRESH=1")


if __name__ == "__main__":
    main()
