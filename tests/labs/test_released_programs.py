"""The reference solutions of release 0.1.0, as students' programs, still run alone and with our modules."""

import json
import lzma
import shutil
from pathlib import Path

import pytest

from distlab.grade.runs.perform import judge, perform
from distlab.grade.solution import lab_names, load_lab, load_solution, root
from distlab.grader.sandbox.copies import in_copy
from distlab.old_names.lab_tables import RENAMED

RELEASED = json.loads(
    lzma.decompress(Path(__file__).with_name("released_programs.json.xz").read_bytes())
)
LABS = sorted({path.partition("/")[0] for path in RELEASED})
SCHEDULES = 3


def failures(name, code, prior):
    lab = load_lab(name)
    part = lab.part(code)
    solution = load_solution(lab, part, "own", prior)
    found = []
    for schedule in part.schedules[:SCHEDULES]:
        run = perform(part, solution, schedule.scenario)
        if run.problem is not None:
            found.append(run.problem.text)
        else:
            found += [p.code for p in part.promises if p.judge and judge(p, run).is_broken]
    for promise in part.promises:
        found += [
            t.name for t in promise.unit_tests[:1] if not t.is_timed and t.check(solution).is_broken
        ]
    return found


@pytest.mark.parametrize(
    ("prior", "is_updated"),
    [("reference", True), ("reference", False), ("own", False)],
    ids=["updated", "with our modules", "alone"],
)
@pytest.mark.parametrize("name", LABS)
def test_a_released_program_passes(name, prior, is_updated, tmp_path, monkeypatch):
    """An update replaces the complete files, which the student has not edited."""
    shutil.copytree(root() / "labs", tmp_path / "labs")
    for folder in ("grading", "solutions"):
        (tmp_path / folder).symlink_to(root() / folder)
    for path, source in RELEASED.items():
        if path.startswith(name) and (not is_updated or "BEGIN SOLUTION" in source):
            (tmp_path / "labs" / path).write_text(source)
    # A part that was added later has no released program.
    parts = [
        part
        for part in load_lab(name).parts
        if any(f"{name}/{m}.py" in RELEASED for m in part.modules)
    ]
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    for part in parts:
        assert in_copy(failures, name, part.code, prior) == [], part.code


@pytest.mark.parametrize("name", lab_names())
def test_every_renamed_name_has_both_spellings(name):
    lab = load_lab(name)
    solution = load_solution(lab, lab.parts[0], "reference")
    for module, names in RENAMED.items():
        if module.startswith(name):
            loaded = solution.module(module.partition(".")[2])
            for path, new in names.items():
                owner, _, old = path.rpartition(".")
                place = getattr(loaded, owner) if owner else loaded
                assert getattr(getattr(place, old), "field", None) == new or getattr(
                    place, old
                ) == getattr(place, new), path
