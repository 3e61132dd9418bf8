"""Every lab has the same files: docs/instructors/authoring.md describes them."""

import re
from pathlib import Path

import pytest

from distlab.grade.solution import lab_names, load_definition, root

OF_A_LAB = {
    "__init__", "given", "reference", "alternative", "hints", "listing", "live", "playground", "warmup", "witnesses",
    "known_failures", "narrators", "scenes", "shared", "failure_models", "own_job", "picture",
    "costs", "needs", "live_coverage", "fakes", "experiments", "DRAFT", "steps",
    "skeleton_results",  # unused, but an instructor's lab may have it from an earlier release
}  # fmt: skip
OF_A_SUBJECT = {
    "__init__", "cluster", "fakes", "generate", "schedules", "facts", "judges", "unit_tests", "model", "mutants",
    "variants", "rules", "one_node",
    "live", "target", "steps",
}  # fmt: skip
LONGEST = 400
"""The maximum number of lines for a component that is a single file."""


TOY = root() / "tests/grade/toy/grading/lab9_toy"


@pytest.mark.parametrize(
    "lab", [*(root() / "grading" / name for name in lab_names(with_drafts=True)), TOY], ids=str
)
def test_a_lab_has_exactly_the_standard_files(lab: Path) -> None:
    found = {path for path in lab.iterdir() if path.name != "__pycache__"}
    subjects = {path for path in found if path.is_dir() and path.stem not in OF_A_LAB}
    assert subjects
    assert {path.stem for path in found - subjects} <= OF_A_LAB
    for subject in subjects:
        entries = {path for path in subject.iterdir() if path.name != "__pycache__"}
        assert {entry.stem for entry in entries} <= OF_A_SUBJECT, subject.name
        assert not [
            r.name for r in entries if r.is_file() and len(r.read_text().splitlines()) > LONGEST
        ]


@pytest.mark.parametrize("lab", lab_names(with_drafts=True))
def test_only_a_lab_itself_uses_its_playground(lab: str) -> None:
    # A text search also finds the arguments of import_module.
    use = re.compile(rf"grading\.{lab}(\.| import (\([^)]*|.*)\b)playground\b")
    grading = root() / "grading"
    others = [file for file in grading.rglob("*.py") if lab not in file.parts]
    files = [*others, *grading.glob(f"{lab}/shared/**/*.py")]
    found = [str(file) for file in files if use.search(file.read_text())]
    assert not found, f"move the code to distlab.grade.playground or to grading/{lab}/shared"


@pytest.mark.parametrize("lab", lab_names(with_drafts=True))
def test_a_lab_declares_the_earlier_labs_whose_graders_it_imports(lab: str) -> None:
    known = load_definition(lab)
    text = "".join(file.read_text() for file in (root() / "grading" / lab).rglob("*.py"))
    assert set(map(int, re.findall(r"grading\.lab(\d+)_", text))) <= {known.number, *known.needs}
    assert all(number < known.number for number in known.needs)
