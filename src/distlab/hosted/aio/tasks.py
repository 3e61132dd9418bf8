"""Makes asyncio's sets of futures repeatable. Their order would otherwise depend on memory addresses."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from distlab.hosted.current import current, running
from distlab.virtual_stdlib import Replacements, StandsForBase


class Seeded:
    """The hash comes from the run's seed, so a search still tries different orders."""

    if not TYPE_CHECKING:
        __slots__ = ()  # this class's own __dict__ could not be read on a future

    def __init__(self, *arguments: Any, **options: Any) -> None:
        process = running()
        self._hash = process.entropy.getrandbits(40) if process else id(self)
        super().__init__(*arguments, **options)

    def __hash__(self) -> int:
        return self._hash


class Future(Seeded, asyncio.Future[Any], metaclass=StandsForBase):
    pass


class Task(Seeded, asyncio.Task[Any], metaclass=StandsForBase):
    def __init__(self, coro: Any, *, name: str | None = None, **options: Any) -> None:
        loops = current().loops
        loops.count += 1
        super().__init__(coro, name=name or f"Task-{loops.count}", **options)
        loops.tasks[self] = loops.count
        self.add_done_callback(loops.task_done)

    def cancel(self, msg: object = None) -> bool:
        """asyncio would forget the exception of a task that has already failed."""
        return not self.done() and super().cancel(msg)


class Gathering(Seeded, vars(asyncio.tasks)["_GatheringFuture"]):  # type: ignore[misc]
    """The result of ``gather``, which takes over the exceptions of its tasks."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.add_done_callback(current().loops.task_done)


def ordered_asyncio() -> Replacements:
    real_as_completed = asyncio.as_completed

    def as_completed(awaitables: Iterable[Any], **options: Any) -> object:
        return real_as_completed(
            [*map(asyncio.ensure_future, dict.fromkeys(awaitables))], **options
        )

    def all_tasks(loop: asyncio.AbstractEventLoop | None = None) -> set[Task]:
        loop = loop or asyncio.get_running_loop()
        return {
            task for task in current().loops.tasks if task.get_loop() is loop and not task.done()
        }

    # Servers keep sets of these.
    writer, queue = (
        StandsForBase(cls.__name__, (Seeded, cls), {"__module__": cls.__module__})
        for cls in (asyncio.StreamWriter, asyncio.Queue)
    )
    classes = {"Future": Future, "Task": Task, "Queue": queue}
    return {
        asyncio: {"as_completed": as_completed, "all_tasks": all_tasks, **classes},
        asyncio.tasks: {"all_tasks": all_tasks, "_GatheringFuture": Gathering},
        asyncio.streams: {"StreamWriter": writer},
    }
