"""A job's scheduler: chooses which of its tasks runs on which machine (part 3F).

Theory of operation. The cluster knows machines, the job knows its tasks: which is urgent, where the data of each is,
which must not stand together. Two-level scheduling leaves each to the one who knows it. This object has the second
half. It is told of a *place*, so much room on a machine, and answers with tasks to run there. Who found the place,
and how, it does not know: an offer that nobody asked for, or a lease that answers an ask. So the same job runs on
both.

No clock, no network, no state but the tasks.
"""

from __future__ import annotations

from collections.abc import Sequence

from labs.lab3_scheduler import binding
from labs.lab3_scheduler.cluster import Task
from labs.lab3_scheduler.scheduling import Ask, Resources

MANY = 1_000_000


class JobScheduler:
    """The tasks of one job: waiting, running, or done."""

    def __init__(self, tasks: Sequence[Task], apart: bool = False) -> None:
        """``apart``: no two of them at the same time on one machine."""
        # BEGIN SOLUTION 3F: all of them wait
        self.waiting = {task.name: task for task in tasks}
        self.running: dict[str, tuple[Task, str]] = {}
        self.apart = apart
        # END SOLUTION

    def wants(self) -> bool:
        """Whether any task waits."""
        # BEGIN SOLUTION 3F: does one?
        return bool(self.waiting)
        # END SOLUTION

    def is_over(self) -> bool:
        """Whether each task has come to its end."""
        # BEGIN SOLUTION 3F: none waits, none runs
        return not (self.waiting or self.running)
        # END SOLUTION

    def asks(self) -> tuple[Ask, ...]:
        """The asks for the waiting tasks, as by ``binding.asks_for``."""
        # BEGIN SOLUTION 3F: for those that wait
        return binding.asks_for(self.waiting.values())
        # END SOLUTION

    def place(self, node: str, room: Resources, label: str, most: int = MANY) -> list[Task]:
        """Tasks to run on that machine from now on, ``most`` of them at the most. Together they fit into the room.

        Only tasks of that label. The urgent come first; of equals, those whose data is there; of equals, the largest.
        """
        # BEGIN SOLUTION 3F: in that order, whatever still fits
        if self.apart:
            most = 0 if any(where == node for _, where in self.running.values()) else min(most, 1)
        able = [task for task in self.waiting.values() if task.label == label]
        able.sort(key=lambda task: (task.priority, task.prefers != node, _smallness(task)))
        placed: list[Task] = []
        for task in able:
            if len(placed) < most and task.capability.fits(room):
                room = room.minus(task.capability)
                placed.append(task)
                del self.waiting[task.name]
                self.running[task.name] = task, node
        return placed
        # END SOLUTION

    def ended(self, name: str, is_done: bool) -> None:
        """A placed task is done, or its attempt is lost: then it waits again."""
        # BEGIN SOLUTION 3F: strike it off, or let it wait
        task, _ = self.running.pop(name)
        if not is_done:
            self.waiting[name] = task
        # END SOLUTION


# BEGIN SOLUTION 3F: your own helpers
def _smallness(task: Task) -> tuple[int, int]:
    return -task.capability.vcores, -task.capability.memory


# END SOLUTION
