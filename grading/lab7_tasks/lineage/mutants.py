"""Known bugs of part 7D."""

from __future__ import annotations

from dataclasses import replace

from distlab.grade.mutants import Mutants
from labs.lab7_tasks.lineage import Lineage
from labs.lab7_tasks.tables import State
from labs.lab7_tasks.tasks import UNLIMITED, Error, ErrorKind, ObjectId, TaskId

mutant = Mutants("D")


@mutant("RY-S10")
class OneRetryTooFew(Lineage):
    """The head counts the first attempt as a retry."""

    def _may_run_again(self, task):
        return super()._may_run_again(replace(task, attempts=task.attempts + 1))


@mutant("RY-S10")
class UnlimitedMeansNoRetries(Lineage):
    """The head compares the number of attempts with a ``max_retries`` of -1, so such a task is never retried."""

    def _may_run_again(self, task):
        return task.spec.max_retries != UNLIMITED and super()._may_run_again(task)


@mutant("RY-S10")
class IgnoresRetryExceptions(Lineage):
    """The head never retries a task that raised an exception, even with ``retry_exceptions``."""

    def task_failed(self, task, error):
        if error.kind is ErrorKind.CRASHED:
            super().task_failed(task, error)
        else:
            self.fail(task, error)


@mutant("RY-S10")
class KeepsDeadLocations(Lineage):
    """The head leaves a dead node in the directory, so it directs readers to copies that no longer exist."""

    def node_died(self, node):
        for task in [task for task in self.tasks.values() if task.node == node]:
            self.task_failed(task, Error(ErrorKind.CRASHED, task.spec.id))


@mutant("RY-S11")
class OneRetryTooMany(Lineage):
    """The head allows one more attempt than ``max_retries`` does."""

    def _may_run_again(self, task):
        return super()._may_run_again(replace(task, attempts=task.attempts - 1))


@mutant("RY-S11")
class RetriesEveryException(Lineage):
    """The head retries a task that raised an exception, although ``retry_exceptions`` is false."""

    def task_failed(self, task, error):
        is_retried = self._may_run_again(task)
        super().task_failed(task, Error(ErrorKind.CRASHED, error.origin) if is_retried else error)


@mutant("RY-S11")
class RetriesCanceledTask(Lineage):
    """The head retries a canceled task whose node died before it reported the cancellation."""

    def _may_run_again(self, task):
        return super()._may_run_again(replace(task, is_canceled=False))


@mutant("RY-S11")
class ReconstructsWithoutLimit(Lineage):
    """The head applies ``max_retries`` to failed attempts, but not to reconstructions."""

    def _may_run_again(self, task):
        is_reconstruction = task.state is State.FINISHED
        return super()._may_run_again(replace(task, attempts=0) if is_reconstruction else task)


@mutant("RY-L4", source="Ray #47606")
class FailedReconstructionStaysPending(Lineage):
    """A reconstruction that fails for good stays marked as pending, so its dependents wait forever."""

    pending: frozenset[TaskId] = frozenset()

    def recover(self, object_id):
        task = self.tasks.get(self.entry(object_id).task)
        if task and task.state is State.FINISHED and not self.is_available(object_id):
            self.pending |= {task.spec.id}
        super().recover(object_id)

    def task_failed(self, task, error):
        if task.spec.id not in self.pending or self._may_run_again(task):
            super().task_failed(task, error)


@mutant("RY-L4")
class ReconstructsOneLevel(Lineage):
    """The head resubmits the task of a lost object, but does not recover that task's lost arguments."""

    def recover(self, object_id):
        task = self.tasks.get(self.entry(object_id).task)
        is_lost = not self.is_available(object_id)
        if is_lost and task and task.state is State.FINISHED and self._may_run_again(task):
            self.resubmit(task)
        else:
            super().recover(object_id)


@mutant("RY-L4")
class StopsAtUnfinishedTask(Lineage):
    """The walk through the lineage ends at the first task that is already running again, and skips other arguments."""

    def recover(self, object_id):
        needed = [object_id]
        while needed:
            object_id = needed.pop()
            task = self.tasks.get(self.entry(object_id).task)
            if self.is_available(object_id):
                continue
            if task and task.state is not State.FINISHED:
                return
            if task and self._may_run_again(task):
                self.resubmit(task)
                needed += task.spec.args
            else:
                super().recover(object_id)


@mutant("RY-L4")
class RetryIgnoresLostArguments(Lineage):
    """The head resubmits the task of a dead node, but does not recover the arguments that were lost with it."""

    def task_failed(self, task, error):
        is_retriable = error.kind is ErrorKind.CRASHED or task.spec.retry_exceptions
        if is_retriable and self._may_run_again(task):
            self.resubmit(task)
        else:
            self.fail(task, error)


@mutant("RY-L4")
class AbandonsTaskWithoutRetries(Lineage):
    """The head retries the tasks of a dead node, but does not fail those that have no retries left."""

    def node_died(self, node):
        for entry in self.objects.values():
            if node in entry.locations:
                entry.locations.remove(node)
        for task in [task for task in self.tasks.values() if task.node == node]:
            if self._may_run_again(task):
                self.task_failed(task, Error(ErrorKind.CRASHED, task.spec.id))


@mutant("RY-L4")
class ReconstructsOnlyOnce(Lineage):
    """The head remembers the objects that it has reconstructed, and ignores their second loss."""

    reconstructed: frozenset[ObjectId] = frozenset()

    def recover(self, object_id):
        task = self.tasks.get(self.entry(object_id).task)
        if object_id in self.reconstructed or self.is_available(object_id):
            return
        if task and task.state is State.FINISHED:
            self.reconstructed |= {object_id}
        super().recover(object_id)


@mutant("RY-C4", source="Ray #19497")
class OneDeadLocationClearsAll(Lineage):
    """When one location of an object dies, the head forgets all of them, and recomputes an object that exists."""

    def node_died(self, node):
        for entry in self.objects.values():
            if node in entry.locations:
                entry.locations.clear()
        super().node_died(node)


@mutant("RY-C4")
class ReconstructsForEveryWaiter(Lineage):
    """The head resubmits a lost object's task for every request, even while the reconstruction is running."""

    def recover(self, object_id):
        task = self.tasks.get(self.entry(object_id).task)
        is_lost = not self.is_available(object_id)
        if (
            task
            and is_lost
            and task.state is State.PLACED
            and task.attempts > 1
            and self._may_run_again(task)
        ):
            self.resubmit(task)
        super().recover(object_id)


@mutant("RY-C4")
class RecomputesAvailableArguments(Lineage):
    """A reconstruction also executes the tasks of arguments that still have a copy."""

    def recover(self, object_id):
        task = self.tasks.get(self.entry(object_id).task)
        is_lost = task and task.state is State.FINISHED and not self.is_available(object_id)
        super().recover(object_id)
        for argument in task.spec.args if task and is_lost else ():
            producer = self.tasks.get(self.entry(argument).task)
            if producer and producer.state is State.FINISHED and self._may_run_again(producer):
                self.resubmit(producer)


@mutant("RY-S11")
class ReconstructsCanceledTasks(Lineage):
    """A task that succeeded despite its cancellation is executed again when its result is lost."""

    def recover(self, object_id):
        task = self.tasks.get(self.entry(object_id).task)
        if task and task.is_canceled and task.state is State.FINISHED:
            self.resubmit(task)
        super().recover(object_id)


@mutant("RY-L4")
class IgnoresLostPuts(Lineage):
    """A lost object that came from ``put`` has no task to resubmit, and never gets an error."""

    def recover(self, object_id):
        if self.entry(object_id).task:
            super().recover(object_id)
