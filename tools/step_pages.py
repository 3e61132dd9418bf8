"""Writes each step's heading and functions into the part's handout, and the command after the first and last step.

An author writes ``### Step {#section}`` and the text below it. The sections must be in the order of ``Part.steps``.
"""

import re

from distlab.cli.views.step_list import row
from distlab.course.publish.lab_readme import named_functions
from distlab.course.teaching.route import handout_of
from distlab.grade.lab import Lab, Part
from distlab.grade.project.layout import lab_argument
from distlab.grade.solution import lab_names, load_definition, root
from distlab.grader.reports.result import State, StepResult

_GENERATED = re.compile(
    r"^\*\*(Write|Extend)\*\* .*\n|^```console\n\$ make grade [^`]*```\n", re.MULTILINE
)


def update(texts: dict[str, str]) -> None:
    for lab in map(load_definition, lab_names()):
        for part in lab.parts:
            if part.steps:
                file = f"docs/{part.steps[0].page or handout_of(lab.number, part)}"
                texts[file] = with_steps(texts.get(file) or (root() / file).read_text(), lab, part)


def with_steps(page: str, lab: Lab, part: Part) -> str:
    position = 0
    for number, step in enumerate(part.steps, 1):
        section = rf"(?m)^(#+) Step\b.*\{{#{step.section}\}}\n((?:(?!##+ ).*\n)*)"
        found = re.compile(section).search(page, position)
        if not found:
            raise SystemExit(
                f"docs/{step.page or part.page} needs the heading ### Step {{#{step.section}}} "
                "after those of the earlier steps"
            )
        heading = f"{found[1]} Step {number}: {step.title} {{#{step.section}}}"
        body = _GENERATED.sub("", found[2]).strip("\n")
        paragraphs = [heading, _task(part, number), body, _command(lab, part, number)]
        text = "".join(f"{one}\n\n" for one in paragraphs if one)
        page = page[: found.start()] + text + page[found.end() :]
        position = found.start() + len(text)
    return page


def _task(part: Part, number: int) -> str:
    old = part.extended_by(number)
    new = [name for name in part.steps[number - 1].writes if name not in old]
    tasks = {"Write": new, "Extend": old}
    return " ".join(
        f"**{verb}** {named_functions(names)}." for verb, names in tasks.items() if names
    )


def _command(lab: Lab, part: Part, number: int) -> str:
    command = f"make grade LAB={lab_argument(lab.name)} PART={part.code.lower()}"
    if number == len(part.steps):  # a finished part shows its promises instead of the steps
        output = f"{lab.name_of(part)} {part.title}    {part.points}/{part.points}"
    elif number == 1:
        (line,) = row(StepResult(number, part.steps[0].title, State.PASSED), width=100)
        output = line.plain
    else:
        return ""
    return f"```console\n$ {command}\n{output}\n```"
