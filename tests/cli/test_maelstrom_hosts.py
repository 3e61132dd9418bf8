"""Python and Go programs repeat exactly in virtual time, and their data races appear."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from distlab.cli.program import run

pytestmark = pytest.mark.system

PROGRAMS = Path(__file__).with_name("maelstrom_programs")
OPTIONS = "-w unique-ids --node-count 1 --concurrency 4 --rate 200 --seed 1 --shrink 16"


@pytest.fixture(scope="module")
def python():
    return sys.executable, str(PROGRAMS / "ids.py")


@pytest.fixture(scope="module")
def go(tmp_path_factory):
    if not (shutil.which("go") and shutil.which("node")):
        pytest.skip("Go or Node.js is not installed")
    file, target = tmp_path_factory.mktemp("go") / "ids.wasm", {"GOOS": "wasip1", "GOARCH": "wasm"}
    command = ["go", "build", "-o", file, PROGRAMS / "ids.go"]
    subprocess.run(command, env=os.environ | target, check=True)
    return (str(file),)


@pytest.fixture
def node(request, language, mode, tmp_path):
    program = request.getfixturevalue(language)
    seconds = "1" if mode == "racy" else "0.2"
    return [
        "maelstrom",
        *OPTIONS.split(),
        "--time-limit",
        seconds,
        "--store",
        str(tmp_path),
        "--bin",
        *program,
        mode,
    ]


@pytest.mark.parametrize(
    ("language", "mode"),
    [("python", "threads"), ("python", "asyncio"), ("python", "polling"), ("go", "threads")],
)
def test_a_correct_program_is_valid_and_repeats_exactly(node, tmp_path, capsys):
    assert run(node) == run(node) == 0
    assert "does not repeat" not in capsys.readouterr().out
    first, second = (file.read_text() for file in tmp_path.glob("*/*/messages.txt"))
    assert first == second
    assert "noise" in first


@pytest.mark.parametrize(
    ("language", "mode"), [("python", "racy"), ("python", "crash"), ("go", "racy")]
)
def test_a_failure_is_found_and_minimized(node, language, mode, tmp_path, capsys):
    assert run(node) == 1
    assert ("OverflowError" if mode == "crash" else "FAIL") in capsys.readouterr().out
    assert (tmp_path / "latest/minimized.jsonl").read_text().count("invoke") <= (
        6 if language == "python" else 30
    )


@pytest.mark.parametrize("source", ["library", "device"])
def test_the_standard_library_repeats_and_anything_else_is_reported(source, tmp_path, capsys):
    program = sys.executable, "-u", str(PROGRAMS / "library.py"), source
    options = f"-w echo --node-count 1 --time-limit 1 --seed 1 --store {tmp_path}".split()
    assert run(["maelstrom", "--bin", *program, *options]) == 0
    said = capsys.readouterr().out
    assert "real time" not in said
    assert ("does not repeat" in said) == (source == "device")
