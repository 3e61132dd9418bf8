"""`verify-graders --idle` removes each statement of a correct program, and reports those that no promise needs."""

import ast
from functools import cache

import pytest
from click.testing import CliRunner

from distlab.cli.instructor.verify_graders import verify_graders
from distlab.grade.solution import lab_names, load_lab, root
from distlab.grader.planted.omissions import Omission, omissions_of, outermost
from distlab.grader.planted.slips import written
from distlab.grader.selfcheck import many_slips


@pytest.mark.repetitive
@pytest.mark.parametrize("solution", ["reference", "alternative"])
@pytest.mark.parametrize("lab", lab_names(with_drafts=True))
def test_python_remains_without_any_statement_and_other_lines_keep_their_numbers(
    lab: str, solution: str
) -> None:
    dumped = cache(lambda source: ast.dump(ast.parse(source)))
    for omission in omissions_of(load_lab(lab), solution)[::7]:
        file = root() / "solutions" / lab / solution / f"{omission.function.module}.py"
        source = file.read_text()
        changed = omission.put_into(source)
        assert ast.dump(ast.parse(changed)) != dumped(source)
        before, after = source.splitlines(), changed.splitlines()
        assert len(after) == len(before)
        assert after[omission.last :] == before[omission.last :]


def test_of_an_elif_its_own_branch_is_left_out() -> None:
    source = "def f(x):\n    if x:\n        a()\n    elif y:\n        b()\n    else:\n        c()\n"
    (function,) = [f for f in written(load_lab("lab0")) if f.name == "unseal"]
    changed = Omission(function, 4, 5, "elif y:").put_into(source)
    assert ast.unparse(ast.parse(changed)) == ast.unparse(
        ast.parse(source.replace("elif y", "elif False").replace("b()", "pass"))
    )


def test_an_idle_statement_is_reported_and_is_not_an_error(monkeypatch) -> None:
    lab = load_lab("lab0")
    (function,) = [f for f in written(lab) if f.name == "Asker.on_response"]
    needed = next(o for o in omissions_of(lab) if o.function == function)
    source = (root() / "solutions/lab0_rpc/reference/echo.py").read_text().splitlines()
    log_line = next(n for n, line in enumerate(source, 1) if "a damaged response" in line)
    idle = Omission(function, log_line, log_line, "self.log.warning(...)")
    monkeypatch.setattr(many_slips, "chosen_omissions", lambda *_: [needed, idle])
    done = CliRunner().invoke(verify_graders, ["--lab", "0", "--idle"], standalone_mode=False)
    assert done.return_value == 0
    assert done.output.splitlines() == [
        f"  idle  lab0_rpc/echo.py:{log_line} Asker.on_response: self.log.warning(...)",
        "2 statements removed, one at a time: 1 needed by a promise, 1 idle, 0 grader errors",
    ]


def test_only_the_outermost_of_nested_omissions_is_reported() -> None:
    function = written(load_lab("lab0"))[0]
    outer, inner, after = (Omission(function, *lines, "") for lines in ((1, 4), (2, 3), (5, 5)))
    assert list(outermost([inner, outer, after])) == [outer, after]


def test_the_released_function_still_reads_a_list(tmp_path, monkeypatch) -> None:
    with pytest.warns(DeprecationWarning, match="has no replacement"):
        from distlab.grader.planted.omissions import idle_with_reason

    lab = load_lab("lab0")
    file = tmp_path / "solutions/lab0_rpc/reference/idle.toml"
    file.parent.mkdir(parents=True)
    file.write_text('[echo.run]\n"return #2" = "saves time"\n')
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    assert idle_with_reason(lab) == {("echo", "run", "return #2"): "saves time"}
