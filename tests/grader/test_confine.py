"""On platforms with other system call numbers, the sandbox makes no system call and reports its requirements."""

import os
import platform
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from distlab.cli import program
from distlab.grader.sandbox import confine, handle


@pytest.fixture(autouse=True)
def no_calls(monkeypatch: pytest.MonkeyPatch) -> None:
    """Forbid system calls, because their numbers mean something else on another platform."""
    monkeypatch.setattr(confine, "_libc", None)


def test_another_os_reports_the_sandbox_requirements(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(sys, "platform", "darwin")
    monkeypatch.setattr(platform, "system", lambda: "Darwin")
    assert (confine.possible(), confine.level()) == ((), "not sealed")
    with pytest.raises(confine.NotConfined, match="needs Linux"):
        confine.confine([])
    confine.die_with_parent()
    assert (
        program.run(["class", str(tmp_path), "--out", str(tmp_path / "out"), "--partial-sandbox"])
        == 3
    )
    assert "sandboxed grading needs Linux, and this is Darwin" in capsys.readouterr().err


def test_another_cpu_gets_the_restrictions_that_need_no_syscall_numbers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(platform, "machine", lambda: "mips64")
    assert confine.level() == "sealed, partial: limits, no rights"
    assert program.run(["class", str(tmp_path), "--out", str(tmp_path / "out")]) == 3
    assert "on x86_64 or aarch64, and this is mips64" in capsys.readouterr().err


@pytest.mark.system
@pytest.mark.parametrize("built", ["with new headers", "with old ones, as conda's Python"])
def test_a_process_is_held_by_its_handle_whatever_python_was_built_with(
    built: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    if "old" in built:
        monkeypatch.delattr(os, "pidfd_open", raising=False)
        monkeypatch.delattr(signal, "pidfd_send_signal", raising=False)
    with subprocess.Popen(["sleep", "60"]) as process:
        held = handle.opened(process.pid)
        handle.send(held, signal.SIGTERM)
        assert process.wait() == -signal.SIGTERM
    with pytest.raises(ProcessLookupError):
        handle.send(held, signal.SIGTERM)
    os.close(held)
