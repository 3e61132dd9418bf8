"""``distlab live --keep``: loads a lab's playground, and keeps it running."""

from __future__ import annotations

import contextlib
import importlib
import os
import sys
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import click

from distlab.cli.clusters.doubts import doubts
from distlab.cli.clusters.kept import keep_running
from distlab.cli.clusters.preparation import forget_earlier, why_not
from distlab.cli.clusters.screens import Head, stopped_text
from distlab.cli.clusters.surroundings import CONNECTING, placement, status_page
from distlab.cli.clusters.undeclared_system import system_of
from distlab.cli.program import FAILED, INTERRUPTED, NotReady, usage
from distlab.cli.progress import has_passed
from distlab.cli.terminal.screen import Screen
from distlab.cli.toml_file import read_toml
from distlab.cli.views.live_parts import whose_code, whose_parts
from distlab.grade.lab import Lab, Part
from distlab.grade.live import (
    NotFit,
)
from distlab.grade.loading.live_coverage import LiveRuns
from distlab.grade.playground import Playground, with_host_ports
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.system import KeptCluster
from distlab.grade.solution import Solution, load_whole
from distlab.live.hosts.fleet import Fleet


@dataclass(frozen=True)
class KeptLab:
    lab: Lab
    solution: str
    folder: Path
    fleet: Fleet | None
    metrics: bool
    config: str
    accepts_risk: bool
    port: int = 0

    @property
    def _package(self) -> str:
        return f"grading.{self.lab.name}.playground"

    def run(self, data: Path | None = None) -> int:
        """Run the cluster until Ctrl-C, and return the exit code."""
        lab = self.lab
        screen = Screen()
        try:
            optional = self._declared(is_loaded=False).optional_parts
            loaded, replaced = load_whole(lab, self.solution, optional=optional)
            create = self._factory(loaded, data)
            playground = create()
        except NotFit as error:
            raise NotReady(str(error)) from None
        except Exception as error:
            screen.say(f"{lab.name} cannot start: {adapt_commands(why_not(error, lab))}", "bad")
            return FAILED
        authors = self._authors(playground, replaced)
        if playground.risk and self.solution == "own" and not self.accepts_risk:
            for part in map(lab.part, playground.parts):
                if part not in replaced and not has_passed(lab, part):
                    _confirm(lab.name_of(part), playground.risk)
        try:
            with contextlib.ExitStack() as stack:
                if self.fleet:
                    stack.callback(self.fleet.close)
                    self.fleet.place(playground.live_cluster)
                    screen.say(CONNECTING, "dim")
                    self.fleet.open(self.folder)
                    playground = with_host_ports(create, self.fleet)
                return self._serve(playground, authors)
        except KeyboardInterrupt:
            screen.say(stopped_text(self.fleet))
            return INTERRUPTED

    def _declared(self, *, is_loaded: bool) -> KeptCluster:
        kept = system_of(self.lab, is_loaded=is_loaded).kept
        assert kept is not None
        return kept

    def _factory(self, loaded: Solution, data: Path | None) -> Callable[[], Playground]:
        module = importlib.import_module(f"{self._package}.cluster")
        kept = self._declared(is_loaded=True)
        options: dict[str, object] = {}
        if data:
            options["data"] = data
        if self.fleet and "is_remote" in kept.arguments:
            options["is_remote"] = True
        if "folder" in kept.arguments:
            options["folder"] = self.folder
        if self.config:
            if not kept.settings:
                usage(f"the cluster of {self.lab.name} has no configuration file: remove CONFIG")
            settings = getattr(module, kept.settings)
            options["settings"] = read_toml(self.config, settings, settings.__doc__)
        return partial(module.playground, loaded, **options)

    def _authors(self, playground: Playground, replaced: list[Part]) -> list[str]:
        if self.solution != "own":
            return []
        if playground.parts:
            authors = whose_parts(self.lab, playground.parts, replaced, "cluster")
            return authors + doubts(self.lab, playground.parts, replaced)
        return whose_code(LiveRuns(self.lab), self._package, replaced)

    def _serve(self, playground: Playground, authors: list[str]) -> int:
        about = [*playground.about, *authors, *placement(self.fleet)]
        if playground.data:
            about.insert(1, f"the data stays in {os.path.relpath(playground.data)}")
        forget_earlier(self.folder)
        has_page = playground.has_status_page or bool(self.fleet)
        with status_page(self.lab, self.folder, has_page, self.metrics, self.port) as (
            page,
            addresses,
        ):
            head = Head(f"{self.lab.name} running", self.solution, about + addresses)
            return keep_running(playground, head, self.folder, page, self.fleet)


def _confirm(part: str, risk: str) -> None:
    warning = f"your {part} has not passed the grader in its current form, and {risk}"
    if not (sys.stdin.isatty() and click.confirm(f"{warning}. Continue?", err=True)):
        usage(f"{warning}. Run make grade PART={part.lower()}, or add YES=1")
