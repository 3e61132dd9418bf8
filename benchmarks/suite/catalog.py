"""Lists the benchmarks. As a program, this module runs one of them for :mod:`benchmarks.suite.main`."""

from __future__ import annotations

import sys
from pathlib import Path
from pkgutil import resolve_name
from typing import NamedTuple

from benchmarks.suite.recorder import Recorder
from distlab.grade.solution import lab_names, lab_number


class Benchmark(NamedTuple):
    function: str
    """The function that takes a ``Recorder``, as ``module:name``."""
    limit: int
    """The time limit, in seconds."""
    lab: int | None = None


BENCHMARKS = {
    "coordination": Benchmark("benchmarks.suite.labs:coordination", 300, lab=6),
    "mapreduce": Benchmark("benchmarks.suite.labs:mapreduce", 300, lab=1),
    "mapreduce-job": Benchmark("benchmarks.suite.mapreduce_job:mapreduce_job", 400, lab=1),
    "open-page": Benchmark("benchmarks.suite.open_page:open_page", 200),
    "porcupine": Benchmark("benchmarks.suite.framework:porcupine", 150),
    "kafka": Benchmark("benchmarks.suite.labs:kafka", 120, lab=2),
    "grading": Benchmark("benchmarks.suite.waiting:grading", 1800),
    "class": Benchmark("benchmarks.suite.waiting:class_grading", 600),
    "submission": Benchmark("benchmarks.suite.waiting:submission", 5400),
    "failing": Benchmark("benchmarks.suite.waiting:failing_part", 200),
    "startup": Benchmark("benchmarks.suite.waiting:startup", 60),
    "checkers": Benchmark("benchmarks.suite.framework:checkers", 120),
    "simulator": Benchmark("benchmarks.suite.framework:simulator", 60),
    "programs": Benchmark("benchmarks.suite.framework:ordinary_programs", 120),
    "explorer": Benchmark("benchmarks.suite.framework:explorer", 90),
    "famous-bugs": Benchmark("benchmarks.suite.famous_bugs:famous_bugs", 900),
    "scheduler": Benchmark("benchmarks.suite.labs:scheduler", 120, lab=3),
    "commands": Benchmark("benchmarks.suite.commands:commands", 200, lab=3),
    "log": Benchmark("benchmarks.suite.labs:log", 200, lab=2),
    "streaming": Benchmark("benchmarks.suite.labs:streaming", 200, lab=5),
    "streaming-job": Benchmark("benchmarks.suite.streaming_job:streaming_job", 400, lab=5),
    "transactions": Benchmark("benchmarks.suite.labs:transactions", 200, lab=4),
    "sql": Benchmark("benchmarks.suite.sql:sql", 240, lab=4),
    "quorum": Benchmark("benchmarks.suite.labs:quorum", 200, lab=2),
    "tasks": Benchmark("benchmarks.suite.tasks:tasks", 90, lab=7),
    "ray-paper": Benchmark("benchmarks.suite.ray_paper:experiments", 200, lab=7),
    "tail": Benchmark("benchmarks.suite.tail:tail", 180, lab=8),
    "store": Benchmark("benchmarks.suite.store:store", 400, lab=9),
    "payments": Benchmark("benchmarks.suite.payments:payments", 200, lab=11),
    "pipeline": Benchmark("benchmarks.suite.labs:pipeline", 200, lab=12),
    **{
        f"grading:{n}": Benchmark("benchmarks.suite.waiting:grading", 600, n)
        for n in (0, 10, 13, 14)
    },
}
"""The benchmarks in the order in which they run. Text after a colon is an argument for the function."""


def published() -> list[str]:
    """Return the benchmarks that have a page and run by default. The others run only on request."""
    labs = {None, *map(lab_number, lab_names())}
    return [name for name, one in BENCHMARKS.items() if one.lab in labs and ":" not in name]


def measure(name: str, folder: str, scale: str, peers: str = "") -> None:
    recorder = Recorder(Path(folder), Path(peers) if peers else None, smoke=scale == "smoke")
    resolve_name(BENCHMARKS[name].function)(recorder, *name.split(":")[1:])


if __name__ == "__main__":
    measure(*sys.argv[1:])
