"""An update merges its changes into files that the student has edited, or shows the difference."""

import ast
import codecs
import io
import subprocess
from contextlib import suppress
from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from distlab.cli.terminal.screen import Screen
from distlab.cli.views.delivery import say_delivery
from distlab.core.overlay import packed_texts
from distlab.course.publish.merge import MOST_LINES, Conflict, merged
from distlab.course.publish.skeleton import Style, derive, skeleton_of
from distlab.course.updates.delivery import deliver
from distlab.grade.solution import root

PATH = "labs/lab0_rpc/sums.py"
SKELETON = b'''LIMIT = 10


def add(a, b):
    """Return the sum."""
    raise NotImplementedError(
        "0A: add the numbers"
    )


def negate(a):
    """Return the negative."""
    raise NotImplementedError("0A: negate the number")
'''
WORK = SKELETON.replace(
    b'raise NotImplementedError(\n        "0A: add the numbers"\n    )', b"return a + b"
)


def improved(content):
    return (
        content.replace(b"Return the sum.", b"Return the sum of a and b.")
        .replace(b"LIMIT = 10", b"LIMIT = 20")
        .replace(b"add the numbers", b"add both numbers")
        .replace(b"negate the number", b"change the sign")
    )


def release(skeleton):
    pack = packed_texts({"sums.guided": skeleton.decode()})
    return {PATH: skeleton, "grading/lab0_rpc/reference.pack": pack}


def install(tree, folder):
    output = io.StringIO()
    say_delivery(Screen(output), deliver(tree, folder))
    return " ".join(output.getvalue().split())


@pytest.mark.parametrize(
    "saved",
    [lambda text: text, lambda text: codecs.BOM_UTF8 + text.replace(b"\n", b"\r\n")],
    ids=["unix", "windows"],
)
def test_successive_updates_are_merged_and_every_version_is_backed_up(tmp_path, saved):
    install(release(SKELETON), tmp_path)
    (tmp_path / PATH).write_bytes(saved(WORK))
    assert f"merged {PATH}" in install(release(improved(SKELETON)), tmp_path)
    assert (tmp_path / PATH).read_bytes() == saved(improved(WORK))
    added = b"\n\ndef zero():\n    return 0\n"
    install(release(improved(SKELETON) + added), tmp_path)
    assert (tmp_path / PATH).read_bytes() == saved(improved(WORK) + added)
    backups = sorted(tmp_path.glob(f".distlab/update/{PATH}.*.yours"))
    assert [file.read_bytes() for file in backups] == [saved(WORK), saved(improved(WORK))]


def test_a_conflict_leaves_the_file_unchanged_and_shows_the_change(tmp_path):
    install(release(SKELETON), tmp_path)
    work = WORK.replace(b"LIMIT = 10", b"LIMIT = 11")
    (tmp_path / PATH).write_bytes(work)
    output = install(release(improved(SKELETON)), tmp_path)
    assert (tmp_path / PATH).read_bytes() == work
    assert "could not be merged, because it changes lines that you have changed too" in output
    assert "-LIMIT = 10 +LIMIT = 20" in output
    assert "a + b" not in output
    assert "+LIMIT = 20" in (tmp_path / f".distlab/update/{PATH}.1.diff").read_text()


@pytest.mark.system
@pytest.mark.parametrize("has_git", [True, False])
def test_other_files_are_merged_if_git_has_their_original(tmp_path, has_git):
    install({"README.md": b"one\ntwo\nthree\n"}, tmp_path)
    if has_git:
        git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.org"]
        for command in (["init"], ["add", "."], ["commit", "-m", "Release"]):
            subprocess.run([*git, *command], cwd=tmp_path, check=True, capture_output=True)
    (tmp_path / "README.md").write_text("ONE\ntwo\nthree\n")
    output = install({"README.md": b"one\ntwo\n3\x1b[2J\n"}, tmp_path)
    last = "3\x1b[2J" if has_git else "three"
    assert (tmp_path / "README.md").read_text() == f"ONE\ntwo\n{last}\n"
    assert ("-ONE +one" in output) != has_git
    assert "\x1b" not in output


@pytest.mark.parametrize(
    "work",
    [
        WORK + b"# caf\xe9\n",
        WORK.decode().encode("utf-16"),
        WORK + b"def unfinished(\n",
        WORK + b"\n" * MOST_LINES,
    ],
    ids=["latin-1", "utf-16", "syntax error", "too long"],
)
def test_a_file_that_a_merge_could_damage_is_not_merged(work):
    with pytest.raises(Conflict):
        merged(PATH, SKELETON, work, improved(SKELETON))


def test_a_new_docstring_reaches_every_solved_module():
    def documented(source):
        return source.replace('    """Return ', '    """Compute and return ')

    def code(source):
        return ast.dump(ast.parse(source.replace("Compute and return ", "Return ")))

    for file in sorted(root().glob("solutions/lab[016]*/reference/*.py")):
        skeleton, work = skeleton_of(file, Style.GUIDED), file.read_text()
        new = derive(documented(work))
        result = merged(file.name, skeleton.encode(), work.encode(), new.encode())
        assert code(result.decode()) == code(work), file
        assert result.count(b"Compute and return") == new.count("Compute and return"), file


LINES = st.lists(st.sampled_from(["a\n", "b\n", "c\n", "\n"]), min_size=1, max_size=8)


@settings(derandomize=True, max_examples=200)
@given(LINES, LINES, LINES, st.integers(0, 8))
def test_a_merge_never_loses_a_line_that_the_student_wrote(base, work, new, at):
    base, new = ("".join(lines).encode() for lines in (base, new))
    work = "".join([*work[:at], "mine\n", *work[at:]]).encode()
    with suppress(Conflict):
        assert merged("notes.txt", base, work, new).count(b"mine") == 1
    assert merged("notes.txt", base, work, base) == work
    assert merged("notes.txt", base, base, new) == new


def test_a_new_function_below_the_students_function_is_merged():
    added = b'\n\ndef size(a):\n    """Return the size."""\n    raise NotImplementedError("0A: count")\n'
    work = WORK.replace(b'raise NotImplementedError("0A: negate the number")', b"return -a")
    assert merged(PATH, SKELETON, work, SKELETON + added) == work + added


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        (b"def add(a, b)", b"def plus(a, b)", "your function add"),
        (b"def add(a, b)", b"def add(a, c)", "your function add"),
        (b"LIMIT = 10", b"LIMIT = 10\n\n\ndef helper():\n    return 1", "your function helper"),
    ],
)
def test_an_update_that_would_change_a_students_function_is_refused(old, new, reason):
    with pytest.raises(Conflict, match=reason):
        merged(
            PATH, SKELETON, WORK + b"\n\ndef helper():\n    return 2\n", SKELETON.replace(old, new)
        )


def functions(source):
    """Return the nodes of a module's functions and methods, by class and name."""
    module = ast.parse(source)
    scopes = [module, *(node for node in module.body if isinstance(node, ast.ClassDef))]
    return {
        (getattr(scope, "name", ""), node.name): node
        for scope in scopes
        for node in scope.body
        if isinstance(node, ast.FunctionDef)
    }


def rearranged(source, chance):
    """Insert, remove or move one function."""
    lines, nodes = source.splitlines(keepends=True), list(functions(source).values())
    node = chance.choice(nodes)
    other = chance.choice([each for each in nodes if each.col_offset == node.col_offset])
    span = range(min(each.lineno for each in (node, *node.decorator_list)) - 1, node.end_lineno)
    kind, text = chance.choice(["insert", "remove", "move"]), "".join(lines[at] for at in span)
    if kind == "insert":
        indent = " " * node.col_offset
        text = (
            f'{indent}def new{len(lines)}(x):\n{indent}    raise NotImplementedError("0A: new")\n'
        )
    else:
        lines[span.start : span.stop] = [""] * len(span)
    if kind != "remove":
        lines[other.end_lineno - 1] += "\n" * (1 if node.col_offset else 2) + text
    return "".join(lines)


def test_no_rearrangement_of_a_skeleton_changes_a_students_function():
    chance, merges = Random(1), 0
    files = sorted(root().glob("solutions/lab[0147]_*/reference/*.py"))
    for file in chance.choices(
        [file for file in files if "BEGIN SOLUTION" in file.read_text()], k=150
    ):
        new = skeleton = skeleton_of(file, chance.choice(list(Style)))
        work = file.read_text()
        for _ in range(chance.randint(1, 3)):
            with suppress(SyntaxError, IndexError):  # a class or the module has no function left
                new = rearranged(new, chance)
        with suppress(Conflict):
            result = merged(file.name, skeleton.encode(), work.encode(), new.encode())
            merges += 1
            before, mine, after = (
                {name: ast.dump(node) for name, node in functions(text).items()}
                for text in (skeleton, work, result)
            )
            written = {name: code for name, code in mine.items() if code != before.get(name)}
            assert {name: after.get(name) for name in written} == written, file
    assert merges > 30
