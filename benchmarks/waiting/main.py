"""What a student waits for: a live cluster's first answer, full points for a lab, and the news of a broken promise.

    python -m benchmarks.waiting                  five starts of each cluster, one grading of each lab, 70 known bugs
    python -m benchmarks.waiting --gradings 3 --bugs 0

Starts and gradings are medians, from the start of the command. A known bug is timed from the start of its part's
grading, in this process, until a promise is said to be broken. Beside the starts stands what one would do by hand:
five Pythons that import ZeroMQ and msgspec, and do nothing.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from random import Random
from subprocess import DEVNULL

from benchmarks import ROOT
from benchmarks.common import measuring
from distlab.grade.engine.runner import Request, Step, grade
from distlab.grade.solution import lab_names, load_lab, load_solution

DISTLAB = str(Path(sys.executable).with_name("distlab"))
CLUSTERS = ("lab0_rpc", "lab6_coordination")
"""Labs whose first operation is a small one, and that start no database."""
STARTS = 5
LIMIT = 600
"""Seconds that one command may take."""


def five_pythons() -> float:
    """Seconds until all have ended."""
    began = time.monotonic()
    command = [sys.executable, "-c", "import zmq, msgspec"]
    for process in [subprocess.Popen(command) for _ in range(5)]:
        process.wait()
    return time.monotonic() - began


def first_answer(lab: str) -> tuple[float, int]:
    """(seconds until an operation has returned, number of nodes)."""
    folder = ROOT / ".distlab" / "live" / lab
    shutil.rmtree(folder, ignore_errors=True)
    began = time.monotonic()
    command = ["make", "-s", "live", f"LAB={lab}", "SOLUTION=reference"]
    with subprocess.Popen(
        command, cwd=ROOT, stdout=DEVNULL, stderr=DEVNULL, process_group=0
    ) as run:
        try:
            while not any(b',"return",' in file.read_bytes() for file in folder.glob("events/*")):
                if run.poll() is not None or time.monotonic() > began + LIMIT:
                    raise SystemExit(f"{' '.join(command)} gave no answer")
                time.sleep(0.005)
            return time.monotonic() - began, len(list(folder.glob("nodes/*")))
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(run.pid, signal.SIGINT)


def grading(lab: str) -> measuring.Cost:
    with tempfile.TemporaryDirectory() as folder:
        command = [DISTLAB, "grade", "--fresh", "--lab", lab, "--solution", "reference"]
        cost = measuring.cost_of(command, LIMIT, Path(folder, "log"))
    if cost.error:
        raise SystemExit(f"{lab}: {cost.error}")
    return cost


class Told(Exception):
    """A promise is known to be broken."""


def until_told(lab_name: str, count: int) -> list[float]:
    """Seconds, for each of so many known bugs of the lab, drawn by chance."""

    def hear(step: Step) -> None:
        if step.lost or step.finished:
            raise Told(time.monotonic())

    lab, seconds = load_lab(lab_name), []
    load_solution(lab, lab.parts[0], "reference")
    for bug in Random(1).sample(list(lab.mutants()), count):
        began = time.monotonic()
        try:
            grade(Request(labs=(lab_name,), part=bug.part, solution=f"mutant:{bug.name}"), hear)
        except Told as told:
            seconds.append(told.args[0] - began)
    return seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    parser.add_argument("--gradings", type=int, default=1, help="of each lab; 0 for none")
    parser.add_argument("--bugs", type=int, default=10, help="of each lab; 0 for none")
    options = parser.parse_args()
    gradings = options.gradings
    print(measuring.machine())
    print(
        f"\n{'five bare Pythons':<34}{statistics.median(five_pythons() for _ in range(STARTS)):>6.2f} s"
    )
    for lab in CLUSTERS:
        seconds, nodes = zip(*(first_answer(lab) for _ in range(STARTS)), strict=True)
        print(f"{f'{lab}, {nodes[0]} nodes':<34}{statistics.median(seconds):>6.2f} s", flush=True)
    if gradings:
        print(f"\n{'full points':<20}{'wall s':>8}{'CPU s':>8}")
        for lab in lab_names():
            walls, cpus, *_ = zip(*(grading(lab) for _ in range(gradings)), strict=True)
            print(
                f"{lab:<20}{statistics.median(walls):>8.1f}{statistics.median(cpus):>8.1f}",
                flush=True,
            )
    if options.bugs:
        told = sorted(s for lab in lab_names() for s in until_told(lab, options.bugs))
        half, most = statistics.median(told), told[len(told) * 9 // 10]
        print(
            f"\n{len(told)} known bugs are told: half in {half:.1f} s, nine of ten in {most:.1f} s, "
            f"all in {told[-1]:.1f} s"
        )
