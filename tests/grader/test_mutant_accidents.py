"""A mutant's crash or hang counts as a catch only if the mutant declares it with ``fails_with``."""

import json

import pytest

from tests.cli.test_commands import planted

pytestmark = pytest.mark.system

HANG = "while True: print('x' * 100_000)"
"""The limit on output ends this loop much sooner than the limit on CPU time would."""
MUTANTS = {
    "undeclared": ("", "raise KeyError(7)"),
    "declared": ("KeyError", "raise KeyError(7)"),
    "misdeclared": ("ValueError", "raise KeyError(7)"),
    "witnessed": ("", "self.kept.append({7: 7}[put.id])"),
    "hanging": ("", HANG),
    "stuck": ("stuck", HANG),
}
"""Each mutant's ``fails_with``, and its reaction to a duplicate put. The schedules use only ID 7."""
MUTANT = """
@mutant("TOY-S1", name="{0}", story="Mishandles a duplicate.", fails_with="{1}")
class Mutant_{0}(Keeper):
    def on_put(self, put: Put, sender: Address) -> None:
        if put.id in self.kept:
            {2}
        super().on_put(put, sender)
"""
VERIFY = ("verify-graders", "--lab", "9", "--quick", "--runs", "1")


def with_mutants(folder):
    toy = planted(folder)
    with (toy.root / "grading/lab9_toy/storing/mutants.py").open("a") as file:
        file.writelines(MUTANT.format(name, *rest) for name, rest in MUTANTS.items())
    witnesses = toy.root / "grading/lab9_toy/witnesses.jsonl"
    witness = json.loads(witnesses.read_text().splitlines()[-1]) | {"solution": "mutant:witnessed"}
    witness["scenario"]["calls"][0]["arguments"]["id"] = 8
    witnesses.write_text(f"{witnesses.read_text()}{json.dumps(witness)}\n")
    return toy


@pytest.fixture(scope="module")
def shipped(tmp_path_factory):
    """Verify the toy lab under the name of one of distlab's own labs."""
    toy = with_mutants(tmp_path_factory.mktemp("shipped"))
    for file in [*toy.root.rglob("*.py"), *toy.root.rglob("*.jsonl")]:
        file.write_text(file.read_text().replace("lab9_toy", "lab9_store"))
    for folder in list(toy.root.glob("*/lab9_toy")):
        folder.rename(folder.with_name("lab9_store"))
    return toy.run(*VERIFY)


def problem(done, name):
    return done.stdout.partition(f"lab9_store {name}: ")[2].partition("\n")[0]


@pytest.mark.parametrize("name", ["declared", "stuck"])
def test_a_declared_error_is_a_catch(shipped, name):
    assert f"ok    {name} (A): caught by TOY-S1" in shipped.stdout
    assert "warning" not in shipped.stdout


@pytest.mark.parametrize(
    ("name", "error"),
    [("undeclared", "KeyError"), ("misdeclared", "KeyError"), ("hanging", "stuck")],
)
def test_any_other_error_is_a_problem_with_advice(shipped, name, error):
    assert f"BAD   {name} (A): caught by nothing" in shipped.stdout
    assert f'declare fails_with="{error}"' in problem(shipped, name)


def test_a_crashing_witness_must_be_recorded_again(shipped):
    assert "BAD   witnessed (A): caught by TOY-S1" in shipped.stdout
    assert "witness does not reproduce it" in problem(shipped, "witnessed")


def test_accidents_fail_the_command(shipped):
    assert (shipped.returncode, shipped.stdout.splitlines()[-1]) == (1, "problems found: 4")


def test_an_instructors_lab_gets_only_a_warning(tmp_path):
    done = with_mutants(tmp_path).run(*VERIFY, "--mutant", "undeclared")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "warning: it breaks TOY-S1 only through an error" in done.stdout
