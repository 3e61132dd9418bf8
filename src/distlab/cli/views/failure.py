"""The failure screen, which explains one broken promise.

From top to bottom, it shows the promise, what happened, the steps of the smallest failing run (its *story*), the
student's code, the expected value and what to do next. A run without a story, such as one that never ends, is
drawn as a diagram in the remaining space. Only the student's own stack frames are shown.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec import Struct
from rich.text import Text

from distlab.cli.terminal.screen import joined, plural, rule, styled, wrapped
from distlab.cli.views.cause import cause_heading, turn_heading
from distlab.cli.views.lab_page import first_step, steps_command
from distlab.cli.views.source_lines import quoted
from distlab.cli.views.story import story_lines
from distlab.cli.views.values import from_the_difference, value_lines
from distlab.grade.problems import WHY_SKIPPED
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import prior_name
from distlab.grader.protocols import PROTOCOL
from distlab.grader.reports.charts import chart_as_text
from distlab.grader.reports.result import (
    NO_ANSWER,
    Basis,
    Break,
    LabResult,
    PartResult,
    PromiseResult,
    Report,
    State,
    last_steps,
)
from distlab.grader.reports.sources import Source, found_by
from distlab.trace import Trace
from distlab.trace.files import Head
from distlab.trace.labels import cut
from distlab.trace.story import story_of
from distlab.trace.text import diagram

TALLEST = 40
"""The number of lines within which a failure screen with a diagram should fit."""
LEAST_ROWS = 6


class Evidence(Struct, frozen=True):
    """Contents of files that a failure screen shows; the caller reads them."""

    trace: Trace | None = None
    """The counterexample's run."""
    head: Head = Head()
    sources: dict[str, tuple[str, ...]] = {}
    """The lines of each source file that a stack frame refers to."""
    hints_shown: int = 0
    hints: int = 0
    hints_are_the_parts: bool = False
    """Whether the promise has different hints in different parts."""


class FailureScreen:
    """View of a broken promise."""

    def __init__(
        self,
        report: Report,
        lab: LabResult,
        part: PartResult,
        promise: PromiseResult,
        evidence: Evidence | None = None,
        also: Sequence[str] = (),
        *,
        shows_next_steps: bool = True,
        is_whole: bool = False,
    ) -> None:
        self.report, self.lab, self.part, self.promise = report, lab, part, promise
        self.evidence = evidence or Evidence()
        self.story = story_of(self.evidence.head)
        self.also = tuple(also)
        """Codes of other promises that failed for the same reason."""
        self.is_whole = is_whole
        """Whether the story may be longer than a screen."""
        self.shows_next_steps = shows_next_steps
        """Whether a failure ends with commands such as ``make replay``, which need its saved counterexample."""

    def render(self, width: int) -> list[Text]:
        match self.promise.state:
            case State.PASSED:
                return self._passed(width)
            case State.NOT_STARTED:
                return self._not_started(width)
            case State.SKIPPED:
                reason = wrapped(f"{WHY_SKIPPED.capitalize()}.", width)
                return [*self._heading("SKIPPED", width, "dim"), Text(), *map(styled, reason)]
            case State.UNKNOWN:
                return self._unknown(width)
            case _:
                return self._failed(width)

    # -- failures -------------------------------------------------------------------------------------------------

    def _failed(self, width: int) -> list[Text]:
        broken = self.promise.broken or Break("", "")
        above = [*self._header(width), Text(), *self._what_happened(broken, width)]
        below = [
            *self._code(broken, width),
            *self._expected(broken, width),
            *_chart(broken, width),
            *_preceding_steps(broken, width),
            *self._story(broken, width),
            *self._found(broken, width),
            *_remark(broken.apology, width),
        ]
        steps = [Text(), *self._next_steps(broken, width)] if self.shows_next_steps else []
        steps = [*_remark(self.promise.replacement_advice, width), *steps]
        if self.story is None:
            picture = self._picture(broken, width, TALLEST - len(above) - len(below) - len(steps))
        else:
            picture = [
                Text(),
                *self._size(broken, width),
                *story_lines(self.story, width, is_whole=self.is_whole),
            ]
        return _without_doubled_blanks([*above, *picture, *below, *_printed(broken, width), *steps])

    def _header(self, width: int) -> list[Text]:
        names = {State.FAILED: "BROKEN", State.NOT_DETERMINISTIC: "NOT DETERMINISTIC"}
        name = names.get(self.promise.state, self.promise.state.value.upper())
        subject = _trouble(self.promise) if is_program_error(self.promise) else self.promise.code
        return rule(f"{name} {subject}".rstrip(), self._file(), width, "bad")

    def _file(self) -> str:
        """Return the file that contains the bug if it is known, or else the part's name.

        The step at which a run fails may be correct code that received bad input from another file.
        """
        broken = self.promise.broken or Break("", "")
        if broken.cause is not None and broken.cause.basis not in (
            Basis.COVERAGE,
            Basis.RUN,
            Basis.VALUE,
        ):
            return broken.cause.places[0].file
        frames = broken.problem.frames if broken.problem else ()
        if broken.source is Source.UNIT_TEST or len(self.part.modules) == 1:
            frames = broken.decisive or frames
        if frames:
            return frames[-1].file
        if broken.module:
            return broken.module
        only = self.part.modules[0] if len(self.part.modules) == 1 else ""
        return only or f"{self.lab.name_of(self.part)} {self.part.title}"

    def _what_happened(self, broken: Break, width: int) -> list[Text]:
        kind = "Step:     " if self.promise.is_step else "Promise:  "
        title = [
            styled(line, "head")
            for line in wrapped(self.promise.title, width, " " * 10, kind)
            if not is_program_error(self.promise)
        ]
        problem = broken.problem
        if problem is None:
            reason = broken.reason
            if self.story is not None and self.story.why:
                reason = f"{reason.removesuffix('.')}. {self.story.why}"
            return [*title, *map(styled, wrapped(reason, width, " " * 10, "Broken:   "))]
        word = {
            State.CRASHED: "Crashed:  ",
            State.STUCK: "Stuck:    ",
            State.NOT_DETERMINISTIC: "Varies:   ",
        }.get(problem.state, "Problem:  ")
        lines = [
            *title,
            *(styled(x, "bad") for x in wrapped(problem.text, width, " " * 10, word)[:4]),
        ]
        if problem.node:
            doing = (
                f"{problem.node}, handling {problem.handling}" if problem.handling else problem.node
            )
            lines += map(styled, wrapped(doing, width, " " * 10, "On:       ")[:2])
        if problem.state is State.NOT_DETERMINISTIC:
            advice = (
                "The same events must always produce the same run. Look for iteration over a set, calls of hash(), the "
                "time or random modules, and state outside the node. Any warnings above name the lines."
            )
            lines += map(styled, wrapped(advice, width, " " * 10))
        if (
            (self.also or (self.promise.code and not title))
            and self.lab.name != PROTOCOL
            and not self.part.shows_only_steps
        ):
            kept_back = self.also if title else (self.promise.code, *self.also)
            codes = ", ".join(code for code in kept_back if code)
            text = f"this costs {codes}"
            if broken.source in (
                Source.SCHEDULE,
                Source.RANDOM_RUN,
                Source.FIXED_RUN,
                Source.HYPOTHESIS,
                Source.ADVERSARY,
                Source.STRESS_RUN,
                Source.ONE_NODE_RUN,
            ):
                text += ", which this run was testing or could no longer keep"
            lines += [styled(x, "dim") for x in wrapped(text, width, " " * 10)[:2]]
        return lines

    def _size(self, broken: Break, width: int) -> list[Text]:
        verb = "shows it" if broken.problem is not None else "breaks it"
        size = f" has {broken.size}" if broken.size else ""
        which = "A run" if broken.may_shrink else "The smallest run"
        return [*map(styled, wrapped(f"{which} that {verb}{size}:", width))]

    def _picture(self, broken: Break, width: int, room: int) -> list[Text]:
        trace = self.evidence.trace
        if trace is None or not len(trace):
            return [Text()]
        lines = [Text(), *self._size(broken, width), Text()]
        room -= len(lines) + 1
        if room < LEAST_ROWS:
            return [Text()]
        return [*lines, *drawn(trace, self.evidence.head, width, room), Text()]

    def _cause(self, broken: Break, width: int) -> list[Text]:
        assert broken.cause is not None
        places = broken.cause.places
        lines = [styled(line) for line in wrapped(cause_heading(broken, self.story), width)]
        for place, note in broken.cause.noted():
            if len(places) == 1:
                lines += quoted(place, self.evidence.sources, width)
            else:
                lines.append(styled(f"  {place.file}:{place.line}, in {place.function}"))
                lines.append(styled(cut(f"      {place.code}", width), "dim"))
            if note:
                lines += [styled(f"      {line}") for line in wrapped(note, width - 6)]
        if broken.cause.turn:
            lines += [Text(), *map(styled, wrapped(turn_heading(broken.cause), width))]
            lines += _listed(broken.cause.turn, width)
        if broken.asked and broken.decisive:
            lines += [
                Text(),
                styled(f"The test's last call was to {broken.decisive[-1].function}:"),
            ]
            lines += [styled(cut(f"  {line}", width)) for line in broken.asked]
        return lines

    def _code(self, broken: Break, width: int) -> list[Text]:
        if broken.cause is None:
            return self._stack(broken, width)
        stack = self._stack(broken, width) if broken.problem is not None else []
        return [*stack, *[Text()] * bool(stack), *self._cause(broken, width)]

    def _stack(self, broken: Break, width: int) -> list[Text]:
        problem = broken.problem
        frames = problem.frames[-3:] if problem is not None else broken.decisive[-3:]
        if broken.standing and self.story is None:
            title = "The last action of each node that was not a repetition:"
            return [styled(title), *(styled(cut(f"  {x}", width)) for x in broken.standing)]
        if not frames:
            return []
        title = "The failure became visible here (the cause may be earlier):"
        if problem is not None:
            title = "Your code, where it happened:"
        elif broken.source is Source.UNIT_TEST:
            title = "The last function of yours that the test called:"
        callers = [f"  {f.file}:{f.line}, in {f.function}: {f.code}" for f in frames[:-1]]
        lines = [styled(title), *(styled(caller[:width], "dim") for caller in callers)]
        lines += quoted(frames[-1], self.evidence.sources, width)
        return [*lines, *_listed(broken.asked, width)]

    def _expected(self, broken: Break, width: int) -> list[Text]:
        expected, got = from_the_difference(broken.expected, broken.got, width)
        told = (
            ("Expected: ", expected, "good"),
            ("Got:      ", got, "bad"),
            ("Like a known bug: ", self.promise.like, "head"),
        )
        lines = [
            styled(line, style)
            for name, said, style in told
            if said
            for line in value_lines(name, said, width)
        ]
        return [Text(), *lines] if lines else []

    def _story(self, broken: Break, width: int) -> list[Text]:
        if not broken.story:
            return []
        title = "The last inputs and outputs of the node:"
        return [Text(), styled(title), *_listed(broken.story, width)]

    def _found(self, broken: Break, width: int) -> list[Text]:
        if not broken.found:
            return []
        seed = "" if broken.source is Source.FIXED_RUN else f" (seed {self.report.seed})"
        text = f"Found: {found_by(broken.found)}{seed}"
        if broken.original_size:
            text += f", minimized from {broken.original_size}"
        if broken.may_shrink:
            text += ". Minimizing stopped early, so some steps may not matter"
        return [Text(), *(styled(x, "dim") for x in wrapped(text + ".", width))]

    def _next_steps(self, broken: Break, width: int) -> list[Text]:
        steps: list[tuple[str, str, str]] = []
        if broken.counterexample:
            steps.append(
                ("steer", f"make play ID={broken.counterexample}", "opens the run in a browser")
            )
            steps.append(
                (
                    "replay",
                    f"make replay ID={broken.counterexample}",
                    "to step through it, add STEP=1",
                )
            )
            steps.append(("picture", f"make show ID={broken.counterexample}", ""))
            if broken.may_shrink:
                steps.append(("shrink", f"make replay ID={broken.counterexample} MINIMIZE=60s", ""))
        else:
            which = f"PROMISE={self.promise.code}"
            if is_program_error(self.promise) or self.promise in self.part.step_failures:
                which = f"PART={self.part.code.lower()}"
            again = f"make grade LAB={self.lab.argument} {which}{as_asked(self.report)}"
            unit_test = broken.source is Source.UNIT_TEST
            steps.append(("again", again, "or: make replay DEBUG=decisive" if unit_test else ""))
        steps += self._help()
        return _steps(steps, width)

    def _help(self) -> list[tuple[str, str, str]]:
        steps = []
        if self.promise in self.part.step_failures[:1]:
            steps.append(
                ("hint", f"make hint LAB={self.lab.argument} PART={self.part.code.lower()}", "")
            )
        elif self.evidence.hints and not is_program_error(self.promise):
            left = f"{self.evidence.hints_shown} of {self.evidence.hints} shown"
            part = f" PART={self.part.code.lower()}" if self.evidence.hints_are_the_parts else ""
            command = f"make hint LAB={self.lab.argument}{part} PROMISE={self.promise.code}"
            steps.append(("hint", command, left))
        if self.promise.page:
            steps.append(("read", f"docs/{self.promise.page}", ""))
        return steps

    # -- the others -----------------------------------------------------------------------------------------------

    def _heading(self, state: str, width: int, style: str) -> list[Text]:
        lines = rule(f"{state} {self.promise.code}", self._file(), width, style)
        title = wrapped(self.promise.title, width, " " * 10, "Promise:  ")
        return [*lines, Text(), *(styled(line, "head") for line in title)]

    def _passed(self, width: int) -> list[Text]:
        promise = self.promise
        lines = self._heading("KEPT", width, "good")
        return [
            *lines,
            styled(
                f"          no counterexample in {plural(promise.runs, 'run')} with these faults"
            ),
        ]

    def _unknown(self, width: int) -> list[Text]:
        promise = self.promise
        lines = self._heading("UNKNOWN", width, "odd")
        said = f"Not broken in {plural(promise.runs, 'run')}, but not tested either."
        if unanswered := [text for text in promise.unseen if NO_ANSWER in text]:
            said += f" It earns no points until this unit test can be checked: {unanswered[0]}."
            return [*lines, Text(), *map(styled, wrapped(said, width))]
        if promise.unseen:
            said += " The promise is about these situations, which no run reached:"
        lines += [Text(), *map(styled, wrapped(said, width))]
        if promise.unseen:
            lines += [
                styled(x, "odd")
                for s in promise.unseen
                for x in wrapped(s, width, "      ", "    - ")
            ]
            text = (
                "A program that stops early or does nothing never reaches them. Check that yours continues after the "
                "faults end, and fix the part's broken promises first."
            )
            lines += [Text(), *map(styled, wrapped(text, width))]
        else:
            lines += map(
                styled,
                wrapped("No run got far enough. Fix the part's other promises first.", width),
            )
        return [*lines, Text(), *_steps(self._help(), width)]

    def _not_started(self, width: int) -> list[Text]:
        promise = self.promise
        where, what = first_step(promise, self.part)
        lines = self._heading("TO DO", width, "head")
        lines += [
            Text(),
            *map(
                styled,
                wrapped(where or ", ".join(self.part.modules), width, " " * 10, "Begin in: "),
            ),
        ]
        if what:
            lines += map(styled, wrapped(what, width, " " * 10, "Write:    "))
        watch = ("watch", f"make watch LAB={self.lab.argument}", "grades on every save")
        command = steps_command(self.lab, self.part)
        steps = [("hint", command, "for the next function")] if command else []
        return [*lines, Text(), *_steps([watch, *steps, *self._help()], width)]


def _listed(items: Sequence[str], width: int) -> list[Text]:
    """Return the items as an indented list, with at most three lines each."""
    lines = (
        wrapped(
            cut(item.lstrip(), 3 * width - 30),
            width,
            " " * 8,
            "  " + " " * (len(item) - len(item.lstrip())),
        )
        for item in items
    )
    return [styled(line) for item in lines for line in item]


def _chart(broken: Break, width: int) -> list[Text]:
    lines = chart_as_text(broken.plot, width)
    return [Text(), *(styled(line.replace("#", "█")) for line in lines)] if lines else []


def _preceding_steps(broken: Break, width: int) -> list[Text]:
    title, steps = last_steps(broken.steps)
    across = len(str(len(broken.steps)))
    lines = [
        styled(line)
        for number, step in steps
        for line in wrapped(step, width, " " * (across + 4), f"  {number:>{across}}. ")
    ]
    return [Text(), styled(f"{title}:"), *lines] if lines else []


def _remark(text: str, width: int) -> list[Text]:
    lines = [styled(line, "odd") for line in wrapped(text, width)]
    return [Text(), *lines] if text else []


def _printed(broken: Break, width: int) -> list[Text]:
    lines = [styled(cut(f"  {line}", width)) for line in broken.printed]
    return [Text(), styled("The last lines that your code printed:"), *lines] if lines else []


def as_asked(report: Report) -> str:
    """Return the ``make grade`` options that repeat this report's grading. Without them, the failure may not recur."""
    asked = (
        ("SEED", report.seed, 1),
        ("SOLUTION", report.solution, "own"),
        ("PRIOR", prior_name(report.prior), "reference"),
    )
    said = "".join(f" {name}={value}" for name, value, usual in asked if value != usual)
    return said if report.isolation == "plain" else f"{said} SANDBOX=1"


def is_program_error(promise: PromiseResult) -> bool:
    """Return whether the failure is a crash, which says nothing about the promise itself."""
    broken = promise.broken
    if broken is None or broken.problem is None or promise.state is State.NOT_STARTED:
        return False
    return broken.source is not Source.UNIT_TEST


def _trouble(promise: PromiseResult) -> str:
    """Return the exception and the student's handler, such as ``KeyError in on_done``."""
    assert promise.broken is not None
    assert promise.broken.problem is not None
    problem = promise.broken.problem
    what = problem.text.partition(":")[0] if problem.state is State.CRASHED else ""
    where = problem.frames[0].function if problem.frames else ""
    return f"{what} in {where}".lstrip() if where else what


def _without_doubled_blanks(lines: list[Text]) -> list[Text]:
    return [
        line
        for line, before in zip(lines, [Text(), *lines], strict=False)
        if line.plain or before.plain
    ]


def drawn(trace: Trace, head: Head, width: int, room: int) -> list[Text]:
    """Return the run as a diagram of at most ``room`` lines."""
    rows = room
    while True:
        lines = diagram(trace, nodes=head.nodes, evidence=head.evidence, rows=rows, width=width)
        if len(lines) <= room or rows <= 2:
            return [styled(line.text, line.style) for line in lines]
        rows -= max(1, (len(lines) - room) // 2)


def _steps(steps: Sequence[tuple[str, str, str]], width: int) -> list[Text]:
    lines = []
    steps = [(word, adapt_commands(command), adapt_commands(note)) for word, command, note in steps]
    across = max((len(command) for _, command, _ in steps), default=0)
    for word, command, note in steps:
        line = joined(f"  {word:<9}", (command, "link"))
        if note and len(word) + across + len(note) + 16 <= width:
            line = joined(f"  {word:<9}", (f"{command:<{across}}", "link"), (f"   {note}", "dim"))
        lines.append(line)
    return lines
