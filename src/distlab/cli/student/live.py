"""``distlab live``: runs a lab as real processes under real faults, and shows its progress.

The run is :func:`distlab.grade.live.perform`; its workload and faults are in the lab's ``live.py``. Its files are in
``.distlab/live/<lab>`` until the lab's next run.
"""

from __future__ import annotations

import contextlib
import importlib
import importlib.util
import inspect
import os
import shutil
import time
import traceback
from collections.abc import Iterator, Sequence
from pathlib import Path

import click
from rich.live import Live as Alive
from rich.text import Text

from distlab.check import Verdict
from distlab.cli.extras import TAIL, require_extra
from distlab.cli.hosts_file import hosts_option, read_hosts
from distlab.cli.paths import Typed
from distlab.cli.program import FAILED, INTERRUPTED, MORE_FILES, PASSED, NotReady, usage
from distlab.cli.state_folder import own_folder
from distlab.cli.student.data_directory import locked_data
from distlab.cli.targets import single_option
from distlab.cli.terminal.screen import Screen, joined, styled, wrapped
from distlab.cli.views.live_parts import whose_code
from distlab.cli.views.values import from_the_difference
from distlab.core import source
from distlab.core.errors import StudentError, headline
from distlab.course.assignments.loading import load_lab
from distlab.grade.lab import Lab
from distlab.grade.live import (
    BadInput,
    Judged,
    LiveReport,
    Moment,
    NotFit,
    live_module,
    on_hosts,
    perform,
    staged,
)
from distlab.grade.loading.live_coverage import LiveRuns
from distlab.grade.playground import HOST, serve, with_host_ports
from distlab.grade.playground.metrics import prometheus
from distlab.grade.playground.status_page import StatusPage
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import NoSuchThing, find_lab_name, root
from distlab.grade.solution import SOLUTIONS, Solution, load_whole
from distlab.grader.processes.runner import parts_of
from distlab.grader.sandbox.confine import die_with_parent
from distlab.live.hosts.fleet import Fleet
from distlab.live.hosts.host import HostError
from distlab.live.system.file_locks import exclusive
from distlab.live.system.forkserver import fork_server
from distlab.live.system.rlimits import FEWEST_FILES, allow_many_files
from distlab.trace import Event, Kind
from distlab.trace.labels import cut, event_words

_EVERY = 5.0
"""Seconds between progress lines if standard output is not a terminal."""
_CONNECTING = "  connecting to the hosts, and copying the code"
_ON_HOSTS = (0, 2, 4, 6, 9, 10, 13)
"""The labs whose nodes share no files, so that they can run on several machines."""
_WITHOUT_LOCAL_FILES = {"grading.lab4_transactions.live": "grading.lab4_transactions.twophase.live"}
"""The runs that replace those whose judges open the nodes' databases."""


@click.command()
@single_option("--lab", "which lab: 0, lab1, lab1_mapreduce")
@single_option("--part", "use the run that exercises this part, such as d1 in lab 2")
@click.option(
    "--input",
    "source",
    type=Typed(),
    default="",
    help="input folder, for labs that read one",
)
@click.option("--solution", default="own", help="whose code to run: own, reference, alternative")
@click.option(
    "--keep",
    is_flag=True,
    help="run until Ctrl-C without faults or checks, so that you can use the cluster",
)
@click.option(
    "--data",
    type=Typed(readable=False),
    default="",
    help="like --keep, and the cluster keeps its data in this directory between runs",
)
@hosts_option
@click.option("--metrics", is_flag=True, help="serve the counters, and start Prometheus on them")
def live(
    lab: str,
    part: str,
    source: str,
    solution: str,
    keep: bool,
    data: str = "",
    hosts: str = "",
    metrics: bool = False,
) -> int:
    """Run a lab as real processes under real faults."""
    if not lab:
        usage("which lab? Add LAB=1, for example")
    if solution not in SOLUTIONS:
        raise NoSuchThing("solution", solution, SOLUTIONS)
    name = find_lab_name(lab)
    fleet = Fleet(read_hosts(hosts), name, root()) if hosts else None
    if fleet and load_lab(name).number not in _ON_HOSTS:
        labs = ", ".join(map(str, _ON_HOSTS))
        usage(f"{name} runs on one machine only: remove HOSTS, which works for labs {labs}")
    if fleet and data:
        usage("each run on HOSTS starts with empty disks: remove DATA or HOSTS")
    if data and not load_lab(name).keeps_data:
        usage(f"{name} keeps no data between runs: run it without DATA")
    keep = keep or bool(data)
    if (root() / "grading" / name / "playground" / "endpoints.py").exists():
        require_extra(f"running {name} live", "tail", {"aiohttp": TAIL["aiohttp"]})
    prepare_machine()
    known = load_lab(name)
    if part and keep:
        usage("a kept cluster runs the whole lab: remove PART")
    if keep:
        module = f"grading.{name}.playground"
    else:
        module = _choose_run(known, part, solution, has_input=bool(source))
    if fleet and module in _WITHOUT_LOCAL_FILES:
        if part:
            usage(f"part {part} needs its databases on this machine: remove PART or HOSTS")
        module = _WITHOUT_LOCAL_FILES[module]
    if importlib.util.find_spec(module) is None:
        if keep:
            usage(f"{name} cannot be kept running: it has no service to connect to")
        raise NotReady(f"{name} cannot be run live: it has no grading/{name}/live.py")
    runs = own_folder() / "live"
    with _locked_folder(runs, name) as folder:
        if data:
            with locked_data(Path(data), name, solution, runs) as nodes:
                return _keep(module, known, solution, folder, None, metrics, data=nodes)
        try:
            if keep:
                return _keep(module, known, solution, folder, fleet, metrics)
            given = Path(source) if source else None
            return _run(module, known, solution, given, folder, fleet, metrics)
        except HostError as error:
            raise NotReady(str(error)) from error


def _choose_run(lab: Lab, part: str, solution: str, *, has_input: bool) -> str:
    """Return the module of the run that ``part`` names or that exercises it, or else of the lab's default run."""
    runs = LiveRuns(lab)
    if not part:
        return runs.default(has_input=has_input) if solution == "own" else runs.whole
    module = live_module(lab, part)
    if module is None:
        wanted = parts_of(lab, part)[0]
        module = runs.best_for(wanted, is_own=solution == "own")
        module = module or runs.best_for(wanted, is_own=False)
    if module is None:
        usage(f"part {part} has no live run of its own; without PART the whole lab is run")
    return module


def _load(lab: Lab, solution: str, run: str) -> tuple[Solution, list[str]]:
    """Load the solution for a run, and return it with the lines that say whose code that is."""
    runs = LiveRuns(lab)
    loaded, replaced = load_whole(lab, solution, ignoring=runs.unreached_stubs(run))
    return loaded, whose_code(runs, run, replaced) if solution == "own" else []


def prepare_machine() -> None:
    """Raise the limit of open files and start the fork server. Raises ``NotReady``."""
    if (files := allow_many_files()) < FEWEST_FILES:
        raise NotReady(
            f"only {files} files may be open at once here, and a live run needs {FEWEST_FILES}: {MORE_FILES}"
        )
    fork_server()  # start it early, so that its imports run in parallel with this process's


def _run(
    module: str,
    known: Lab,
    solution: str,
    source: Path | None,
    folder: Path,
    fleet: Fleet | None,
    metrics: bool,
) -> int:
    screen = Screen()
    try:
        loaded, authors = _load(known, solution, module)
        stage = staged(module, loaded, source, folder)
    except BadInput as error:
        usage(str(error))
    except NotFit as error:
        raise NotReady(str(error)) from error
    except Exception as error:
        screen.say(f"{known.name} cannot start: {adapt_commands(why_not(error, known))}", "bad")
        return FAILED
    if fleet and stage.needs_one_machine:
        usage("this run needs all its nodes on one machine: remove HOSTS")
    stage = on_hosts(stage, fleet) if fleet else stage
    about = [*stage.head, *authors, *_placement(fleet)]
    _forget_earlier(folder)
    try:
        with _status_page(known, folder, stage.has_status_page, metrics) as (page, addresses):
            screen.show(Head(f"{known.name} live", solution, about + addresses))
            if fleet:
                screen.say(_CONNECTING, "dim")
            with painter(screen) as paint:
                paint.page, paint.repeats = page, True
                serving = page.serving if page else contextlib.nullcontext
                report = perform(stage, folder, paint, fleet, serving)
    except KeyboardInterrupt:
        screen.say(f"{_stopped(fleet)}. Kept: {_shown(folder)} (events, logs, the nodes' files)")
        return INTERRUPTED
    screen.show(Ending(report, folder))
    return PASSED if report.is_passed else FAILED


def _placement(fleet: Fleet | None) -> Iterator[str]:
    if fleet:
        for host in fleet.hosts:
            yield f"on {host.name}: {', '.join(fleet.nodes_on(host)) or 'no node'}"


def _stopped(fleet: Fleet | None) -> str:
    return f"stopped: {(fleet and fleet.unconfirmed()) or 'every process has ended'}"


def why_not(error: Exception, known: Lab) -> str:
    """Describe the error in the student's code that prevents the start. Re-raise errors from any other code."""
    folder = root() / "labs" / known.name
    found = source.explained(error, [folder])
    places = [
        f" ({Path(place.filename).name}, line {place.lineno})"
        for place in traceback.extract_tb(error.__traceback__)
        if Path(place.filename).is_relative_to(folder)
    ]
    if isinstance(found, SyntaxError):  # its message already includes the location
        return headline(found)
    if not places and not isinstance(found, (NotImplementedError, StudentError)):
        raise error
    return f"{headline(found)}{''.join(places[-1:])}"


def _keep(
    module: str,
    known: Lab,
    solution: str,
    folder: Path,
    fleet: Fleet | None,
    metrics: bool,
    **options: object,
) -> int:
    screen = Screen()
    try:
        loaded, authors = _load(known, solution, module)
        create = importlib.import_module(f"{module}.cluster").playground
        if fleet and "is_remote" in inspect.signature(create).parameters:
            options["is_remote"] = True
        playground = create(loaded, **options)
    except Exception as error:
        screen.say(f"{known.name} cannot start: {adapt_commands(why_not(error, known))}", "bad")
        return FAILED
    has_page = playground.has_status_page or bool(fleet)
    try:
        with contextlib.ExitStack() as stack:
            if fleet:
                stack.callback(fleet.close)
                fleet.place(playground.live_cluster)
                screen.say(_CONNECTING, "dim")
                fleet.open(folder)
                playground = with_host_ports(lambda: create(loaded, **options), fleet)
            about = [*playground.about, *authors, *_placement(fleet)]
            if playground.data:
                about.insert(1, f"the data stays in {_shown(playground.data)}")
            _forget_earlier(folder)
            page, addresses = stack.enter_context(_status_page(known, folder, has_page, metrics))
            screen.show(Head(f"{known.name} running", solution, about + addresses))
            with painter(screen) as paint:
                serve(playground, folder, paint, page, fleet)
    except KeyboardInterrupt:
        screen.say(f"{_stopped(fleet)}. Kept until the next run: {_shown(folder)}")
        return INTERRUPTED


@contextlib.contextmanager
def _status_page(
    lab: Lab, folder: Path, is_wanted: bool, metrics: bool
) -> Iterator[tuple[StatusPage | None, list[str]]]:
    """Yield the run's status page, which also serves its metrics, and the lines that give the addresses."""
    with contextlib.ExitStack() as stack:
        page, lines = None, []
        if is_wanted or metrics:
            page = stack.enter_context(StatusPage(HOST, f"Lab {lab.number}: {lab.title}"))
            lines.append(f"status page: {page.url}")
        if page and metrics:
            server = stack.enter_context(prometheus(f"{page.url}metrics", folder, die_with_parent))
            lines += [f"metrics: {page.url}metrics", f"Prometheus: {server}"]
        yield page, lines


@contextlib.contextmanager
def _locked_folder(folder: Path, name: str) -> Iterator[Path]:
    """Yield the folder for the run's files, locked against other runs.

    The previous run's files are deleted when this run starts (:func:`_forget_earlier`), and restored if it never
    starts.
    """
    folder.mkdir(parents=True, exist_ok=True)
    lock = folder / f"{name}.lock"
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(exclusive(lock))
        except BlockingIOError:
            raise NotReady(
                f"{name} is running live in this folder already: one at a time. "
                f"If it is not, delete {_shown(lock)}"
            ) from None
        place, earlier = folder / name, _earlier(folder / name)
        if place.exists():
            _forget_earlier(place)
            place.rename(earlier)
        place.mkdir()
        try:
            yield place
        finally:
            if earlier.exists():
                shutil.rmtree(place)
                earlier.rename(place)


def _earlier(place: Path) -> Path:
    return place.with_name(f"{place.name}.earlier")


def _forget_earlier(place: Path) -> None:
    if _earlier(place).exists():
        shutil.rmtree(_earlier(place))


def _shown(folder: Path) -> str:
    return os.path.relpath(folder)


# -- while it runs ----------------------------------------------------------------------------------------------------


class Head:
    """View before the run: workload and planned faults."""

    def __init__(self, title: str, solution: str, about: Sequence[str]) -> None:
        self.title, self.solution, self.about = title, solution, about

    def render(self, width: int) -> list[Text]:
        title = self.title + (f" - {self.solution}" if self.solution != "own" else "")
        lines = [styled(title, "head")]
        for text in map(adapt_commands, self.about):
            lines += [styled(line) for line in wrapped(text, width, "    ", "  ")]
        return lines


class Table:
    """View of the nodes: state, traffic, progress."""

    def __init__(self, moment: Moment) -> None:
        self.moment = moment

    def render(self, width: int) -> list[Text]:
        moment = self.moment
        head = f"  {'node':<12}{'state':<10}{'pid':>8}{'boot':>6}{'jobs':>6}{'messages/s':>12}{'MB/s':>8}"
        lines = [styled(head, "dim")]
        for row in moment.rows:
            style = "" if row.state == "up" else "fault"
            lines.append(
                joined(
                    f"  {row.address[:11]:<12}", (f"{row.state:<10}", style),
                    f"{row.pid or '-':>8}{row.incarnation + 1:>6}{row.figures.jobs:>6}"
                    f"{row.messages:>12,.0f}{row.bytes / 1e6:>8,.1f}",
                )
            )  # fmt: skip
        lines += [styled(f"  {text}") for text in moment.lines]
        lines.append(styled(f"  {moment.seconds:.0f} s  {moment.doing}".rstrip(), "dim"))
        return lines


class FaultLine:
    """View of one fault that was applied to a node."""

    def __init__(self, event: Event) -> None:
        self.event = event

    def render(self, width: int) -> list[Text]:
        style = "fault" if self.event.kind in (Kind.FAULT, Kind.CRASH) else "dim"
        first = f"  {self.event.time / 1e6:6.2f} s  {self.event.node:<10}  "
        words = wrapped(fault_words(self.event), width, " " * len(first), first)
        return [styled(line, style) for line in words]


def fault_words(event: Event) -> str:
    """Describe a fault, including the signal that caused it, such as ``kill -9``."""
    if event.kind == Kind.FAULT:
        name = type(event.what).__name__
        if name == "Pause":
            return f"stopped (SIGSTOP) for {event.what.duration / 1e6:.1f} s"
        if name == "Crash":
            after = event.what.restart_after
            return "killed (kill -9)" + (f", restarts after {after / 1e6:.1f} s" if after else "")
    if event.kind == Kind.CRASH:
        return f"its process ends: {str(event.what).splitlines()[0]}"
    return event_words(event)


@contextlib.contextmanager
def painter(screen: Screen) -> Iterator[_Painter]:
    """Yield the callback that shows a run's progress."""
    paint = _Painter(screen)
    if not screen.is_terminal:
        yield paint
        return
    with Alive(console=screen.console, auto_refresh=False, transient=False) as alive:
        paint.alive = alive
        yield paint


class _Painter:
    """Shows progress: repaints a terminal; elsewhere prints a line every :data:`_EVERY` seconds."""

    def __init__(self, screen: Screen) -> None:
        self.alive: Alive | None = None
        self.page: StatusPage | None = None
        self.repeats = False
        """Whether to print unchanged progress too, so that a stalled run is not silent."""
        self._screen = screen
        self._said_at = time.monotonic()
        self._said: Sequence[str] = ()

    def __call__(self, moment: Moment) -> None:
        for event in moment.news:
            if not (event.kind == Kind.START and event.incarnation == 0) and not (
                event.kind == Kind.CRASH and str(event.what).startswith("fault: ")
            ):
                self._screen.show(FaultLine(event))
        if self.page:
            self.page.show(moment)
        table = Table(moment)
        if self.alive is not None:
            self.alive.update(Text("\n").join(table.render(self._screen.width)), refresh=True)
        elif moment.doing or (
            time.monotonic() - self._said_at > _EVERY
            and (self.repeats or moment.lines != self._said)
        ):
            self._said_at, self._said = time.monotonic(), moment.lines
            self._screen.lines(styled(f"  {moment.seconds:6.2f} s  {t}") for t in moment.lines)
            if moment.doing:
                self._screen.lines([styled(f"  {moment.seconds:6.2f} s  {moment.doing}", "dim")])


# -- at its end -------------------------------------------------------------------------------------------------------


class Ending:
    """View after the run: the verdicts, and the folder of its files if they are kept."""

    def __init__(self, report: LiveReport, folder: Path | None) -> None:
        self.report, self.folder = report, folder

    def render(self, width: int) -> list[Text]:
        report = self.report
        lines = [Text()]
        if report.failure is not None:
            lines += self._failure(width)
        elif report.given_up:
            lines += [styled(line, "bad") for line in wrapped(report.given_up, width, "  ")]
        for one in report.judged:
            lines += judged_lines(one, width)
        for fault in report.missed:
            text = f"{fault} was never triggered, so this run did not test that fault"
            lines += [styled(line, "odd") for line in wrapped(text, width, " " * 18, "  ?       ")]
        lines.append(Text())
        word, style = ("passed", "good") if report.is_passed else ("FAILED", "bad")
        if report.given_up:
            word, style = "not judged", "odd"
        if (
            report.judged
            and not report.is_passed
            and all(one.verdict.is_kept for one in report.judged)
        ):
            word, style = "no failure, but not fully tested", "odd"
        lines.append(joined("  ", (word, style), f" after {report.seconds:.1f} s"))
        lines += [styled(f"  output  {text}") for text in report.kept]
        if self.folder is not None:
            lines.append(styled(f"  files   {_shown(self.folder)}", "dim"))
        return lines

    def _failure(self, width: int) -> list[Text]:
        failure = self.report.failure
        assert failure is not None
        unfinished = failure.error == "NotImplementedError"
        head = (
            f"not finished: {failure.reason.partition(': ')[2] or failure.reason} ({failure.address})"
            if unfinished
            else f"{failure.address} raised an exception"
        )
        style = "odd" if unfinished else "bad"
        lines = [styled(line, style) for line in wrapped(head, width, "    ", "  ")]
        return [*lines, *(styled(f"    {line}") for line in failure.report.splitlines())]


def judged_lines(one: Judged, width: int) -> list[Text]:
    """Return the lines for one promise's result, including the expected and actual values if it is broken."""
    word, style = _word(one.verdict)
    lines = wrapped(one.promise.title, width, " " * 18, f"{'':10}{one.promise.code:<8}")
    first = joined("  ", (f"{word:<8}", style), lines[0][10:])
    found = [first, *(styled(line) for line in lines[1:])]
    if not one.verdict.is_kept:
        texts = [one.verdict.reason]
        if one.verdict.expected or one.verdict.got:
            expected, got = from_the_difference(one.verdict.expected, one.verdict.got, width)
            texts += [f"expected {cut(expected, 8 * width)}", f"got      {cut(got, 8 * width)}"]
        found += [styled(x, style) for text in texts for x in wrapped(text, width, " " * 18)]
    return found


def _word(verdict: Verdict) -> tuple[str, str]:
    if verdict.is_kept:
        return "ok", "good"
    return ("FAIL", "bad") if verdict.is_broken else ("?", "odd")
