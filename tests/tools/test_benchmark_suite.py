"""``make bench`` compares systems fairly, detects a busy machine, and survives benchmarks that fail."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from benchmarks.suite import load, main, results
from benchmarks.suite.recorder import Recorder

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the benchmarks need Linux")


@pytest.fixture
def recorder(tmp_path):
    recorder = Recorder(tmp_path)
    recorder.table("rate", "Writes", "writes/s")
    return recorder


@pytest.fixture
def suite(tmp_path, monkeypatch):
    """Redirect the suite's output to a temporary directory, and return the results file of a smoke run."""
    monkeypatch.setattr(main, "LOGS", tmp_path)
    return tmp_path / "smoke.json"


def test_systems_take_turns_and_each_round_starts_with_another(recorder):
    order = []

    def system(name):
        return lambda: order.append(name) or {"rate": len(order)}

    recorder.compare("row", ("rate",), {"a": system("a"), "b": system("b")})
    assert "".join(order) == "abbaab"
    assert recorder.measurements.tables["rate"].rows == {"row": {"a": [1, 4, 5], "b": [2, 3, 6]}}


@pytest.mark.system
def test_a_missing_or_failing_peer_is_recorded_and_the_others_go_on(recorder):
    samples = iter([{"rate": 5}])
    systems = {
        "distlab": lambda: {"rate": 1},
        "missing": recorder.program("peer", "/no/such/program"),
        "failing": lambda: next(samples, None) or sys.exit("no leader"),
    }
    recorder.compare("row", ("rate",), systems)
    assert recorder.measurements.tables["rate"].rows["row"] == {
        "distlab": [1, 1, 1],
        "missing": "peer is not installed",
        "failing": "failed: no leader",
    }
    assert recorder.measurements.failures == ["row: failing failed: no leader"]


def test_the_load_counts_other_processes_and_their_children_but_no_kernel_threads(tmp_path):
    second = os.sysconf("SC_CLK_TCK")
    for pid, flags in ((os.getpid() + 1, 0), (os.getpid() + 2, 0x00200000), (os.getpid(), 0)):
        (tmp_path / str(pid)).mkdir()
        times = " ".join(str(n * second) for n in (1, 2, 4, 8))
        (tmp_path / f"{pid}/stat").write_text(
            f"{pid} (a) b) S 1 1 1 0 0 {flags} 9 9 9 9 {times} 20"
        )
    (tmp_path / "stat").write_text(f"cpu 1 1 1 1 1 1 1 {3 * second} 0 0\n")
    assert load.read_counters(tmp_path)[1:] == (15, 3)


@pytest.mark.parametrize(
    ("others", "steal", "busy"), [(9, 19, False), (11, 0, True), (0, 21, True)]
)
def test_other_processes_or_steal_time_make_the_machine_busy(others, steal, busy):
    before, after = load.Reading(5, 50, 7), load.Reading(105, 50 + others, 7 + steal)
    assert load.load_between(before, after, cores=2).busy is busy


def test_a_benchmark_is_stopped_with_its_daemons_at_the_time_limit(suite, tmp_path, monkeypatch):
    pid = tmp_path / "pid"
    script = f"(setsid sleep 600 & echo $! > {pid}); sleep 600"
    monkeypatch.setattr(main, "command_for", lambda *_: ["sh", "-c", script])
    result = main.run("log", "commit", None, smoke=True, limit=2)
    assert result.measurements.failures == ["not done after 2 s"]
    assert not Path("/proc", pid.read_text().strip()).exists()


@pytest.mark.system
def test_a_failed_benchmark_does_not_stop_the_next_and_a_rerun_keeps_the_others(suite, monkeypatch):
    real = main.command_for
    monkeypatch.setattr(
        main,
        "command_for",
        lambda name, *rest: real(name, *rest) if name == "checkers" else ["false"],
    )
    assert main.main(["--smoke", "log", "checkers"]) == 1
    first = results.read(suite)
    assert first["log"].measurements.failures
    assert not first["checkers"].measurements.failures
    assert first["checkers"].measurements.tables["operations"].rows["register"]["1,000"][0] > 0
    assert "crc32c" in first["checkers"].measurements.versions
    main.main(["--smoke", "--lab", "2"])
    second = results.read(suite)
    assert second.keys() == {"checkers", "log", "kafka", "quorum"}
    assert second["checkers"] == first["checkers"]


def test_every_lab_has_a_benchmark():
    assert all(main.parse([f"--lab={lab}"]).names for lab in range(15))


@pytest.mark.system
def test_an_unknown_benchmark_is_refused():
    command = [str(Path(sys.executable).with_name("distlab")), "bench", "--smoke", "--only=lgo"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert done.returncode == 2
    assert "there is no benchmark 'lgo'" in done.stderr
