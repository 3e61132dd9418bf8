"""Answers the page's requests for one solution of one part."""

from __future__ import annotations

import contextlib
import pprint
import sys
from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any

import msgspec
from msgspec import Struct

from distlab.check import Verdict
from distlab.cli.play import landmarks
from distlab.cli.play.hiding import Hidden
from distlab.cli.play.moves import Edited, Moves
from distlab.cli.play.pictured import PicturedPlayback
from distlab.cli.play.playback import Playback
from distlab.cli.play.scenes import known_bugs, opening, scenes_of
from distlab.cli.play.undeclared import observed_model
from distlab.cli.play.view import Json, View
from distlab.cli.play.whole_run import WholeRun, verdict_of
from distlab.core.errors import DistlabError, ScenarioError, headline
from distlab.course.teaching.steps import promises_ahead
from distlab.grade.lab import Lab
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.limits.garbage import uncollected
from distlab.grade.problems import Problem
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import TUTORIAL, NoSuchThing
from distlab.grade.rules.own_invariants import separately, watching
from distlab.grade.runs.allowed import example_calls
from distlab.grade.runs.perform import problem_of
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution, load_solution
from distlab.grader.engine.waiting import Waiting
from distlab.grader.failures import counterexample
from distlab.grader.failures.story import narrator_of
from distlab.trace.picture import Illustrator
from distlab.trace.picture.canvas import illustrator_of

SAMPLES = 40
"""The number of random scenarios that supply examples of calls, in addition to the schedules."""

TEST = '''"""A run that was steered by hand."""

import json

from distlab.testing import Scenario, simulate

SCENARIO = {}


def test_the_run_keeps_all_promises():
    simulate("{}", Scenario.from_json(json.dumps(SCENARIO)))
'''


class Subject(Struct, frozen=True):
    """The code that the page runs. A scene supplies the part and the default solution."""

    lab: str
    part: str = ""
    solution: str = ""
    prior: str = "reference"
    scene: str = ""


class Request(Struct, frozen=True):
    """A moment of a run, which is all that a link contains, and a move to make there."""

    subject: Subject
    scenario: str = ""
    """The scenario as JSON text, because JavaScript would round large integers. Empty for the opening scenario."""
    time: int = 0
    move: tuple[Any, ...] = ()
    hidden: Hidden = Hidden()


class Session:
    """Keeps the latest simulation, so that moving forward does not repeat the run."""

    def __init__(self, lab: Lab, subject: Subject, solution: Solution | None = None) -> None:
        self._lab, self.subject, scenes = lab, subject, scenes_of(lab.name)
        self._scene = scene = scenes.get(subject.scene)
        if subject.scene and scene is None:
            raise NoSuchThing("scene", subject.scene, list(scenes))
        code = scene.part if scene else subject.part.upper()
        if code not in (simulated := [part.code for part in lab.parts if part.cluster]):
            raise NoSuchThing("simulated part", code, simulated)
        self._part = part = watching(lab.part(code))
        name = subject.solution or next(iter(scene.programs if scene else ["reference"]))
        self._bugs = {} if solution or scene else known_bugs(lab, part)
        self._solution = solution or load_solution(lab, part, name, subject.prior)
        self._title = f"{lab.name_of(part)}: {part.title}"
        known = {p.code: p for each in (*lab.parts, part) for p in each.promises if p.judge}
        promises = [known[code] for code in scene.promises] if scene else part.promises
        promises = Waiting(lab, part, self._solution, promises).graded
        ahead = promises_ahead(part, self._solution)
        self._promises = [each for each in promises if each.judge and each.code not in ahead]
        self._ahead = {each.code: each for each in promises if each.judge and each.code in ahead}
        """The promises of later steps, which are shown only for a failure of theirs."""
        self._examples = [each.scenario for each in part.schedules if not each.is_exact]
        if part.generate is not None:
            self._examples += [part.generate(Random(seed)) for seed in range(SAMPLES)]
        self._playback: PicturedPlayback | None = None
        self._scout: Playback | None = None
        """A second simulation, which runs ahead to find the time to show."""
        self._illustrator = illustrator_of(lab.name) or Illustrator
        self._hidden = Hidden()
        self._initial: dict[str, Json] = {}
        self._problem: Problem | None = None
        self._whole: WholeRun | None = None
        self._shown: tuple[Edited, View, Moves] | None = None

    @uncollected()
    def answer(self, request: Request) -> Json:
        if request.scenario:
            scenario, time = Scenario.from_json(request.scenario), max(0, request.time)
        elif self._scene:
            scenario, time = self._scene.scenario, self._scene.time
        else:
            scenario, time = opening(self._part, self._solution), 0
        self._hidden = hidden = request.hidden
        match request.move:
            case ():
                return self._show(scenario, time)
            case ("step",):
                time = self._find(scenario, time, lambda run: landmarks.next_step(run, hidden))
                return self._show(scenario, time)
            case ("interesting",):
                return self._show_next_interesting(scenario, time)
            case ("finish",):
                return self._show(scenario, sys.maxsize)
            case ("failure", code):
                time, reason = self._failure(scenario, code)
                return self._show(scenario, time) | {"failure": reason}
            case ("change", node, field):
                changed = self._find(scenario, 0, lambda run: run.last_change(node, field, time))
                return self._show(scenario, changed)
            case ("schedule", number):
                return self._show(self._part.schedules[number].scenario, 0)
            case ("save",):
                return self._save(scenario)
        if self._shown is None or self._shown[0] != (scenario, time):
            self._show(scenario, time)
        return self._show(*self._edited(request.move))

    def _edited(self, move: tuple[Any, ...]) -> Edited:
        if self._shown is not None and self._playback is not None:
            (scenario, time), view, moves = self._shown
            match move:
                case ("back",):
                    events = {event.id: event for event in view.run.trace.events}
                    shown = self._hidden.remaining(
                        reversed(events.values()), events, self._playback.significance
                    )
                    times = (event.time for event in shown)
                    return scenario, next((earlier for earlier in times if earlier < time), 0)
                case ("heal",):
                    return moves.checked(moves.heal())
                case ("partition", one, other):
                    return moves.checked(moves.partition(one, other))
                case ("call", client, operation, arguments):
                    fields = msgspec.json.decode(arguments, type=Json)
                    return moves.checked(moves.call(client, operation, fields))
                case (key, label) if label in view.offers.get(key, ()):
                    return view.offers[key][label]()
        raise ScenarioError("That action is not possible at this moment.")

    def _find(self, scenario: Scenario, start: int, search: Callable[[Playback], int]) -> int:
        """Return the time that ``search`` finds from ``start`` on, or that at which the program fails."""
        assert self._part.cluster is not None
        scout, self._scout = self._scout, None
        try:
            with self._solution.limited():
                if scout is None or scout.scenario != scenario or scout.time > start:
                    scout = Playback(self._part.cluster(self._solution, scenario), scenario)
                scout.advance(start)
                time = search(scout)
        except (Exception, SystemExit, Stuck) as error:
            if problem_of(error, self._solution, scout) is None:
                raise
            return scout.time if scout else start
        self._scout = scout
        return time

    def _show_next_interesting(self, scenario: Scenario, now: int) -> Json:
        milestones = self._illustrator.milestones
        time = self._find(scenario, now, lambda run: landmarks.next_interesting(run, milestones))
        shown = self._show(scenario, time)
        broken = [row["code"] for row in shown.get("promises", ()) if row["status"] == "broken"]
        for failed_at, reason in sorted(self._failure(scenario, code) for code in broken):
            if now < failed_at < time:
                return self._show(scenario, failed_at) | {"failure": reason}
        return shown

    def _seek(self, scenario: Scenario, time: int) -> dict[str, Json]:
        """Run to ``time``. Return the nodes' states before the last microsecond."""
        assert self._part.cluster is not None
        playback, before, start = self._playback, {}, time - 1
        try:
            with self._solution.limited():
                is_current = playback and playback.scenario == scenario and playback.time <= start
                if playback is None or self._problem or not is_current:
                    self._playback = self._problem = None
                    stage = self._part.cluster(self._solution, scenario)
                    self._playback = playback = PicturedPlayback(stage, scenario, self._illustrator)
                if playback.time <= 0 <= start:
                    playback.advance(0)
                    self._initial = self._view(playback).states
                playback.advance(start)
                before = self._view(playback).states
                playback.advance(time)
        except (Exception, SystemExit, Stuck) as error:
            self._problem = problem_of(error, self._solution, self._playback)
            if self._problem is None or isinstance(error, ScenarioError):
                self._playback = None
                raise
        return before

    def _show(self, scenario: Scenario, time: int) -> Json:
        self._shown = None
        before, part = self._seek(scenario, time), self._part
        shown = {
            "title": self._title,
            "scene": self._scene,
            "solution": self._solution.name,
            "bugs": self._bugs,
            "schedules": [schedule.name for schedule in part.schedules],
            "scenario": scenario.to_json().decode(),
            "problem": self._problem,
        }
        if (playback := self._playback) is None:
            return shown
        model = part.failure_model or observed_model(
            self._lab, part, playback.cluster, self._examples
        )
        moves = Moves(playback, part, model, partial(self._reaches, playback))
        with self._solution.limited():
            view = self._view(playback)
        promises = [
            self._whole_run(scenario).status(each, view.run, playback.has_ended)
            for promise in self._promises
            for each in separately(promise, view.run)
        ]
        evidence = [number for row in promises for number in row.get("events", ())]
        with self._solution.limited():
            shown |= view.describe(moves, self._hidden, evidence)
        self._shown = (scenario, playback.time), view, moves
        if playback.has_ended and not self._problem:
            shown["problem"] = self._whole_run(scenario).performance.problem
        examples = list(example_calls(model, playback.stage, scenario, self._examples))
        return shown | {
            "picture": self._picture(playback, moves),
            "time": playback.time,
            "end": playback.ends_at,
            "healsAt": None if moves.has_healed else scenario.plan.heal_at,
            "digest": playback.digest,
            "before": {node: old for node, old in before.items() if old != view.states.get(node)},
            "initial": self._initial if playback.time else view.states,
            "examples": [call for call in examples if moves.allows_call(call)],
            "canCall": any(map(moves.can_call, examples)),
            "promises": promises,
        }

    def _picture(self, playback: PicturedPlayback, moves: Moves) -> list[str]:
        conditions = {str(node): ", ".join(moves.conditions(node)) for node in playback.up}
        with (
            contextlib.suppress(Stuck),
            self._solution.limited(),
        ):  # a snapshot may call the program
            return playback.figures({node: words for node, words in conditions.items() if words})
        return []

    def _reaches(self, playback: Playback, edited: Scenario, time: int) -> bool:
        """An exception in the program ends a run. In many parts, a later fault or call extends it."""
        assert self._part.cluster is not None
        if self._problem is not None:
            return time <= playback.time
        if time <= max(playback.stage.until, playback.ends_at):
            return True
        with self._solution.limited():
            return time <= self._part.cluster(self._solution, edited).until

    def _view(self, playback: PicturedPlayback) -> View:
        return View(playback, narrator_of(self._lab, self._part, playback.scenario, self._solution))

    def _whole_run(self, scenario: Scenario) -> WholeRun:
        if self._whole is None or self._whole.scenario != scenario:
            self._whole = WholeRun(self._part, self._solution, scenario, self._promises)
        return self._whole

    def _failure(self, scenario: Scenario, code: str) -> tuple[int, str]:
        """Return the time of the step that the report marks, and why the promise is broken, if it is."""
        if code in self._ahead:
            self._promises, self._whole = [*self._promises, self._ahead.pop(code)], None
        whole = self._whole_run(scenario)
        if whole.performance.problem is not None:
            return self._find(scenario, sys.maxsize, lambda run: run.time), ""
        if code not in whole.violations:
            return sys.maxsize, ""
        time, verdict = whole.violations[code]
        return time, f"{code}: {verdict.reason}"

    def _save(self, scenario: Scenario) -> Json:
        """Store the scenario like a counterexample. Return its ID, and the ways to run it again."""
        whole, lab, part = self._whole_run(scenario).performance, self._lab, self._part
        code, title, reason = "", "", whole.problem.text if whole.problem else ""
        for promise in part.promises:
            verdict = None if reason else verdict_of(promise, whole.run)
            if isinstance(verdict, Verdict) and verdict.is_broken:
                code, title, reason = promise.code, promise.title, verdict.reason
        saved = counterexample.Counterexample(
            *(lab.name, part.code, code, title, scenario, reason, "a run that was steered by hand"),
            solution=self._solution.name,
            prior=self.subject.prior,
            digest=whole.digest,
            may_shrink=True,
        )
        commands = adapt_commands(f"make play ID={saved.id} and make replay ID={saved.id}")
        return {"id": saved.id, "commands": commands} | self._store(saved)

    def _store(self, run: counterexample.Counterexample) -> Json:
        """Write the file. Return the source of a test, and the command that precedes a link."""
        counterexample.save(run)
        lab, opener = self._lab, adapt_commands("make play LINK=#").removesuffix("#")
        literal = pprint.pformat(msgspec.json.decode(run.scenario.to_json()), sort_dicts=False)
        test = "" if lab.name == TUTORIAL else TEST.format(literal, lab.name_of(self._part))
        return {"opener": opener, "test": test, "folder": f"labs/{lab.name}"}


class Player:
    """Answers requests in JSON. ``begin`` must use a lab whose modules no earlier session has patched."""

    def __init__(self, begin: Callable[[Subject], Session]) -> None:
        self._begin = begin
        self._session: Session | None = None

    def answer(self, text: str | bytes) -> bytes:
        try:
            request = msgspec.json.decode(text, type=Request)
            if self._session is None or self._session.subject != request.subject:
                self._session = None
                self._session = self._begin(request.subject)
            return msgspec.json.encode(self._session.answer(request))
        except (DistlabError, msgspec.DecodeError) as error:
            return msgspec.json.encode({"error": str(error)})
        except (Exception, Stuck) as error:  # A link or a call can hold any parameters.
            return msgspec.json.encode({"error": f"This run cannot be shown: {headline(error)}"})
