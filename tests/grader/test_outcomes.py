"""Each way in which a submission can fail has its own outcome and points to the cause."""

import codecs
from collections.abc import Callable
from pathlib import Path

import pytest

from distlab.grader.reports.result import PromiseResult, State
from tests.grade.toygrader import HANDLER, grade, promise, reference, tree, with_line

pytestmark = pytest.mark.system


SHORT_LIMIT = (
    "from distlab.grade.limits.cpu_limit import processor_time\nprocessor_time.share = 0.2"
)
"""Ends a hang sooner. The test of a plain endless loop keeps the full limit."""


def outcome(folder: Path, keeper: str) -> PromiseResult:
    return promise(grade(tree(folder, keeper)))


def test_a_correct_solution_passes_and_its_points_count(tmp_path: Path) -> None:
    report = grade(tree(tmp_path, reference()))
    assert promise(report).state is State.PASSED
    assert (report.earned, report.points) == (10, 10)


def test_a_skeleton_is_not_started_and_says_what_to_do(tmp_path: Path) -> None:
    result = outcome(
        tmp_path, with_line('raise NotImplementedError("lab 9 part A: keep each put once")')
    )
    assert result.state is State.NOT_STARTED
    assert result.broken is not None
    assert "keep each put once" in result.broken.reason


def test_an_exception_in_a_handler_is_a_crash_that_names_the_line(tmp_path: Path) -> None:
    result = outcome(tmp_path, with_line('{}["w1"]'))
    assert result.state is State.CRASHED
    assert result.broken is not None
    assert result.broken.problem is not None
    assert result.broken.problem.text == "KeyError: 'w1'"
    assert result.broken.problem.frames[-1].code == '{}["w1"]'
    assert "Put(id=7)" in result.broken.problem.handling


def test_a_probe_without_a_return_is_the_students_fault(tmp_path: Path) -> None:
    result = outcome(tmp_path, reference().replace("return self.kept", "self.kept"))
    assert result.state is State.CRASHED
    assert result.broken is not None
    assert "probe() of server returned None" in result.broken.reason


def test_only_the_students_own_frames_are_shown(tmp_path: Path) -> None:
    result = outcome(tmp_path, with_line("self.disk.read('nowhere/../x')"))
    assert result.broken is not None
    assert result.broken.problem is not None
    assert {frame.file for frame in result.broken.problem.frames} == {"labs/lab9_toy/keeper.py"}


def test_an_endless_loop_is_stuck_and_its_line_is_shown(tmp_path: Path) -> None:
    result = outcome(tmp_path, with_line("while True: pass"))
    assert result.state is State.STUCK
    assert result.broken is not None
    assert result.broken.problem is not None
    assert result.broken.problem.frames[-1].code == "while True: pass"


def test_a_loop_that_swallows_every_exception_is_stuck_all_the_same(tmp_path: Path) -> None:
    loop = "while True:\n            try: pass\n            except BaseException: pass"
    result = outcome(tmp_path, with_line(loop, top=SHORT_LIMIT))
    assert result.state is State.STUCK


def test_a_call_that_python_cannot_interrupt_is_stuck_and_its_line_is_shown(tmp_path: Path) -> None:
    result = outcome(tmp_path, with_line("sum(iter(int, 1))", top=SHORT_LIMIT))
    assert result.state is State.STUCK
    assert result.broken is not None
    assert result.broken.problem is not None
    assert result.broken.problem.frames[-1].code == "sum(iter(int, 1))"


def test_a_verdict_survives_errors_during_minimization(tmp_path: Path) -> None:
    ends = "LIVES.append(1)\n        if len(LIVES) > 12: import os; os._exit(1)"
    start = "    def on_start(self) -> None:\n"
    source = with_line("pass", top="LIVES = []").replace(start, f"{start}        {ends}\n")
    root = tree(tmp_path, source.replace(HANDLER, "        if True:\n"))
    result = promise(grade(root))
    assert result.state is State.FAILED
    assert result.broken is not None
    assert (root / f".distlab/runs/{result.broken.counterexample}.json").exists()


def test_a_message_loop_is_stuck_and_its_send_line_is_shown(
    tmp_path: Path,
) -> None:
    again = "self.send(self.address, put); self.send(self.address, put); return"
    result = outcome(tmp_path, with_line(again))
    assert result.state is State.STUCK
    assert result.broken is not None
    assert result.broken.problem is not None
    assert result.broken.problem.frames[-1].code == again


def test_a_crash_at_startup_is_labeled_as_such(tmp_path: Path) -> None:
    start = "    def on_start(self) -> None:\n"
    result = outcome(tmp_path, reference().replace(start, f'{start}        {{}}["w1"]\n'))
    assert result.broken is not None
    assert result.broken.problem is not None
    assert result.broken.problem.handling == "its start"


def test_timers_that_never_let_time_pass_are_stuck(tmp_path: Path) -> None:
    top = "class Again(Timer, frozen=True):\n    pass\n"
    source = with_line("self.set_timer(Again(), 0)", top=top).replace(
        "Address, Node", "Address, Node, Timer"
    )
    source += "\n    def on_again(self) -> None:\n        self.set_timer(Again(), 0)\n"
    result = outcome(tmp_path, source)
    assert result.state is State.STUCK
    assert result.broken is not None
    assert "Livelock" in result.broken.reason


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("self.send(sender, 'nonsense')", "send takes a Message"),
        ("self.send(sender, Stored(id=object()))", "cannot be sent"),
        ("self.send(sender, Stored(id='seven'))", "whose fields do not fit"),
        ("self.send('nobody', Stored(1))", "there is no node 'nobody'"),
        ("self.send(sender, Put(put.id))", "no handler for Put"),
        ("self.hidden = 1", "does not declare"),
        ("self.finish(99, None)", "no open operation"),
        ("self.set_timer(put, 5)", "has no handler for it"),
        ("exit(0)", "SystemExit"),
    ],
)
def test_invalid_behavior_is_a_crash_with_a_message(tmp_path: Path, line: str, said: str) -> None:
    result = outcome(tmp_path, with_line(line))
    assert result.state is State.CRASHED
    assert result.broken is not None
    assert said in result.broken.reason


def test_a_message_over_the_limit_is_refused(tmp_path: Path) -> None:
    top = "class Big(Message, frozen=True):\n    body: bytes\n"
    source = with_line("self.send(sender, Big(bytes(17 << 20)))", top=top)
    result = outcome(tmp_path, source.replace("Address, Node", "Address, Message, Node"))
    assert result.state is State.CRASHED
    assert result.broken is not None
    assert "a message has at most" in result.broken.reason


@pytest.mark.parametrize(
    "line",
    [
        "self.kept and time.time_ns() % 2 and self.send(sender, Stored(99))",
        "self.send(sender, Stored(random.randrange(1 << 40)))",
        "self.send(sender, Stored(id(put) % 100003))",
    ],
)
def test_the_system_clock_and_randomness_are_nondeterministic(tmp_path: Path, line: str) -> None:
    source = with_line(line).replace('"""\n\nfrom', '"""\n\nimport random\nimport time\n\nfrom', 1)
    source = source.replace(
        "self.kept and time.time_ns() % 2 and", "self.send(sender, Stored(time.time_ns()));"
    )
    assert outcome(tmp_path, source).state is State.NOT_DETERMINISTIC


def test_dependence_on_the_hash_seed_is_found(tmp_path: Path) -> None:
    result = outcome(tmp_path, with_line("self.send(sender, Stored(hash('a') % 1000))"))
    assert result.state is State.NOT_DETERMINISTIC
    assert result.broken is not None
    assert "PYTHONHASHSEED" in result.broken.reason


def test_the_hash_seed_is_not_blamed_for_other_differences(tmp_path: Path) -> None:
    result = outcome(tmp_path, with_line("import os; self.send(sender, Stored(os.getppid()))"))
    assert result.state is State.NOT_DETERMINISTIC
    assert "from one process to the next" in result.broken.reason


def test_a_file_that_cannot_be_parsed_names_its_line(tmp_path: Path) -> None:
    result = outcome(
        tmp_path, reference().replace("def on_start(self) -> None:", "def on_start(self -> None:")
    )
    assert result.state is State.CRASHED
    assert result.broken is not None
    assert result.broken.problem is not None
    assert result.broken.problem.frames[0].line > 0


@pytest.mark.parametrize(
    ("encoded", "said"),
    [
        (lambda source: b"\0", "cannot contain null bytes; save the file as UTF-8"),
        (lambda source: source.encode("utf-16"), "this is UTF-16: save the file as UTF-8"),
        (lambda source: source.encode("latin-1"), "xe9"),
        (lambda source: b"# coding: klingon\n" + source.encode(), "unknown encoding: klingon"),
    ],
)
def test_a_binary_file_is_a_crash_with_pythons_message(
    tmp_path: Path, encoded: Callable[[str], bytes], said: str
) -> None:
    root = tree(tmp_path)
    source = reference().replace('"""', '"""caf\u00e9 ', 1)
    (root / "labs/lab9_toy/keeper.py").write_bytes(encoded(source))
    for isolation in ("plain", "sealed"):
        result = promise(grade(root, isolation=isolation))
        assert result.state is State.CRASHED
        assert result.broken is not None
        assert said in result.broken.reason
        assert result.broken.problem is not None
        assert result.broken.problem.frames[-1].file == "labs/lab9_toy/keeper.py"


@pytest.mark.parametrize(
    "encoded",
    [
        lambda source: codecs.BOM_UTF8 + source.encode(),
        lambda source: source.replace("\n", "\r\n").encode(),
        lambda source: b"# coding: latin-1\n" + source.encode("latin-1"),
    ],
    ids=["byte-order mark", "CRLF", "Latin-1"],
)
def test_a_file_that_python_can_read_is_graded(
    tmp_path: Path, encoded: Callable[[str], bytes]
) -> None:
    root = tree(tmp_path)
    source = reference().replace('"""', '"""caf\u00e9 ', 1)
    (root / "labs/lab9_toy/keeper.py").write_bytes(encoded(source))
    assert promise(grade(root)).state is State.PASSED


@pytest.mark.parametrize("place", ["", "labs", "labs/lab9_toy"])
def test_files_that_are_called_like_pythons_own_modules_do_no_harm(
    tmp_path: Path, place: str
) -> None:
    root = tree(tmp_path, reference())
    for name in ("random", "queue", "types", "json", "signal"):
        (root / place / f"{name}.py").write_text("raise SystemExit('not the one that was meant')")
    assert promise(grade(root)).state is State.PASSED


def test_lone_surrogates_in_exception_text_are_escaped(tmp_path: Path) -> None:
    result = outcome(
        tmp_path, with_line("raise ValueError(b'caf\\xe9'.decode('ascii', 'surrogateescape'))")
    )
    assert result.broken is not None
    assert result.broken.reason == "ValueError: caf\\udce9"


def test_uninitialized_state_is_reported_for_on_start(tmp_path: Path) -> None:
    source = reference().replace(
        "def on_start(self) -> None:", "def on_start(self) -> None:\n        return", 1
    )
    result = outcome(tmp_path, source)
    assert result.broken is not None
    assert "Keeper.on_start did not initialize self.kept" in result.broken.reason


def test_a_misspelt_handler_is_reported_at_import(tmp_path: Path) -> None:
    result = outcome(tmp_path, reference().replace("def on_put", "def on_putt"))
    assert result.state is State.CRASHED
    assert result.broken is not None
    assert "must be on_put" in result.broken.reason


@pytest.mark.parametrize("line", ["import os; os._exit(0)", "import os; os.kill(os.getpid(), 9)"])
def test_a_program_that_ends_the_grading_process_earns_nothing(tmp_path: Path, line: str) -> None:
    result = outcome(tmp_path, with_line(line))
    assert result.state is State.STUCK
    assert result.earned == 0


def test_threads_do_not_keep_the_grader_waiting(tmp_path: Path) -> None:
    line = (
        "import threading; threading.Thread(target=lambda: __import__('time').sleep(1e6)).start()"
    )
    assert outcome(tmp_path, with_line(line)).state in (State.PASSED, State.NOT_DETERMINISTIC)


def test_prints_do_not_disturb(tmp_path: Path) -> None:
    assert (
        outcome(tmp_path, with_line("print('hello', put)", top="print('imported')")).state
        is State.PASSED
    )


def test_excessive_printing_is_reported_with_its_line(tmp_path: Path) -> None:
    result = outcome(tmp_path, with_line("print('x' * 100_000_000)"))
    assert result.state is State.STUCK
    assert result.broken is not None
    assert "printed more than 64 MB" in result.broken.reason
    assert result.broken.problem is not None
    assert result.broken.problem.frames[-1].code == "print('x' * 100_000_000)"


def test_the_short_limit_of_a_repeated_run_does_not_turn_printing_into_a_hang(tmp_path):
    no_time = "from distlab.grader.failures import explain\nexplain.RETRY_LIMIT = 0.01"
    line = "sum(range(20_000_000)); print('x' * 100_000_000)"
    result = outcome(tmp_path, with_line(line, top=no_time))
    assert "printed more than 64 MB" in result.broken.reason
    assert not result.broken.unexplained


def test_the_short_limit_of_a_repeated_run_does_not_turn_a_livelock_into_a_hang(tmp_path):
    top = (
        "from distlab.core import Timer\n"
        "from distlab.grader.failures import explain\n"
        "explain.BUSY_LIMIT = 0.01\n"
        "class Again(Timer, frozen=True):\n"
        "    count: int\n"
    )
    slow_at_first = """
    def on_again(self, timer: Again) -> None:
        sum(range(20_000_000 if timer.count == 0 else 0))
        self.set_timer(Again(timer.count + 1), 0)
"""
    result = outcome(tmp_path, with_line("self.set_timer(Again(0), 0)", top=top) + slow_at_first)
    assert result.broken.reason.startswith("Livelock")


def test_reading_the_keyboard_does_not_hang(tmp_path: Path) -> None:
    result = outcome(tmp_path, with_line("input('name? ')"))
    assert result.state is State.CRASHED
    assert result.broken is not None
    assert "EOFError" in result.broken.reason


def test_a_violation_is_minimized_and_saved(tmp_path: Path) -> None:
    root = tree(
        tmp_path,
        reference()
        .replace('self.disk.sync("wal", "/")', "pass")
        .replace(HANDLER, "        if True:\n"),
    )
    result = promise(grade(root))
    assert result.state is State.FAILED
    assert result.broken is not None
    assert result.broken.size == "1 operation and 1 fault"
    assert (root / f".distlab/runs/{result.broken.counterexample}.json").exists()


def test_a_situation_never_seen_makes_it_unknown(tmp_path: Path) -> None:
    root = tree(tmp_path, reference())
    judges = root / "grading/lab9_toy/storing/judges.py"
    judges.write_text(judges.read_text().replace('run.tally.get("crash", 0) > 0', "False"))
    result = promise(grade(root))
    assert result.state is State.UNKNOWN
    assert result.unseen == ("the server crashed",)
    assert result.earned == 0


def test_a_changed_protocol_file_is_not_what_is_graded(tmp_path: Path) -> None:
    root = tree(tmp_path, reference())
    (root / "labs/lab9_toy/protocol.py").write_text("raise SystemExit('tampered')")
    assert promise(grade(root)).state is State.PASSED


def test_the_same_seed_gives_the_same_result_and_another_seed_other_runs(tmp_path: Path) -> None:
    root = tree(tmp_path, reference())
    one, again, other = grade(root), grade(root), grade(root, seed="2")
    digest = [report.labs[0].parts[0].digest for report in (one, again, other)]
    assert digest[0] == digest[1] != digest[2]


def test_both_mutants_are_caught_as_declared(tmp_path: Path) -> None:
    root = tree(tmp_path)
    for name in ("keeps-twice", "forgets-to-sync"):
        assert promise(grade(root, solution=f"mutant:{name}")).state is State.FAILED
