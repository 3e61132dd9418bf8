"""``make test-all`` skips tests that have passed, until their inputs change."""

import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from tools.steps import PARTLY

ROOT = Path(__file__).resolve().parents[2]
TESTS = {
    "tests/sim/test_clock.py": "from src.distlab import clock\ndef test(): assert clock.TICK > 0\n",
    "tests/sim/test_disk.py": "import pytest\ndef test(): pytest.skip('no disk')\n",
    "tests/labs/test_lab1_words.py": "from grading import lab1_words\ndef test(): lab1_words\n",
    "tests/labs/test_lab2_log.py": "from grading import lab2_log\ndef test(): lab2_log\n",
    "src/distlab/clock.py": "TICK = 1",
    "grading/lab1_words/__init__.py": "",
    "grading/lab2_log/__init__.py": "",
}


@pytest.fixture
def passed(tmp_path: Path) -> Callable[..., tuple[int, int, int]]:
    """Runs the tests of a small project: exit code, tests that passed, tests that were left out."""
    for path, text in TESTS.items():
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(text)
    (tmp_path / "tools").mkdir()
    for name in ("cache.py", "passed.py", "steps.py"):
        shutil.copy(ROOT / "tools" / name, tmp_path / "tools")

    def run(*more: str) -> tuple[int, int, int]:
        options = ["-q", "-p", "tools.passed", "-p", "no:cacheprovider", "--import-mode=importlib"]
        result = subprocess.run(
            [sys.executable, "-m", "pytest", *options, *more],
            cwd=tmp_path,
            capture_output=True,
            text=True,
        )
        words = result.stdout.replace(",", "").split()
        counts = [
            int(words[words.index(w) - 1]) if w in words else 0 for w in ("passed", "deselected")
        ]
        return result.returncode, counts[0], counts[1]

    return run


@pytest.mark.nightly
def test_passed_tests_are_skipped_until_their_inputs_change(
    tmp_path: Path, passed: Callable[[], tuple[int, int, int]]
) -> None:
    assert passed() == (0, 3, 0)
    assert passed() == (0, 0, 3)  # skipped tests run again
    (tmp_path / "grading/lab1_words/__init__.py").write_text("WORDS = 1")
    assert passed() == (0, 1, 2)
    (tmp_path / "src/distlab/clock.py").write_text("TICK = 0")
    assert passed() == (1, 2, 0)
    assert passed() == (1, 0, 2)  # a failure is seen each time
    (tmp_path / "tests/sim/test_disk.py").unlink()
    (tmp_path / "src/distlab/clock.py").write_text("TICK = 1")
    assert passed() == (0, 2, 1)  # one file is back to the version that passed
    assert passed() == (0, 0, 3)


@pytest.mark.nightly
def test_tests_beyond_the_time_limit_are_not_passed_and_run_next_time(
    tmp_path: Path, passed: Callable[..., tuple[int, int, int]]
) -> None:
    quick_and_slow = "import time\ndef test_a(): pass\ndef test_b(): time.sleep(6)\n"
    (tmp_path / "tests/sim/test_clock.py").write_text(quick_and_slow)
    only = "tests/sim/test_clock.py"
    assert passed(only, "--seconds=0") == (PARTLY, 0, 0)
    assert passed(only, "-k", "test_a") == (0, 1, 1)
    assert passed(only, "--seconds=60") == (0, 1, 1)
    (tmp_path / "src/distlab/clock.py").write_text("TICK = 2")
    assert passed(only, "--seconds=5.9") == (PARTLY, 1, 0)  # the slow test would not finish in time
