"""``distlab warmup``: recorded runs of a lab, with questions. Nothing is graded."""

from __future__ import annotations

import sys

import click

from distlab.cli.program import PASSED, NotReady, usage
from distlab.cli.targets import single_option
from distlab.cli.terminal.screen import Screen, styled, wrapped
from distlab.course.assignments.loading import load_lab
from distlab.course.teaching.warmup import (
    Question,
    answered,
    asked,
    folder,
    questions,
    record,
    recorded,
    run_of,
)
from distlab.grade.loading.offered import example_arguments
from distlab.grade.project.layout import find_lab_name, lab_number, root
from distlab.grade.project.released import selected_parts
from distlab.trace import Trace
from distlab.trace.files import Head
from distlab.trace.text import diagram


@click.command()
@single_option("--lab", "which lab: 1, lab1 or lab1_mapreduce")
@click.option(
    "--record", "record_them", is_flag=True, help="for authors: write the runs as trace files"
)
def warmup(lab: str, record_them: bool) -> int:
    """Study recorded runs, and predict what happens next and which promise breaks."""
    if not lab:
        usage(f"which lab? Add {example_arguments()[0]}, for example")
    name = find_lab_name(lab)
    found = questions(name)
    if not found and load_lab(name).is_capstone:
        raise NotReady(f"{name} is a capstone, so it has no warm-up. Start with its handout")
    if not found:
        raise NotReady(f"{name} has no warm-up in this release")
    if record_them:
        loaded = load_lab(name)
        for run in recorded(name):
            (folder(name) / f"{run.name}.jsonl").write_bytes(record(loaded, run))
        return PASSED
    selection = selected_parts(root()) or ()
    found = tuple(q for q in found if f"{lab_number(name)}{q.part}" in selection) or found
    screen, right = Screen(), 0
    for number, question in enumerate(found, start=1):
        screen.lines([styled(f"Question {number} of {len(found)}", "head")])
        right += _ask(screen, name, question)
    screen.say(f"{right} of {len(found)} right. Nothing was graded; now you know what to look for.")
    return PASSED


def _ask(screen: Screen, lab_name: str, question: Question) -> bool:
    """Ask one question, show the answer, and return whether the student was right. Do not prompt without a terminal."""
    trace, head = run_of(lab_name, question)
    _show(screen, asked(trace, question), head)
    for line in wrapped(question.ask, screen.width):
        screen.say(line)
    for number, choice in enumerate(question.choices, start=1):
        for line in wrapped(choice, screen.width, "     ", f"  {number}. "):
            screen.say(line)
    answer = 0
    if sys.stdin.isatty():
        answer = click.prompt("Your answer", type=click.IntRange(1, len(question.choices)))
    is_right = answer == question.answer
    if answer:
        screen.say("Right." if is_right else f"The answer is {question.answer}.")
    _show(screen, answered(trace, question), head)
    for line in wrapped(f"{question.answer}: {question.why}", screen.width):
        screen.say(line)
    screen.say("")
    return is_right


def _show(screen: Screen, trace: Trace, head: Head) -> None:
    screen.say("")
    drawn = diagram(trace, nodes=head.nodes, rows=24, width=screen.width)
    screen.lines(styled(line.text, line.style) for line in drawn)
    screen.say("")
