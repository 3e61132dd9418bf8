"""The lines above a live run that say whose code it runs, and how to run the student's other parts."""

from __future__ import annotations

from collections.abc import Sequence

from distlab.course.errors import NotReady
from distlab.grade.lab import Lab, Part
from distlab.grade.loading.live_coverage import LiveRuns
from distlab.grade.loading.withholding import latest, withholding
from distlab.grade.project.layout import lab_argument
from distlab.grade.solution import unwritten


def whose_code(runs: LiveRuns, run: str, replaced: Sequence[Part]) -> list[str]:
    """Describe a run of the student's solution, in which the reference supplies the ``replaced`` parts."""
    lab = runs.lab
    missing = unwritten(lab)
    is_measured = runs.is_measured(run)
    running = [part for part in lab.parts if not is_measured or runs.modules_run(run, part)]
    own = [part for part in running if part not in replaced and part not in missing]
    if is_measured:
        names = ", ".join(_with_extent(runs, run, part) for part in own)
        lines = [f"your code in this run: {names or 'none'}"]
    else:
        lines = [f"your code, wherever this cluster needs it: {_names(lab, own) or 'none'}"]

    lines += _replacements(lab, [part for part in running if part in replaced])
    held = withholding(lab)
    if absent := [part for part in running if part in missing and part.code in held.withheld]:
        lines.append(
            f"not written yet: {_names(lab, absent)}; our code for them becomes available with {held.of_lab()}"
        )
    if is_measured:
        lines += _other_runs(runs, run, own, [part for part in lab.parts if part not in missing])
    return lines


def whose_parts(lab: Lab, codes: Sequence[str], replaced: Sequence[Part], what: str) -> list[str]:
    """Describe a job or a cluster that uses these parts. Raises ``NotReady`` if one is unwritten and withheld."""
    used = list(map(lab.part, codes))
    withheld = withholding(lab).withheld
    if missing := [part for part in unwritten(lab) if part in used and part.code in withheld]:
        raise NotReady(
            f"this {what} needs {_names(lab, missing)}, which you have not written, and which this release withholds. "
            f"Our code becomes available with {latest(withheld[part.code] for part in missing)}"
        )
    own = [part for part in used if part not in replaced]
    lines = [f"your code in this run: {_names(lab, own) or 'none'}"]
    return lines + _replacements(lab, [part for part in used if part in replaced])


def _replacements(lab: Lab, ours: Sequence[Part]) -> list[str]:
    """Say why our solution runs in place of these parts."""
    missing, lines = unwritten(lab), []
    if absent := [part for part in ours if part in missing]:
        lines.append(f"not written yet, so our solution is used: {_names(lab, absent)}")
    for part in ours:
        if part not in missing:
            sharing = [other for other in missing if set(other.modules) & set(part.modules)]
            lines.append(
                f"our solution also replaces your {lab.name_of(part)}, because this run needs "
                f"{_names(lab, sharing) or 'another part'} in the same files"
            )
    return lines


def _with_extent(runs: LiveRuns, run: str, part: Part) -> str:
    """Return the part's name, followed by the files that the run exercises if it leaves some out."""
    name = runs.lab.name_of(part)
    modules = runs.modules_run(run, part)
    if modules == runs.coverage.blocks.get(part.code):
        return name
    return f"{name} (only {', '.join(f'{module}.py' for module in modules)})"


def _other_runs(
    runs: LiveRuns, run: str, own: Sequence[Part], finished: Sequence[Part]
) -> list[str]:
    """Return a line for each run that exercises more of a finished part than this one does."""
    lab = runs.lab
    elsewhere: dict[str, list[Part]] = {}
    nowhere = []
    for part in finished:
        best = runs.best_for(part, is_own=True)
        here = runs.modules_run(run, part) if part in own else []
        if best is not None and len(runs.modules_run(best, part)) > len(here):
            elsewhere.setdefault(best, []).append(part)
        elif runs.best_for(part, is_own=False) is None:
            nowhere.append(part)
    lines = []
    for other, parts in elsewhere.items():
        command = f"make live LAB={lab_argument(lab.name)}"
        if option := runs.options[other]:
            command += f" PART={option}"
        lines.append(f"to run your {_names(lab, parts)}: {command}")
    if nowhere:
        lines.append(f"no checked live run uses your {_names(lab, nowhere)}")
    return lines


def _names(lab: Lab, parts: Sequence[Part]) -> str:
    return ", ".join(map(lab.name_of, parts))
