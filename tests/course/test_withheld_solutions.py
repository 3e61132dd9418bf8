"""A release of a course has no solution of an open assignment, and students can still grade their work in it."""

import ast
import base64
import contextlib
import io
import json
import os
import re
import shutil
import subprocess
import sys
import zipfile
from datetime import timedelta
from functools import cache
from pathlib import Path

import pytest

from distlab.core.overlay import packed_texts, text_of
from distlab.course.assignments.loading import parse_course
from distlab.course.publish.dependencies import check_dependencies
from distlab.course.publish.edition import Edition, closing_time
from distlab.course.publish.edition_choice import chosen_edition
from distlab.course.publish.fingerprints import unpacked
from distlab.course.publish.obscure import obscured
from distlab.course.publish.release import leaks, release_tree
from distlab.course.publish.release_pages import files_below
from distlab.course.publish.skeleton import derive
from distlab.grade.loading.needs import needs_of
from distlab.grade.project.markers import blocks
from distlab.grade.project.released import FILE, released_assignments, withheld_parts
from distlab.grade.solution import lab_names, load_lab
from distlab.grader.sandbox.confine import hindrance
from tests.command_line import output_of as run
from tests.course.test_release import PROJECT, lay_out
from tests.releases import release_through
from tools import compare_release, part_needs

SOLUTIONS = PROJECT / "solutions"


def course_text(*assignments: str, year: int = 2100, late: str = "") -> str:
    """Return a course whose assignments hw1, hw2, ... have these parts, which are separated by spaces."""
    return f'name = "Test"\n{late}\n' + "".join(
        f'[[assignment]]\nid = "hw{n}"\nparts = {parts.split()}\ndue = {year}-0{n}-01T12:00:00Z\n'
        for n, parts in enumerate(assignments, start=1)
    )


def edition_of(*assignments: str, solutions: tuple[str, ...] = ()) -> Edition:
    course = parse_course(text := course_text(*assignments))
    return Edition(PROJECT, course, course.assignments[-1], solutions, text=text.encode())


# -- the content of a release -----------------------------------------------------------------------------------------


@cache
def function_shapes(source: str) -> dict[str, str]:
    """Return the syntax tree of each function that is not tiny, without variable names and docstrings."""
    shapes = {}
    with contextlib.suppress(SyntaxError, ValueError):
        for function in ast.walk(ast.parse(source)):
            if isinstance(function, ast.FunctionDef):
                body = function.body[ast.get_docstring(function) is not None :]
                nodes = [node for statement in body for node in ast.walk(statement)]
                if len(nodes) >= 30:
                    words = (type(node).__name__ + getattr(node, "attr", "") for node in nodes)
                    shapes[" ".join(words)] = function.name
    return shapes


@cache
def solution_shapes(labs: tuple[str, ...]) -> dict[str, str]:
    """Return the functions of both solutions that are neither in a skeleton nor in a given file."""
    secret, public = {}, {}
    for lab in labs:
        for file in SOLUTIONS.glob(f"{lab}/*/*.py"):
            secret |= dict.fromkeys(function_shapes(file.read_text()), f"{lab} {file.parent.name}")
        for file in SOLUTIONS.glob(f"{lab}/reference/*.py"):
            public |= function_shapes(derive(file.read_text()))
        for file in PROJECT.glob(f"grading/{lab}/given/*.py"):
            public |= function_shapes(file.read_text())
    return {shape: where for shape, where in secret.items() if shape not in public}


def solutions_in(files: dict[str, bytes], labs: tuple[str, ...]) -> set[tuple[str, str, str]]:
    """Unpack the files, and compare syntax trees. This does not share the release's own token fingerprints."""
    secret = solution_shapes(labs)
    return {
        (secret[shape], name, function)
        for path, content in files.items()
        for name, text in unpacked(path, content)
        if "def " in text and not re.search(r"packages\.zip!(?!distlab/)", name)
        for shape, function in function_shapes(text).items()
        if shape in secret
    }


LABS = ("lab0_rpc", "lab1_mapreduce")


@pytest.fixture(scope="module")
def closed() -> Edition:
    return edition_of("0", "1")


@pytest.fixture(scope="module")
def release(closed: Edition, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A release of labs 0 and 1 that withholds every part."""
    return lay_out(release_tree(PROJECT, 1, edition=closed), tmp_path_factory.mktemp("release"))


def test_both_searches_find_the_solutions_in_an_ordinary_release(closed: Edition) -> None:
    tree = {p: c for p, c in release_through(1).items() if p.endswith(".pack")}
    found = {where for where, *_ in solutions_in(tree, LABS)}
    assert found == {f"{lab} {layer}" for lab in LABS for layer in ("reference", "alternative")}
    assert {exposure.part for exposure in closed.secrets.in_files(tree)} == set(closed.withheld)


@pytest.mark.system
@pytest.mark.skipif(shutil.which("npm") is None, reason="there is no npm here")
def test_no_solution_is_in_the_release_or_in_its_site(
    closed: Edition, release: Path, tmp_path: Path
) -> None:
    files = files_below(release, release)
    graders = [path for path in files if path.startswith("grading/")]
    assert not [path for path in graders if "mutants" in path or "alternative" in path]
    assert list(leaks(PROJECT, files)) == []
    if (PROJECT / ".cache/packages/whole").exists():
        shutil.copytree(PROJECT / ".cache/packages", release / ".cache/packages")
    environment = {"DISTLAB_ROOT": str(release)}
    subprocess.run(
        [sys.executable, "-m", "tools.build_site", "build", "--site-dir", tmp_path / "site"],
        cwd=release, env=os.environ | environment | {"DISTLAB_WORKBENCH": "1"}, check=True,
    )  # fmt: skip
    shutil.rmtree(tmp_path / "site/workbench/pyodide")  # Python itself, as npm installed it
    files |= files_below(tmp_path, tmp_path / "site")
    assert FILE in zipfile.ZipFile(tmp_path / "site/workbench/lab0_rpc.zip").namelist()
    assert b"Part 0C needs your code for 0B" in files["site/labs/lab0-tracing.html"]
    assert solutions_in(files, LABS) == set()
    assert closed.secrets.in_files(files) == []


def zipped(content: bytes) -> bytes:
    with zipfile.ZipFile(buffer := io.BytesIO(), "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("inner", content)
    return buffer.getvalue()


@pytest.mark.parametrize(
    "wrap",
    [
        lambda text: zipped(zipped(packed_texts({"x.py": text}))),
        lambda text: json.dumps({"files": [{"x.py": text}]}).encode(),
        lambda text: json.dumps({"lines": text.splitlines()}).encode(),
        lambda text: b"const data = '" + base64.b64encode(zipped(text.encode())) + b"';",
        lambda text: f"load({json.dumps(text)});".encode(),
        lambda text: text.replace("<", "&lt;").replace("self", "<b>self</b>").encode(),
    ],
    ids=["pack in a zip in a wheel", "JSON", "JSON lines", "base64", "script", "HTML"],
)
def test_obscured_code_is_found_in_any_container(closed: Edition, wrap) -> None:
    text = obscured((SOLUTIONS / "lab0_rpc/reference/server.py").read_text())
    assert {found.part for found in closed.secrets.in_files({"file": wrap(text)})} == {"0B"}


def test_a_judge_with_withheld_code_is_reported_instead_of_packed(
    closed: Edition, monkeypatch: pytest.MonkeyPatch
) -> None:
    judge = "grading/lab0_rpc/calls/cluster.py"
    code = (SOLUTIONS / "lab0_rpc/reference/server.py").read_bytes()

    def with_judge(project: Path, folder: Path) -> dict[str, bytes]:
        return {p: code if p == judge else c for p, c in files_below(project, folder).items()}

    monkeypatch.setattr("distlab.course.publish.release.files_below", with_judge)
    tree = release_tree(PROJECT, 0, edition=closed)
    assert tree[judge] == code
    assert [found.part for found in closed.secrets.in_files({judge: tree[judge]})] == ["0B"]


def test_a_shared_module_keeps_only_its_published_blocks() -> None:
    edition = edition_of("1A 1B", "1C", solutions=("hw1",))
    tree = edition.readable_solutions(["lab1_mapreduce"])
    master = tree["solutions/hw1/lab1_mapreduce/master.py"].decode()
    source = (SOLUTIONS / "lab1_mapreduce/reference/master.py").read_text()
    lines = source.splitlines(keepends=True)
    bodies = [(one.part, "".join(lines[one.first : one.last - 1])) for one in blocks(source)]
    assert all(body in master for part, body in bodies if part == "B")
    assert max((body for part, body in bodies if part == "C"), key=len) not in master
    assert " SOLUTION" not in master
    assert edition.secrets.in_files(tree) == []
    assert not edition.has_second_solution("lab1_mapreduce")


def test_the_readme_of_a_course_leads_to_the_assignments(release: Path) -> None:
    readme = (release / "README.md").read_text()
    assert "map of the labs" not in readme
    assert "| `make course` | List all assignments" in readme


def test_a_part_of_no_assignment_is_withheld_if_it_reveals_an_assigned_one() -> None:
    assert set(edition_of("4A").withheld) == {"4A", "4B"}


# -- grading in a release ---------------------------------------------------------------------------------------------


def install(release: Path, lab: str, *modules: str) -> None:
    for module in modules:
        shutil.copy(SOLUTIONS / lab / "reference" / f"{module}.py", release / "labs" / lab)


def said(*arguments, **options) -> str:
    return " ".join(run(*arguments, **options).split())


@pytest.fixture
def student(release: Path, tmp_path: Path) -> Path:
    """A copy of the release that a test may change."""
    ignored = shutil.ignore_patterns(".cache", "docs", "src")
    folder = Path(shutil.copytree(release, tmp_path / "student", ignore=ignored))
    (folder / "src").symlink_to(PROJECT / "src")
    return folder


@pytest.mark.system
def test_a_part_runs_on_the_students_earlier_part(student: Path) -> None:
    install(student, "lab0_rpc", "tracing")
    grade = ("grade", "--part", "0c", "--runs", "2")
    assert "Write part 0B first" in said(student, *grade, code=1)
    install(student, "lab0_rpc", "client", "server")
    run(student, *grade)
    if not hindrance():
        run(student, *grade, "--sandbox")


@pytest.mark.system
@pytest.mark.parametrize(
    "command",
    [
        "play --part 0b --solution reference",
        "grade --part 0b --solution reference",
        "grade --part 0b --solution alternative",
        "grade --part 0b --solution mutant:no-table",
        "own --lab 0",
        "live --lab 0 --solution reference",
    ],
)
def test_a_feature_that_needs_the_reference_says_when_it_comes(release: Path, command: str) -> None:
    assert "with the solutions of assignment hw1 (due Fri 2100-01-01 12:00 UTC)" in said(
        release, *command.split(), code=2
    )


@pytest.mark.system
def test_the_verdicts_are_those_of_the_full_project(student: Path) -> None:
    results = list(compare_release.compare(student, load_lab("0"), "c", mutants=2, runs=2))
    assert [got for _, _, got in results] == [expected for _, expected, _ in results]
    passes = [all(verdict.endswith("passed") for verdict in got) for _, _, got in results]
    assert passes == [True, False, False]


@pytest.mark.system
def test_published_solutions_replace_the_students_and_fakes_replace_later_parts(
    tmp_path: Path,
) -> None:
    edition = edition_of("0A 0B", "0C 2D1 2D2", "2D3 2D4", solutions=("hw1",))
    lay_out(release_tree(PROJECT, 2, edition=edition), tmp_path)
    assert released_assignments(tmp_path) == ("hw1", "hw2", "hw3")
    assert set(withheld_parts(tmp_path)) == {"0C", "2D1", "2D2", "2D3", "2D4", "13C", "13D"}
    assert "NotImplementedError" in text_of(tmp_path / "grading/lab0_rpc/reference/tracing.py")
    assert edition.secrets.in_files(files_below(tmp_path, tmp_path / "grading")) == []
    install(tmp_path, "lab0_rpc", "tracing")
    run(tmp_path, "grade", "--part", "0c", "--runs", "1")
    assert "RPC-S3" in run(
        tmp_path, *["grade", "--promise", "RPC-S3", "--solution", "mutant:no-table"], code=1
    )
    install(tmp_path, "lab2_log", "election", "replication", "machine")
    assert "the tests use simple fakes" in said(tmp_path, "grade", "--part", "2d1", "--runs", "1")


# -- the dependencies between parts -----------------------------------------------------------------------------------


def test_every_part_has_been_measured() -> None:
    for lab in map(load_lab, lab_names()):
        stored = json.loads((PROJECT / "grading" / lab.name / "needs.json").read_text())
        assert list(stored) == [part.code for part in lab.parts], "run make regenerate"


@pytest.mark.parametrize("code", ["A", "C"])
def test_the_stored_needs_are_the_measured_ones(code: str) -> None:
    lab = load_lab("0")
    assert part_needs.measure(lab, lab.part(code), 2) == needs_of(PROJECT, lab, lab.part(code))


@pytest.mark.parametrize(
    ("assignments", "expected"),
    [
        (("0B", "0C"), []),
        (("0C",), []),
        (("0C", "0B"), [("0C", "0B", True)]),
        (("2D1 2D2", "2D3 2D4", "2D5"), [("2D1", "2D2", False), ("2D3", "2D4", False)]),
        (("3E1",), [("3E1", "3A", True)]),
        (("3A", "3E1"), []),
        (("4B",), [("4B", "4A", True)]),
    ],
)
def test_the_check_of_the_order(assignments: tuple[str, ...], expected: list) -> None:
    found = check_dependencies(parse_course(course_text(*assignments)))
    assert [(one.part, one.needed, one.is_error) for one in found] == expected


# -- the commands -----------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("late", "days"),
    [
        ("", 0),
        ("late = { max_days = 3, percent_per_day = 10 }", 3),
        ("late = { percent_per_day = 50, free_days = 2 }", 3),
        ("late = { free_days = 2 }", 2),
    ],
)
def test_solutions_wait_for_the_end_of_the_late_window(late: str, days: int) -> None:
    (assignment,) = parse_course(course_text("0A", late=late)).assignments
    assert closing_time(assignment) - assignment.due == timedelta(days=days)


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """The full project with a course whose deadlines are in the future."""
    (folder := tmp_path / "project").mkdir()
    for name in ("src", "grading", "solutions", "labs"):
        (folder / name).symlink_to(PROJECT / name)
    (folder / "course.toml").write_text(course_text("0A", "0C", "0B"))
    return folder


@pytest.mark.system
@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("release --through 0", "would hand out the solutions"),
        ("classroom50 --lab 0", "use ASSIGNMENT"),
        ("release --assignment hw1 --solutions hw1", "until Fri 2100-01-01 12:00 UTC"),
        ("classroom50 --assignment hw1 --solutions hw1", "until Fri 2100-01-01 12:00 UTC"),
        ("release --assignment hw1 --solutions hw2 --early", "would end with hw1"),
        ("release --assignment hw1 --style bare", "the course has the style guided"),
        ("release --assignment hw2", "needs part 0B, which belongs to the later assignment hw3"),
    ],
)
def test_a_refused_release_writes_nothing(project: Path, command: str, message: str) -> None:
    output = said(project, *command.split(), "--out", "out", code=2)
    assert message in output
    assert f"see: distlab {command.split()[0]} --help" in output
    assert not (project / "out").exists()


def test_a_later_release_keeps_the_published_solutions(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("distlab.course.publish.edition_choice.root", lambda: project)
    course, out = parse_course(course_text("0A", "0B")), project / "out"

    def published(course, solutions: str, early: bool) -> list[str]:
        edition = chosen_edition(course, "hw2", solutions, early, out, print)
        return [assignment.id for assignment in edition.published]

    assert published(course, "", False) == []
    assert published(course, "hw1", True) == ["hw1"]
    assert published(parse_course(course_text("0A", "0B", year=2001)), "hw2", False) == [
        "hw1",
        "hw2",
    ]
    (out / FILE).parent.mkdir(parents=True)
    (out / FILE).write_text('{"assignments": ["hw1"], "solutions": ["hw1"]}')
    assert published(course, "", False) == ["hw1"]


@pytest.mark.system
def test_a_quiz_needs_none_of_our_solutions(release: Path, tmp_path: Path) -> None:
    project = shutil.copytree(release, tmp_path / "project")
    install(project, "lab0_rpc", "framing", "echo", "client", "server")
    run(project, "quiz", "--part=0b")
    assert "Question A" in (project / ".distlab/quiz/sheets.html").read_text()
