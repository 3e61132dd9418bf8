"""Prepares one attempt of a batch script on a node: its copy, its commands, its variables and its files."""

from __future__ import annotations

import contextlib
import os
import shlex
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Final, NamedTuple

import distlab
from distlab.batch.protocol import DEFAULT_PATH, OsText, SubmitScript, output_links, to_bytes
from distlab.batch.slurm.environment import (
    FALLBACKS,
    REFUSAL,
    SHIMS,
    STEPS,
    TYPED_LOCALE,
    task_variables,
)
from distlab.batch.slurm.patterns import expand
from distlab.batch.slurm.script import MISSING_COMMANDS, MODULE_COMMANDS, MODULE_NOTE
from distlab.batch.slurm.streams import open_input, open_output

__all__ = ["GENERATED_FILES", "Launch", "prepare", "refusal", "task_variables"]

_SCRIPT: Final = "slurm_script"
GENERATED_FILES: Final = (_SCRIPT, "srun", "sbatch", *MODULE_COMMANDS, *MISSING_COMMANDS, "*.new")
"""Patterns for the names of the files that each attempt can recreate."""
_FIND_SHIM: Final = f"""() {{
for place in "${SHIMS}" "${SHIMS}/{FALLBACKS}"; do
    [ -n "${SHIMS}" ] && [ -f "$place/$1" ] && exec "$place/$1" "${{@:2}}"
done
echo "$0: line ${{BASH_LINENO[0]}}: $1: command not found" >&2
return 127
}}"""
"""Bash calls this function for a missing command, so ``srun`` still works after a script or profile has reset PATH."""


class Launch(NamedTuple):
    command: list[bytes]
    environment: dict[str, str]
    stdin: int
    stdout: int
    stderr: int


def prepare(job: SubmitScript, environment: Mapping[str, str], log: Path) -> Launch:
    """Write the files next to the attempt's log, and open its streams. Raises ``OSError``.

    It changes the umask, and leaves the descriptors open, so the process should run only this attempt.
    """
    shims = log.parent / "bin"
    fallbacks = shims / FALLBACKS
    fallbacks.mkdir(parents=True, exist_ok=True)
    for name, line in _shims(_text(job.project)).items():
        place = fallbacks if name in MODULE_COMMANDS else shims
        _write_program(place / name, os.fsencode(f"#!/bin/sh\n{line}\n"))
    _write_program(log.parent / _SCRIPT, to_bytes(job.script))
    variables = {
        "TMPDIR": "/tmp",  # as in Slurm; otherwise, `cd $TMPDIR` would go to the home directory
        **environment,
        "BASH_FUNC_command_not_found_handle%%": _FIND_SHIM,
        "PATH": f"{shims}:{environment.get('PATH', DEFAULT_PATH)}:{fallbacks}",
        SHIMS: str(shims),
        STEPS: str(log.with_suffix(".steps.log")),
        REFUSAL: str(_refusal_file(log)),
    }

    os.umask(job.umask)
    directory = Path(_text(job.directory))
    directory.stat()  # creating the output's directory must not recreate this one
    source, output, error = (
        directory / expand(_text(pattern), variables)
        for pattern in (job.input, job.output, job.error)
    )
    stdout = open_output(output, appends=job.appends)
    stderr = stdout if error == output else open_output(error, appends=job.appends)
    for link, file in zip(output_links(log), dict.fromkeys((output, error)), strict=False):
        if file.is_file():
            link.symlink_to(file)
    command = [bytes(log.parent / _SCRIPT), *map(to_bytes, job.command[1:])]
    return Launch(command, variables, open_input(source), stdout, stderr)


def refusal(log: Path) -> str:
    """Return why ``srun`` has refused a step of this attempt, or an empty string."""
    try:
        return _refusal_file(log).read_text("utf-8", "replace")[:300]
    except OSError:
        return ""


def _refusal_file(log: Path) -> Path:
    return log.with_suffix(".refusal.log")


def _text(text: OsText) -> str:
    return os.fsdecode(to_bytes(text))


def _shims(project: str) -> dict[str, str]:
    """Return the shell's line for each command."""
    root = f"export DISTLAB_ROOT={shlex.quote(project)}; " if project else ""
    shims = {
        "srun": f'export {TYPED_LOCALE}="$LC_CTYPE"; ' + _python("distlab.batch.slurm.srun"),
        "sbatch": root + _python("distlab.cli", "jobs", "sbatch"),
    }
    for name in MODULE_COMMANDS:
        shims[name] = f"printf '%s\\n' \"distlab: ignoring '{name} $*': {MODULE_NOTE}\" >&2"
    # If the machine also has Slurm, its commands would apply our IDs to unrelated jobs.
    for name in MISSING_COMMANDS:
        shims[name] = f"echo 'distlab: there is no {name}: see distlab jobs --help' >&2; exit 127"
    return shims


def _python(module: str, *words: str) -> str:
    """A script may set PYTHONPATH or PYTHONHOME for its own programs, so ours are isolated from those."""
    code = f"import sys; sys.path.insert(0, sys.argv.pop(1)); from {module} import main; sys.exit(main())"
    source = str(Path(distlab.__file__).parents[1])
    return f'exec {shlex.join([sys.executable, "-I", "-Xutf8", "-c", code, source, *words])} "$@"'


def _write_program(file: Path, content: bytes) -> None:
    """Replace the file atomically, because other tasks may be running it."""
    with contextlib.suppress(FileNotFoundError):
        if file.read_bytes() == content:
            return
    new = file.with_suffix(f".{os.getpid()}.new")
    new.write_bytes(content)
    new.chmod(0o700)
    new.replace(file)
