"""Packing a solution preserves its behavior and removes its explanations."""

import dis
from types import CodeType

import pytest

from distlab.course.publish.obscure import obscured
from distlab.grade.solution import lab_names, root

SOURCE = '''
size = 10

def answer(items):
    """Größe: the secret idea,
    on two lines."""
    text = "ä # kept"; total = size  # a secret
    def add():
        nonlocal count
        count += total
    count = shown = 0
    add()
    doubled = [2 * size for size in items]
    match doubled:
        case [first]:
            first += 1
    return text, count, first, f"{shown=}"
'''


def test_packing_removes_comments_and_local_names_but_keeps_behavior():
    hidden, found = obscured(SOURCE), {}
    assert not [word for word in ("secret", "two lines", "total", "doubled") if word in hidden]
    exec(hidden, found)
    assert found["answer"]([3]) == ("ä # kept", 10, 7, "shown=0")


def steps(code):
    """Return the line numbers of a module's instructions, and all names except local variables."""
    yield code.co_names, code.co_nlocals, code.co_varnames[: code.co_argcount]
    yield sorted(
        {one.positions.lineno or 0 for one in dis.get_instructions(code) if one.opname != "NOP"}
    )
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield from steps(inner)


@pytest.mark.parametrize("lab", lab_names(with_drafts=True))
def test_each_solution_keeps_its_lines_and_all_names_that_others_use(lab):
    for layer in ("reference", "alternative"):
        for file in (root() / "solutions" / lab / layer).glob("*.py"):
            before, after = (
                compile(text, "", "exec") for text in (file.read_text(), obscured(file.read_text()))
            )
            assert list(steps(before)) == list(steps(after)), file
