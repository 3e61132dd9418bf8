"""Decides when the tasks of a job with ``--dependency`` may start, by Slurm's rules for jobs and arrays.

A verdict depends only on the tasks' states, so a restarted master reaches it again from the spool.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum, auto

from distlab.batch.protocol import After, Condition, State
from grading.lab3_scheduler.playground.job import Job


class Verdict(Enum):
    MET = auto()
    OPEN = auto()
    FAILED = auto()


class Dependencies:
    """A view of all jobs, for one pass over the waiting ones in the order of their IDs."""

    def __init__(self, jobs: Mapping[int, Job]) -> None:
        self._jobs = jobs
        self._oldest: dict[str, int] | None = None

    def verdict(self, job: Job, task: int | None) -> tuple[Verdict, str]:
        """Return the verdict and its reason. For None, it is that of a task without a corresponding one."""
        found = {each: self._check(each, job, task) for each in job.dependency.conditions}
        order = [Verdict.FAILED, Verdict.OPEN, Verdict.MET]
        if job.dependency.is_any_enough:
            order.reverse()
        verdict = min(found.values(), key=order.index, default=Verdict.MET)
        causes = ", ".join([str(each) for each in found if found[each] is verdict][:3])
        if verdict is Verdict.FAILED:
            return verdict, f"its dependency {causes} can never be satisfied"
        return verdict, f"waiting for its dependency {causes}" if verdict is Verdict.OPEN else ""

    def decisions(self, job: Job) -> list[tuple[int | None, Verdict, str]]:
        """Return the verdicts for the held tasks that may have one. None stands for all of them."""
        others = [
            self._jobs[each.job]
            for each in job.dependency.conditions
            if each.kind is After.CORRESPONDING and each.job in self._jobs and job.is_array
        ]
        if not others:
            return [(None, *self.verdict(job, None))]
        # Checking each task of a large array at each report would stall the master.
        overall = [self._check(each, job, None) for each in job.dependency.conditions]
        tasks = set(job.held) if overall != job.last_verdicts else set()
        job.last_verdicts = list(overall)
        for other in others:
            tasks |= job.held.keys() & other.results.keys()
        return [(task, *self.verdict(job, task)) for task in sorted(tasks)]

    def _check(self, condition: Condition, job: Job, task: int | None) -> Verdict:
        if condition.kind is After.SINGLETON:
            return Verdict.MET if self._is_oldest(job) else Verdict.OPEN
        other = self._jobs.get(condition.job)
        if other is None:  # its files were deleted
            return Verdict.FAILED
        index = condition.task
        if condition.kind is After.CORRESPONDING and other.is_array and task in other.tasks:
            index = task
        if index is None:
            has_started = other.pending == 0
            has_ended = not other.unfinished
            has_completed = other.ended[State.COMPLETED] == len(other.tasks)
        else:
            has_ended = index in other.results
            has_started = has_ended or index in other.running
            has_completed = has_ended and other.results[index].state is State.COMPLETED
        if condition.kind is After.START:
            return Verdict.MET if has_started else Verdict.OPEN
        if not has_ended:
            return Verdict.OPEN
        if condition.kind is After.ANY or has_completed != (condition.kind is After.NOT_OK):
            return Verdict.MET
        return Verdict.FAILED

    def _is_oldest(self, job: Job) -> bool:
        if self._oldest is None:
            self._oldest = {
                each.name: each.number
                for each in reversed(list(self._jobs.values()))
                if each.unfinished
            }
        return self._oldest.get(job.name, job.number) == job.number
