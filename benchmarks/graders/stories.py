"""How often a failure's story shows a step in which the known bug's code changed the outcome.

Each bug gets the report that a student would, but without the likely cause, which needs the reference. A step counts
only if ``make grade`` prints it at 80 columns. A hash of their names divides the bugs: tune on one half only.
"""

import argparse
import gc
import re
import zlib
from contextlib import closing
from statistics import median
from typing import NamedTuple

from msgspec import to_builtins
from msgspec.structs import replace

from benchmarks.graders.faulty_steps import FaultySteps
from distlab.cli.views.failure import Evidence, FailureScreen
from distlab.cli.views.replayed import as_report
from distlab.grade.lab import Lab, Mutant, Part, Promise
from distlab.grade.runs.perform import judge
from distlab.grade.solution import Solution, find_mutant, load_definition, load_solution
from distlab.grader.engine.replay import Outcome, Replayed
from distlab.grader.failures.counterexample import Counterexample
from distlab.grader.failures.explain import as_break
from distlab.grader.failures.failure_location import decisive_line
from distlab.grader.failures.recording import Recording, record
from distlab.grader.failures.story import with_story
from distlab.grader.planted.witnesses import load_witness
from distlab.grader.reports.result import Break
from distlab.grader.sandbox.copies import Copy, in_copy
from distlab.trace.files import Head
from distlab.trace.labels import event_words, milliseconds

HALVES = ("tuning", "held-out")
SUMMARY = 4
"""The lines of a finished part's results above its failure."""


class Told(NamedTuple):
    bug: str
    steps: int
    has_first: bool
    has_any: bool
    text: str


def screen(lab: Lab, part: Part, promise: Promise | None, recording: Recording) -> str:
    """Return the failure's screen, whose other lines decide how many steps fit."""
    performance = recording.performance
    if (problem := performance.problem) is not None:
        broken = Break(problem.text, "", problem=problem)
    else:
        verdict = judge(promise, performance)
        broken = replace(as_break(verdict, ""), decisive=decisive_line(performance, verdict))
    scenario = performance.run.scenario
    broken = replace(broken, counterexample="000000", size=scenario.size(performance.operations))
    code, title = (promise.code, promise.title) if promise else ("", "")
    saved = Counterexample(
        lab=lab.name,
        part=part.code,
        promise=code,
        title=title,
        scenario=scenario,
        reason="",
        found="",
    )
    head = Head(about={"story": to_builtins(recording.story)})
    view = FailureScreen(
        *as_report(lab, saved, Replayed(Outcome.BROKEN, broken)),
        Evidence(head=head, hints=3),
        above=SUMMARY,
    )
    return "\n".join(line.plain for line in view.render(80))


def told(lab: Lab, reference: Solution, bug: Mutant) -> Told:
    witness = load_witness(lab, bug)
    assert witness is not None
    part = lab.part(bug.part)
    faulty = FaultySteps(lab, reference, bug, witness.scenario)
    promise = next((each for each in part.promises if each.code == witness.promise), None)
    recording = record(part, faulty.solution, witness.scenario)
    recording = with_story(lab, part, faulty.solution, recording, promise)
    story = recording.story
    name, run = f"{lab.number}{bug.part} {bug.name}", recording.performance.run
    if story is None or run is None:
        return Told(name, 0, False, False, "no story")
    text = screen(lab, part, promise, recording)
    numbers = re.findall(r"(?m)^[> ] {1,3}(\d+) +[\d.]+  \S", text)
    shown = [story.rows[int(number) - 1].event for number in numbers]
    if first := run.trace.by_id().get(faulty.first):
        text += f"\nDeparts at {milliseconds(first.time)} ms: {first.node} {event_words(first)}"
    has_any = any(step in faulty for step in shown)
    return Told(name, len(story.rows), faulty.first in shown, has_any, text)


def of_lab(number: str, half: str, every: int, only: str = "") -> list[Told]:
    lab = load_definition(number)
    reference = load_solution(lab, lab.parts[0], "reference")
    names = [
        bug.name
        for bug in lab.mutants()
        if HALVES[zlib.crc32(bug.name.encode()) % 2] == half
        and re.search(only, bug.name)
        and load_witness(lab, bug)
    ]
    gc.freeze()
    results = []
    for name in names[::every]:
        with closing(Copy(lambda: lambda bug: told(lab, reference, find_mutant(lab, bug)))) as copy:
            results.append(copy.ask(name))
    return results


def _summary(title: str, results: list[Told]) -> str:
    return (
        f"{title}: of {len(results)} stories, {sum(each.has_any for each in results)} have a faulty step, "
        f"and {sum(each.has_first for each in results)} the first one; "
        f"median {median([each.steps for each in results] or [0]):g} steps"
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("labs", nargs="*", default=list("12345"), help="the labs' numbers")
    parser.add_argument("--half", choices=HALVES, default="held-out")
    parser.add_argument("--every", type=int, default=1, help="take every nth bug")
    parser.add_argument("--only", default="", help="a pattern for the bugs' names")
    parser.add_argument("--misses", action="store_true", help="print the stories without the step")
    asked = parser.parse_args()
    everything: list[Told] = []
    for number in asked.labs:
        results = in_copy(of_lab, number, asked.half, asked.every, asked.only)
        for each in results:
            if asked.misses and not each.has_any:
                print(f"== {each.bug}\n{each.text}")
        print(_summary(f"Lab {number}", results), flush=True)
        everything += results
    print(_summary("All", everything))


if __name__ == "__main__":
    main()
