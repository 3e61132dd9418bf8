"""What a process offers to the simulated libraries that run inside it."""

from __future__ import annotations

import io
from collections.abc import Callable
from random import Random
from types import ModuleType
from typing import Any, NoReturn, Protocol

from distlab.hosted.calls import Calls
from distlab.hosted.descriptors import Descriptors
from distlab.hosted.machine import Machine
from distlab.hosted.messages import ProgramConfig
from distlab.hosted.threads.scheduler import Scheduler


class ProcessState(Protocol):
    """State that replaces the interpreter's own while the process runs."""

    def enter(self) -> None: ...
    def leave(self) -> None: ...


class TaskTable(ProcessState, Protocol):
    tasks: dict[Any, int]
    count: int

    def task_done(self, task: Any) -> None: ...
    def task_abandoned(self, task: Any) -> None: ...


class ModuleTable(ProcessState, Protocol):
    main: ModuleType
    own: dict[str, ModuleType]
    variables: set[str]

    def load(self, name: str) -> ModuleType: ...
    def await_import(self, name: str) -> None: ...


class RunningProcess(Protocol):
    """:class:`distlab.hosted.process.Process` describes these members."""

    config: ProgramConfig
    machine: Machine
    calls: Calls
    entropy: Random
    random: Random
    singletons: dict[object, Any]
    threads: Scheduler
    descriptors: Descriptors
    is_dead: bool
    at_exit: Callable[..., Any]

    @property
    def loops(self) -> TaskTable: ...
    @property
    def modules(self) -> ModuleTable: ...
    @property
    def stdout(self) -> io.IOBase: ...
    @property
    def stderr(self) -> io.IOBase: ...

    def wait(self, is_ready: Callable[[], object], deadline: int | None = None) -> bool: ...
    def deadline(self, seconds: float | None) -> int | None: ...
    def sleep(self, seconds: float | None) -> None: ...
    def hold(self, microseconds: int) -> None: ...
    def work(self, microseconds: float) -> None: ...
    def read_clock(self, name: str) -> int: ...
    def fail(self, error: BaseException) -> NoReturn: ...
    def fail_soon(self, error: BaseException) -> None: ...
    def exit(self, code: object) -> NoReturn: ...
