"""``distlab check``: checks a history recorded from distlab or from any other system."""

from __future__ import annotations

import codecs
from collections.abc import Callable, Sequence
from pathlib import Path

import click
from msgspec import structs

from distlab.check import Finding, ambiguity, log_recorded
from distlab.check.edn import BadHistory, read_edn
from distlab.check.isolation import Level, as_text, isolation, to_svg
from distlab.check.isolation.recorded import are_transactions
from distlab.check.isolation.recorded import to_history as to_transactions
from distlab.check.jepsen import TXN, Recorded, read_recorded
from distlab.check.linear import BUDGET, MODELS, Examination, examine
from distlab.check.linear.drawing import Timeline, timeline
from distlab.check.linear.recorded import NAMES, guess_model, to_history
from distlab.check.log_recorded import is_log
from distlab.check.logs import PHENOMENA, judge_log
from distlab.check.workloads import WORKLOADS, guess_workload
from distlab.cli.paths import Typed
from distlab.cli.program import FAILED, PASSED, NotReady, usage
from distlab.cli.state_folder import shown, spared, write
from distlab.cli.terminal.screen import Screen, joined, plural, rule, styled
from distlab.core.errors import ScenarioError

LEVELS = {str(level).replace(" ", "-"): level for level in Level}

WORDS = {
    Finding.KEPT: ("linearizable", "good"),
    Finding.BROKEN: ("NOT linearizable", "bad"),
    Finding.UNKNOWN: ("unknown", "odd"),
}


class Asked:
    """The command-line options and the history to check."""

    def __init__(
        self, file: Path, recorded: Sequence[Recorded], options: dict[str, object]
    ) -> None:
        self.file, self.recorded = file, recorded
        self.model = str(options["model"] or "")
        self.svg = spared(Path(str(options["svg"])), b"<svg") if options["svg"] else None
        self.budget = int(str(options["budget"]))
        self.level = LEVELS[str(options["level"])]
        self.initial = options["initial"]
        self.is_drained = bool(options["drained"])
        self.screen = Screen()
        self.has_success = any(one.type == "ok" for one in recorded)

    def head(self, judged_as: str) -> None:
        """Print the report's header: the file name, and the model or isolation level that is checked."""
        clients = len({one.process for one in self.recorded})
        counted = f"{plural(len(self.recorded), 'operation')}, {plural(clients, 'client')}"
        self.screen.lines(rule(self.file.name, counted, self.screen.width))
        self.screen.say(f"judged as  {judged_as}", "dim")

    def report_ambiguity(self, why: str) -> int:
        """Report that the verdict would depend on a guess; returns the exit code."""
        self.screen.lines([joined(("unknown", "odd"), ": the history is ambiguous")])
        self.screen.say(why)
        return FAILED

    def report_no_success(self) -> int:
        """Report that the history is valid only because nothing happened in it; returns the exit code."""
        self.screen.lines([joined(("unknown", "odd"), ": no operation succeeded")])
        self.screen.say(
            "A history without a completion of type ok shows nothing about the system. "
            "Check that the clients can reach it, and record the history again."
        )
        return FAILED


@click.command()
@click.argument("file", type=Typed(exists=True, dir_okay=False, path_type=Path))
@click.option(
    "--model",
    type=click.Choice([*NAMES, *WORKLOADS, "log"]),
    help="the data type to check against; default: guessed",
)
@click.option("--initial", metavar="VALUE", help="the object's initial value, in the file's syntax")
@click.option(
    "--level",
    type=click.Choice(list(LEVELS)),
    default="strict-serializable",
    metavar="LEVEL",
    show_default=True,
    help="the isolation level that transactions must satisfy",
)
@click.option("--drained", is_flag=True, help="for a log: a consumer read every record at the end")
@click.option("--svg", type=Typed(dir_okay=False), help="also write the diagram to this file")
@click.option(
    "--budget",
    type=click.IntRange(1),
    default=BUDGET,
    show_default=True,
    help="maximum search steps, for histories with repeated values",
)
def check(file: Path, **options: object) -> int:
    """Check a recorded history, in Jepsen's EDN format or as JSON lines.

    Operations on objects are checked for linearizability, and transactions (``txn``) for an isolation level. The
    exit code is 0 if the history is valid, and 1 if it is invalid or the result is unknown.
    """
    try:
        recorded = read_recorded(_text(file))
        form = form_of(recorded)
        if form == "objects" and not options["model"] and are_transactions(recorded):
            form = "transactions"
        return JUDGES[form](Asked(file, recorded, options))
    except (BadHistory, ScenarioError) as error:
        raise NotReady(f"{file} is not a history that can be checked: {error}") from None


def form_of(recorded: Sequence[Recorded]) -> str:
    """Return the key of :data:`JUDGES` that matches the history's operations."""
    if is_log(recorded):
        return "log"
    return "transactions" if TXN in {one.f for one in recorded} else "objects"


def _text(file: Path) -> str:
    content = file.read_bytes()
    is_wide = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    try:
        return content.decode("utf-16" if is_wide else "utf-8-sig")
    except UnicodeDecodeError as error:
        raise NotReady(f"{file} is not a text file: byte {error.start} is not UTF-8") from None


# ---------------------------------------------------------------- single operations on objects


def _objects(asked: Asked) -> int:
    """Check linearizability and return the exit code."""
    screen = asked.screen
    if not asked.recorded:
        asked.head("nothing: it is empty")
        screen.lines([joined(("unknown", "odd"), ": there is no operation to judge")])
        return FAILED
    name = asked.model or guess_model(asked.recorded) or guess_workload(asked.recorded)
    names = {one.f for one in asked.recorded}
    if not name:
        usage(
            f"no model knows all of these operations: {', '.join(sorted(names))}. "
            "distlab cannot check this workload, so the history may or may not be valid"
        )
    if name == "log":
        usage("a log has the operations send, poll, txn and assign: this history has others")
    known = WORKLOADS[name].names if name in WORKLOADS else NAMES[name]
    if stray := sorted(names - known):
        usage(f"a {name} has no operation {stray[0]}: it knows {', '.join(sorted(known))}")
    guessed = "" if asked.model else ", guessed from the names of its operations"
    if name in WORKLOADS:
        return _workload(asked, name, guessed)
    model = MODELS[name]
    if asked.initial is not None:
        model = structs.replace(model, initial=_value(str(asked.initial)))
    history = to_history(asked.recorded, name)
    examination = examine(history, model, budget=asked.budget)
    asked.head(f"a {name}{guessed}")
    screen.say("")
    if not (asked.has_success or examination.verdict.is_broken):
        return asked.report_no_success()
    if examination.verdict.is_broken:
        why = ambiguity.ambiguous_shape(asked.recorded, model, asked.budget)
        if not why and not asked.model and asked.initial is None:
            why = ambiguity.ambiguous_initial(history, model, asked.budget)
        if not why and not asked.model:
            why = ambiguity.ambiguous_model(asked.recorded, model, asked.budget)
        if why:
            return asked.report_ambiguity(why)
    _say_verdict(screen, examination)
    drawn = timeline(examination, model)
    if drawn is not None:
        screen.say("")
        screen.lines(joined(*line) for line in drawn.lines(screen.width))
    if asked.svg is not None:
        if drawn is None:
            drawn = Timeline(history.entries, ())
        write(asked.svg, drawn.svg(f"{asked.file.name}: {WORDS[examination.verdict.finding][0]}"))
        screen.say("")
        screen.say(shown(asked.svg))
    return PASSED if examination.verdict.is_kept else FAILED


def _workload(asked: Asked, name: str, guessed: str) -> int:
    """Check a workload that promises less than linearizability; returns the exit code."""
    if asked.initial is not None:
        usage(f"--initial does not apply to the model {name}")
    workload, screen = WORKLOADS[name], asked.screen
    verdict = workload.check(asked.recorded)
    asked.head(f"{name}{guessed}")
    screen.say(f"checked    {workload.requirement}", "dim")
    screen.say("")
    if not (asked.has_success or verdict.is_broken):
        return asked.report_no_success()
    word = {Finding.KEPT: "valid", Finding.BROKEN: "NOT valid"}.get(verdict.finding, "unknown")
    screen.lines([styled(word, WORDS[verdict.finding][1])])
    if verdict.reason:
        screen.say(verdict.reason)
    if asked.svg is not None:
        screen.say(f"--svg was ignored: there is no picture for the model {name}", "dim")
    return PASSED if verdict.is_kept else FAILED


def _value(typed: str) -> object:
    """Parse a value in the syntax of a history file, such as ``5``, ``"x"`` or ``[1 2]``."""
    forms = [form for _, form in read_edn(typed)]
    if len(forms) != 1:
        usage(f"--initial takes one value, such as 5 or [1 2], not {typed!r}")
    return forms[0]


def _say_verdict(screen: Screen, examination: Examination) -> None:
    word, style = WORDS[examination.verdict.finding]
    if examination.verdict.finding is Finding.KEPT:
        how = f"{plural(examination.objects, 'object')}, each with an order that explains every answer"
        screen.lines([joined((word, style), f": {how}")])
    else:
        screen.lines([styled(word, style)])
        screen.say(examination.verdict.reason)


# ---------------------------------------------------------------- transactions


def _transactions(asked: Asked) -> int:
    """Check transaction isolation and return the exit code."""
    screen, level = asked.screen, asked.level
    if asked.model:
        usage("--model is for operations on objects; for a history of transactions, use --level")
    initial = None if asked.initial is None else _value(str(asked.initial))
    history = to_transactions(asked.recorded, initial)
    found = isolation(history)
    verdict = found.verdict(level)
    asked.head(f"transactions, held to {level}")
    screen.say("")
    if not (asked.has_success or verdict.is_broken):
        return asked.report_no_success()
    if verdict.is_broken and asked.initial is None:
        candidate = ambiguity.unwritten_value(history)
        if candidate is not None:
            other = isolation(to_transactions(asked.recorded, candidate), only=level)
            if not other.verdict(level).is_broken:
                return asked.report_ambiguity(ambiguity.initial_value_advice(candidate, None))
    match verdict.finding:
        case Finding.KEPT:
            screen.lines([styled(str(level), "good")])
        case Finding.UNKNOWN:
            screen.lines([joined(("unknown", "odd"), f": {verdict.reason}")])
        case Finding.BROKEN:
            screen.lines([styled(f"NOT {level}", "bad")])
            anomaly = found.violates(level)
            assert anomaly is not None
            screen.lines(map(styled, as_text(anomaly, screen.width).split("\n")))
            if asked.svg is not None:
                write(asked.svg, to_svg(anomaly))
                screen.say("")
                screen.say(shown(asked.svg))
    if not verdict.is_kept:
        strongest = " or ".join(map(str, found.strongest)) or "nothing"
        screen.say("")
        screen.say(f"Strongest level that the history may satisfy: {strongest}.")
    return PASSED if verdict.is_kept else FAILED


# ---------------------------------------------------------------- a log


def _log(asked: Asked) -> int:
    """Check a history of sends and polls, and return the exit code."""
    screen = asked.screen
    if asked.model not in ("", "log"):
        usage(f"these are sends and polls: a {asked.model} has no such operations")
    logged = judge_log(log_recorded.to_history(asked.recorded), drained=asked.is_drained)
    verdict = logged.verdict()
    asked.head("a log")
    screen.say("")
    if not (asked.has_success or verdict.is_broken):
        return asked.report_no_success()
    if verdict.finding is Finding.KEPT:
        how = f"{plural(logged.acknowledged, 'acknowledged record')}, {logged.delivered:,} read"
        screen.lines([joined(("kept", "good"), f": {how}")])
    elif verdict.finding is Finding.UNKNOWN:
        screen.lines([joined(("unknown", "odd"), f": {verdict.reason}")])
    for fault in logged.faults[:MOST_FAULTS]:
        screen.lines([joined((fault.name, "bad"), f": {PHENOMENA[fault.name]}")])
        screen.say(fault.reason)
    if len(logged.faults) > MOST_FAULTS:
        screen.say(f"and {len(logged.faults) - MOST_FAULTS:,} more", "dim")
    return PASSED if verdict.is_kept else FAILED


MOST_FAULTS = 10
"""The maximum number of log anomalies to print."""

JUDGES: dict[str, Callable[[Asked], int]] = {
    "objects": _objects,
    "transactions": _transactions,
    "log": _log,
}
"""The function that checks each form of history (see :func:`form_of`)."""
