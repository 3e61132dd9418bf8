"""Describes jobs and queues to users, and explains why a job waits."""

from __future__ import annotations

import time
from collections import Counter, defaultdict
from typing import Final

from distlab.batch.protocol import ClusterInfo, JobInfo, NodeInfo, QueueInfo, State
from grading.lab3_scheduler.playground.dispatcher import Dispatcher
from grading.lab3_scheduler.playground.extension import MANAGER
from grading.lab3_scheduler.playground.job import Job
from grading.lab3_scheduler.playground.settings import size_text
from labs.lab3_scheduler.scheduling import Resources

_STALLED_SECONDS: Final = 8
_PRECEDENCE: Final = (
    State.RUNNING,
    State.PENDING,
    State.FAILED,
    State.OUT_OF_MEMORY,
    State.TIMEOUT,
    State.LOST,
    State.CANCELLED,
    State.COMPLETED,
)
"""A job has the first of these states that any of its tasks has."""


class Status:
    """A view of the dispatcher at one moment."""

    def __init__(self, dispatcher: Dispatcher, is_recovering: bool) -> None:
        self._dispatcher = dispatcher
        self._settings = dispatcher.settings
        self._is_recovering = is_recovering
        self._by_node: dict[str, Resources] = defaultdict(Resources)
        self._by_queue: dict[str, Resources] = defaultdict(Resources)
        self._running: Counter[str] = Counter()
        for node, tasks in dispatcher.running.items():
            for task in tasks:
                job = dispatcher.jobs[task.job]
                self._by_node[node] = self._by_node[node].plus(job.size)
                self._by_queue[job.queue] = self._by_queue[job.queue].plus(job.size)
                self._running[job.queue] += 1

    def job(self, job: Job, task: int | None = None, *, with_tasks: bool = False) -> JobInfo:
        if task is None:
            tasks = tuple(map(job.describe, job.tasks)) if with_tasks else ()
            counts = job.ended.copy()
            counts[State.PENDING] = job.pending
            counts[State.RUNNING] = job.unfinished - job.pending
            reason = job.first_failure.reason if job.first_failure else ""
        else:
            tasks = (job.describe(task),)
            counts = Counter([tasks[0].state])
            reason = tasks[0].reason
        return JobInfo(
            job=job.number,
            name=job.name,
            queue=job.queue,
            state=next(state for state in _PRECEDENCE if counts[state]),
            reason=self._why_waiting(job) if counts[State.PENDING] else reason,
            counts={state.value: counts[state] for state in State if counts[state]},
            is_array=job.is_array,
            cpus=job.size.vcores,
            memory=job.size.memory,
            log_directory=str(job.files.directory),
            tasks=tasks,
        )

    def _why_waiting(self, job: Job) -> str:
        settings = self._settings
        up = self._dispatcher.running.keys()
        if reason := settings.why_impossible(job.queue, job.size):
            return f"the cluster was restarted with another configuration: {reason}"
        if MANAGER not in up:
            return "the resource manager is down: see the cluster's terminal"
        if up == {MANAGER}:
            return "all nodes are down: see the cluster's terminal"
        if self._is_recovering:
            return "the application master has restarted, and is ending its old containers"
        if len(job.held) == job.pending:
            return job.why_held
        if len(job.running) >= job.max_running:
            return f"the array may run only {job.max_running} at a time"
        queue = settings.queues[job.queue]
        if not queue.allows(self._by_queue[job.queue].vcores + job.size.vcores):
            return f"queue {job.queue} is limited to max_cpus = {queue.max_cpus}"
        if not job.dispatched:
            return f"older jobs are waiting in queue {job.queue}"
        if not any(self._has_room(node, job) for node in up - {MANAGER}):
            users = [
                f"{name} uses {size_text(self._by_queue[name])}" for name in sorted(self._running)
            ]
            return f"no node has {size_text(job.size)} free; queue {', '.join(users)}"
        if time.monotonic() - self._dispatcher.changed_at > _STALLED_SECONDS:
            return (
                "a node has room, but the scheduler starts nothing; lab 3's grader may show the bug"
            )
        return "waiting for a lease"

    def _has_room(self, node: str, job: Job) -> bool:
        return self._by_node[node].plus(job.size).fits(self._settings.capacity)

    def cluster(self, policy: str) -> ClusterInfo:
        queues = map(self._queue, self._settings.queues)
        return ClusterInfo(policy, tuple(queues), tuple(map(self._node, self._settings.node_names)))

    def _queue(self, name: str) -> QueueInfo:
        queue = self._settings.queues[name]
        return QueueInfo(
            name=name,
            weight=queue.weight,
            min_cpus=queue.min_cpus,
            max_cpus=queue.max_cpus,
            used_cpus=self._by_queue[name].vcores,
            used_memory=self._by_queue[name].memory,
            running=self._running[name],
            pending=sum(job.pending for job in self._dispatcher.unfinished.get(name, {}).values()),
        )

    def _node(self, name: str) -> NodeInfo:
        return NodeInfo(
            name=name,
            is_up=name in self._dispatcher.running,
            cpus=self._settings.capacity.vcores,
            memory=self._settings.capacity.memory,
            used_cpus=self._by_node[name].vcores,
            used_memory=self._by_node[name].memory,
        )
