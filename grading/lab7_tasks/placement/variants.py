"""Correct forwarding rules and global schedulers that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from distlab.core import MS, Timer
from distlab.grade.mutants import Variants
from labs.lab7_tasks.placement import Forwarding, GlobalScheduler
from labs.lab7_tasks.tasks import TaskSpec

variant = Variants("C")


class PlaceBatch(Timer, frozen=True):
    pass


@variant()
class BreaksTiesByLoad(GlobalScheduler):
    """Among nodes with equal estimates, chooses the one with the shortest queue, and then the one that joined last."""

    def _estimate(self, task, node):
        return super()._estimate(task, node), self.loads[node], -list(self.nodes).index(node)


@variant()
class AddsRandomNoise(GlobalScheduler):
    """Multiplies each estimate by a random factor below 1.9, so it often chooses a node that is not the best."""

    def _estimate(self, task, node):
        return super()._estimate(task, node) * self.random.uniform(1, 1.9)


@variant()
class OverlapsQueueAndTransfer(GlobalScheduler):
    """Uses the maximum of the queueing and transfer times, because a node fetches arguments while a task waits."""

    def _estimate(self, task, node):
        queueing = super()._estimate(TaskSpec(task.id), node)
        return max(queueing, super()._estimate(task, node) - queueing)


@variant()
class PrefersPreviousNode(GlobalScheduler):
    """Keeps choosing the same node until another one is clearly better."""

    favorite: str = ""

    def place(self, task):
        before = dict(self.loads)
        super().place(task)
        self.favorite = next((n for n in before if self.loads[n] > before[n]), self.favorite)

    def _estimate(self, task, node):
        return super()._estimate(task, node) * (0.6 if node == self.favorite else 1)


@variant()
class RetriesOnEveryReport(GlobalScheduler):
    """Tries the infeasible tasks again after every load report, newest first."""

    def report_load(self, node, backlog):
        super().report_load(node, backlog)
        self.infeasible.reverse()
        self.resources_added()


@variant()
class ForwardsTasksWithErrors(Forwarding):
    """Forwards a task if one of its arguments has an error instead of a value."""

    def should_forward(self, task):
        items = [self.lookup(object_id) for object_id in task.args]
        return any(item and item.error for item in items) or super().should_forward(task)


@variant()
class CountsAssignedTasks(Forwarding):
    """Computes the backlog from the assigned tasks, and finds local arguments in the table of reports."""

    def should_forward(self, task):
        backlog = sum(assign.task.options is None for assign in self.assigned.values())
        has_arguments = all(object_id in self.serials for object_id in task.args)
        has_room = backlog < self.config.max_backlog and self.unreserved.fits(task.resources)
        return not (has_arguments and has_room)


@variant()
class PlacesInBatches(GlobalScheduler):
    """Collects tasks for the allowed 20 ms, and then places those with the most arguments first."""

    batch: tuple[TaskSpec, ...] = ()

    def place(self, task):
        if not self.batch:
            self.set_timer(PlaceBatch(), 20 * MS)
        self.batch += (task,)

    def on_place_batch(self):
        tasks, self.batch = self.batch, ()
        for task in sorted(tasks, key=lambda task: -len(task.args)):
            super().place(task)


@variant()
class ChoosesWorstAllowedNode(GlobalScheduler):
    """Chooses the node with the highest estimate that is at most twice the best one."""

    def _estimate(self, task, node):
        estimate = super()._estimate
        able = (n for n, entry in self.nodes.items() if entry.unreserved.fits(task.resources))
        limit = 2 * min(estimate(task, other) for other in able)
        return -estimate(task, node) if estimate(task, node) <= limit else 1
