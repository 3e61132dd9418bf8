"""A failure report names a function only on evidence, and says what the evidence is."""

import re
import shutil
import sys
from types import ModuleType

import pytest
from msgspec.structs import replace

from distlab import check
from distlab.cli.views.explained import explained
from distlab.cli.views.failure import FailureScreen
from distlab.core import MS
from distlab.course.pages.lab_tables import labs_of
from distlab.faults import At, Crash, Survival
from distlab.grade.scenario import Call
from distlab.grade.schedules import power_cut, scenario
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.engine.replay import replay
from distlab.grader.failures.cause import experiments, locator, measurements
from distlab.grader.failures.cause.coverage import Coverage
from distlab.grader.failures.counterexample import load, trace_file
from distlab.grader.failures.explain import Explainer, Found
from distlab.grader.reports.diagnosis import places_of
from distlab.grader.reports.exports import to_gradescope
from distlab.grader.reports.result import Basis, Break, State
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


def shown(part):
    return [(place.label, place.frame.function) for place in places_of(part.promises[0].broken)]


def test_the_story_has_the_step_that_decides_the_failure(grade):
    broken = grade(NO_SYNC).promises[0].broken
    trace, head = read(trace_file(broken.counterexample).read_bytes())
    assert "Put" in repr(trace.by_id()[broken.cause.event].what)
    story = story_of(head)
    number = [row.event for row in story.rows].index(broken.cause.event) + 1
    assert f"At step {number}," in places_of(broken, story)[0].evidence


def test_what_our_function_does_is_shown_only_on_request(grade):
    broken = grade(NO_SYNC).promises[0].broken
    assert "syncs" in places_of(broken, shows_ours=True)[0].evidence
    assert "sync" not in places_of(broken)[0].evidence


def test_a_function_with_an_added_parameter_is_named_and_not_its_caller(grade):
    source = NO_SYNC.replace("write(put)", "write(sender, put)")
    source = source.replace("self, record: Put", "self, sender: Address, put: Put")
    assert shown(grade(source.replace('"wal", record', '"wal", put'))) == [("Cause", "write")]


def test_a_cause_quotes_no_line(grade):
    (place,) = places_of(grade(KEEPS_TWICE).promises[0].broken)
    assert (place.label, place.code) == ("Cause", "")


def test_a_faulty_helper_that_the_reference_lacks_is_named_with_its_caller(grade):
    part = grade(NO_SYNC.replace("write(", "persist("))
    assert (cause_of(part).basis, names(part)) == (Basis.FUNCTIONS, ["on_put", "persist"])


def test_with_other_state_than_the_reference_only_the_file_is_certain(grade):
    part = grade(KEEPS_TWICE.replace("kept", "ids"))
    assert shown(part)[0] == ("File", "")
    assert not any(place.is_implicated for place in places_of(part.promises[0].broken))


def test_a_fact_about_the_run_is_kept_if_only_the_file_is_certain(grade):
    source = NO_SYNC.replace("kept", "ids").replace("write(", "persist(")
    file, fact, *_ = places_of(grade(source).promises[0].broken)
    assert (file.label, fact.frame.function) == ("File", "persist")
    assert "sync" in fact.evidence


@pytest.mark.parametrize("missing", ["reference", "fork"])
def test_without_experiments_only_the_handler_is_named(grade, tmp_path, monkeypatch, missing):
    if missing == "fork":
        monkeypatch.setattr(locator, "HAS_COPIES", False)
    else:
        shutil.rmtree(tmp_path / "grading/lab9_toy/reference")
    assert shown(grade(KEEPS_TWICE)) == [("Handler", "on_put")]


def test_a_handler_that_is_the_same_as_ours_is_not_named(grade, monkeypatch):
    monkeypatch.setattr(experiments, "TRIAL_EVENTS", 0)
    source = toygrader.reference().replace('"wal", Put)]', '"wal", Put)][1:]')
    assert "on_put" not in [function for _, function in shown(grade(source))]


@pytest.mark.system
@pytest.mark.parametrize(
    ("source", "label", "function"),
    [
        (NO_SYNC, "fact", "write"),
        (KEEPS_TWICE, "handler", "on_put"),
        (
            KEEPS_TWICE.replace("Keeper(", "Base(") + "class Keeper(Base): pass\n",
            "handler",
            "on_put",
        ),
    ],
    ids=["unsynced write", "decisive step", "inherited handler"],
)
def test_feedback_from_the_sandbox_names_a_place(tmp_path, source, label, function):
    report = toygrader.grade(toygrader.tree(tmp_path, source), isolation="sealed")
    place = rf"(?i){label}:(</b>)? labs/lab9_toy/keeper.py:\d+, in {function}"
    for feedback in (to_gradescope(report), labs_of(report)):
        assert re.search(place, feedback)
        assert "cause:" not in feedback.lower()


def cause_of_only_failure(*faults, ids=(7,)):
    _, part, solution = loaded()
    solution.module("keeper")
    calls = (Call(10 * MS * n, "client", "Keep", {"id": each}) for n, each in enumerate(ids))
    run = scenario(*calls, faults=faults, heal_at=200 * MS)
    part = replace(part, schedules=(), generate=None)
    return locator.Locator(part, solution).located(Break("", ""), part.promises[0], run).cause


def test_a_replacement_that_only_avoids_the_fault_is_no_cure(grade, tmp_path):
    answer = "        self.send(sender, Stored(put.id))\n"
    (tmp_path / "labs/lab9_toy/keeper.py").write_text(FORGETS.replace(answer, answer * 3))
    crash = power_cut("server", "send", "Stored", 3, unsynced=Survival.ALL)
    cause = in_copy(cause_of_only_failure, crash)
    assert [place.function for place in cause.places] == ["on_start"]


@pytest.fixture
def locate(grade, tmp_path):
    """A function that returns the cause of the failure of one run, with a put for each ID."""

    def locate(source, *faults, ids=(7,)):
        (tmp_path / "labs/lab9_toy/keeper.py").write_text(source)
        return in_copy(cause_of_only_failure, *faults, ids=ids)

    return locate


POWER_CUT = At(50 * MS), Crash("server", 10 * MS, Survival.NOTHING)


def test_a_cure_that_also_changes_the_traffic_counts_if_there_is_no_other(locate):
    answer = "        self.send(sender, Stored(put.id))\n"
    source = KEEPER.replace(answer, answer * 2).replace("self.write(put)", "pass")
    cause = locate(source, POWER_CUT)
    assert (cause.basis, cause.places[0].function) == (Basis.FUNCTION, "on_put")


def test_the_last_of_many_functions_is_found_within_the_budget(locate, tmp_path, monkeypatch):
    def with_helpers(source, body):
        calls = "".join(f"        self.note{n}()\n" for n in range(24))
        helpers = "".join(f"\n    def note{n}(self):\n        {body}\n" for n in range(24))
        return source.replace("        self.send(", f"{calls}        self.send(") + helpers

    (tmp_path / "grading/lab9_toy/reference/keeper.py").write_text(with_helpers(KEEPER, "pass"))
    monkeypatch.setattr(
        experiments, "TRIAL_EVENTS", 16 * (experiments.FORK_COST + measurements.RUN_COST)
    )
    monkeypatch.setattr(experiments, "EVENTS_IN_FILE", 0)
    monkeypatch.setattr(locator.Locator, "_ranked", by_name)
    cause = locate(with_helpers(NO_SYNC, "return"), POWER_CUT)
    assert [place.function for place in cause.places] == ["write"]


def test_a_file_that_cures_the_run_gets_more_budget(locate, monkeypatch):
    monkeypatch.setattr(experiments, "TRIAL_EVENTS", 1)
    assert [place.function for place in locate(NO_SYNC, POWER_CUT).places] == ["write"]


def by_name(self, *_):
    different = (
        f for f, text in self._tests.coverage.sources.items() if text != self._reference.source(f)
    )
    return sorted(different, key=lambda function: function.name)


def test_a_harmless_difference_in_an_earlier_call_is_not_described(locate):
    source = KEEPER.replace(
        "self.kept += [put.id]", "self.kept[:0] = [put.id] * (1 + (put.id == 3))"
    )
    assert locate(source, ids=(1, 2, 3, 4)).call.startswith("for put=Put(id=3)")


def test_a_field_that_the_failure_does_not_need_is_not_described(locate, tmp_path):
    source = KEEPER.replace("    kept: list[int]\n", "    kept: list[int]\n    seen: int\n")
    source = source.replace("super().on_start()", "self.seen = 0")
    ours = source.replace("        self.send(", "        self.seen += 1\n        self.send(")
    (tmp_path / "grading/lab9_toy/reference/keeper.py").write_text(ours)
    contrast = locate(source.replace("+= [put.id]", "+= [put.id] * 2")).contrast
    assert "self.kept" in contrast
    assert "seen" not in contrast


def test_a_failed_unit_test_has_a_cause(grade):
    part = grade(
        KEEPER.replace("Stored(put.id))", "Stored(put.id))\n" + "        self.write(put)\n" * 20)
    )
    assert not part.promises[0].broken.counterexample
    assert names(part) == ["on_put"]


PROVIDED = """
from distlab.core import Address, Node
from labs.lab9_toy.protocol import Put


class Base(Node):
    role: str
    slot: int

    def on_put(self, put: Put, sender: Address) -> None:
        if self.role == "leader":
            slot = self.slot
            [0][slot]
"""
SUPPLIES = """
from labs.lab9_toy.base import Base


class Keeper(Base):
    def on_start(self) -> None:
        self.role = "leader"
        self.slot = 5
"""


def test_a_crash_in_provided_code_names_only_the_values_that_its_statement_uses(grade, tmp_path):
    for folder in ("labs/lab9_toy", "grading/lab9_toy/given"):
        (tmp_path / folder / "base.py").write_text(PROVIDED)
    places = places_of(grade(SUPPLIES).promises[0].broken)
    assert [place.code for place in places if place.label == "Value"] == ["self.slot = 5"]


def test_minimizing_keeps_the_violation_that_was_found(grade, tmp_path):
    source = KEEPER.replace("+= [put.id]", "+= [put.id] * (2 if len(self.seen) > 1 else 0)")
    source = source.replace("    kept: list[int]\n", "    kept: list[int]\n    seen: set[int]\n")
    source = source.replace("super().on_start()", "self.seen = set()")
    source = source.replace(
        "        if self.kept", "        self.seen.add(put.id)\n        if self.kept"
    )
    (tmp_path / "labs/lab9_toy/keeper.py").write_text(source)
    assert in_copy(minimized_duplicate).size.startswith("2 operations")


def minimized_duplicate():
    """With one put, the promise is violated too, but in another way."""

    def kept_once(run):
        kept = run.probes["server"]
        return check.broken("The server holds copies." if kept else "Nothing was stored.")

    lab, part, solution = loaded()
    promise = replace(part.promises[0], judge=kept_once, unit_tests=())
    part = replace(part, promises=(promise,), schedules=(), generate=None)
    solution.name = "reference"  # so that the violation needs no second opinion
    run = scenario(*(Call(10 * MS * n, "client", "Keep", {"id": n}) for n in range(4)))
    explainer = Explainer(lab, part, solution, 1, "reference", lambda: None)
    return explainer.smaller(Found(Break("", ""), run, promise))


def test_a_crash_keeps_its_traceback(grade):
    promise = grade(KEEPER.replace('self.disk.sync("wal", "/")', "raise KeyError")).promises[0]
    assert (promise.state, promise.broken.cause) == (State.CRASHED, None)
    assert promise.broken.problem.frames[-1].function == "write"


def test_an_error_in_the_locator_loses_only_the_cause_and_is_reported(grade, monkeypatch):
    whole = grade(NO_SYNC).promises[0]
    monkeypatch.setattr(locator, "weights", lambda *arguments: 1 / 0)
    lacking = grade(NO_SYNC).promises[0]
    (error,) = lacking.broken.unexplained
    assert error.startswith("look for the cause (ZeroDivisionError")
    assert lacking == replace(whole, broken=replace(whole.broken, cause=None, unexplained=(error,)))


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
    assert "labs/lab9_toy/keeper.py:18, in write</a>" in explained(part)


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
