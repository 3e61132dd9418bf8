"""A failure report names the function that caused the failure, and says how certain that is."""

import shutil
import sys
from types import ModuleType

import pytest
from msgspec.structs import replace

from distlab.cli.views.cause import cause_heading
from distlab.cli.views.explained import explained
from distlab.cli.views.failure import FailureScreen
from distlab.core import MS
from distlab.course.pages.lab_tables import labs_of
from distlab.faults import Survival
from distlab.grade.scenario import Call
from distlab.grade.schedules import power_cut, scenario
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.engine.replay import replay
from distlab.grader.failures.cause import locator, ranking
from distlab.grader.failures.cause.coverage import Block, Coverage, Function
from distlab.grader.failures.cause.ranking import Sample, suspicious_line
from distlab.grader.failures.counterexample import load, trace_file
from distlab.grader.reports.exports import to_gradescope
from distlab.grader.reports.result import Basis, State
from distlab.grader.sandbox.copies import in_copy
from distlab.trace.files import read
from distlab.trace.story import story_of
from tests.grade import toygrader

KEEPER = """\
from distlab.core import Address, Node
from labs.lab9_toy.protocol import Put, Stored


class Keeper(Node):
    kept: list[int]

    def on_start(self) -> None:
        super().on_start()
        self.kept = [each.id for each in self.disk.recover("wal", Put)]

    def on_put(self, put: Put, sender: Address) -> None:
        if self.kept.count(put.id) == 0:
            self.kept += [put.id]
            self.write(put)
        self.send(sender, Stored(put.id))

    def write(self, record: Put) -> None:
        self.disk.append("wal", record)
        self.disk.sync("wal", "/")

    def probe(self) -> list[int]:
        return list(self.kept)
"""
NO_SYNC = KEEPER.replace('        self.disk.sync("wal", "/")\n', "")
FORGETS = KEEPER.replace('"wal", Put)]', '"wal", Put)][1:]')
KEEPS_TWICE = KEEPER.replace(
    "        self.send(", "        else:\n            self.kept += [put.id]\n        self.send("
)


def loaded():
    for name in [name for name in sys.modules if name.partition(".")[0] in ("grading", "labs")]:
        del sys.modules[name]
    lab = load_lab("9")
    return lab, lab.parts[0], load_solution(lab, lab.parts[0])


def graded():
    return Grading(*loaded()).grade()


def replayed(name):
    return replay(*loaded(), load(name))


@pytest.fixture
def grade(tmp_path, monkeypatch):
    """A function that grades a version of the toy lab's server in a copy of this process."""
    toygrader.tree(tmp_path)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "dont_write_bytecode", True)

    def grade(source):
        (tmp_path / "labs/lab9_toy/keeper.py").write_text(source)
        return in_copy(graded)

    return grade


def cause_of(part):
    return part.promises[0].broken.cause


def names(part):
    return [place.function for place in cause_of(part).places]


@pytest.mark.parametrize(
    ("source", "function"),
    [
        (NO_SYNC, "write"),
        (KEEPS_TWICE, "on_put"),
        (FORGETS, "on_start"),
    ],
    ids=["omission", "wrong branch", "method with super"],
)
def test_the_function_whose_replacement_cures_the_run_is_named(grade, source, function):
    part = grade(source)
    assert (cause_of(part).basis, names(part)) == (Basis.FUNCTION, [function])
    (place,) = cause_of(part).places
    assert place.file == "labs/lab9_toy/keeper.py"
    assert place.code == source.splitlines()[place.line - 1].strip()


def test_the_story_has_the_first_step_that_differs_from_the_cured_run(grade):
    broken = grade(NO_SYNC).promises[0].broken
    trace, head = read(trace_file(broken.counterexample).read_bytes())
    assert "Put" in repr(trace.by_id()[broken.cause.event].what)
    story = story_of(head)
    number = [row.event for row in story.rows].index(broken.cause.event) + 1
    assert f"step {number}" in cause_heading(broken, story)


def test_a_faulty_helper_that_the_reference_lacks_is_named_with_its_caller(grade):
    part = grade(NO_SYNC.replace("write(", "persist("))
    assert (cause_of(part).basis, names(part)) == (Basis.FUNCTIONS, ["on_put", "persist"])


def test_with_other_state_than_the_reference_only_the_file_is_certain(grade):
    part = grade(KEEPS_TWICE.replace("kept", "ids"))
    assert (cause_of(part).basis, names(part)[0]) == (Basis.FILE, "on_put")


@pytest.mark.parametrize("missing", ["reference", "fork"])
def test_coverage_alone_finds_the_line(grade, tmp_path, monkeypatch, missing):
    if missing == "fork":
        monkeypatch.setattr(locator, "HAS_COPIES", False)
    else:
        shutil.rmtree(tmp_path / "grading/lab9_toy/reference")
    cause = cause_of(grade(KEEPS_TWICE))
    assert cause.basis is Basis.COVERAGE
    assert KEEPS_TWICE.splitlines()[cause.places[0].line - 2].strip() == "else:"


def test_without_a_reference_a_restart_points_to_on_start(grade, tmp_path):
    shutil.rmtree(tmp_path / "grading/lab9_toy/reference")
    notes = {place.function: note for place, note in cause_of(grade(FORGETS)).noted()}
    assert "server restarted" in notes["on_start"]


@pytest.mark.parametrize(("weights", "count"), [((5, 3, 2), 3), ((90, 6, 4), 2), ((1,) * 12, 2)])
def test_a_third_suspect_needs_evidence(weights, count):
    weight = {Function("labs.a", f"f{n}", "a.py", n): each for n, each in enumerate(weights)}
    assert ranking.shortlist(weight, (), (), ()) == list(weight)[:count]


@pytest.mark.system
@pytest.mark.parametrize(
    ("source", "function"),
    [
        (NO_SYNC, "write"),
        (KEEPS_TWICE, "on_put"),
        (FORGETS, "on_start"),
        (FORGETS.replace("Keeper(", "Base(") + "class Keeper(Base): pass\n", "on_start"),
    ],
    ids=["unsynced write", "decisive step", "recovery", "inherited recovery"],
)
def test_feedback_from_the_sandbox_names_a_suspect(tmp_path, source, function):
    report = toygrader.grade(toygrader.tree(tmp_path, source), isolation="sealed")
    assert names(report.labs[0].parts[0])[0] == function
    line = source[: source.index(f"def {function}")].count("\n") + 1
    for feedback in (to_gradescope(report), labs_of(report)):
        assert f"possible cause: labs/lab9_toy/keeper.py:{line}, in {function}" in feedback


def cause_of_only_failure(*faults):
    _, part, solution = loaded()
    solution.module("keeper")
    run = scenario(Call(0, "client", "Keep", {"id": 7}), faults=faults, heal_at=200 * MS)
    part = replace(part, schedules=(), generate=None)
    return locator.Locator(part, solution).cause(part.promises[0], run)


def test_a_replacement_that_only_avoids_the_fault_is_no_cure(grade, tmp_path):
    answer = "        self.send(sender, Stored(put.id))\n"
    (tmp_path / "labs/lab9_toy/keeper.py").write_text(FORGETS.replace(answer, answer * 3))
    crash = power_cut("server", "send", "Stored", 3, unsynced=Survival.ALL)
    cause = in_copy(cause_of_only_failure, crash)
    assert [place.function for place in cause.places] == ["on_start"]


def overlooked_beside(name):
    _, part, solution = loaded()
    solution.module("keeper")
    finder = locator.Locator(part, solution)
    functions = list(finder._coverage.sources)
    chosen = [function for function in functions if function.short_name == name]
    return [function.short_name for function in finder._overlooked(chosen, functions)]


@pytest.mark.parametrize(
    ("in_helper", "suspect", "overlooked"),
    [
        ("self.kept.append(0)", "on_put", ["write"]),
        ("self.kept.append(0)", "probe", []),
        ("pass", "probe", ["on_put"]),
    ],
    ids=["helper of a suspect", "change left to a helper", "omitted change"],
)
def test_changes_of_state_add_suspects(grade, tmp_path, in_helper, suspect, overlooked):
    source = KEEPER.replace("self.kept += [put.id]", "pass")
    source = source.replace('self.disk.sync("wal", "/")', in_helper)
    (tmp_path / "labs/lab9_toy/keeper.py").write_text(source)
    assert in_copy(overlooked_beside, suspect) == overlooked


def test_a_failed_unit_test_has_a_cause(grade):
    part = grade(
        KEEPER.replace("Stored(put.id))", "Stored(put.id))\n" + "        self.write(put)\n" * 20)
    )
    assert not part.promises[0].broken.counterexample
    assert names(part) == ["on_put"]


def test_a_crash_keeps_its_traceback(grade):
    promise = grade(KEEPER.replace('self.disk.sync("wal", "/")', "raise KeyError")).promises[0]
    assert (promise.state, promise.broken.cause) == (State.CRASHED, None)
    assert promise.broken.problem.frames[-1].function == "write"


def test_an_error_in_the_locator_loses_only_the_cause_and_is_reported(grade, monkeypatch):
    whole = grade(NO_SYNC).promises[0]
    monkeypatch.setattr(locator, "weights", lambda *arguments: 1 / 0)
    partial = grade(NO_SYNC).promises[0]
    (error,) = partial.broken.unexplained
    assert error.startswith("look for the cause (ZeroDivisionError")
    assert partial == replace(whole, broken=replace(whole.broken, cause=None, unexplained=(error,)))


def test_a_replay_names_the_same_cause(grade):
    broken = grade(NO_SYNC).promises[0].broken
    assert in_copy(replayed, broken.counterexample).broken.cause == broken.cause


@pytest.mark.system
def test_the_terminal_and_the_page_show_the_cause(tmp_path):
    report = toygrader.grade(toygrader.tree(tmp_path, NO_SYNC))
    lab = report.labs[0]
    part = lab.parts[0]
    lines = FailureScreen(report, lab, part, part.promises[0]).render(100)
    assert "labs/lab9_toy/keeper.py:18, in write" in "\n".join(line.plain for line in lines)
    assert "labs/lab9_toy/keeper.py:18</a> in write" in explained(part)


def test_measuring_coverage_leaves_the_functions_as_they_were(tmp_path):
    source = "def sign(x):\n    if x < 0:\n        return -1\n    return 1\n"
    module = ModuleType("signs")
    module.__file__ = str(tmp_path / "signs.py")
    (tmp_path / "signs.py").write_text(source)
    exec(source, vars(module))
    code = module.sign.__code__
    with Coverage([module]).measured() as hits:
        assert module.sign(5) == 1
    assert [block.line for block in hits] == [2, 4]
    assert module.sign.__code__ is code


@pytest.mark.parametrize(("passing", "line"), [(0, 12), (3, 10)])
def test_a_line_that_passing_tests_execute_too_is_not_blamed(passing, line):
    function = Function("labs.admission", "Frontend.attempt_ended", "admission.py", 10)
    entry, retry = Block(function, 11, 1), Block(function, 12, 1)
    failure = Sample({entry: 0, retry: 1}, frozenset({"TL-S6"}))
    others = [Sample({entry: 0}, frozenset()), *[Sample(failure.hits, frozenset())] * passing]
    assert suspicious_line(function, failure, [failure, *others]) == line
