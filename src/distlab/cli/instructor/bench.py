"""``distlab bench``: runs the scripts in ``benchmarks/``."""

from __future__ import annotations

import subprocess
import sys

import click

from distlab.cli.program import FAILED, PASSED, NotReady
from distlab.grade.solution import find_lab_name, root


@click.command()
@click.option("--lab", default="", help="only this lab")
def bench(lab: str) -> int:
    """Run the benchmarks in benchmarks/, one after the other."""
    subject = find_lab_name(lab).partition("_")[2] if lab else ""
    scripts = sorted(
        script
        for script in (root() / "benchmarks").glob("*.py")
        if script.stem.startswith(subject) and "\ndef main(" in script.read_text()
    )  # scripts without ``main`` are modules of the others
    if not scripts:
        raise NotReady(f"there are no benchmarks{f' for {subject}' if lab else ''} in this tree")
    codes = []
    for script in scripts:
        click.echo(f"-- {script.name}")
        codes.append(
            subprocess.run([sys.executable, str(script)], cwd=root(), check=False).returncode
        )
    return FAILED if any(codes) else PASSED
