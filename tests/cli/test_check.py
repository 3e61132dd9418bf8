"""``distlab check``: verdicts, exit codes, diagrams and invalid input files."""

import json
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

from distlab.check import Entry, History
from distlab.check.linear import REGISTER, Read, Write, examine
from distlab.check.linear.drawing import Timeline, timeline
from distlab.check.linear.recorded import NAMES
from distlab.cli.program import FAILED, PASSED, SETUP, USAGE, run
from distlab.cli.state_folder import shown as shown_path
from distlab.cli.terminal.screen import Screen, joined
from distlab.core import Ok

KEPT = """\
{:type :invoke, :process 0, :f :write, :value 1, :time 1000000}
{:type :ok, :process 0, :f :write, :value 1, :time 3000000}
{:type :invoke, :process 1, :f :read, :value nil, :time 4000000}
{:type :ok, :process 1, :f :read, :value 1, :time 5000000}
"""
STALE = (
    KEPT
    + """\
{:type :invoke, :process 1, :f :write, :value 2, :time 6000000}
{:type :ok, :process 1, :f :write, :value 2, :time 7000000}
{:type :invoke, :process 2, :f :write, :value 3, :time 7500000}
{:type :invoke, :process 0, :f :read, :value nil, :time 8000000}
{:type :ok, :process 0, :f :read, :value 1, :time 9000000}
"""
)
REPEATED = "".join(
    f"{{:type :invoke, :process {i}, :f :write, :value {i % 3}}}\n" for i in range(30)
) + "".join(f"{{:type :ok, :process {i}, :f :write, :value {i % 3}}}\n" for i in range(30))
SKEWED = """\
{:process 0, :type :invoke, :f :txn, :value [[:append x 1] [:r y nil]]}
{:process 1, :type :invoke, :f :txn, :value [[:append y 1] [:r x nil]]}
{:process 0, :type :ok, :f :txn, :value [[:append x 1] [:r y []]]}
{:process 1, :type :ok, :f :txn, :value [[:append y 1] [:r x []]]}
{:process 2, :type :invoke, :f :txn, :value [[:r x nil] [:r y nil]]}
{:process 2, :type :ok, :f :txn, :value [[:r x [1]] [:r y [1]]]}
"""


@pytest.fixture
def history(tmp_path: Path) -> Path:
    return tmp_path / "history.edn"


@pytest.fixture(autouse=True)
def width(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")


def test_a_linearizable_history_passes(history: Path, capsys: pytest.CaptureFixture[str]) -> None:
    history.write_text(KEPT)
    assert run(["check", str(history)]) == PASSED
    shown = capsys.readouterr().out
    assert "2 operations, 2 clients" in shown
    assert "a register, guessed from the names of its operations" in shown
    assert "linearizable: 1 object, each with an order" in shown


def test_a_stale_read_is_drawn_and_named(history: Path, capsys: pytest.CaptureFixture[str]) -> None:
    history.write_text(STALE)
    assert run(["check", str(history)]) == FAILED
    shown = [line.rstrip() for line in capsys.readouterr().out.splitlines()]
    assert shown[3:] == [
        "NOT linearizable",
        "Stale read: client p0 read 1. That result is out of date, because client p1's",
        "write of 2 had completed before the read started. The old value came from client",
        "p0's write of 1.",
        "",
        "  p0  ├═ 1 write = 1 ═┤                                 ├═ 5 read: 1 ═┤",
        "  p1                   ├─ 2 read: 1 ─┤├═ 3 write = 2 ═┤",
        "  p2                                                   ├─ 4 write = 3 ─…",
        "",
        " !  1  p0  write = 1                                                   1 to 3 ms",
        "    2  p1  read: 1                                                     4 to 5 ms",
        " !  3  p1  write = 2                                                   6 to 7 ms",
        "    4  p2  write = 3                                           open since 7.5 ms",
        " !  5  p0  read: 1                                                     8 to 9 ms",
        "",
        "  An order goes as far as: 1, 2, 3. Without: 5.",
    ]


def test_unknown_is_distinguishable_from_a_pass(
    history: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    history.write_text(
        REPEATED + "{:type :invoke, :process 0, :f :read, :value nil}\n"
        "{:type :ok, :process 0, :f :read, :value 7}\n"
    )
    assert run(["check", str(history), "--budget", "500"]) == FAILED
    shown = capsys.readouterr().out
    assert "unknown\nThe search could neither find nor rule out" in shown.replace("  ", "")
    assert "NOT" not in shown


TWO = [
    {"process": 0, "type": "invoke", "f": "read"},
    {"process": 0, "type": "ok", "f": "read", "value": 5},
]


@pytest.mark.parametrize(
    "content",
    [
        KEPT.replace("\n", "\r\n").encode("utf-8-sig"),
        KEPT.encode("utf-16"),
        f"[{KEPT}]".encode(),
        json.dumps(TWO).replace("5", "null").encode(),
        json.dumps(TWO, indent=1).replace("5", "null").encode(),
    ],
)
def test_common_file_encodings_are_accepted(content: bytes, history: Path) -> None:
    history.write_bytes(content)
    assert run(["check", str(history)]) == PASSED


def test_an_error_in_a_json_array_names_its_line(
    history: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    history.write_text(json.dumps([*TWO, {"type": "maybe"}], indent=1))
    assert run(["check", str(history)]) == SETUP
    assert "line 13: an event's type is" in capsys.readouterr().err


def test_an_object_need_not_begin_empty(history: Path, capsys: pytest.CaptureFixture[str]) -> None:
    history.write_text(json.dumps(TWO))
    assert run(["check", str(history)]) == FAILED
    assert run(["check", str(history), "--initial", "5"]) == PASSED
    assert run(["check", str(history), "--initial", "5 6"]) == USAGE
    assert "one value" in capsys.readouterr().err


def test_transactions_without_clients_and_times_are_judged(history: Path) -> None:
    history.write_text("{:type :ok, :value [[:append x 1]]}\n{:type :ok, :value [[:r x [1]]]}\n")
    assert run(["check", str(history)]) == PASSED
    history.write_text("{:type :fail, :value [[:append x 1]]}\n{:type :ok, :value [[:r x [1]]]}\n")
    assert run(["check", str(history)]) == FAILED


QUEUE = """\
{:process 0, :type :invoke, :f :enqueue, :value 1}
{:process 0, :type :ok, :f :enqueue, :value 1}
{:process 0, :type :invoke, :f :enqueue, :value 2}
{:process 0, :type :ok, :f :enqueue, :value 2}
{:process 0, :type :invoke, :f :drain, :value nil}
{:process 0, :type :ok, :f :drain, :value [1 2]}
"""


def test_a_drain_returns_all_remaining_elements(
    history: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    history.write_text(QUEUE)
    assert run(["check", str(history)]) == PASSED
    history.write_text(QUEUE.replace("[1 2]", "[2]"))
    assert run(["check", str(history)]) == FAILED
    assert "enqueue 1" in capsys.readouterr().out


LOG = """\
{:process 0, :type :invoke, :f :send, :value [[:send 0 7] [:send 1 7]]}
{:process 0, :type :ok, :f :send, :value [[:send 0 [0 7]] [:send 1 [0 7]]]}
{:process 0, :type :invoke, :f :txn, :value [[:send 0 8] [:poll]]}
{:process 0, :type :ok, :f :txn, :value [[:send 0 [1 8]] [:poll {0 [[0 7]], 1 [[0 7]]}]]}
{:process 1, :type :invoke, :f :poll, :value [[:poll]]}
{:process 1, :type :ok, :f :poll, :value [[:poll {0 [[0 7] [1 8]]}]]}
"""


def test_sends_and_polls_are_judged_as_a_log(
    history: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    history.write_text(LOG)
    assert run(["check", str(history), "--model", "log"]) == PASSED
    assert "3 acknowledged records, 3 read" in capsys.readouterr().out
    history.write_text(LOG.replace("[[0 7] [1 8]]", "[[1 8]]").replace("{0 [[0 7]], ", "{"))
    assert run(["check", str(history)]) == FAILED
    assert "lost write: consumers that read past an acknowledged write" in capsys.readouterr().out
    history.write_text(LOG.replace("[:send 0 [0 7]]", "[:send 0 [0 9]]"))
    assert run(["check", str(history)]) == SETUP


def test_an_empty_file_is_unknown(history: Path, capsys: pytest.CaptureFixture[str]) -> None:
    history.write_text("\n; nothing\n")
    assert run(["check", str(history)]) == FAILED
    assert "unknown: there is no operation to judge" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("content", "why"),
    [
        (
            KEPT.replace(":invoke, :process 1", ":ok, :process 1"),
            "line 3: process 1 completes read",
        ),
        (KEPT[:-20], "line 4: { is not closed before the end"),
        (b"\xff{:type", "is not a text file: byte 0 is not UTF-8"),
        (SKEWED.replace("[1]]", "7]", 1), "T3 read 7 from the list 'x'"),
        (SKEWED.replace(":append y 1", ":append y nil"), "line 2: a step is [:r key value]"),
        (SKEWED.replace("[[:append x 1] [:r y nil]]", "7"), "the value of a txn is a list"),
        (SKEWED + KEPT, "write among transactions"),
        (b"\x1f\x8b\x08\x00", "is not a text file: byte 1"),
        ("[" * 1000, "nested more than 64 deep"),
    ],
)
def test_a_file_that_is_not_a_history_is_rejected(
    history: Path, content: str | bytes, why: str, capsys: pytest.CaptureFixture[str]
) -> None:
    history.write_bytes(content.encode() if isinstance(content, str) else content)
    assert run(["check", str(history)]) == SETUP
    assert why in capsys.readouterr().err


@pytest.mark.parametrize(
    ("options", "content", "why"),
    [
        (["--model", "list"], KEPT, "a list has no operation write: it knows append, read"),
        ([], KEPT.replace(":write", ":frob"), "no model knows all of these operations: frob, read"),
        (["--model", "register"], SKEWED, "--model is for operations on objects"),
        (["--level", "perfect"], SKEWED, "'perfect' is not one of"),
        (["--budget", "0"], KEPT, "0 is not in the range"),
    ],
)
def test_invalid_options_are_rejected(
    history: Path,
    options: list[str],
    content: str,
    why: str,
    capsys: pytest.CaptureFixture[str],
) -> None:
    history.write_text(content)
    assert run(["check", str(history), *options]) == USAGE
    assert why in capsys.readouterr().err


def test_a_missing_file_is_a_usage_error(tmp_path: Path) -> None:
    assert run(["check", str(tmp_path / "gone")]) == USAGE


@pytest.mark.parametrize("content", [KEPT, STALE])
def test_the_svg_diagram_matches_the_text(history: Path, tmp_path: Path, content: str) -> None:
    history.write_text(content)
    target = tmp_path / "picture.svg"
    run(["check", str(history), "--svg", str(target)])
    root = ElementTree.fromstring(target.read_text())
    words = " ".join(root.itertext())
    bad = [rect for rect in root.iter() if rect.get("class") == "bad"]
    assert len(bad) == (3 if content == STALE else 0)
    assert ("NOT linearizable" in words) is (content == STALE)
    assert "p0: write = 1 (1 ms to 3 ms)" in words


def long_stale() -> Timeline:
    """A stale read among many operations of many clients."""
    entries = [
        Entry(
            i,
            f"client-{i % 30}",
            Write(f"value number {i}", "x"),
            10 * i,
            2 * i,
            Ok(),
            10 * i + 200,
            2 * i + 41,
        )
        for i in range(400)
    ]
    entries.append(Entry(400, "reader", Read("x"), 9000, 9001, Ok("value number 3"), 9100, 9002))
    examination = examine(History(entries), REGISTER)
    drawn = timeline(examination, REGISTER)
    assert drawn is not None
    return drawn


@pytest.mark.parametrize("width", [60, 80, 120])
def test_a_picture_of_a_long_history_fits_the_screen(width: int) -> None:
    lines = long_stale().as_text(width).split("\n")
    assert max(map(len, lines)) <= width
    assert any("operations not shown" in line for line in lines)
    assert sum(line.startswith(" !") for line in lines) == 3


def test_where_the_terminal_knows_only_ascii_the_bars_are_ascii(
    capsys: pytest.CaptureFixture[str],
) -> None:
    Screen(ascii_only=True, width=80).lines(joined(*line) for line in long_stale().lines(80))
    assert capsys.readouterr().out.isascii()


def test_transactions_are_checked_at_the_given_isolation_level(
    history: Path, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    history.write_text(SKEWED)
    picture = tmp_path / "skew.svg"
    assert run(["check", str(history), "--svg", str(picture)]) == FAILED
    shown = [line.rstrip() for line in capsys.readouterr().out.splitlines()]
    assert shown[3:] == [
        "NOT strict serializable",
        "G2-item: not serializable",
        "  T1 (0)  append 1 to x, read y []",
        "   │ rw  T1 read [] from 'y' and missed T2's append of 1",
        "   ▼",
        "  T2 (1)  append 1 to y, read x []",
        "   │ rw  T2 read [] from 'x' and missed T1's append of 1",
        "   ▼ T1",
        "",
        shown_path(picture),
        "",
        "Strongest level that the history may satisfy: strong snapshot isolation.",
    ]
    assert ElementTree.parse(picture).getroot().tag.endswith("svg")
    assert run(["check", str(history), "--level", "snapshot-isolation"]) == PASSED
    assert "snapshot isolation" in capsys.readouterr().out


def test_transactions_that_read_nothing_are_unknown(
    history: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    append = "{{:type :{}, :process 0, :f :txn, :value [[:append 0 7]]}}\n"
    history.write_text(append.format("invoke") + append.format("ok"))
    assert run(["check", str(history)]) == FAILED
    assert "unknown: no transaction that was committed read anything" in capsys.readouterr().out


@pytest.mark.system
def test_a_last_record_that_nobody_read_is_lost_if_the_log_was_drained(tmp_path: Path) -> None:
    (tmp_path / "log.edn").write_text("""
        {:process 0 :type :invoke :f :send :value [[:send 0 1] [:send 0 2]]}
        {:process 0 :type :ok :f :send :value [[:send 0 [0 1]] [:send 0 [1 2]]]}
        {:process 1 :type :invoke :f :poll :value [[:poll]]}
        {:process 1 :type :ok :f :poll :value [[:poll {0 [[0 1]]}]]}
    """)
    command = [sys.executable, "-m", "distlab", "check", tmp_path / "log.edn"]
    assert b"kept" in subprocess.check_output(command)
    drained = subprocess.run([*command, "--drained"], capture_output=True)
    assert (drained.returncode, b"unobserved" in drained.stdout) == (1, True)


@pytest.mark.parametrize("ending", ["fail", "info"])
@pytest.mark.parametrize(
    ("model", "operation"),
    [
        *((model, ":f :read") for model, names in NAMES.items() if "read" in names),
        *((model, ":f :read") for model in ("bank", "eventual-set", "eventual-counter")),
        *((model, ":f :enqueue, :value 1") for model in ("queue", "unordered-queue")),
        ("stack", ":f :pop"),
        ("set", ":f :add, :value 1"),
        ("lock", ":f :acquire"),
        ("log", ":f :send, :value [[:send 0 7]]"),
        ("", ":f :txn, :value [[:append 0 7]]"),
    ],
)
def test_a_history_without_a_successful_operation_is_unknown(
    history: Path, capsys: pytest.CaptureFixture[str], model: str, operation: str, ending: str
) -> None:
    events = (f"{{:type :{kind}, :process 0, {operation}}}\n" for kind in ("invoke", ending))
    history.write_text("".join(events))
    assert run(["check", str(history), *(["--model", model] if model else [])]) == FAILED
    assert "unknown: no operation succeeded" in capsys.readouterr().out
