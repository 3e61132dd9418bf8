"""`distlab maelstrom` accepts correct programs, shows the operations of wrong ones, and survives broken ones."""

import json
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from distlab.maelstrom.driver import perform
from distlab.maelstrom.scenarios import scenario_of
from distlab.maelstrom.settings import Settings
from tests.cli.kept_log import until
from tests.command_line import COMMAND
from tests.live.listing import listing
from tests.stored import files_of

pytestmark = pytest.mark.system

PROGRAMS = Path(__file__).with_name("maelstrom_programs")
ECHO = ("-w", "echo", "--node-count", "1", "--bin", sys.executable, str(PROGRAMS / "echo.py"))
needs_node = pytest.mark.skipif(not shutil.which("node"), reason="Node.js is not installed")


@pytest.fixture
def run(tmp_path):
    def run(*words, command="maelstrom"):
        done = subprocess.run(
            [*COMMAND, command, *words], cwd=tmp_path, capture_output=True, text=True, check=False
        )
        assert "Traceback" not in done.stderr
        assert "does not repeat" not in done.stdout
        return done.returncode, " ".join((done.stderr + done.stdout).split())

    return run


def server(workload, mode="correct", *words):
    options = (
        "--seed",
        "1",
        "--node-count",
        "3",
        "--time-limit",
        "4",
        "--rate",
        "25",
        "--latency",
        "20",
    )
    return "-w", workload, *options, *words, "--bin", "node", str(PROGRAMS / "server.mjs"), mode


def have_ended(folder):
    pids = set(map(int, (folder / "pids").read_text().split()))
    return pids and not [row for row in listing() if row.pid in pids and row.state[0] != "Z"]


@needs_node
@pytest.mark.parametrize(
    ("workload", "mode", "recheck"),
    [
        ("echo", "correct", None),
        ("unique-ids", "correct", "unique-ids"),
        ("broadcast", "correct", "eventual-set"),
        ("g-set", "set", "eventual-set"),
        ("g-counter", "correct", "eventual-counter"),
        ("pn-counter", "correct", "eventual-counter"),
        ("lin-kv", "correct", "cas"),
        ("txn-list-append", "correct", ""),
        ("txn-rw-register", "correct", ""),
        ("kafka", "correct", ""),
    ],
)
def test_a_correct_program_is_valid_and_its_history_can_be_checked_again(
    run, tmp_path, workload, mode, recheck
):
    code, text = run(*server(workload, mode, "--nemesis", "partition"))
    assert (code, text.split()[-1]) == (0, "valid"), text
    [folder] = (tmp_path / "store" / workload).iterdir()
    assert json.loads((folder / "results.json").read_text())["ok-count"] > 20
    if recheck is not None:
        options = ("--model", recheck) if recheck else ()
        assert run(str(folder / "history.jsonl"), *options, command="check")[0] == 0


@needs_node
@pytest.mark.parametrize(
    ("workload", "mode", "expected"),
    [
        ("unique-ids", "clock", "was generated on lines"),
        ("pn-counter", "sends-once", "but the sum is"),
        ("lin-kv", "sequential", "FAIL each key is linearizable"),
        ("lin-kv", "eventual", "FAIL each key is linearizable"),
        ("txn-list-append", "overwrites", "FAIL the transactions satisfy"),
        ("kafka", "overwrites", "FAIL no record is lost"),
    ],
)
def test_a_wrong_program_is_shown_with_its_operations(run, workload, mode, expected):
    code, text = run(*server(workload, mode, "--nemesis", "partition", "--shrink", "0"))
    assert code == 1
    assert expected in text
    assert re.search(r" > ([Tp]\d+ on )?n\d: ", text)
    for name in re.findall(r"\b[Tp]\d+\b", text):
        assert f"{name} on n" in text


@needs_node
def test_a_minimized_counter_failure_marks_the_lost_addition(run):
    _, text = run(*server("g-counter", "sends-once", "--nemesis", "partition", "--shrink", "30"))
    assert "The difference equals the addition on line 1" in text
    assert re.search(r"> n\d: add \d is acknowledged", text)


@needs_node
def test_a_long_counter_failure_shows_each_nodes_additions_and_final_read(run):
    _, text = run(*server("pn-counter", "sends-once", "--nemesis", "partition", "--shrink", "0"))
    totals = dict(re.findall(r"(n\d): all its acknowledged additions sum to (-?\d+)", text))
    assert f"but the sum is {sum(map(int, totals.values()))}." in text
    assert set(re.findall(r"(n\d): final read", text)) == set(totals) == {"n0", "n1", "n2"}


@needs_node
def test_every_register_is_read_at_the_end(run, tmp_path):
    assert run(*server("lin-kv"))[0] == 0
    [file] = tmp_path.glob("store/*/*/history.jsonl")
    events = [json.loads(line) for line in file.read_text().splitlines()]
    keys = {event["value"][0] for event in events}
    assert len(keys) > 1
    assert keys == {event["value"][0] for event in events if event.get("final?")}


@needs_node
def test_a_failure_in_virtual_time_repeats_and_is_minimized(run, tmp_path):
    words = server("broadcast", "sends-once", "--nemesis", "partition")
    code, text = run(*words, "--shrink", "30")
    assert code == 1
    assert "1 operation and 1 fault" in text
    assert "lacks the acknowledged element" in text
    assert '"type":"gossip"' in text
    assert ", lost" in text
    run(*words, "--shrink", "0")
    first, second = (file.read_text() for file in tmp_path.glob("store/*/*/history.jsonl"))
    assert first == second


@needs_node
def test_the_seed_decides_the_programs_random_numbers(run, tmp_path):
    for seed in "112":
        run(*server("unique-ids", "correct", "--seed", seed))
    histories = [file.read_text().splitlines() for file in tmp_path.glob("store/*/*/history.jsonl")]
    assert len({json.loads(lines[-1])["value"] for lines in histories}) == 2


def test_a_program_in_real_time_is_valid_with_maelstroms_own_command_line(run, tmp_path):
    code, text = run(
        "test", *ECHO, "correct", "--time-limit", "0.5", "\N{EN DASH}-nemesis", "partition"
    )
    assert (code, text.split()[-1]) == (0, "valid"), text
    assert "n0 uses subprocess.Popen. The test starts again in real time" in text
    assert "my last words" in next(tmp_path.glob("store/echo/*/node-logs/n0.log")).read_text()
    until(lambda: have_ended(tmp_path))


@pytest.mark.parametrize(
    ("mode", "expected"),
    [
        ("crash", "n0 exited with code 7"),
        ("silence", "No echo succeeded"),
        ("text", "not JSON: hello"),
        ("list", "not a message with src, dest and body"),
        ("deep", "nested more than"),
        ("stranger", 'dest "n9" is not a node'),
        ("type", "its type must be echo_ok"),
        ("field", 'no field "echo"'),
        ("unnumbered", "its in_reply_to must be"),
        ("endless line", "without a newline"),
        ("endless lines", "prints without end"),
    ],
)
def test_a_broken_program_gets_a_message_with_its_stderr_and_leaves_no_process(
    run, tmp_path, mode, expected
):
    code, text = run(*ECHO, mode, "--time-limit", "60" if mode == "endless lines" else "0.01")
    assert code == 1
    assert expected in text
    assert r"my last words\x1b[2J" in text
    until(lambda: have_ended(tmp_path))


def test_ctrl_c_ends_the_programs_and_their_children(tmp_path):
    with subprocess.Popen([*COMMAND, "maelstrom", *ECHO, "correct"], cwd=tmp_path) as command:
        until(lambda: (tmp_path / "pids").exists() and (tmp_path / "pids").read_text())
        command.send_signal(signal.SIGINT)
    assert command.returncode == 130
    until(lambda: have_ended(tmp_path))


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (("--bin", "missing"), "there is no program missing"),
        (("--bin", "plain"), "chmod +x"),
        (("--bin", "windows"), "CRLF"),
        ((*ECHO, "--concurrency", "n"), "such as 10 or 2n"),
        (("--bin", "sh", "--nodes", "n1,../n2"), "such as n1,n2"),
        ((*ECHO, "--availability", "2"), "from 0 to 1"),
        ((*ECHO, "--consistency-models", "causal"), "read-committed"),
        ((*ECHO, "--rate", "nan"), "not a number"),
        ((*ECHO, "--rate", "100000"), "Lower --rate"),
        ((*ECHO, "--store", "plain/below"), "Name another directory"),
    ],
)
def test_a_wrong_command_line_says_what_to_do(run, tmp_path, words, expected):
    (tmp_path / "plain").write_text("#!/bin/sh\n")
    (tmp_path / "windows").write_bytes(b"#!/bin/sh\r\n")
    (tmp_path / "windows").chmod(0o755)
    code, text = run(*words)
    assert code == 2
    assert expected in text


@needs_node
def test_the_summary_counts_the_operations_that_busy_clients_skip(run):
    assert "were skipped" not in run(*server("lin-kv", "correct", "--latency", "0"))[1]
    assert "more were skipped" in run(*server("lin-kv", "correct", "--latency", "300"))[1]


@needs_node
@pytest.mark.parametrize(
    ("workload", "mode", "expected"),
    [
        ("kafka", "overwrites", "FAIL no record is lost"),
        ("kafka", "refuses commit_offsets", "No commit_offsets succeeded"),
        ("kafka", "refuses list_committed_offsets", "No assign succeeded"),
        ("broadcast", "n1 refuses read", "The final read failed on n1."),
    ],
)
def test_races_and_refusals_are_found_without_latency(run, workload, mode, expected):
    code, text = run(*server(workload, mode, "--latency", "0", "--shrink", "0"))
    assert code == 1
    assert expected in text
    assert ("There is a traceback" in text) == ("refuses" in mode)


def test_the_options_and_files_of_maelstroms_tutorial(run, tmp_path):
    (tmp_path / "start").write_text(f'exec "{sys.executable}" "{PROGRAMS}/echo.py" correct')
    (tmp_path / "start").chmod(0o755)
    words = "-w echo --bin start --nodes n7 --test-count 2 --seed 4 --time-limit 0.1"
    assert run(*words.split())[0] == 0
    latest = tmp_path / "store/latest"
    assert json.loads((latest / "results.json").read_text())["seed"] == 5
    assert "n7 -> c1" in (latest / "messages.txt").read_text()
    assert all(":ok" in (latest / f"history.{form}").read_text() for form in ("txt", "edn"))


@pytest.mark.parametrize(("mode", "is_kept"), [("correct", True), ("silence", False)])
def test_a_stalled_tester_does_not_blame_the_program(tmp_path, monkeypatch, mode, is_kept):
    monkeypatch.chdir(tmp_path)
    clock, stalls = time.monotonic_ns, []
    monkeypatch.setattr(time, "monotonic_ns", lambda: clock() + len(stalls) * 10**10)
    settings = Settings(command=(*ECHO[-2:], mode), workload="echo", nodes=1, time_limit=500_000)
    result = perform(
        settings,
        scenario_of(settings),
        on_progress=lambda now: (stalls and is_kept) or stalls.append(now),
    )
    assert result.stall
    assert {(one.is_kept, one.is_broken) for one in result.verdicts.values()} == {(is_kept, False)}


@needs_node
@pytest.mark.parametrize(
    ("commit", "version"),
    [
        ("abee0590", "--seed-version 1"),
        ("18049dd1", ""),
        ("c48411b7", ""),
        ("000ae998", ""),
        ("1356c527", ""),
    ],
)
def test_a_stored_run_replays_exactly(run, tmp_path, commit, version):
    words = f"{version} --time-limit 2 --rate 10 --latency 0"
    assert run(*server("lin-kv", "correct", *words.split()))[0] == 0
    stored = files_of(commit, "maelstrom/")["history.jsonl"]
    assert (tmp_path / "store/latest/history.jsonl").read_bytes() == stored


def test_without_operations_the_nodes_run_for_the_whole_time_limit():
    command = sys.executable, "-u", str(PROGRAMS / "library.py")
    settings = Settings(command=command, workload="echo", nodes=1, rate=0, is_virtual=True)
    assert perform(settings, scenario_of(settings)).duration >= settings.time_limit


def test_an_unknown_option_shows_how_to_pass_it_to_the_program(run):
    code, said = run(*ECHO, "--fast")
    assert code == 2
    assert "--bin PROGRAM -- --fast" in said
