"""Reports, saved traces and the debugger call a file by the program's own path."""

import pytest

from distlab.cli import protocol_replay
from distlab.cli.play.protocol_session import ProtocolSession
from distlab.cli.play.session import Request, Subject
from distlab.core import MS, SECOND
from distlab.faults import At, Crash, Doing, FailSync, Plan, Survival
from distlab.grader.failures.counterexample import known, load, trace_file
from distlab.hosted.decoding.paths import ProgramPaths
from distlab.sim import Simulation
from distlab.testing import ProtocolFailure, Scenario, check_protocol
from distlab.trace import EVERYTHING, Kind
from distlab.trace.durability import nameless
from distlab.trace.phrases import phrase
from tests.hosted.running import cluster_of

TOOLS = """
import os, time
def put(path, mode="w", sync=False):
    with open(path, mode) as file:
        file.write("data")
        file.flush()
        if sync: os.fsync(file.fileno())
def sync(): os.fsync(os.open(".", os.O_RDONLY))
"""
POWER_FAILURE = At(100 * MS), Crash("a", 10 * MS, Survival.NOTHING)


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    (tmp_path / "real").write_text("old")


def shown(folder, code, *faults, again="pass"):
    """Run ``code`` at the first start, and ``again`` after a restart."""
    script = f"{TOOLS}if time.monotonic() < 1000.1: {code}\nelse: {again}\ntime.sleep(9)"
    cluster = cluster_of(folder, a=script)
    simulation = Simulation(cluster, Plan.of(*faults), record=EVERYTHING)
    simulation.locate = lambda: ()
    simulation.run(SECOND)
    return ProgramPaths(cluster, simulation.trace, simulation.losses)


@pytest.mark.parametrize(
    ("code", "last"),
    [
        ("os.makedirs('d/e')", "creates the directory 'd/e'"),
        ("os.makedirs('d/e'); os.rename('d', 'f'); put('f/e/x')", "appends 4 bytes to 'f/e/x'"),
        ("os.mkdir('d'); os.rename('d', 'f')", "renames a directory to 'f'"),
        ("put('é@1%')", "appends 4 bytes to 'é@1%'"),
        ("put('../x')", "appends 4 bytes to '../x'"),
        ("put('/tmp/x@old')", "appends 4 bytes to '/tmp/x@old'"),
        ("put(os.path.dirname(__file__) + '/x')", "appends 4 bytes to '{}/x'"),
        ("put('x'); put('x', 'r+'); os.rename('x', 'y'); put('y', 'r+')", "writes 'y'"),
        ("put('x'); put('x', 'r+'); put('y'); os.replace('y', 'x')", "renames a file to 'x'"),
        ("os.remove('real')", "deletes 'real'"),
        ("os.mkdir('d'); put('d/x', sync=True)", "starts to sync 'd/x', './' and 'd/'"),
    ],
)
def test_an_operation_has_the_programs_path(tmp_path, code, last):
    events = shown(tmp_path, code).trace.of(Kind.WRITE, Kind.SYNC)
    assert phrase(max(events)) == last.format(tmp_path)


@pytest.mark.parametrize(
    ("code", "verbs"),
    [("put('real', 'a')", ["append"]), ("put('real', 'r+')", ["change"])],
)
def test_the_simulators_own_operations_are_left_out(tmp_path, code, verbs):
    events = shown(tmp_path, code).trace.of(Kind.WRITE, Kind.SYNC, Kind.SYNCED)
    assert [event.what[:2] for event in events] == [(verb, "real") for verb in verbs]


@pytest.mark.parametrize(
    ("code", "loss"),
    [
        ("os.mkdir('d')", "the directory 'd' (its entry was not synced)"),
        ("os.mkdir('d'); sync(); put('d/x')", "the file 'd/x' (its directory entry"),
        (
            "os.mkdir('d'); put('d/x', sync=True); put('d/x', 'a')",
            "the last 4 of the 8 bytes of 'd/x'",
        ),
        ("put('x', sync=True); put('x', 'r+')", "unsynced changes to 'x'"),
        ("put('x'); put('x', 'r+', sync=True); put('x', 'r+')", "unsynced changes to 'x'"),
        ("put('x'); put('x', 'r+')", "the file 'x' (its directory entry"),
        ("put('x'); put('x', 'r+', sync=True); os.remove('x')", "the removal of 'x'"),
        ("put('real', 'a')", "unsynced changes to 'real'"),
        ("os.remove('real')", "the removal of 'real'"),
    ],
)
def test_a_crash_loses_each_path_once(tmp_path, code, loss):
    [[found]] = shown(tmp_path, code, POWER_FAILURE).losses.values()
    assert found.startswith(loss)


def test_a_directory_has_its_old_name_after_a_rename_is_lost(tmp_path):
    code = "os.mkdir('d'); sync(); os.rename('d', 'e')"
    paths = shown(tmp_path, code, POWER_FAILURE, again="put('d/x')")
    assert max(paths.trace.of(Kind.WRITE)).path == "d/x"


def test_a_file_of_a_renamed_directory_is_not_taken_for_a_new_one(tmp_path):
    code = "os.mkdir('d'); put('d/x'); os.rename('d', 'e'); sync(); put('e/x', 'a', sync=True)"
    assert not nameless(shown(tmp_path, f"{code}; put('y', sync=True)").trace.events)


def test_a_failed_sync_has_the_programs_path(tmp_path):
    fault = Doing("a", "sync"), FailSync("a")
    paths = shown(tmp_path, "os.mkdir('d'); put('d/x', sync=True)", fault)
    assert next(paths.trace.of(Kind.STOP)).what.startswith("sync of d/x, ./, d/ failed")


def test_no_stored_name_reaches_a_report_its_trace_or_the_debugger(tmp_path, monkeypatch):
    tests = []
    monkeypatch.setattr(protocol_replay, "answer_if_asked", lambda test, *more: tests.append(test))
    script = f"{TOOLS}os.mkdir('d'); sync(); put('d/x'); put('d/x', 'r+', sync=True)"
    crash = Doing("a", "sync", "d@1/x"), Crash("a", 10 * MS, Survival.NOTHING)
    scenario = Scenario([], Plan.of(crash))
    with pytest.raises(ProtocolFailure, match="d/x") as failure:
        check_protocol(
            cluster_of(tmp_path, a=script), check=lambda run: True, scenarios=scenario, runs=0
        )
    saved = load(known()[0])
    session = ProtocolSession(tests[0], saved.test, Subject(""))
    views = [
        session.answer(Request(session.subject, scenario.to_json().decode(), time))
        for time in (3 * MS, 4 * MS)
    ]
    displayed = [[view[key] for key in ("nodes", "events", "faults")] for view in views]
    for text in (str(failure.value), trace_file(saved.id).read_text(), str(displayed)):
        assert "d/x" in text
        assert "@" not in text
