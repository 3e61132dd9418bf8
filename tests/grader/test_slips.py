"""The grader promptly reports and locates beginners' mistakes, and never treats them as internal errors."""

import ast

import pytest

from distlab.grade.solution import lab_names, load_lab, root
from distlab.grader.planted.slips import SLIPS, Slip, slips_of, written
from distlab.grader.selfcheck.many_slips import chosen, try_slips

COUNT = 30
"""The sample size. ``make verify-graders SLIPS=0`` tests all mistakes."""


@pytest.mark.parametrize("lab", lab_names(with_drafts=True))
def test_every_mistake_yields_valid_python_and_keeps_line_numbers(lab: str) -> None:
    for slip in [
        slip for slip in slips_of(load_lab(lab)) if slip.kind in ("raises", "prints 100 MB")
    ]:
        file = root() / "solutions" / lab / "reference" / f"{slip.function.module}.py"
        source, changed = file.read_text(), slip.put_into(file.read_text())
        ast.parse(changed)
        before, after = source.splitlines(), changed.splitlines()
        last = slip.function.last
        assert before[last:] == after[len(after) - len(before) + last :]
        assert before[: slip.function.first - 1] == after[: slip.function.first - 1]


def test_a_function_with_a_solution_in_it_is_one_that_students_write() -> None:
    names = {
        function.name for function in written(load_lab("lab0")) if function.module == "framing"
    }
    assert names == {"remainders", "crc32c", "seal", "unseal"}


def test_a_mistake_replaces_the_function_body() -> None:
    (unseal,) = [f for f in written(load_lab("lab0")) if f.name == "unseal"]
    source = (root() / "solutions/lab0_rpc/reference/framing.py").read_text()
    changed = Slip("raises", unseal).put_into(source)
    function = next(n for n in ast.parse(changed).body if getattr(n, "name", "") == "unseal")
    assert isinstance(function, ast.FunctionDef)
    assert [ast.unparse(line) for line in function.body[1:]] == ["raise KeyError('slip')"]


@pytest.mark.system
def test_a_sample_of_mistakes_is_reported_correctly() -> None:
    told = list(try_slips(chosen(lab_names(), count=COUNT)))
    assert len(told) == COUNT
    assert len({one.slip.kind for one in told}) > len(SLIPS) // 2
    assert not [(str(one.slip.function), one.slip.kind, one.trouble) for one in told if one.trouble]
    assert sum(one.is_noticed for one in told) > COUNT // 2


@pytest.mark.system
@pytest.mark.parametrize(
    ("lab", "module", "name", "kind"),
    [
        ("lab0_rpc", "echo", "Echo.on_query", "returns nothing"),
        ("lab0_rpc", "client", "Client.on_add", "returns nothing"),
        ("lab0_rpc", "framing", "seal", "returns nothing"),
        (
            "lab1_mapreduce",
            "commit",
            "commit",
            "raises",
        ),  # in a job, whose failure the master survives
        ("lab1_mapreduce", "runs", "merge", "raises"),  # in a job of a unit test
    ],
)
def test_a_function_is_named_whatever_it_does(lab: str, module: str, name: str, kind: str) -> None:
    (slip,) = [
        slip
        for slip in slips_of(load_lab(lab))
        if (slip.function.module, slip.function.name, slip.kind) == (module, name, kind)
    ]
    (told,) = try_slips([slip])
    assert told.where.startswith(f"labs/{lab}/{module}.py:")
    assert told.where.endswith(slip.function.plain_name)
