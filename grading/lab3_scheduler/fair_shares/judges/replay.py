"""Judges of parts 3B to 3D: an oracle is told all that the scheduler was, and finds the first wrong answer."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from distlab.check import Verdict, broken, kept
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Judge, Run
from distlab.grade.unit_tests import Wrong
from distlab.trace import Kind
from grading.lab3_scheduler.fair_shares.cluster import queues_of
from grading.lab3_scheduler.fair_shares.judges.oracle import FairnessOracle
from labs.lab3_scheduler.desk import DESK, Answered, Told


@dataclass
class Replay:
    """An oracle at the end of a run, or after the first wrong answer."""

    oracle: FairnessOracle
    wrong: Wrong | None = None
    event: int = 0
    """Id of the event in which the wrong answer was sent."""


@dataclass(frozen=True)
class OracleJudges:
    """Judges and situations of a part: each run is replayed once for all of them."""

    oracle: type[FairnessOracle]

    def replay(self, run: Run) -> Replay:
        return once_per_run(self._replay)(run)

    def _replay(self, run: Run) -> Replay:
        oracle = self.oracle(queues_of(run.scenario))
        heard: dict[int, tuple[str, Told]] = {}
        for event in run.trace.events:
            if event.node != DESK:
                continue
            if event.kind == Kind.DELIVER and isinstance(event.what, Told):
                heard[event.what.ticket] = event.peer, event.what
            elif event.kind == Kind.SEND and isinstance(event.what, Answered):
                who, told = heard[event.what.ticket]
                try:
                    oracle.hear(who, told.what, event.what, event.time)
                except Wrong as wrong:
                    return Replay(oracle, wrong, event.id)
        return Replay(oracle)

    def judge(self, code: str) -> Judge:
        """The judge of one promise: it is broken if the first wrong answer breaks it."""

        def verdict(run: Run) -> Verdict:
            found = self.replay(run)
            wrong = found.wrong
            if wrong is None or wrong.code != code:
                return kept()
            return broken(wrong.why, found.event, expected=wrong.wanted, got=wrong.got)

        return verdict

    def saw(self, what: str) -> Callable[[Run], bool]:
        """Whether the oracle has counted that situation."""
        return lambda run: self.replay(run).oracle.seen[what] > 0
