"""Every benchmark starts, with today's command and with the released one. Nothing is measured."""

import subprocess
import sys
from pathlib import Path

import pytest

from benchmarks.mapreduce import main as mapreduce

pytestmark = pytest.mark.system

ROOT = Path(__file__).resolve().parents[2]
RELEASED = """checkers checkers_public coordination coordination_judged explorer live log log_kafka mapreduce quorum
real_systems scheduler scheduler_day simulator streaming transactions waiting"""


def python(*arguments, cwd=ROOT):
    command = [sys.executable, *arguments]
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=60)


@pytest.mark.parametrize("name", RELEASED.split())
def test_a_released_script_runs_from_any_directory(name, tmp_path) -> None:
    if name == "log_kafka":
        pytest.importorskip("confluent_kafka")
    script = ROOT / f"benchmarks/{name}.py"
    if name == "checkers_public":  # it has no --help
        assert "benchmarks.checkers.public FOLDER" in python(script, cwd=tmp_path).stderr
    else:
        done = python(script, "--help", cwd=tmp_path)
        assert done.stdout.startswith("usage:"), done.stderr


@pytest.mark.parametrize("module", ["log", "scheduler.day", "scheduler_day"])
def test_a_benchmark_runs_as_a_module(module) -> None:
    done = python("-m", f"benchmarks.{module}", "--help")
    assert done.stdout.startswith("usage:"), done.stderr


def test_ray_is_refused_with_a_reason() -> None:
    assert "ray" not in mapreduce.SYSTEMS
    assert "cloud metadata" in mapreduce.missing("ray", "sort", sys.executable)
    assert "cloud metadata" in python("benchmarks/mapreduce/peers.py", "ray").stderr
