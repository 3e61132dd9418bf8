"""Live runs of a lab: real processes, real faults, judged by the lab's promises.

``grading/labN_name/live.py`` runs the whole lab; parts with a run of their own have a ``live.py`` beside what grades
them, and :attr:`Lab.live` names it. Such a module has one function, ``stage``, which returns a :class:`LiveStage`
(:func:`staged` calls it). :func:`perform` runs the stage, reports its progress to a callback, and judges it. Nothing is
printed here.

Theory of operation. Client operations start in rounds, all those of a round together, while the plan's faults are
applied. After the last return the run goes on until all nodes that the plan has killed or stopped are up again, since a
stopped process may send stale messages when it continues. The run is given up after :data:`PATIENCE` without activity,
or after :attr:`LiveStage.limit`. Then nothing is judged: a slow machine is no broken promise.
"""

from __future__ import annotations

import inspect
import time
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from importlib import import_module
from pathlib import Path
from typing import Any, Final, Protocol

from msgspec import Struct, structs

from distlab.check import History, Verdict
from distlab.core.cluster import Cluster, Member
from distlab.core.errors import DistlabError
from distlab.core.values import MS, SECOND, Address, Info, Operation
from distlab.faults import QUIET, Crash, Doing, Fault, Noise, Pause, Plan, Survival
from distlab.grade.lab import RECORD_MESSAGES, Lab, Promise, Run
from distlab.grade.live_progress import Operations
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.live import Failure, Live, ProgramError
from distlab.live.records.follow import Follower, as_event
from distlab.live.records.recorder import Line
from distlab.live.supervision.run import Call
from distlab.live.supervision.status import Row
from distlab.old_names.fields import WithOldFields
from distlab.trace import NOTICED, Event, Kind

PATIENCE: Final = 60
"""Seconds without activity after which a run is given up."""
LIMIT: Final = 15 * 60
"""Seconds after which a run is given up: thirty times its duration on an idle machine."""

_LOOK: Final = 250 * MS
_BACK: Final = 60 * SECOND
_ANSWER: Final = 60 * SECOND
"""Timeout of the final probe, in microseconds; long, since judges need all answers."""

LOSSY: Final = Noise(seed=1, delay=(1 * MS, 5 * MS), loss=0.03, duplicate=0.05)
"""The usual network of a live run."""

Rounds = Sequence[Sequence[tuple[str, Operation]]]
"""Rounds of (client, operation). A round starts when all operations of the one before have returned."""

STRIKING: Final = frozenset((Kind.FAULT, Kind.CRASH, Kind.START, Kind.STOP, Kind.HEAL))
"""Events that are reported to whoever watches."""
_DOING: Final = frozenset((Kind.JOB, Kind.JOB_END, Kind.STORE, Kind.CALL, Kind.RETURN, Kind.START))
"""Events that count as activity."""


class BadInput(DistlabError):
    """Invalid input data; the text says what is expected. Exit code 2."""


class NotFit(DistlabError):
    """The machine is not ready; the text says what to do. Exit code 3."""


def killed(node: str, verb: str, what: str, n: int, back_after: int) -> Fault:
    """``kill -9`` a node before its ``n``-th such effect (:class:`Doing`); restart it after ``back_after`` µs."""
    return Fault(Doing(node, verb, what, n), Crash(node, back_after, Survival.ALL))


def stopped(node: str, verb: str, what: str, n: int, duration: int) -> Fault:
    """SIGSTOP to a node before its ``n``-th such effect, and SIGCONT after ``duration`` µs."""
    return Fault(Doing(node, verb, what, n), Pause(node, duration))


def patient(cluster: Cluster, **changes: Any) -> Cluster:
    """Set these config fields of all members that have them: longer timeouts, since real machines are slower."""

    def changed(member: Member) -> Member:
        config: Any = member.config
        if config is None:
            return member
        fitting = {name: value for name, value in changes.items() if hasattr(config, name)}
        return structs.replace(member, config=structs.replace(config, **fitting))

    return Cluster({address: changed(member) for address, member in cluster.members.items()})


class Progress(Protocol):
    """A lab's view of a run in progress."""

    def see(self, line: Line) -> None:
        """Take the next event."""

    def lines(self) -> list[str]:
        """The progress in a few lines of at most 76 columns."""


class Judged(Struct, frozen=True):
    """A promise and its verdict."""

    promise: Promise
    verdict: Verdict


class LiveStage(Struct, kw_only=True, metaclass=WithOldFields):
    """A lab's cluster and workload for a live run."""

    about: Sequence[str]
    """The workload, in a few lines."""
    dangers: Sequence[str] = ()
    """The planned faults of nodes, in a few lines."""
    cluster: Cluster
    rounds: Rounds
    is_insistent: bool = False
    """Whether an operation with the outcome ``Info`` is started again: its client may have died."""
    progress: Progress | None = None
    """The lab's progress lines; None for those of :class:`Operations`."""
    judge: Callable[[Run], Sequence[Judged]]
    faults: Sequence[Fault] = ()
    heal_at: int | None = None
    """The time at which all faults end, in microseconds; None if each ends by itself."""
    noise: Noise = QUIET
    mounts: Mapping[str, Path] = {}
    shape: Mapping[str, Any] = {}
    """The lab's parameters, as in ``Scenario.shape``, for its judges."""
    record: frozenset[str] = NOTICED | RECORD_MESSAGES
    table: Callable[[Mapping[Address, Any]], Sequence[str]] = lambda probes: ()
    """Probes of all nodes -> lines for the screen."""
    keep: Callable[[Run], Sequence[str]] = lambda run: ()
    """Saves the results for people; returns lines that say where."""
    limit: int = LIMIT
    """Seconds after which the run is given up; more for a large INPUT."""

    @property
    def plan(self) -> Plan:
        return Plan(tuple(self.faults), self.heal_at)

    @property
    def head(self) -> list[str]:
        """Workload, network and planned faults, in a few lines."""
        loss, duplicate = self.noise.loss, self.noise.duplicate
        network = f"the network loses {loss:.0%} of all messages and duplicates {duplicate:.0%}"
        return [*self.about, *([network] if loss or duplicate else []), *self.dangers]


def live_module(lab: Lab, part: str = "") -> str | None:
    """Name of the module that runs the lab, or this part of it; None if there is none."""
    own = lab.live.get(part.upper().removeprefix(str(lab.number)))
    if part and own is None:
        return None
    return f"grading.{lab.name}.{own or 'live'}"


def staged(module: str, solution: Solution, folder: Path | None, workspace: Path) -> LiveStage:
    """Call the module's ``stage``.

    ``stage`` takes the solution and, if it has parameters of these names, ``folder`` (the INPUT, or None) and
    ``workspace`` (the folder of the run's files). Raises ``BadInput``, ``NotFit``, and exceptions of the solution.
    """
    stage = import_module(module).stage
    offered = {"folder": folder, "workspace": workspace}
    taken = {name: offered[name] for name in inspect.signature(stage).parameters if name in offered}
    if folder is not None and "folder" not in taken:
        raise BadInput(f"lab {solution.lab.number} reads no INPUT")
    found: LiveStage = stage(solution, **taken)
    return found


def judged_by(
    promises: Iterable[Promise], codes: Collection[str]
) -> Callable[[Run], Sequence[Judged]]:
    """A judge of a run by the promises with these codes: for each code the first one with a judge for runs."""
    chosen: dict[str, Promise] = {}
    for promise in promises:
        if promise.code in codes and promise.judge is not None:
            chosen.setdefault(promise.code, promise)

    def judged(run: Run) -> list[Judged]:
        return [
            Judged(promise, promise.judge(run))
            for promise in chosen.values()
            if promise.judge is not None
        ]

    return judged


class Moment(Struct, frozen=True):
    """State of a live run at one moment."""

    seconds: float
    rows: Sequence[Row]
    lines: Sequence[str]
    news: Sequence[Event]
    """Faults, starts and ends of nodes since the last moment."""
    doing: str = ""
    """The current step after the end of the run."""


class LiveReport(Struct, frozen=True, metaclass=WithOldFields):
    """Result of a live run."""

    judged: Sequence[Judged]
    kept: Sequence[str]
    """Lines that say where the results are."""
    missed: Sequence[str] = ()
    """Faults of the plan that were never applied."""
    failure: Failure | None = None
    """The program's error that ended the run; then nothing was judged."""
    given_up: str = ""
    """Why the run was given up; then nothing was judged."""
    seconds: float = 0.0

    @property
    def is_passed(self) -> bool:
        """Whether all promises were kept, and all faults applied."""
        return (
            bool(self.judged)
            and not self.missed
            and all(judged.verdict.is_kept for judged in self.judged)
        )


def perform(stage: LiveStage, folder: Path, tell: Callable[[Moment], None]) -> LiveReport:
    """Run a stage; its files stay in ``folder``. No process remains, also after an exception or Ctrl-C."""
    live = Live(
        stage.cluster,
        stage.plan,
        stage.noise,
        folder=folder,
        record=stage.record,
        mounts=stage.mounts,
        status=lambda text: (
            None
        ),  # the table is not used, but with a callback nodes are probed for their figures
    )
    run = _Running(stage, live, folder, tell)
    try:
        with live:
            if given_up := run.all_rounds():
                return LiveReport((), (), given_up=given_up, seconds=run.seconds)
            run.until_all_are_back()
            seconds, probes = run.seconds, live.probes(_ANSWER)
            run.look("checking the results")
    except ProgramError as error:
        return LiveReport((), (), failure=error.failure, seconds=run.seconds)
    judged = _as_run(stage, live, probes)
    return LiveReport(
        stage.judge(judged), stage.keep(judged), _missed(stage.plan, judged), seconds=seconds
    )


class _Running:
    def __init__(
        self, stage: LiveStage, live: Live, folder: Path, tell: Callable[[Moment], None]
    ) -> None:
        self._stage = stage
        self._live = live
        self._progress = stage.progress or Operations(stage.rounds)
        self._tell = tell
        self._follower = Follower(folder / "events")
        self._began = self._active_at = time.monotonic()

    @property
    def seconds(self) -> float:
        return time.monotonic() - self._began

    def all_rounds(self) -> str:
        """Run all rounds; returns why the run was given up, or nothing."""
        for asked in self._stage.rounds:
            calls = [self._live.call(client, operation) for client, operation in asked]
            while not self._live.wait(lambda: self.have_returned(calls), _LOOK):  # noqa: B023
                self.look()
                for n, (client, operation) in enumerate(asked):
                    if self.is_to_be_asked_again(calls[n]) and self._live.is_up(client):
                        calls[n] = self._live.call(client, operation)
                if why := self.why_give_up():
                    left = ", ".join(
                        f"{type(operation).__name__} of {client}"
                        for (client, operation), call in zip(asked, calls, strict=True)
                        if call.outcome is None
                    )
                    return why.format(left)
            self.look()
        return ""

    def why_give_up(self) -> str:
        """With a place for the operations that have not ended; empty while there is hope."""
        if time.monotonic() - self._active_at > PATIENCE:
            return "stuck: the nodes stopped making progress, and {} had not finished"
        if self.seconds > self._stage.limit:
            return (
                f"after {self._stage.limit} s, {{}} had not finished: either the program makes no "
                "progress, or this machine is too busy; try again when it is idle"
            )
        return ""

    def have_returned(self, calls: Sequence[Call]) -> bool:
        return all(c.outcome is not None and not self.is_to_be_asked_again(c) for c in calls)

    def is_to_be_asked_again(self, call: Call) -> bool:
        return self._stage.is_insistent and isinstance(call.outcome, Info)

    def until_all_are_back(self) -> None:
        """Wait until all nodes that the plan has killed or stopped are up."""
        deadline = time.monotonic() + _BACK / SECOND
        while time.monotonic() < deadline:
            if all(row.state == "up" for row in self._live.rows()):
                self._live.run_for(SECOND)  # for stale messages of processes that were stopped
                self.look()
                return
            self._live.run_for(_LOOK)
            self.look()

    def look(self, doing: str = "") -> None:
        """Read new events, and report the state."""
        news = []
        for line in self._follower.news():
            self._progress.see(line)
            if line.kind in _DOING:
                self._active_at = time.monotonic()
            if line.kind in STRIKING:
                news.append(as_event(line))
        lines = [*self._progress.lines(), *self._stage.table(self._live.seen)]
        self._tell(Moment(self.seconds, self._live.rows(), lines, news, doing))


def _as_run(stage: LiveStage, live: Live, probes: dict[Address, Any]) -> Run:
    trace = live.trace
    return Run(
        scenario=Scenario(plan=stage.plan, noise=stage.noise, shape=dict(stage.shape)),
        trace=trace,
        history=History.of(trace.events),
        store=live.store,  # type: ignore[arg-type]  # a mapping that reads when it is asked
        probes=probes,
        tally=dict(live.tally),
        time=max((event.time for event in trace.events), default=0),
        cluster=stage.cluster,
    )


def _missed(plan: Plan, run: Run) -> list[str]:
    """The planned faults that were not applied."""
    struck: list[Any] = [event.what for event in run.trace.of(Kind.FAULT)]
    return [
        f"{type(fault.do).__name__.lower()} of {getattr(fault.do, 'node', 'a message')}"
        for fault in plan.faults
        if fault.do not in struck
    ]
