"""``distlab check`` on other systems' workloads: a violation never depends on a guess."""

import json
from pathlib import Path

import pytest

from distlab.check.workloads import WORKLOADS
from distlab.cli.program import FAILED, PASSED, USAGE, run


def sequential(operations: str) -> str:
    """A history from ``f | argument | result | more fields; ...``. Each operation has its own process."""
    lines = []
    for process, operation in enumerate(operations.split(";")):
        f, argument, result, more = [*map(str.strip, operation.split("|")), "", ""][:4]
        more = more if ":process" in more else f":process {process} {more}"
        for kind, value in (("invoke", argument), ("ok", result or argument)):
            lines.append(f"{{:type :{kind} :f :{f} :value {value} {more}}}\n")
    return "".join(lines)


@pytest.fixture
def check(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    def checked(text: str, *options: str) -> tuple[int, str]:
        (tmp_path / "history").write_text(text)
        code = run(["check", str(tmp_path / "history"), *options])
        return code, " ".join("".join(capsys.readouterr()).split())

    return checked


BANK = "read | nil | {0 10, 1 10}; transfer | {:from 0 :to 1 :amount 3}; read | nil | "
FORK = "write | [[:w 0 1]]; write | [[:w 1 1]]; read | [[:r 0 nil] [:r 1 nil]] | "
POLLS = (
    "send | [[:send 0 7]] | [[:send 0 [0 7]]]; {} | [0] | | :process 9;"
    "poll | [[:poll]] | [[:poll {{0 [[0 7]]}}]] | :process 9; poll | [[:poll]] | [[:poll {{0 [[0 7]]}}]] | :process 9"
)


@pytest.mark.parametrize(
    ("valid", "invalid"),
    [
        (BANK + "{0 7, 1 13}", BANK + "{0 7, 1 10}"),
        (FORK + "[[:r 0 1] [:r 1 1]]", FORK + "[[:r 0 nil] [:r 1 1]]"),
        ("broadcast | 5; read | nil | []; read | nil | [5]", "broadcast | 5; read | nil | []"),
        ("broadcast | 5; read | nil | [5]", "broadcast | 5; read | nil | [5 6]"),
        ("generate | nil | 1; generate | nil | 2", "generate | nil | 1; generate | nil | 1"),
        ('append | "a"; append | "b"; read | nil | "ab"', 'append | "a"; append | "b"; read | nil | "b"'),
        ("write | [0 1]; cas | [0 [1 2]]", "write | [0 1]; cas | [0 [3 2]]"),
        ("put | [0 1]; put | [1 2]; get | [0 nil] | [0 1]", "put | [0 1]; put | [1 2]; get | [0 nil] | [0 2]"),
        ("read | nil; add | 1; read | nil | #{1}", "add | 1; add | 2; read | nil | #{1}"),
        ("acquire | [0 nil]; acquire | [1 nil]", "acquire | [0 nil]; acquire | [0 nil]"),
        ("write | 1; read | nil | 1", "write | 1; read | nil | 7"),
        ("add | 1; read | nil | 1", "add | 1; add | 1; read | nil | 1"),
        ("txn | [[:write 0 1]]; txn | [[:read 0 nil]] | [[:read 0 1]]", "txn | [[:write 0 1]]; txn | [[:read 0 nil]]"),
    ],
)  # fmt: skip
def test_a_workload_is_recognized_and_its_violations_are_found(check, valid, invalid):
    assert check(sequential(valid))[0] == PASSED
    code, shown = check(sequential(invalid))
    assert code == FAILED
    assert "NOT " in shown


@pytest.mark.parametrize(
    ("operations", "remedy"),
    [
        ("add | 1; read | nil | []; read | nil | [1]", "--model eventual-set"),
        ("add | 2; read | nil | 0; read | nil | 2", "--model eventual-counter"),
        ("enqueue | 1; enqueue | 2; dequeue | nil | 2", "--model unordered-queue"),
        ("read | nil | 0; write | 1; read | nil | 1", "--initial '0'"),
        ("cas | [0 1]; read | nil | 1", "--initial '0'"),
        ("txn | [[:r 0 nil] [:w 0 1]] | [[:r 0 0] [:w 0 1]]", "--initial '0'"),
        ("write | 1; read | nil | [1 1 1]", ""),
        ("write | 3; read | 3 | [3 [nil 3]]", ""),
        ("write | {:k 1 :v 2}; read | {:k 1} | {:k 1 :v 3}", ""),
        ("write | 1 | | :k 0; write | 2 | | :k 1; read | nil | 1 | :k 0", ""),
        ("add | nil | {:val 1}; read | nil | [{:val 1}]", ""),
        ("write | 1; cas | [5 6] | false; read | nil | 1", ""),
        ("enqueue | 1; dequeue | nil | 1; dequeue | nil | :empty", ""),
        ("acquire | nil; release | nil", ""),
        ("acquire | nil | | :process 0; acquire | nil | | :process 0", ""),
        ("acquire | :a; acquire | :b", ""),
    ],
)
def test_a_violation_that_depends_on_a_guess_is_reported_as_ambiguous(check, operations, remedy):
    code, shown = check(sequential(operations))
    assert code == FAILED
    assert "unknown: the history is ambiguous" in shown
    assert "NOT " not in shown
    if remedy:
        assert remedy in shown
        assert check(sequential(operations), *remedy.replace("'", "").split())[0] == PASSED


def test_an_explicit_model_is_enforced(check):
    stale = sequential("add | 2; read | nil | 0; read | nil | 2")
    assert "NOT linearizable" in check(stale, "--model", "counter")[1]


def test_a_workload_without_a_model_is_refused_without_asking_for_one(check):
    code, shown = check(sequential('echo | "hello"'))
    assert code == USAGE
    assert "cannot check this workload" in shown
    assert "--model" not in shown


def test_only_a_subscribed_consumer_may_be_moved_by_a_rebalance(check):
    assert check(sequential(POLLS.format("subscribe")))[0] == PASSED
    assert check(sequential(POLLS.format("assign")))[0] == FAILED


def test_json_keys_match_the_numbered_partitions_of_sends(check):
    values = [[["send", 0, 7]], [["send", 0, [0, 7]]], [["poll"]], [["poll", {"0": [[0, 7]]}]]]
    events = [
        {"process": 0, "type": kind, "f": "txn", "value": value}
        for kind, value in zip(["invoke", "ok"] * 2, values, strict=True)
    ]
    assert check(json.dumps(events), "--drained")[0] == PASSED


def test_an_empty_history_has_no_verdict():
    verdicts = [workload.check([]) for workload in WORKLOADS.values()]
    assert {(one.is_kept, one.is_broken) for one in verdicts} == {(False, False)}
