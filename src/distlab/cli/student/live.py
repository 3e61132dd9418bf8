"""``distlab live``: runs a lab as real processes under real faults, and shows its progress.

The run is :func:`distlab.grade.live.perform`; its workload and faults are in the lab's ``live.py``. Its files are in
``.distlab/live/<lab>`` until the lab's next run.
"""

from __future__ import annotations

import contextlib
import importlib.util
import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from distlab.cli.clusters.data_directory import locked_data
from distlab.cli.clusters.kept_lab import KeptLab
from distlab.cli.clusters.own_job import JobCommand, run_job
from distlab.cli.clusters.preparation import forget_earlier, locked_folder, prepare_machine, why_not
from distlab.cli.clusters.screens import Ending as Ending
from distlab.cli.clusters.screens import FaultLine as FaultLine
from distlab.cli.clusters.screens import Head as Head
from distlab.cli.clusters.screens import Table as Table
from distlab.cli.clusters.screens import fault_words as fault_words
from distlab.cli.clusters.screens import judged_lines as judged_lines
from distlab.cli.clusters.screens import painter, stopped_text
from distlab.cli.clusters.surroundings import CONNECTING, placement, status_page
from distlab.cli.clusters.undeclared_system import system_of
from distlab.cli.extras import TAIL, require_extra
from distlab.cli.hosts_file import hosts_option, read_hosts
from distlab.cli.paths import Typed
from distlab.cli.program import FAILED, INTERRUPTED, PASSED, NotReady, usage
from distlab.cli.state_folder import own_folder, require_project
from distlab.cli.targets import single_option
from distlab.cli.terminal.screen import Screen
from distlab.cli.views.live_parts import whose_code
from distlab.course.assignments.loading import load_lab
from distlab.grade.lab import Lab
from distlab.grade.live import (
    BadInput,
    NotFit,
    live_module,
    on_hosts,
    perform,
    staged,
)
from distlab.grade.loading.live_coverage import LiveRuns
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import NoSuchThing, find_lab_name, lab_names, root
from distlab.grade.project.system import System
from distlab.grade.solution import Solution, load_whole, solutions_of
from distlab.grader.processes.runner import parts_of
from distlab.jobs import JobOptions
from distlab.live.hosts.fleet import Fleet
from distlab.live.hosts.host import HostError


@click.command()
@single_option("--lab", "which lab: 0, lab1, lab1_mapreduce")
@single_option("--part", "use the run that exercises this part, such as d1 in lab 2")
@click.option(
    "--input",
    "source",
    type=Typed(),
    multiple=True,
    help="input folder, for labs that read one; with --job, also several files or patterns",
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
@click.option(
    "--config",
    type=Typed(),
    default="",
    help="like --keep, with the settings in this TOML file (labs 3 and 4)",
)
@click.option(
    "--yes", is_flag=True, help="let code that has not passed use your own databases (lab 4)"
)
@hosts_option
@click.option("--metrics", is_flag=True, help="serve the counters, and start Prometheus on them")
@click.option(
    "--port",
    type=click.IntRange(0, 65535),
    default=0,
    help="the status page's port; default: any free port",
)
@click.option(
    "--job",
    type=Typed(exists=True, dir_okay=False, path_type=Path),
    help="run your own job from this Python file (labs 1, 3 and 5)",
)
@click.option("--out", type=Typed(readable=False), default="", help="the job's output directory")
@click.option(
    "--parallelism",
    type=click.IntRange(1, 32),
    help="the job's workers (lab 1), or tasks per keyed step (lab 5)",
)
@click.option("--crash", is_flag=True, help="kill the job's processes while it runs")
@click.option("--follow", is_flag=True, help="let the job wait for new lines until Ctrl-C (lab 5)")
@click.option("--args", default="", help="the arguments of an mrjob program or an App (MapReduce)")
@click.option(
    "--maps", type=click.IntRange(1, 64), help="divide the input into so many pieces (MapReduce)"
)
@click.option("--reduces", type=click.IntRange(1), help="the job's reduce tasks (MapReduce)")
@click.option(
    "--skip",
    type=click.IntRange(0, 100_000),
    default=0,
    help="skip up to this many bad records (MapReduce)",
)
@click.option("--check", is_flag=True, help="compare the job's output with a sequential run")
@click.option("--queue", default="", help="the job's queue in the running cluster (lab 3)")
@click.option("--topic", default="", help="also write the results to this topic of lab 2 (lab 5)")
def live(
    lab: str,
    part: str,
    source: str | Sequence[str],
    solution: str,
    keep: bool,
    data: str = "",
    hosts: str = "",
    metrics: bool = False,
    job: Path | None = None,
    out: str = "",
    config: str = "",
    yes: bool = False,
    port: int = 0,
    **job_options: Any,
) -> int:
    """Run a lab as real processes under real faults."""
    if not lab:
        usage("which lab? Add LAB=1, for example")
    require_project()
    name = find_lab_name(lab)
    if solution not in (solutions := solutions_of(load_lab(name))):
        raise NoSuchThing("solution", solution, solutions)
    options = JobOptions(**job_options)
    sources = [each for each in ([source] if isinstance(source, str) else source) if each]
    if job:
        if part or keep or data or config or hosts or metrics:
            usage("a job takes none of PART, KEEP, DATA, CONFIG, HOSTS and METRICS")
        if not (sources and out):
            usage("a job needs its input and an output directory: add INPUT=data OUT=out")
        prepare_machine()
        return run_job(load_lab(name), solution, JobCommand(job, sources, Path(out), options, port))
    if names := ["out"] if out else options.given():
        usage(f"{names[0].upper()} is for your own job: add JOB=job.py")
    if len(sources) > 1:
        usage("only your own job takes several inputs: name one directory, or add JOB=job.py")
    fleet = Fleet(read_hosts(hosts), name, root()) if hosts else None
    known = load_lab(name)
    system = system_of(known)
    if fleet and not system.runs_on_hosts:
        others = (each for each in map(load_lab, lab_names()) if system_of(each).runs_on_hosts)
        labs = ", ".join(str(each.number) for each in others)
        usage(f"{name} runs on one machine only: remove HOSTS, which works for labs {labs}")
    if fleet and any(
        each.accepts_script and each.runs_scripts(name, solution) for each in known.parts
    ):
        usage("a script runs on one machine only: remove HOSTS")
    if fleet and data:
        usage("each run on HOSTS starts with empty disks: remove DATA or HOSTS")
    if data and not system.keeps_data:
        usage(f"{name} keeps no data between runs: run it without DATA")
    keep = keep or bool(data or config)
    if system.serves_http:
        require_extra(f"running {name} live", "tail", {"aiohttp": TAIL["aiohttp"]})
    prepare_machine(name)
    if keep:
        default = _default_data(known, system, part, is_remote=bool(fleet))
        data = data or default
    else:
        module = _choose_run(known, part, solution, has_input=bool(sources))
        module = _run_for_hosts(name, system, module, part) if fleet else module
        if importlib.util.find_spec(module) is None:
            raise NotReady(f"{name} cannot be run live: it has no grading/{name}/live.py")
    runs = own_folder() / "live"
    with locked_folder(runs, name) as folder:
        kept = KeptLab(known, solution, folder, fleet, metrics, config, yes, port)
        if data:
            with locked_data(Path(data), name, solution, runs) as nodes:
                return kept.run(nodes)
        try:
            if keep:
                return kept.run()
            given = Path(sources[0]) if sources else None
            return _run(module, known, solution, given, folder, fleet, metrics, port)
        except (HostError, NotFit) as error:
            raise NotReady(str(error)) from error


def _default_data(lab: Lab, system: System, part: str, *, is_remote: bool) -> str:
    """Check that the lab's cluster can be kept with these options, and return its data directory or ""."""
    name = lab.name
    if system.kept is None:
        usage(f"{name} cannot be kept running: it has no service to connect to")
    if part and not system.kept.part:
        usage(f"{name} has only one kept cluster: remove PART")
    if part and (only := lab.part(system.kept.part)) not in parts_of(lab, part):
        usage(f"part {part} cannot be kept running: remove PART to run {lab.name_of(only)}")
    if system.kept.default_data and is_remote:
        usage(f"the kept cluster of {name} needs its data on this machine: remove HOSTS")
    return system.kept.default_data and str(root() / system.kept.default_data)


def _run_for_hosts(name: str, system: System, module: str, part: str) -> str:
    other = system.replaced_on_hosts.get(module.removeprefix(f"grading.{name}."))
    if other and part:
        usage(f"part {part} needs its databases on this machine: remove PART or HOSTS")
    return f"grading.{name}.{other}" if other else module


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
        usage(f"part {part} has no live run of its own; {_other_runs(runs)}")
    return module


def _other_runs(runs: LiveRuns) -> str:
    """Say which parts do run live, and which one can be kept running."""
    lab = runs.lab
    names = [lab.name_of(part) for part in lab.parts if runs.best_for(part, is_own=False)]
    text = "remove PART for the lab's default run"
    if names:
        text = f"the live runs cover only {', '.join(names)}"
    kept = system_of(lab).kept
    if kept and kept.part:
        command = f"make live LAB={lab.number} KEEP=1"
        text += f". To use {lab.name_of(lab.part(kept.part))} yourself, run {command}"
    return text


def _load(lab: Lab, solution: str, run: str) -> tuple[Solution, list[str]]:
    """Load the solution for a run, and return it with the lines that say whose code that is."""
    runs = LiveRuns(lab)
    loaded, replaced = load_whole(lab, solution, ignoring=runs.unreached_stubs(run))
    return loaded, whose_code(runs, run, replaced) if solution == "own" else []


def _run(
    module: str,
    known: Lab,
    solution: str,
    source: Path | None,
    folder: Path,
    fleet: Fleet | None,
    metrics: bool,
    port: int,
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
    about = [*stage.head, *authors, *placement(fleet)]
    forget_earlier(folder)
    try:
        with status_page(known, folder, stage.has_status_page, metrics, port) as (page, addresses):
            screen.show(Head(f"{known.name} live", solution, about + addresses))
            if fleet:
                screen.say(CONNECTING, "dim")
            with painter(screen) as paint:
                paint.page, paint.repeats = page, True
                if page and not stage.has_status_page:
                    page.spared = stage.spared
                serving = page.serving if page else contextlib.nullcontext
                observations = page.observations if page else None
                report = perform(stage, folder, paint, fleet, serving, observations)
    except KeyboardInterrupt:
        screen.say(
            f"{stopped_text(fleet)}. Kept: {os.path.relpath(folder)} (events, logs, the nodes' files)"
        )
        return INTERRUPTED
    screen.show(Ending(report, folder))
    if page and page.has_injected and not report.is_passed:
        screen.say(
            "  The faults that you added on the page may exceed what this lab must survive.", "odd"
        )
    return PASSED if report.is_passed else FAILED
