"""Runs short commands on lab 3's kept cluster and with GNU parallel."""

from __future__ import annotations

import subprocess
import time
from functools import partial
from pathlib import Path

from benchmarks.suite.kept import DISTLAB, kept_cluster
from benchmarks.suite.recorder import Recorder

SLOTS = 4


def _duration(*command: str) -> dict[str, float]:
    began = time.perf_counter()
    subprocess.run(command, check=True)
    return {"total": time.perf_counter() - began}


def _delay(marker: Path, *command: str) -> dict[str, float]:
    time.sleep(1)  # lets the cluster return to its slow heartbeat
    began = time.time()
    subprocess.run([*command, str(marker)], check=True)
    return {"start": marker.stat().st_mtime - began}


def commands(recorder: Recorder) -> None:
    recorder.table("total", "From submission until all commands have ended", "s")
    recorder.table("start", "From submission until the command runs", "s")
    missing = recorder.program("GNU parallel", "parallel", "--version", pattern=r"\d{8}")
    count = recorder.size(500, 4)
    submit = (*DISTLAB, "jobs", "submit", "--wait")
    parallel = ("parallel", f"-j{SLOTS}")
    delay = partial(_delay, recorder.folder / "started")
    with kept_cluster(recorder.folder, "lab3_scheduler", f"nodes = 2\ncpus = {SLOTS // 2}"):
        ours = partial(_duration, *submit, f"--array=1-{count}", "sleep", "0.1")
        peer = partial(_duration, *parallel, "sleep", ":::", *["0.1"] * count)
        recorder.compare(
            f"{count} commands of 0.1 s",
            ("total",),
            {"distlab": ours, "GNU parallel": missing or peer},
        )
        ours = partial(delay, *submit, "touch")
        peer = partial(delay, *parallel, "touch", ":::")
        recorder.compare(
            "idle", ("start",), {"distlab": ours, "GNU parallel": missing or peer}, rounds=7
        )
