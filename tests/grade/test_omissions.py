"""Each statement of a correct program is missed by a promise, or is listed with the reason why it stands there."""

import ast
from functools import cache

import pytest

from distlab.grade.selfcheck.many_slips import try_slips
from distlab.grade.selfcheck.omissions import Omission, idle_with_reason, omissions_of, outermost
from distlab.grade.selfcheck.slips import written
from distlab.grade.solution import lab_names, load_lab, root


@pytest.mark.parametrize("solution", ["reference", "alternative"])
@pytest.mark.parametrize("lab", lab_names())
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


def test_a_statement_that_nobody_misses_is_found() -> None:
    lab = load_lab("lab0")
    (function,) = [f for f in written(lab) if f.name == "Asker.on_response"]
    needed = next(o for o in omissions_of(lab) if o.function == function)
    source = (root() / "solutions/lab0_rpc/reference/echo.py").read_text().splitlines()
    log_line = next(n for n, line in enumerate(source, 1) if "a damaged response" in line)
    idle = Omission(function, log_line, log_line, "self.log.warning(...)")
    assert [told.is_noticed for told in try_slips([needed, idle])] == [True, False]


def test_of_omissions_inside_each_other_the_outer_one_is_told() -> None:
    function = written(load_lab("lab0"))[0]
    outer, inner, after = (Omission(function, *lines, "") for lines in ((1, 4), (2, 3), (5, 5)))
    assert list(outermost([inner, outer, after])) == [outer, after]


@pytest.mark.parametrize("solution", ["reference", "alternative"])
@pytest.mark.parametrize("name", lab_names())
def test_each_listed_statement_is_one_statement_of_the_solution(name: str, solution: str) -> None:
    lab = load_lab(name)
    listed = idle_with_reason(lab, solution)
    found = [omission for omission in omissions_of(lab, solution) if omission.key in listed]
    assert sorted(omission.key for omission in found) == sorted(listed)
    assert list(outermost(found)) == found
    assert all(listed.values())
