"""``distlab live --job``: runs a user's own job on a lab's solution until its output is complete.

A job takes these steps. Module names are relative to ``distlab``.

1. Find the input. ``cli.clusters.own_job`` reads the lab's ``System.jobs``. ``jobs.named_inputs`` and ``jobs.finding``
   list the files, and ``jobs.stored_inputs`` restores an interrupted job's list.
2. Load the solution. A module of ``labs`` can come from three directories: the lab's ``given`` in ``grading/``, the
   student's ``labs/``, or, for an unwritten part, the reference in ``solutions/``. ``cli.clusters.preloading`` loads it
   in the nodes' fork server too. ``cli.clusters.doubts`` names the student's parts that have not passed.
3. Import the job. ``jobs.job_file`` records the digests of its files. Every process imports them again, and refuses
   changed code.
4. Prepare. The lab's ``own_job.launch`` returns a cluster, or tasks for the kept cluster that
   ``grade.project.kept_cluster`` finds. ``jobs.output`` locks ``OUT``.
5. Run. ``jobs.text`` decodes each file once. Lab 1 presents a program of ``jobs.mapreduce`` to the solution as an
   ``App``, and lab 5 cuts the graph of ``streams`` into operators, which ``own_job.rounds`` keeps in one order. The
   solution sees only bytes.
6. Publish and check. The command's process writes committed results to ``OUT``, and syncs them through
   ``live.system.durable``. ``CHECK=1`` compares them with ``jobs.mapreduce.plain`` or ``streams.plain``, which
   ``testing.run_job`` also uses. ``_SUCCESS`` comes last.
"""

from __future__ import annotations

import contextlib
import importlib
import signal
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from distlab.cli.clusters.doubts import doubts
from distlab.cli.clusters.job_failures import (
    is_about_a_full_disk,
    report,
    report_failure,
    report_full_disk,
)
from distlab.cli.clusters.preloading import preloading
from distlab.cli.clusters.preparation import why_not
from distlab.cli.clusters.screens import Head, painter
from distlab.cli.clusters.surroundings import status_page
from distlab.cli.clusters.undeclared_system import system_of
from distlab.cli.clusters.user_file import import_file
from distlab.cli.program import INTERRUPTED, PASSED, usage
from distlab.cli.state_folder import own_folder
from distlab.cli.terminal.screen import Screen, styled
from distlab.cli.views.live_parts import whose_parts
from distlab.core.errors import DistlabError
from distlab.core.overlay import text_of
from distlab.core.values import MS
from distlab.faults import QUIET
from distlab.grade.lab import Lab
from distlab.grade.live import Moment
from distlab.grade.playground import fresh_noise
from distlab.grade.playground.status_page import StatusPage
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.system import Jobs
from distlab.grade.solution import load_definition, load_whole, unwritten
from distlab.jobs import (
    JobFailed,
    JobFile,
    JobOptions,
    JobRequest,
    PreparedJob,
    SubmittedJob,
    UnusableJob,
)
from distlab.jobs.finding import find_files, input_lines, unread
from distlab.jobs.job_file import digest_of
from distlab.jobs.named_inputs import TOPIC, Input, find_inputs
from distlab.jobs.output import (
    START_AGAIN,
    SUCCESS,
    Identity,
    check_store,
    claimed,
    mark_followed,
    mark_success,
)
from distlab.jobs.stored_inputs import as_stored, relative_names
from distlab.live import FolderStore, Live, ProgramError, as_event
from distlab.live.records.follow import Follower
from distlab.live.storage.inventory import INVENTORIES, STORE, Inventory
from distlab.live.system.machine import usable_cores
from distlab.trace import Kind

_POLL = 100 * MS
_PROGRESS_SECONDS = 2
_STALLED_SECONDS = 20
_SHOWN_EVENTS = frozenset((Kind.FAULT, Kind.CRASH, Kind.STOP))


@dataclass(frozen=True)
class JobCommand:
    job: Path
    source: Sequence[str]
    out: Path
    options: JobOptions
    port: int = 0


def run_job(lab: Lab, solution: str, command: JobCommand) -> int:
    """Run or continue the job, and return the exit code."""
    if (jobs := system_of(lab).jobs) is None:
        usage(f"{lab.name} runs no jobs of your own: remove JOB")
    for name in command.options.given():
        if name not in ("parallelism", "crash", *jobs.options):
            usage(f"the jobs of {lab.name} have no option {name.upper()}: remove it")
    host = lab.name
    lab = load_definition(jobs.solution_of or host)
    screen = Screen()
    try:
        with preloading(host, solution, _ignored(jobs, command), jobs.preloaded):
            return _run(screen, host, jobs, solution, command)
    except (DistlabError, OSError) as error:
        if is_about_a_full_disk(error):
            return report_full_disk(screen, command.out, jobs.resumes)
        if isinstance(error, ProgramError):
            return report_failure(screen, lab, error.failure)
        if isinstance(error, JobFailed | UnusableJob):
            return report(screen, type(error).__name__, str(error))
        raise
    except KeyboardInterrupt:
        then = "continues from the last checkpoint" if jobs.resumes else "starts the job again"
        screen.say(f"stopped. The same command {then}.")
        return INTERRUPTED


def _run(screen: Screen, host: str, jobs: Jobs, solution: str, command: JobCommand) -> int:
    """Run the job on the system of the lab ``host``."""
    lab = load_definition(jobs.solution_of or host)
    inputs, skipped = _find_inputs(jobs, command)
    files = [file for each in inputs for file in each.files]
    loaded, replaced = load_whole(lab, solution, is_prior=True, ignoring=_ignored(jobs, command))
    try:
        launch = importlib.import_module(f"grading.{host}.own_job.launch")
        stored_by = {name: loaded.module(name).__file__ or "" for name in jobs.stored_by}
    except Exception as error:
        raise JobFailed(f"{lab.name} cannot start: {why_not(error, lab)}") from None
    earlier = set(sys.modules)
    job = JobFile.of(import_file(command.job), earlier)
    request = JobRequest(
        job=job,
        files=files,
        out=command.out,
        options=command.options,
        cores=usable_cores(),
        unwritten=[part.code for part in unwritten(lab)] if solution == "own" else [],
        inputs=inputs,
    )
    prepared: PreparedJob | SubmittedJob = launch.prepare(request)
    about = [*prepared.about, *_input_lines(inputs, skipped)]
    warnings = []
    if solution == "own":
        warnings = [styled(f"  {line}", "odd") for line in doubts(lab, prepared.parts, replaced)]
        about += whose_parts(lab, prepared.parts, replaced, "job")
    digests = {name: digest_of(text_of(Path(file)).encode()) for name, file in stored_by.items()}
    identity = _identity(lab, request, digests)
    with claimed(command.out, identity if jobs.resumes else None) as folder:
        if jobs.resumes:
            check_store(command.out)
        if command.options.follow:
            mark_followed(command.out)
        screen.show(Head(f"{lab.name}: {command.job}", solution, about))
        screen.lines(warnings)
        was_complete = (command.out / SUCCESS).exists()
        began = time.monotonic()
        if isinstance(prepared, SubmittedJob):
            cluster = own_folder() / "live" / host
            with contextlib.suppress(OSError):  # the cluster may belong to another project
                screen.say(f"  status page: {(cluster / 'page').read_text(encoding='utf-8')}")
            summary = _follow(screen, prepared, folder)
        else:
            with status_page(lab, folder, True, False, command.port) as (page, addresses):
                assert page is not None
                screen.lines(styled(f"  {line}") for line in addresses)
                summary = _watch(screen, lab, prepared, folder, command.options.crash, page)
        mark_success(command.out)
    ending = (
        "this job had already finished"
        if was_complete
        else f"done after {time.monotonic() - began:.1f} s"
    )
    screen.lines([styled(f"  {ending}", "good"), *(styled(f"  {line}") for line in summary)])
    if was_complete and (command.options.follow or any(each.topics for each in inputs)):
        warnings.append(styled(f"  A finished job reads no new input. {START_AGAIN}.", "odd"))
    screen.lines(warnings)
    return PASSED


def _ignored(jobs: Jobs, command: JobCommand) -> Sequence[str]:
    return () if command.options.crash else jobs.only_for_crashes


def _find_inputs(jobs: Jobs, command: JobCommand) -> tuple[list[Input], list[Path]]:
    """Return the job's inputs, and the entries that are not read."""
    if jobs.named_inputs:
        inputs, skipped = find_inputs(command.source, command.out)
    else:
        files, skipped = find_files(command.source, command.out)
        inputs = [Input("", files)]
    if jobs.resumes:
        inputs = [
            replace(each, files=as_stored(each.files, skipped, command.out, each.name))
            for each in inputs
        ]
    return inputs, unread(skipped, [file for each in inputs for file in each.files])


def _input_lines(inputs: Sequence[Input], skipped: Sequence[Path]) -> list[str]:
    lines = []
    for each in inputs:
        own = [f"input: {TOPIC}{topic}" for topic in each.topics]
        if each.files:
            own += input_lines(each.files, skipped)
            skipped = ()
        label = f"input {each.name}:" if each.name else "input:"
        lines += [
            line.replace("input:", label, 1) if line.startswith("input:") else line for line in own
        ]
    return lines


def _identity(lab: Lab, request: JobRequest, stored_by: dict[str, str]) -> Identity:
    named = {each.name: relative_names(each.files) for each in request.inputs}
    topics = [
        f"{each.name}={TOPIC}{topic}".removeprefix("=")
        for each in request.inputs
        for topic in each.topics
    ]
    if request.options.topic:
        topics.append(f"TOPIC={request.options.topic}")
    code = sorted(request.job.digests.values())
    return Identity(lab.name, code, named.pop("", []), stored_by, named=named, topics=topics)


def _follow(screen: Screen, job: SubmittedJob, folder: Path) -> Sequence[str]:
    """Show the job's progress until it is done, and return its summary."""
    if (
        signal.getsignal(signal.SIGHUP) == signal.SIG_DFL
    ):  # closing the terminal cancels the job too
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    shown: Sequence[str] = ()
    shown_at = time.monotonic()
    with contextlib.closing(job.run(FolderStore(folder / "store"))) as statuses:
        while not (status := next(statuses)).is_done:
            if status.lines != shown and time.monotonic() > shown_at + _PROGRESS_SECONDS:
                screen.lines(styled(f"  {line}") for line in status.lines)
                shown = status.lines
                shown_at = time.monotonic()
    return status.lines


def _watch(
    screen: Screen, lab: Lab, job: PreparedJob, folder: Path, crash: bool, page: StatusPage
) -> Sequence[str]:
    """Run the cluster until the job is done, and return its summary."""
    plan = job.crashes if crash else None
    live = Live(
        job.cluster,
        plan,
        fresh_noise() if (folder / INVENTORIES).exists() else QUIET,
        folder=folder,
        record=_SHOWN_EVENTS,
        restart_killed=True,
        observations=page.observations,
    )
    page.spared = job.spared
    with live, page.serving(live), painter(screen) as paint:
        paint.page = page
        inventory = Inventory.if_kept(str(folder / INVENTORIES), STORE, folder / "store")
        store = FolderStore(folder / "store", inventory=inventory)
        follower = Follower(folder / "events")
        progress: object = None
        progressed_at = 0.0
        while True:
            status = job.poll(live, store)
            if status.progress != progress:
                progress = status.progress
                progressed_at = live.seconds
            lines = [] if status.is_done else list(status.lines)
            news = [as_event(line) for line in follower.news()]
            if live.seconds - progressed_at > _STALLED_SECONDS:
                lines.append(
                    f"no progress for {live.seconds - progressed_at:.0f} s; is one of the job's functions slow?"
                )
                lines.append(
                    adapt_commands(f"make grade LAB={lab.number} checks the runtime's parts")
                )
            else:  # all tasks stop after each crash, which matters only if the job never recovers
                news = [event for event in news if event.kind != Kind.STOP]
            live.run_for(0)  # raises a node's error, before it is shown as a mere crash
            paint(Moment(live.seconds, live.rows(), lines, news))
            if status.is_done:
                return status.lines
            live.run_for(_POLL)
