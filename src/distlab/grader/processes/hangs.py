"""Remembers the endless loops that the children of one command have found, so that each uses up a limit only once.

A child that decides points never receives them. A function that hangs for one input may be merely slow for another,
and points must not depend on the order in which children finish. Any change in ``labs/`` discards what is known.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from pathlib import Path

from distlab.grade.limits.long_calls import Hang, Suspicion
from distlab.grade.project.layout import root
from distlab.grader.processes.cache_files import snapshot
from distlab.grader.processes.request import Ask, CheckSteps, Explain, GradePart, Replay

_Program = tuple[str, str, str, str]
"""A lab, a part, a solution, and the code for the other parts."""


class Hangs:
    """The hangs and suspicions of one command. ``on_suspicion`` receives one sentence for each suspicious function."""

    def __init__(self, on_suspicion: Callable[[str], None] | None = None) -> None:
        self._on_suspicion = on_suspicion
        self._lock = threading.Lock()
        self._files: dict[str, tuple[int, ...]] = {}
        self._found: dict[_Program, list[Hang]] = {}
        self._suspected: set[tuple[str, str]] = set()

    def for_child(self, ask: Ask) -> tuple[list[Hang], Callable[[Suspicion | Hang], None]]:
        """Return the hangs that a new child may interrupt early, and the function that takes that child's news."""
        if not isinstance(ask, GradePart | CheckSteps | Explain | Replay):
            return [], lambda news: None
        with self._lock:
            if (files := snapshot([root() / "labs"])) != self._files:
                # A child that still runs the old code keeps the old containers.
                self._files, self._found, self._suspected = files, {}, set()
            found = self._found.setdefault((ask.lab, ask.part, ask.solution, ask.prior), [])
            suspected = self._suspected

        def note(news: Suspicion | Hang) -> None:
            with self._lock:
                if isinstance(news, Hang):
                    found.append(news)
                elif self._on_suspicion and (news.file, news.function) not in suspected:
                    suspected.add((news.file, news.function))
                    self._on_suspicion(_sentence(news))

        return [] if _decides_points(ask) else list(found), note


def _decides_points(ask: Ask) -> bool:
    """A comparison with the student's own modules gives no points, and nor does a terminal's shorter grading."""
    return isinstance(ask, GradePart) and ask.keep and not (ask.defers and ask.runs is not None)


def _sentence(suspicion: Suspicion) -> str:
    file = Path(suspicion.file)
    name = file.relative_to(root()) if file.is_relative_to(root()) else file.name
    where = "at the top level" if suspicion.function == "<module>" else f"in {suspicion.function}"
    place = f"{name}:{suspicion.line}, {where},"
    return f"{place} has run for {suspicion.seconds:.2g} s. Is this an endless loop?"
