"""Correct schedulers of one node that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS, Timer
from distlab.grade.mutants import Variants
from labs.lab7_tasks.local import LocalScheduler, WaitTimeout
from labs.lab7_tasks.protocol import Wait, Waited

variant = Variants("A")


class Dispatch(Timer, frozen=True):
    pass


@variant()
class StartsNewestTaskFirst(LocalScheduler):
    """Starts the most recent runnable task first, which evaluates a recursion depth first."""

    def _check_arguments(self, task):
        super()._check_arguments(task)
        if task.id in (queue := self.runnable.get(task.resources, {})):
            self.runnable[task.resources] = {task.id: task} | queue


@variant()
class StartsLargestTaskFirst(LocalScheduler):
    """Prefers the runnable tasks that need the most resources."""

    def _dispatch(self):
        groups = sorted(self.runnable.items(), key=lambda group: -sum(dict(group[0]).values()))
        self.runnable = dict(groups)
        super()._dispatch()


@variant()
class ScansAllWaiters(LocalScheduler):
    """Checks every waiting task and request when an object arrives, instead of using an index."""

    def object_ready(self, object_id):
        self.dependents[object_id] = list(self.missing)
        super().object_ready(object_id)


@variant()
class WaitPicksLastReadyObjects(LocalScheduler):
    """Reports the last ``num_returns`` ready objects of a wait, instead of the first."""

    def _reply(self, request):
        if not isinstance(request, Wait):
            super()._reply(request)
            return
        self._unblock(request)
        items = self._items(request.objects)[::-1][: request.num_returns]
        ready = tuple(item.object_id for item in reversed(items))
        remaining = tuple(object_id for object_id in request.objects if object_id not in ready)
        self.reply(Waited(request.request, ready, remaining))


@variant()
class PinsEachArgumentOnce(LocalScheduler):
    """Pins and unpins a repeated argument only once."""

    def _pin_all(self, dependent, objects):
        is_task = dependent in self.waiting
        super()._pin_all(dependent, tuple(dict.fromkeys(objects)) if is_task else objects)

    def _end_task(self, task, error):
        super()._end_task(replace(task, args=tuple(dict.fromkeys(task.args))), error)


@variant()
class UnpinsWaitOnReply(LocalScheduler):
    """Unpins the objects of a wait when it replies, because the process does not read them."""

    def _reply(self, request):
        super()._reply(request)
        if isinstance(request, Wait):
            self.requests[request.request] = replace(request, objects=())
            for object_id in request.objects:
                self.unpin(object_id)


@variant()
class FailsOnFirstError(LocalScheduler):
    """Fails a task as soon as one argument has an error, without waiting for the other arguments."""

    def _check_arguments(self, task):
        if any(item.error for item in self._items(task.args)):
            self.missing[task.id].clear()
        super()._check_arguments(task)


@variant()
class StartsTasksInBatches(LocalScheduler):
    """Starts runnable tasks from a timer, 20 ms after the event that allows it, which is the limit."""

    is_dispatch_due: bool = False

    def _dispatch(self):
        if not self.is_dispatch_due:
            self.is_dispatch_due = True
            self.set_timer(Dispatch(), 20 * MS)

    def on_dispatch(self):
        self.is_dispatch_due = False
        super()._dispatch()


@variant()
class TimesOutLate(LocalScheduler):
    """Replies to a wait 20 ms after its timeout, which is the limit."""

    def set_timer(self, timer, after):
        super().set_timer(timer, after + 20 * MS if isinstance(timer, WaitTimeout) else after)
