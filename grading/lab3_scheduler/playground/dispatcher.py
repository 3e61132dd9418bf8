"""The table of jobs, and the choice of the tasks that the solution's master gets next.

That master does work for every application and every waiting task at each heartbeat. It therefore gets a large array
in batches, and only the oldest waiting jobs of each queue. The solution's scheduler decides all else.
"""

from __future__ import annotations

import os
import time
from collections import defaultdict
from collections.abc import Iterator
from itertools import count, islice
from pathlib import Path
from typing import Final, NamedTuple

from msgspec import structs

from distlab.batch.client import Rejected
from distlab.batch.protocol import (
    MAX_COMMAND_BYTES,
    After,
    Condition,
    State,
    Submit,
    SubmitScript,
    TaskInfo,
    to_bytes,
)
from distlab.core import SECOND, Outcome
from grading.lab3_scheduler.playground.dependencies import Dependencies, Verdict
from grading.lab3_scheduler.playground.extension import NODE_LEASE, KeptReport, RunningTask
from grading.lab3_scheduler.playground.job import Job
from grading.lab3_scheduler.playground.settings import Settings
from grading.lab3_scheduler.playground.spool import JobFiles, stored_jobs
from labs.lab3_scheduler.cluster import AppSpec, Task
from labs.lab3_scheduler.scheduling import Resources

BATCH: Final = 200
WAITING_JOBS: Final = 8


class Application(NamedTuple):
    job: Job
    tasks: list[int]


class Dispatcher:
    def __init__(self, settings: Settings, spool: Path) -> None:
        self.settings = settings
        self._spool = spool
        self.jobs: dict[int, Job] = {}
        self.unfinished: dict[str, dict[int, Job]] = defaultdict(dict)
        """The jobs of each queue, oldest first."""
        self._held: dict[int, Job] = {}
        """The jobs with tasks that wait for a dependency, oldest first."""
        self._by_token: dict[str, Job] = {}
        self._applications: dict[str, Application] = {}
        self._name_suffix = os.urandom(4).hex()
        """The ResourceManager admits each name only once, also after this master has restarted."""
        self._application_numbers = count(1)
        self.running: dict[str, tuple[RunningTask, ...]] = {}
        """The tasks of each node that is up. The ResourceManager is listed too."""
        self._reported_at: dict[str, float] = {}
        self.changed_at = time.monotonic()
        for number in stored_jobs(spool):
            self._load(number)

    def _load(self, number: int) -> Job:
        job = self.jobs[number] = Job(number, JobFiles(self._spool, number))
        self._by_token[job.token] = job
        if job.held:
            self._held[number] = job
        if job.unfinished:
            self.unfinished[job.queue][number] = job
        return job

    # -- users' requests ------------------------------------------------------------------------------------------

    def submit(self, request: Submit) -> int:
        if request.token and request.token in self._by_token:
            return self._by_token[request.token].number
        queue = request.queue or next(iter(self.settings.queues))
        if reason := self.settings.why_impossible(queue, Resources(request.memory, request.cpus)):
            raise Rejected(reason)
        words = [*request.command, request.directory, *request.environment]
        if isinstance(request, SubmitScript):
            words += [request.script, request.input, request.output, request.error]
            words += [request.project, request.name]
            request = self._with_known_jobs(request)
        text = b" ".join(map(to_bytes, words))
        if len(text) > MAX_COMMAND_BYTES:
            raise Rejected("a command and its environment may have 1 MiB: pass the rest in a file")
        if b"\0" in text:
            raise Rejected("a command and its environment cannot contain a null character")
        number = self.jobs[next(reversed(self.jobs))].ids.stop if self.jobs else 1
        while JobFiles(self._spool, number).directory.exists():  # it has a deleted job's results
            number += 1
        JobFiles(self._spool, number).create(structs.replace(request, queue=queue))
        return self._load(number).number

    def _with_known_jobs(self, request: SubmitScript) -> SubmitScript:
        """Check the dependency. It can name only earlier jobs, so there are no cycles."""
        if len(set(request.array)) < len(request.array):
            raise Rejected("an array has an index twice: remove one")
        conditions = []
        for condition in request.dependency.conditions:
            if condition.kind is After.SINGLETON:
                conditions.append(condition)
                continue
            try:
                job, task = self.resolve(condition.job, condition.task)
            except Rejected as error:
                raise Rejected(f"--dependency={condition}: {error}") from None
            conditions.append(Condition(condition.kind, job.number, task))
        dependency = structs.replace(request.dependency, conditions=tuple(conditions))
        return structs.replace(request, dependency=dependency)

    def resolve(self, number: int, task: int | None) -> tuple[Job, int | None]:
        """Return the job and task that a user means. The number may be the job ID of one task of a script's array."""
        if number not in self.jobs and task is None:
            for job in self.jobs.values():
                if number in job.ids:
                    return job, list(job.tasks)[number - job.number - 1]
        return self.find(number, task), task

    def find(self, number: int, task: int | None) -> Job:
        if number not in self.jobs:
            raise Rejected(f"there is no job {number}: see distlab jobs status")
        if task is not None and task not in self.jobs[number].tasks:
            raise Rejected(f"job {number} has no task {task}: see distlab jobs status {number}")
        return self.jobs[number]

    def cancel(self, number: int, task: int | None) -> None:
        job, task = self.resolve(number, task)
        job.files.cancel(task)
        for each in job.tasks if task is None else [task]:
            job.end_if_cancelled(each)

    # -- nodes' reports -------------------------------------------------------------------------------------------

    def report(self, node: str, report: KeptReport) -> bool:
        """Record a report, and return whether it has any news."""
        self._reported_at[node] = time.monotonic()
        # A job is unknown if its files were deleted before this master started.
        running = tuple(task for task in report.running if task.job in self.jobs)
        if report.ended and report.ended[0] in self.jobs:
            number, result = report.ended
            self.jobs[number].end(result)
        elif self.running.get(node) == running:
            return False
        self._set_running(self.running | {node: running})
        return True

    def forget_silent_nodes(self) -> None:
        oldest = time.monotonic() - NODE_LEASE / SECOND
        up = {
            node: tasks for node, tasks in self.running.items() if self._reported_at[node] > oldest
        }
        if up != self.running:
            self._set_running(up)

    def all_running(self) -> Iterator[RunningTask]:
        for tasks in self.running.values():
            yield from tasks

    def _set_running(self, running: dict[str, tuple[RunningTask, ...]]) -> None:
        before = list(self.all_running())
        self.running = running
        self.changed_at = time.monotonic()
        for each in before:
            self.jobs[each.job].running.discard(each.task)
        for each in self.all_running():
            self.jobs[each.job].running.add(each.task)
        for each in before:
            self.jobs[each.job].end_if_cancelled(each.task)

    # -- applications ---------------------------------------------------------------------------------------------

    def is_ours(self, app: str) -> bool:
        """Return whether this incarnation of the master has started the application."""
        return app.endswith(self._name_suffix)

    def _check_dependencies(self) -> None:
        dependencies = Dependencies(self.jobs)
        for job in list(self._held.values()):
            for task, verdict, reason in dependencies.decisions(job) if job.held else ():
                if verdict is Verdict.MET:
                    job.release(task)
                elif verdict is Verdict.FAILED:
                    job.abandon(task, reason)
                else:
                    job.why_held = reason
            if not job.held:
                del self._held[job.number]

    def applications_to_start(self) -> Iterator[AppSpec]:
        self._check_dependencies()
        if not all(self.is_ours(each.app) for each in self.all_running()):
            return  # a retry would overlap the attempt that is being killed
        for jobs in self.unfinished.values():
            finished = []
            waiting_jobs = 0
            for job in jobs.values():
                if not job.unfinished:
                    finished.append(job.number)
                elif tasks := self._next_batch(job):
                    yield self._application(job, tasks)
                waiting_jobs += bool(job.dispatched - job.running)
                if waiting_jobs == WAITING_JOBS:
                    break
            for number in finished:
                del jobs[number]

    def _next_batch(self, job: Job) -> list[int]:
        # The batch comes before the last one runs out, or the queue would lose its share in between.
        has_enough = len(job.dispatched - job.running) >= self.settings.total_cpus
        if has_enough or self.settings.why_impossible(job.queue, job.size):
            return []
        return list(islice(job.backlog, min(BATCH, job.max_running - len(job.dispatched))))

    def _application(self, job: Job, indexes: list[int]) -> AppSpec:
        name = f"job-{job.number}.{next(self._application_numbers)}.{self._name_suffix}"
        self._applications[name] = Application(job, indexes)
        self.changed_at = time.monotonic()
        tasks = []
        for index in indexes:
            del job.backlog[index]
            job.dispatched.add(index)
            command = (str(job.number), str(index))
            tasks.append(Task("_".join(command), capability=job.size, command=command))
        return AppSpec(name, tuple(tasks), job.queue)

    def applications_to_kill(self) -> Iterator[str]:
        """Yield those that only wait for canceled tasks. Killing one earlier would skip its commands' grace period."""
        for name, (job, tasks) in list(self._applications.items()):
            if job.ended[State.CANCELLED] and (job.dispatched | job.running).isdisjoint(tasks):
                del self._applications[name]
                yield name

    def application_ended(self, name: str, outcome: Outcome) -> None:
        if name not in self._applications:
            return
        job, tasks = self._applications.pop(name)
        reason = f"its application ended first, with {str(outcome)[:100]}; lab 3's grader may show the bug"
        for task in job.dispatched.intersection(tasks):
            job.end(job.files.result(task) or TaskInfo(task, State.LOST, reason))
