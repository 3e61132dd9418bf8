"""``make regenerate`` repairs what is missing or no longer holds, and changes nothing else."""

import json
import shutil
import subprocess
import sys

import click
import pytest
from click.testing import CliRunner

import distlab
from distlab.grade.solution import load_lab, root
from tests.cli.test_commands import planted
from tools import live_coverage, part_needs, regenerate

ROOT = root()
TOY = "grading/lab9_toy"


def regenerated(toy, *, is_fresh=False, version=distlab.__version__):
    """Regenerate the toy lab, and return the process."""
    # Python imports sitecustomize in every generator.
    site = toy.root.parent / "site"
    site.mkdir(exist_ok=True)
    (site / "sitecustomize.py").write_text(f"import distlab; distlab.__version__ = {version!r}")
    code = f"from tools.regenerate import *; regenerate_lab(load_lab('9'), is_fresh={is_fresh})"
    return subprocess.run(
        [sys.executable, "-c", code],
        cwd=toy.root,
        env=toy.environment | {"PYTHONPATH": f"{site}:{ROOT}"},
        capture_output=True,
        text=True,
        check=False,
    )


def files_of(toy):
    files = (file for top in ("grading", "labs") for file in (toy.root / top).rglob("*"))
    return {
        file.relative_to(toy.root).as_posix(): file.read_bytes()
        for file in files
        if file.is_file() and "__pycache__" not in file.parts
    }


def edit(file, old, new):
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new, 1))


@pytest.fixture(scope="module")
def up_to_date(tmp_path_factory):
    toy = planted(tmp_path_factory.mktemp("toy"))
    shutil.rmtree(toy.root / "labs")
    done = regenerated(toy)
    assert done.returncode == 0, done.stderr
    return toy


@pytest.fixture
def toy(up_to_date, tmp_path):
    return type(up_to_date)(shutil.copytree(up_to_date.root, tmp_path / "tree"))


@pytest.mark.system
def test_comments_and_a_new_version_change_no_other_file(toy):
    for name in ("judges", "mutants"):
        edit(toy.root / TOY / f"storing/{name}.py", "\n\n", "\n\n# A comment.\n")
    marker = "        # END SOLUTION"
    edit(toy.root / TOY / "reference/keeper.py", marker, f"        # A comment.\n{marker}")
    before = files_of(toy)
    done = regenerated(toy, version="99.0.0")
    assert done.returncode == 0, done.stderr
    assert files_of(toy) == before


@pytest.mark.system
def test_missing_measurements_are_recorded(toy):
    before = files_of(toy)
    for name in ("costs.json", "needs.json", "witnesses.jsonl"):
        (toy.root / TOY / name).unlink()
    assert regenerated(toy).returncode == 0
    after = files_of(toy)
    assert after.keys() == before.keys()
    witnesses = f"{TOY}/witnesses.jsonl"
    assert after[witnesses].count(b"\n") == before[witnesses].count(b"\n")


@pytest.mark.system
def test_a_cost_is_replaced_only_if_it_is_far_from_the_new_count(toy):
    file = toy.root / TOY / "costs.json"
    costs = json.loads(file.read_text())
    costs["A"]["lines executed"] += 1
    file.write_text(json.dumps({"A": costs["A"] | {"syncs": 10_000}}))
    assert regenerated(toy).returncode == 0
    assert json.loads(file.read_text()) == costs
    assert regenerated(toy, is_fresh=True).returncode == 0
    assert json.loads(file.read_text())["A"]["lines executed"] < costs["A"]["lines executed"]


@pytest.fixture
def grading_of_lab_0(tmp_path, monkeypatch):
    for top in ("grading", "solutions", "labs"):
        ignored = shutil.ignore_patterns("__pycache__")
        shutil.copytree(ROOT / top / "lab0_rpc", tmp_path / top / "lab0_rpc", ignore=ignored)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    return tmp_path / "grading/lab0_rpc"


@pytest.mark.parametrize(
    ("needs", "is_outdated"),
    [
        ({"C": {"parts": ["B"]}}, False),
        ({}, True),
        ({"C": {}}, True),
        ({"C": {"parts": ["B", "Z"]}}, True),
    ],
    ids=["correct", "missing", "incomplete", "unknown part"],
)
def test_the_dependencies_of_a_part_are_checked(grading_of_lab_0, needs, is_outdated):
    (grading_of_lab_0 / "needs.json").write_text(json.dumps(needs))
    lab = load_lab("0")
    assert part_needs.is_outdated(lab, lab.part("C")) == is_outdated


@pytest.mark.parametrize("entry", ['"D": ["clocks"]', '"grading.lab0_rpc.live": {'])
def test_live_coverage_without_a_part_or_a_run_is_outdated(grading_of_lab_0, entry):
    assert not live_coverage.is_outdated(load_lab("0"))
    edit(grading_of_lab_0 / "live_coverage.json", entry, f'"other{entry[1:]}')
    assert live_coverage.is_outdated(load_lab("0"))


@pytest.mark.system
def test_a_failing_generator_is_named_and_its_output_is_shown(capsys):
    with pytest.raises(click.ClickException, match="'drawings' failed"):
        regenerate.run("drawings", "tools.missing")
    assert "No module named" in capsys.readouterr().err


def test_an_unknown_lab_is_a_usage_error():
    assert CliRunner().invoke(regenerate.main, ["--lab", "99"]).exit_code == 2
