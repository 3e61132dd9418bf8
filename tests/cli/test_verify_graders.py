"""``verify-graders`` writes only the requested files."""

import json
from pathlib import Path

import pytest

from distlab.grade.solution import NoSuchThing
from distlab.grader.selfcheck.verify import verify
from tests.cli.test_commands import Toy, planted

QUICK = ("verify-graders", "--lab", "9", "--runs", "3", "--quick")
OTHERS = (
    "## Lab 3: A register\n\n| bug |\n|---|\n| **stale** |\n\n## Lab 12: Clocks\n\nnothing yet\n"
)


@pytest.fixture
def toy(tmp_path: Path) -> Toy:
    return planted(tmp_path)


@pytest.mark.system
def test_the_page_keeps_the_results_of_other_labs(toy: Toy) -> None:
    page = toy.root / "docs/labs/kill-matrix.md"
    page.parent.mkdir(parents=True)
    page.write_text(f"# Kill matrix\n\n{OTHERS}\n## Lab 9: as it was long ago\n\n| gone |\n")
    done = toy.run(*QUICK, "--page")
    assert done.returncode == 0, done.stdout + done.stderr
    text = page.read_text()
    first, second = OTHERS.split("\n## Lab 12")
    heads = [line for line in text.splitlines() if line.startswith("## ")]
    assert [head.partition(":")[0] for head in heads] == ["## Lab 3", "## Lab 9", "## Lab 12"]
    assert first in text
    assert text.endswith("\n\n## Lab 12" + second)
    assert "**keeps-twice**" in text
    assert "gone" not in text
    toy.run(*QUICK, "--page")
    assert page.read_text() == text


@pytest.mark.system
def test_the_full_results_are_added_below_the_summary(toy: Toy) -> None:
    summary = (Path(__file__).parents[2] / "docs/labs/kill-matrix.md").read_text()
    page = toy.root / "docs/labs/kill-matrix.md"
    page.parent.mkdir(parents=True)
    page.write_text(summary)
    for _ in range(2):
        assert toy.run(*QUICK, "--page").returncode == 0
    assert page.read_text().startswith(summary)
    assert page.read_text().count("## Full results") == 1
    assert page.read_text().count("**keeps-twice**") == 1


@pytest.mark.system
def test_only_missing_or_ineffective_witnesses_are_written(toy: Toy) -> None:
    file = toy.root / "grading/lab9_toy/witnesses.jsonl"
    other, good = map(json.loads, file.read_text().splitlines())
    good["was"] = "a distinctive marker"
    other["scenario"]["plan"]["faults"] = []
    for damage in (json.dumps(other), "{", ""):
        file.write_text(f"{damage}\n{json.dumps(good)}\n")
        done = toy.run(*QUICK, "--record")
        assert done.returncode == 0, done.stdout + done.stderr
        written = [line for line in done.stdout.splitlines() if "witness written" in line]
        assert len(written) == 1
        assert "forgets-to-sync" in written[0]
        assert json.loads(file.read_text().splitlines()[1]) == good | {
            "test": None,
            "may_shrink": False,
        }
    assert "witness written" not in toy.run(*QUICK, "--record").stdout


@pytest.mark.system
def test_witnesses_in_one_file_per_mutant_are_still_read(toy: Toy) -> None:
    file = toy.root / "grading/lab9_toy/witnesses.jsonl"
    file.with_suffix("").mkdir()
    for line in file.read_text().splitlines():
        name = json.loads(line)["solution"].removeprefix("mutant:")
        (file.with_suffix("") / f"{name}.json").write_text(line)
    file.unlink()
    done = toy.run(*QUICK, "--record")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "witness written" not in done.stdout


@pytest.mark.system
def test_it_counts_how_known_bugs_are_named(toy: Toy) -> None:
    assert toy.run("skeleton", "--force").returncode == 0  # lists what is known
    done = toy.run("verify-graders", "--lab", "9", "--named", "2")
    assert done.returncode == 0, done.stdout + done.stderr
    known, unknown = done.stdout.splitlines()
    assert known == "the bug is known: 2 right, 0 twin, 0 wrong, 0 silent"
    assert unknown == "the bug is not known: 0 right, 0 twin, 0 wrong, 2 silent"


@pytest.mark.system
def test_one_mutant_is_verified_alone(toy: Toy) -> None:
    (toy.root / "grading/lab9_toy/witnesses.jsonl").unlink()
    done = toy.run(*QUICK, "--mutant", "forgets-to-sync", "--record")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "witness written" in done.stdout
    assert "1 mutants graded, 0 scenarios" in done.stdout
    assert "not checked: solutions, variants, steps and other mutants" in done.stdout


@pytest.mark.system
def test_a_narrowed_run_ends_with_what_it_did_not_check(toy: Toy) -> None:
    assert toy.run(*QUICK).stdout.splitlines()[-2:] == [
        "not checked: random scenarios after the first 3 of 1,000; variants in random scenarios; "
        "which other promises a mutant breaks",
        "no problems found in what was checked",
    ]


@pytest.mark.system
def test_only_a_full_run_reports_a_full_success(toy: Toy) -> None:
    output = toy.run("verify-graders").stdout
    assert output.endswith(" scenarios with correct solutions\nno problems found\n")


@pytest.mark.system
@pytest.mark.parametrize(
    ("words", "said"),
    [
        (("--lab", "9", "--mutant", "forgets"), "there are "),
        (("--mutant", "keeps-twice"), "name the mutant's lab"),
        (("--lab", "9", "--mutant", "keeps-twice", "--page"), "whole labs"),
    ],
)
def test_a_mutant_that_cannot_be_verified_is_refused(
    toy: Toy, words: tuple[str, ...], said: str
) -> None:
    done = toy.run("verify-graders", *words)
    assert done.returncode == 2
    assert said in done.stderr


@pytest.mark.system
def test_each_variant_is_graded_with_seeds_of_its_own_and_a_wrong_one_is_named(toy: Toy) -> None:
    with (toy.root / "grading/lab9_toy/storing/variants.py").open("a") as file:
        file.write(
            "\n\n@variant()\nclass Deaf(Keeper):\n    def on_put(self, put: Put, sender: Address) -> None:\n"
            "        raise KeyError\n"
        )
    done = toy.run("verify-graders", "--lab", "9", "--variants", "101", "--seed", "5")
    assert done.returncode == 1, done.stdout + done.stderr
    assert "ok    variant:answers-twice 9A: seeds 5 to 6" in done.stdout
    assert "BAD   variant:deaf 9A: seeds 7 to 8" in done.stdout
    assert "2 variants, 4 gradings of a part, 2 with full points" in done.stdout


def test_a_mutant_of_another_part_is_refused() -> None:
    with pytest.raises(NoSuchThing, match="no mutant of part a called"):
        next(verify(["lab0_rpc"], part="a", mutant="global-level", runs=0))


@pytest.mark.system
def test_solutions_and_mutants_are_verified_in_the_sandbox(toy: Toy) -> None:
    done = toy.run(*QUICK, "--sandbox")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "no problems found" in done.stdout
