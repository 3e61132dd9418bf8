"""The real process of a program in a live run. It reports prints, outcomes and errors to its node."""

from __future__ import annotations

import asyncio
import contextlib
import importlib
import os
import sys
import threading
import traceback
from functools import partial
from multiprocessing.connection import Connection
from pathlib import Path
from types import ModuleType
from typing import Any

from distlab.core.errors import headline
from distlab.hosted.calls import Calls
from distlab.hosted.current import first_cause
from distlab.hosted.files.private import PrivateDirectory
from distlab.hosted.messages import ProgramConfig
from distlab.hosted.stdio import Output
from distlab.hosted.threads.lifecycle import NETWORK_ERRORS
from distlab.live.records.portable import from_json, to_json


class Runner:
    def __init__(self, channel: Connection) -> None:
        self._channel = channel
        self._lock = threading.RLock()
        self._config: ProgramConfig = from_json(channel.recv_bytes())
        self._calls = Calls(partial(self._report, "returned"), self._fail)
        self._called = threading.Semaphore(0)
        self._loop: asyncio.AbstractEventLoop | None = None

    def run(self, folder: Path) -> None:
        config = self._config
        if config.directory:
            (folder / config.directory).mkdir(parents=True, exist_ok=True)
            os.chdir(folder)
        else:
            PrivateDirectory(folder).enter()
        sys.argv = [config.file, *(() if config.function else config.arguments)]
        sys.path.insert(0, config.path)
        sys.stdout = Output("<stdout>", partial(self._report, "printed"))
        self._follow_loops()
        threading.excepthook = self._thread_failed
        threading.Thread(target=self._listen, daemon=True).start()
        self._report("started")
        try:
            for name, (file, source) in config.provided.items():
                _execute(sys.modules.setdefault(name, ModuleType(name)), file, source)
            if config.function:
                self._calls.scope = vars(importlib.import_module(config.module))
            else:
                module = sys.modules[config.module] = ModuleType(config.module)
                module.__package__ = config.package
                self._calls.scope = vars(module)
                _execute(module, config.file, config.source or Path(config.file).read_bytes())
            self._calls.run(config, self._called.acquire)
        except Exception as error:
            self._fail(error)

    def _follow_loops(self) -> None:
        """Learn which event loop is running, to start calls in it and to report its tasks' errors."""
        loop_class: Any = asyncio.BaseEventLoop
        real = loop_class.run_forever

        def run_forever(loop: asyncio.AbstractEventLoop) -> None:
            self._loop = loop
            loop.call_soon(self._calls.start_tasks)
            real(loop)

        def report(loop: object, context: dict[str, Any]) -> None:
            is_of_code = "future" not in context or isinstance(context["future"], asyncio.Task)
            if is_of_code and isinstance(context.get("exception"), Exception):
                self._fail(context["exception"])

        loop_class.run_forever = run_forever
        loop_class.default_exception_handler = report

    def _thread_failed(self, failure: Any) -> None:
        """As in the simulator, an error of the network ends only its thread."""
        if isinstance(failure.exc_value, (SystemExit, *NETWORK_ERRORS)):
            threading.__excepthook__(failure)
        else:
            self._fail(failure.exc_value)

    def _listen(self) -> None:
        with contextlib.suppress(EOFError, OSError):
            while True:
                self._calls.waiting.append(from_json(self._channel.recv_bytes()))
                self._called.release()
                if self._loop is not None:
                    with contextlib.suppress(RuntimeError):  # it is closed
                        self._loop.call_soon_threadsafe(self._calls.start_tasks)
        os._exit(1)  # the node has ended

    def _report(self, *fields: object) -> None:
        with self._lock:
            self._channel.send_bytes(to_json(fields))

    def _fail(self, error: BaseException) -> None:
        error = first_cause(error)
        frames = traceback.extract_tb(error.__traceback__)
        own = [frame for frame in frames if frame.filename.startswith(self._config.path)]
        place = "".join(f" at {Path(frame.filename).name}:{frame.lineno}" for frame in own[-1:])
        self._report("raised", headline(error) + place)


def _execute(module: ModuleType, file: str, source: bytes) -> None:
    module.__file__ = file
    exec(compile(source, file, "exec", dont_inherit=True), vars(module))


if __name__ == "__main__":
    Runner(Connection(int(sys.argv[1]))).run(Path(sys.argv[2]))
