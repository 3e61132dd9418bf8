"""Grades the correct programs with new seeds, and keeps each grading that fails as a test.

A grading that does not give full points shows a bug in a judge, a generator or the program. Its options are added
to the tests in tests/labs/false_alarms.txt. The programs come in a random order, until the CPU time is used up.
"""

import argparse
import itertools
import random
import subprocess
import sys
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from distlab.grade.project.layout import lab_names, root
from distlab.grade.solution import load_definition, load_solution
from distlab.grader.selfcheck.verify import correct_solutions, variants_of
from distlab.live.system.machine import usable_cores
from tools.steps import FOUND, cpu_seconds_of_children

KEPT = Path("tests/labs/false_alarms.txt")


def gradings(first_seed: int) -> Iterator[str]:
    """Yield options for `distlab grade` without end. Each has the next seed, and each round has every program."""
    programs = []
    for lab in map(load_definition, lab_names(with_drafts=True)):
        load_solution(lab, lab.parts[0], "reference")
        for part in lab.parts:
            solutions = (*correct_solutions(lab), *variants_of(lab, part))
            programs += [(lab.number, part.code, solution) for solution in solutions]
    random.Random(first_seed).shuffle(programs)
    for seed, (number, code, solution) in enumerate(itertools.cycle(programs), first_seed):
        yield f"--lab {number} --part {code} --seed {seed} --solution {solution}"


def grade_for(cpu_seconds: float, waiting: Iterator[str]) -> tuple[int, int]:
    """Grade on all cores until the CPU time is used up. Return the numbers of gradings and of failures."""
    lock = threading.Lock()
    stopped = threading.Event()
    passed: list[bool] = []

    def work() -> None:
        while not stopped.is_set() and cpu_seconds_of_children() < cpu_seconds:
            with lock:
                options = next(waiting)
            command = [sys.executable, "-m", "distlab", "grade", "--fresh", *options.split()]
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            with lock:
                if stopped.is_set():  # Ctrl-C has also interrupted the grading
                    return
                passed.append(done.returncode == 0)
                if done.returncode:
                    print(
                        f"distlab grade {options}", done.stdout, done.stderr, sep="\n", flush=True
                    )
                    with (root() / KEPT).open("a") as file:
                        file.write(f"{options}\n")
                if len(passed) % 50 == 0:
                    print(f"{len(passed)} gradings, {passed.count(False)} failed", flush=True)

    cores = usable_cores()
    with ThreadPoolExecutor(cores) as pool:
        try:
            for worker in [pool.submit(work) for _ in range(cores)]:
                worker.result()
        finally:
            stopped.set()
    return len(passed), passed.count(False)


def main(arguments: Sequence[str]) -> int:
    """Return 0 if every grading gave full points, ``FOUND`` if not, and 130 after Ctrl-C."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, required=True, help="CPU minutes to spend")
    parser.add_argument("--seed", type=int, default=random.randrange(10**9), help="the first seed")
    asked = parser.parse_args(arguments)
    try:
        count, failed = grade_for(60 * asked.minutes, gradings(asked.seed))
    except KeyboardInterrupt:
        return 130
    kept = f", and were added to {KEPT}" if failed else ""
    print(f"{count} gradings from seed {asked.seed}; {failed} failed{kept}")
    return FOUND if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
