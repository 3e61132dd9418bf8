"""What a student waits for: a live cluster's first answer, and the grading of each lab with full points.

    python benchmarks/waiting.py                  five starts of each cluster, one grading of each lab
    python benchmarks/waiting.py --gradings 3

Each figure is the median, from the start of the command, as typed. Beside the starts stands what one would do by hand:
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

ROOT = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT), str(ROOT / "benchmarks")]

import measuring  # noqa: E402

from distlab.grade.solution import lab_names  # noqa: E402

DISTLAB = str(Path(sys.executable).with_name("distlab"))
CLUSTERS = ("lab0_rpc", "lab4_transactions", "lab6_coordination")
"""Labs whose first operation is a small one."""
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
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.DEVNULL, process_group=0) as run:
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
        command = [DISTLAB, "grade", "--lab", lab, "--solution", "reference"]
        cost = measuring.cost_of(command, LIMIT, Path(folder, "log"))
    if cost.error:
        raise SystemExit(f"{lab}: {cost.error}")
    return cost


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    parser.add_argument("--gradings", type=int, default=1, help="of each lab; 0 for none")
    gradings = parser.parse_args().gradings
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


if __name__ == "__main__":
    main()
