"""Type-check the project, with ``labs`` resolved to the solutions instead of the skeletons.

Solutions, graders and mutants import ``labs.<lab>.<module>``. At run time, that name is bound to a solution's file.
mypy would find the skeleton, which lacks the solution's private methods. This tool therefore builds a ``labs`` package
of symbolic links for each solution, runs mypy on it, and prints errors with the paths of the real files.
"""

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
CHECKED = ROOT / ".cache" / "types"

REFERENCE_ONLY = r"labs/lab2_log/member_\w+\.py"
"""Modules that only the reference imports, and that use names which the alternative's modules lack."""


def link_labs(directory: Path, solutions: Sequence[str]) -> None:
    """Create ``directory/labs`` from the given files and these solutions. A later solution overrides an earlier one."""
    shutil.rmtree(directory / "labs", ignore_errors=True)
    for lab in sorted((ROOT / "solutions").glob("*/")):
        layers = [*(lab / name for name in solutions), ROOT / "grading" / lab.name / "given"]
        files = {file.relative_to(layer): file for layer in layers for file in layer.rglob("*.py")}
        for name, file in files.items():
            link = directory / "labs" / lab.name / name
            link.parent.mkdir(parents=True, exist_ok=True)
            link.symlink_to(file)


def run_mypy(directory: Path, targets: Sequence[str]) -> bool:
    """Run mypy in ``directory``, print its errors, and return whether there were none."""
    first_cache = CHECKED / "reference" / ".mypy_cache"
    if first_cache.exists() and not (directory / ".mypy_cache").exists():
        shutil.copytree(first_cache, directory / ".mypy_cache")  # spares checking distlab again
    command = [sys.executable, "-m", "mypy", f"--config-file={ROOT / 'pyproject.toml'}", *targets]
    done = subprocess.run(command, cwd=directory, stdout=subprocess.PIPE, text=True, check=False)

    def real_path(match: re.Match[str]) -> str:
        return os.path.relpath((directory / match[0]).resolve(), ROOT)

    print(re.sub(r"^[\w./]+\.py(?=:)", real_path, done.stdout, flags=re.MULTILINE), end="")
    return done.returncode == 0


def check_solution(layers: Sequence[str], others: Sequence[str] = ()) -> bool:
    """Check the last solution of ``layers``, and the top-level directories ``others`` against it."""
    directory = CHECKED / layers[-1]
    link_labs(directory, layers)
    for name in {"src", *others}:
        (directory / name).unlink(missing_ok=True)
        (directory / name).symlink_to(ROOT / name)
    excluded = [] if layers[-1] == "reference" else [f"--exclude={REFERENCE_ONLY}"]
    return run_mypy(directory, [*excluded, "labs", *others])


def main() -> int:
    results = [
        check_solution(["reference"], ["src", "tools", "grading"]),
        check_solution(["reference", "alternative"]),
        run_mypy(ROOT, ["labs", *map(str, ROOT.glob("solutions/*/script/*.py"))]),
    ]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
