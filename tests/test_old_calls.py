"""Calls as commit c111e9d9 accepted them, of functions that have since gained or lost a parameter."""

import zipfile
from pathlib import Path
from pkgutil import resolve_name
from types import SimpleNamespace

import msgspec
import pytest

from distlab.core import MS, SECOND, Finished
from distlab.faults import At, Crash, Draw, Fault, Plan
from tests.sim.puppets import WORK, Work, numbers, play, seen, stage, tell

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated")
CLASS = Path(__file__).parent / "course/class_of_second_release"


def old(name):
    return resolve_name(f"distlab.{name}")


def test_a_network_and_its_sessions_need_only_the_simulation():
    sim = stage((MS, "a", tell(7)), (MS, "a", lambda me: me.connect("b")))
    sim.network = old("sim.network.Network")(sim)
    sim.sessions = old("sim.sessions.Sessions")(sim=sim)
    sim.run(SECOND)
    assert numbers(sim) == [7]
    assert seen(sim, "a") == ["+b"]


def test_a_running_job_needs_only_its_process(monkeypatch):
    def steps(io):
        yield
        return 7

    monkeypatch.setitem(WORK, "seven", steps)
    sim = play(until=MS)
    process, job = sim.up["a"], Work("seven")
    process.jobs[job] = old("sim.jobs.Running")(process, job)
    sim.run(SECOND)
    assert seen(sim, "a") == [("seven", Finished(7))]
    assert not process.jobs


def test_the_simulators_injector_has_the_planned_draws():
    sim = stage(faults=[Fault(At(0), Draw("a", (1,)))])
    assert list(sim.injector.draws["a"]) == [1]


def test_the_live_injector_asks_the_supervisors_probes_for_roles():
    asked = []
    supervisor = SimpleNamespace(
        cluster=stage().cluster,
        probes=SimpleNamespace(knows_roles=True, ask_holders=asked.append),
        at=lambda time, action: action(),
    )
    old("live.injector.Injector")(supervisor, Plan.of((At(1), Crash("@leader")))).begin()
    assert len(asked) == 1


@pytest.mark.parametrize("by_name", [False, True])
def test_the_writers_of_grades_print_on_a_given_screen(tmp_path, by_name):
    said = []
    screen = SimpleNamespace(say=lambda text, style="": said.append(text))

    def printed(function, *arguments):
        said.clear()
        result = function(*arguments, screen=screen) if by_name else function(*arguments, screen)
        assert result is None
        return said[0]

    course = old("grade.classroom.course")
    ada = msgspec.json.decode((CLASS / "students/ada/record.json").read_bytes(), type=course.Record)
    records = [msgspec.structs.replace(ada, sources=("ada_17_assignsubmission_file",))]
    plan = course.Plan(None, ("lab0_rpc",), "A")
    calculate = old("cli.class_grades.write_calculation")
    assert "0 students with extra points" in printed(calculate, records, plan, None, tmp_path)

    (tmp_path / "list.csv").write_text("name,grade\nada,\n")
    class_list = old("cli.class_import.ClassList")(tmp_path / "list.csv", "grade", plan)
    assert "1 grade to import" in printed(class_list.write_grades, records, tmp_path)
    assert "ada,15" in (tmp_path / "grades/list.csv").read_text()

    (tmp_path / "students").symlink_to(CLASS / "students")
    assert "1 page" in printed(old("cli.class_import.write_feedback"), records, tmp_path)
    with zipfile.ZipFile(tmp_path / "feedback.zip") as archive:
        [page] = map(archive.read, archive.namelist())
    assert page == (CLASS / "students/ada/index.html").read_bytes()


def test_a_delivery_with_a_screen_prints_and_returns_two_counts(tmp_path, capsys):
    deliver, screen = old("cli.update.deliver"), old("cli.screen.Screen")()
    assert deliver({"notes.txt": b"ours"}, tmp_path, screen) == (1, 0)
    (tmp_path / "notes.txt").write_text("edited")
    assert deliver({"notes.txt": b"ours"}, tmp_path, screen=screen) == (0, 1)
    assert "notes.txt" in capsys.readouterr().out
