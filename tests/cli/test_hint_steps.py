"""In a part without ``Part.steps``, ``distlab hint`` is about the next unwritten function, or a named one."""

import shutil
from pathlib import Path

import pytest

from distlab.cli.program import run

ROOT = Path(__file__).resolve().parents[2]
FRAMING = Path("labs/lab0_rpc/framing.py")
STEPS = Path("grading/lab0_rpc/steps.toml")
SOLVED = (ROOT / "solutions/lab0_rpc/reference/framing.py").read_text()


@pytest.fixture
def said(tmp_path, monkeypatch, capsys):
    """Run a command in a new project with lab 0, and return its output on one line."""
    for top in ("grading", "labs", "solutions"):
        shutil.copytree(ROOT / top / "lab0_rpc", tmp_path / top / "lab0_rpc")
    part = tmp_path / "grading/lab0_rpc/frames/__init__.py"
    part.write_text(part.read_text().replace("steps=STEPS,", ""))
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.chdir(tmp_path)

    def output(command):
        run(command.split())
        return " ".join("".join(capsys.readouterr()).split())

    return output


@pytest.mark.system
def test_steps_appear_one_at_a_time_before_any_grading(said):
    STEPS.write_text('[A.framing]\nseal = ["Pack.", "Sum."]\n')
    first, second, third = (said("hint --lab 0 --part A") for _ in range(3))
    assert first.startswith(f"0A: seal in {FRAMING} 1. Pack. hint 1 of 2")
    assert "1. Pack. 2. Sum. hint 2 of 2" in second
    assert third == second


@pytest.mark.system
def test_a_written_function_is_shown_only_by_name(said):
    FRAMING.write_text(SOLVED)
    assert said("hint --part 0a").startswith("0A: Asker.on_ask")
    assert said("hint --function seal").startswith("0A: seal")
    assert said("hint --part 0b --function server.on_start").startswith("0B: Server.on_start")


@pytest.mark.system
def test_the_report_and_the_hint_name_the_same_function(said):
    # The part is begun, but not with its first function.
    echo = FRAMING.with_name("echo.py")
    shutil.copy(ROOT / "solutions/lab0_rpc/reference/echo.py", echo)
    report = said("grade --part 0a")
    assert "(remainders)" in report
    assert "make hint LAB=0 PART=a" in report
    assert said("hint --lab 0 --part a").startswith("0A: remainders")


@pytest.mark.system
def test_a_broken_promise_comes_before_the_steps(said):
    FRAMING.write_text(SOLVED.replace("return register ^ 0xFFFFFFFF", "return register"))
    said("grade --part 0a --promise RPC-S1")
    *of_the_cause, of_the_promise = (said("hint --part 0a") for _ in range(4))
    assert all(hint.startswith("0A: crc32c") for hint in of_the_cause)
    assert of_the_promise.startswith("RPC-S1")


@pytest.mark.system
def test_a_lab_without_steps_has_its_other_hints(said):
    STEPS.unlink()
    assert said("hint --part 0a").startswith("RPC-S1")
    assert "no function has hints" in said("hint --function seal")
    assert "make hint LAB=0 PART=a" not in said("grade --part 0a")


@pytest.mark.parametrize(
    ("options", "advice"),
    [
        ("--function on_start", "FUNCTION=server.Server.on_start"),
        ("--function unseel", "unseal"),
        ("--function seal --promise RPC-S1", "not both"),
    ],
)
def test_an_unclear_request_gets_advice(said, options, advice):
    assert advice in said(f"hint {options}")


@pytest.mark.parametrize("file", [FRAMING, STEPS])
@pytest.mark.parametrize("content", [b"def f(:", b"\xff\0", b"[A.framing]\nseal-x = []"])
def test_an_invalid_file_is_named(said, file, content):
    file.write_bytes(content)
    output = said("hint --part 0a")
    assert file.name in output
    assert "Traceback" not in output


@pytest.mark.system
def test_the_only_unfinished_lab_needs_no_name(said):
    shutil.copytree(ROOT / "grading/lab1_mapreduce", "grading/lab1_mapreduce")
    assert "which lab?" in said("hint")
    said("grade --part 0a")
    assert said("hint").startswith("0A: remainders")


@pytest.mark.system
def test_a_passed_part_has_steps_again_when_its_stub_is_restored(said):
    for name in ("framing.py", "echo.py"):
        shutil.copy(f"solutions/lab0_rpc/reference/{name}", FRAMING.parent)
    assert "15/15" in said("grade --part 0a")
    shutil.copy(ROOT / FRAMING, FRAMING)
    assert said("hint --part 0a").startswith("0A: remainders")
