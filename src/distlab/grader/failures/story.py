"""Builds the *story* of a failure, a short list of the steps that led to it (:mod:`distlab.trace.story`).

The lab's :class:`~distlab.grade.narrator.Narrator` supplies the protocol-specific wording.
"""

from __future__ import annotations

import importlib
from collections.abc import Sequence
from importlib.util import find_spec
from itertools import islice

from msgspec.structs import replace

from distlab.check import Verdict, broken
from distlab.faults import Crash, Redeliver
from distlab.grade.lab import Lab, Part, Promise
from distlab.grade.narrator import Narrator, first_of_each
from distlab.grade.project.scripts import SCRIPT
from distlab.grade.runs.perform import judge
from distlab.grade.scenario import ONE_NODE, Scenario
from distlab.grade.solution import Solution
from distlab.grader.failures.cause.livelock import ending_after
from distlab.grader.failures.failure_location import last_news, troubled_by
from distlab.grader.failures.own_errors import attempting
from distlab.grader.failures.recording import Recording
from distlab.grader.failures.story_captions import Captions
from distlab.grader.failures.story_events import (
    DISK,
    EFFECTS,
    FAULTS,
    Steps,
    handler_of,
    marked_event,
    step_of,
)
from distlab.grader.failures.story_faults import (
    consequence,
    faults,
    group_caption,
    merged,
)
from distlab.grader.failures.story_progress import MOST_WAITING, last_exchanges, repetition, stuck
from distlab.grader.failures.story_ranks import preferring, ranked
from distlab.grader.failures.story_state import StoryState
from distlab.grader.failures.story_variety import Variety
from distlab.grader.reports.result import State
from distlab.hosted.decoding.paths import shown_performance
from distlab.hosted.messages import Timeout
from distlab.hosted.narrator import ProgramNarrator
from distlab.trace import Event, Kind
from distlab.trace.story import Row, Story

FULL_STORY, FEWEST_ADDITIONS = 14, 5
"""Other reactions are added until a story has this many steps. A longer story still gets a few."""
MOST_LOOPS = 2
MOST_KEY_FAULTS = 3


def tell(
    lab: Lab,
    part: Part,
    solution: Solution,
    recording: Recording,
    promise: str,
    verdict: Verdict,
    also: Sequence[int] = (),
) -> Story:
    """Return the story of a recorded run that violates the promise, or that crashes if ``promise`` is empty.

    ``also`` holds the IDs of additional events to show.
    """
    recording = replace(recording, performance=shown_performance(recording.performance))
    run = recording.performance.run
    assert run is not None
    with attempting("describe the run in this lab's terms", solution):
        narrator = narrator_of(lab, part, run.scenario, solution)(run, promise, verdict)
        return _Telling(part, solution, recording, narrator, also).story()
    # A narrator may fail on the malformed messages of a student's program. The default one does not read them.
    return _Telling(part, solution, recording, Narrator(run, promise, verdict), also).story()


def with_story(
    lab: Lab,
    part: Part,
    solution: Solution,
    recording: Recording,
    promise: Promise | None,
    also: Sequence[int] = (),
) -> Recording:
    """Return the recording with the story of its crash or violation, or unchanged if the run passes."""
    performance = recording.performance
    if performance.run is None:
        return recording
    if performance.problem is not None:
        if performance.cycle:
            part = ending_after(part, performance.run.trace.by_id()[performance.cycle[-1]])
        elif performance.problem.state is State.STUCK:  # repeating a stuck run would be too slow
            return recording
        code, verdict = "", broken(performance.problem.text, *troubled_by(performance))
    elif promise is None or not (verdict := judge(promise, performance)).is_broken:
        return recording
    else:
        code = promise.code
    with attempting("list the run's steps", solution):
        return replace(recording, story=tell(lab, part, solution, recording, code, verdict, also))
    return recording


def narrator_of(
    lab: Lab, part: Part, scenario: Scenario | None = None, solution: Solution | None = None
) -> type[Narrator]:
    is_alone = scenario is not None and ONE_NODE in scenario.shape
    if is_alone and part.one_node is not None and not part.one_node.has_real_records:
        return Narrator
    if part.has_free_design and not part.modules:  # a protocol outside the course
        return ProgramNarrator
    module = f"grading.{lab.name}.narrators"
    known = importlib.import_module(module).NARRATORS if find_spec(module) else {}
    narrator: type[Narrator] = known.get(part.code, Narrator)
    if part.accepts_script and solution is not None and solution.is_script(part.modules[0]):
        narrator = known.get(f"{part.code} {SCRIPT}", ProgramNarrator)
    return narrator


class _Telling:
    """Builds the story of one failed run."""

    def __init__(
        self,
        part: Part,
        solution: Solution,
        recording: Recording,
        narrator: Narrator,
        also: Sequence[int],
    ) -> None:
        self._narrator, self._run = narrator, narrator.run
        self._events = narrator.events
        self._is_liveness = narrator.promise.rpartition("-")[2].startswith("L")
        self._state = StoryState(part, solution, recording, narrator)
        self._injected: set[int] = set()
        """The deliveries that are faults themselves."""
        self._fillers: set[int] = set()
        """Those of them that only add load. They are listed without their effects."""
        self._decisive = 0
        self._cited: set[int] = set()
        self._nearest: list[int] = []
        self._unlisted: list[int] = []
        self._flow = self._state.dataflow()
        self._variety = Variety(
            self._run.trace, self._flow.changed, self._state.activities, self._state.states
        )
        self._is_absence = narrator.verdict.is_absence or self._cites_no_ending()
        """Whether the failure is that something never happened. Then the whole run matters, not one step."""
        self._varied: list[int] = []
        self._key_steps: list[int] = []
        """In a run of programs, the steps that a shortened story keeps first."""
        self._is_of_lab = bool(part.modules)
        chosen = self._choose(also).in_order()
        self._steps = {n: step for n, step in chosen.items() if not self._is_plumbing(n, step)}
        narrator.told = {event.id for step in self._steps.values() for event in step}
        self._state.probe(self._steps)
        self._captions = Captions(narrator, recording, self._steps, self._decisive, self._injected)

    def _is_plumbing(self, number: int, step: Sequence[Event]) -> bool:
        if isinstance(self._events[number].what, Timeout) and len(step) == 1:
            # A loop that polls wakes often, and changes only its own clock.
            is_needed = number in (self._decisive, *self._cited, *self._key_steps)
            return not is_needed and not any(self._state.changes(step[0].node, number))
        matters = number == self._decisive or number in self._flow.changed
        return not matters and all(map(self._narrator.is_plumbing, (self._events[number], *step)))

    def _cites_no_ending(self) -> bool:
        """Return whether the judge cites nothing, or only what the student's code should have responded to."""
        last = max(self._narrator.evidence, default=None)
        if last is None:
            return True
        is_request = last.kind == Kind.SEND and step_of(last) not in self._variety
        return self._is_liveness and (is_request or last.kind in (Kind.CALL, *FAULTS))

    def _choose(self, also: Sequence[int]) -> Steps:
        narrator, trace, steps = self._narrator, self._run.trace, Steps(self._events)
        proof, shown = list(narrator.proof()), [*narrator.evidence]
        if narrator.is_detailed and narrator.verdict.is_absence:
            proof += last_exchanges(self._run, self._state.trusted)
        struck = self._faults()
        last = trace.events if self._is_absence else (*shown, *proof, *struck)
        narrator.end = max((event.id for event in last), default=0)
        if not shown and not proof:  # the judge found only a wrong final state
            shown = [*trace.of(Kind.RETURN)][-MOST_WAITING:] or last_news(self._run)
        shown += [self._events[n] for n in also if n in self._events and n <= narrator.end]
        steps.add(*(event for event in (*shown, *proof) if not isinstance(event.what, Crash)))
        steps.add_calls(shown)
        if not self._is_absence and (marked := marked_event(narrator.evidence, self._events)):
            steps.add(marked)
            self._decisive = steps.beginning(marked).id
        for fault in struck:
            self._add_fault(fault, steps)
        if not proof:
            steps.add_causes(shown, narrator.end)
        if self._is_of_invariant():
            writes = [self._events[n] for n in self._flow.judged_writes(narrator.evidence[0])]
            steps.add(*writes)
            shown += writes
        self._cited = {steps.beginning(event).id for event in shown}
        roots = [handler_of(event, self._events).id for event in (*shown, *proof)]
        nearest = self._nearest = self._flow.nearest(roots, with_final_state=self._is_absence)
        others = (self._events[n] for n in nearest if n not in steps and n <= narrator.end)
        judged = self._add_key_steps(struck, steps)
        if self._is_absence or not judged:
            steps.add(*islice(others, narrator.state_steps))
            self._add_variety(steps, self._horizon(struck, (*shown, *proof)))
        effects = (event for event in trace.of(*EFFECTS) if event.id <= narrator.end)
        detailed = steps.in_order().keys() - self._fillers
        steps.add(*(e for e in effects if step_of(e) in detailed and narrator.is_notable(e)))
        return steps

    def _add_key_steps(self, struck: Sequence[Event], steps: Steps) -> list[int]:
        """Add the steps that explain a failure of programs. Return those that changed what invariants read."""
        programs = self._state.of_programs
        if programs is None or self._narrator.tells_everything:
            return []
        struck = struck[:MOST_KEY_FAULTS]
        effects = []
        for fault in struck:
            if result := consequence(fault, self._run.trace, self._flow.changed):
                effects += programs.after_fault(fault, result)
        self._key_steps = programs.key_steps(struck, effects, self._decisive)
        chosen = (self._events[step] for step in self._key_steps if step <= self._narrator.end)
        steps.add(*(event for event in chosen if event not in struck or event.id in effects))
        return programs.judged_steps()

    def _horizon(self, struck: Sequence[Event], cited: Sequence[Event]) -> int:
        """Return the last event that the story may show. A fault after all evidence does its damage even later."""
        is_open = bool(struck and cited) and max(struck).id > max(cited).id
        return self._run.trace.events[-1].id if is_open else self._narrator.end

    def _add_variety(self, steps: Steps, end: int) -> None:
        """Fill the story with other reactions of the student's code, beginning with what repeats in a stuck run."""
        disputed = {*self._narrator.disputed()}
        if self._is_liveness and self._is_absence:
            for step in self._variety.loops(end)[:MOST_LOOPS]:
                self._add_reaction(step, steps)
        if self._narrator.tells_everything:
            return
        is_stuck = self._is_liveness or self._is_absence
        told = self._narrator.end
        additions = (
            step
            for step in self._variety.additions(steps.in_order(), end, disputed, is_stuck)
            if step <= told or step in self._flow.changed or self._variety.effects[step]
        )
        for step in islice(additions, max(FULL_STORY - len(steps), FEWEST_ADDITIONS)):
            self._add_reaction(step, steps)

    def _add_reaction(self, step: int, steps: Steps) -> None:
        """Add the step with one effect of each class."""
        if step > self._narrator.end:
            self._narrator.end = max([step, *(e.id for e in self._variety.effects[step])])
        end = self._narrator.end
        effects = (e for e in self._variety.effects[step] if e.kind not in DISK and e.id <= end)
        steps.add(
            self._events[step], *first_of_each(effects, lambda effect: type(effect.what).__name__)
        )
        self._varied.append(step)

    def _is_of_invariant(self) -> bool:
        """Return whether the verdict cites only a step, after which it found the nodes' fields wrong."""
        narrator = self._narrator
        if self._is_absence or not narrator.is_detailed or not narrator.promise:
            return False
        return len(narrator.evidence) == 1 and narrator.evidence[0].kind not in EFFECTS

    def _faults(self) -> list[Event]:
        """Return the faults to show."""
        narrator = self._narrator
        struck = [e for e in faults(self._run.trace.events) if not narrator.is_routine(e)]
        is_of_history = narrator.is_detailed and self._is_of_lab and not self._is_absence
        if not is_of_history and not self._is_of_invariant():
            # Other judges may read the final state, after a later crash has lost an acknowledged write.
            return struck
        end = max(narrator.evidence).id
        self._unlisted += [e.id for e in self._run.trace.of(Kind.FAULT) if e.id > end]
        return [event for event in struck if event.id <= end]

    def _add_fault(self, fault: Event, steps: Steps) -> None:
        """Add the fault and its first consequence, unless that is a delivery that changes nothing."""
        narrator = self._narrator
        result = consequence(fault, self._run.trace, self._flow.changed)
        is_idle = result is not None and result.id not in steps and self._state.is_idle(result)
        if result is None or not isinstance(fault.what, Redeliver):
            steps.add(fault)
        elif is_idle:
            self._unlisted.append(fault.id)
        else:
            self._injected.add(result.id)
            if result.id not in steps and self._state.is_filler(result):
                self._fillers.add(result.id)
            narrator.end = max(narrator.end, result.id)
        if result is not None and result.id <= narrator.end and not is_idle:
            steps.add(result)

    def story(self) -> Story:
        groups = merged([self._events[number] for number in self._steps], self._run.trace)
        nearest = {step: self._flow.changed[step] for step in self._nearest}
        rows = tuple(
            ranked(
                map(self._row, groups.values()), self._events, self._cited, nearest, self._varied
            )
        )
        if self._key_steps:
            rows = tuple(preferring(rows, self._key_steps))
        waiting: list[str] = []
        if self._narrator.verdict.is_absence or (self._is_liveness and self._is_absence):
            waiting = [*self._narrator.waiting()] or stuck(
                self._run, self._state.trusted, self._narrator.verdict.events
            )
        moment = "at the end of the run" if self._is_absence else f"after step {len(rows)}"
        return Story(
            self._narrator.why(),
            rows,
            tuple(waiting),
            f"State {moment}:",
            self._state.table(),
            tuple(self._unlisted),
        )

    def _row(self, group: Sequence[Event]) -> Row:
        first, *others = group
        number, step = first.id, self._steps[first.id]
        if others:
            caption = f"{group_caption(group, self._narrator)}."
            return Row(
                number, first.time, caption, is_fault=True, merged=tuple(e.id for e in others)
            )
        is_fault = step[-1].kind in FAULTS
        is_brief = is_fault or number in self._fillers
        is_brief |= not self._narrator.shows_changes(step[-1].node)
        changed = () if is_brief else tuple(self._state.changes(step[-1].node, number))
        caption = self._captions.of(step, first)
        is_fault |= number in self._injected
        repeats = self._repeats(number)
        row = Row(
            number, first.time, caption + repeats, changed, is_fault, number == self._decisive
        )
        told = self._narrator.told
        if first.kind == Kind.DELIVER and first.cause in told:
            told.remove(first.cause)
            if (full := self._captions.of(step, first)) != caption:
                row = replace(
                    row, sent_in=step_of(self._events[first.cause]), full_caption=full + repeats
                )
            told.add(first.cause)
        return row

    def _repeats(self, step: int) -> str:
        """If progress is at issue, return a remark on how often the node reacted in this way."""
        if not (self._is_liveness or self._narrator.verdict.is_absence):
            return ""
        return repetition(self._variety.alike(step, self._narrator.end))
