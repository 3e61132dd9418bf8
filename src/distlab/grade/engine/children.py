"""The child processes of a grading: starts them, hears their answers, and ends them.

Each request gets a fresh process (:mod:`distlab.grade.engine.child`). Importing distlab and a lab takes as long as
grading a small part, so children are forked: from one server for each lab and hash seed.
"""

from __future__ import annotations

import contextlib
import os
import re
import selectors
import signal
import threading
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from typing import BinaryIO

import msgspec

from distlab.core.errors import HarnessBug
from distlab.grade.engine.request import (
    Answer,
    Ask,
    Graded,
    Judged,
    Lost,
    OurFault,
    Progressed,
    Refused,
    TrySlips,
)
from distlab.grade.limits.hang_detector import LOOK_EVERY, HangDetector
from distlab.grade.reports.result import Frame
from distlab.grade.runs.perform import frame_at
from distlab.grade.solution import NoSuchThing, root
from distlab.live.system.forkserver import ForkServer
from distlab.live.system.rlimits import allow_many_files

_PROGRAM = "distlab.grade.engine.child"
_PIECE = 1 << 16
"""Most bytes of one read."""


class Children:
    """The running child processes. They end with this process."""

    def __init__(self) -> None:
        allow_many_files()
        self._servers: dict[tuple[str, str], ForkServer] = {}
        """(lab, hash seed) -> its fork server."""
        self._running: set[int] = set()
        """Process ids of the children that have not been reaped."""
        self._lock = threading.Lock()
        self._closed = False

    def ask(
        self,
        ask: Ask,
        hash_seed: str,
        progressed: Callable[[int, int], None] | None = None,
        *,
        stood: list[Frame] | None = None,
        on_lost: Callable[[tuple[str, ...]], None] = lambda promises: None,
    ) -> Answer | None:
        """Start a child, and return its final answer; None if it died or was killed. Raises errors of distlab.

        ``stood`` receives the student's stack frames at the child's death, if they are known.
        """
        verdict: Graded | None = None
        with self._child(ask, hash_seed) as (child, reader, last_words):
            for answer in _answers(reader, child):
                match answer:
                    case Progressed(done, of):
                        if progressed is not None:
                            progressed(done, of)
                    case Lost(promises):
                        on_lost(promises)
                    case Judged(result, sample):
                        verdict = Graded(result, sample)
                    case Refused(text):
                        raise NoSuchThing("such thing", text, [])
                    case OurFault(text, trace):
                        raise HarnessBug(f"{text}\n{trace}")
                    case _:
                        return answer
            if stood is not None and verdict is None:
                stood += _last_place(child, last_words)
            return verdict

    def kill_all(self) -> None:
        """Kill all children, and start no more."""
        with self._lock:
            self._closed = True
            for child in self._running:
                _kill(child)

    def close(self) -> None:
        """Kill all children, and end their servers. No :meth:`ask` may be under way."""
        self.kill_all()
        while self._servers:
            self._servers.popitem()[1].close()

    @contextlib.contextmanager
    def _child(self, ask: Ask, hash_seed: str) -> Iterator[tuple[int, int, int]]:
        """Context manager: (process id, pipe of answers, pipe of last words) of a child that has been asked."""
        # Slips load their lab in a project of their own, so their server must not have loaded it.
        lab = "" if isinstance(ask, TrySlips) else ask.lab
        server = self._server(lab, hash_seed)
        with contextlib.ExitStack() as ours:
            with contextlib.ExitStack() as theirs:
                request, asking = _pipe(theirs, ours)
                reader, writer = _pipe(ours, theirs)
                last_words, speaker = _pipe(ours, theirs)
                child = server.fork(request.fileno(), writer.fileno(), speaker.fileno())
                ours.callback(self._end, server, child)
            with self._lock:
                self._running.add(child)
                if self._closed:
                    raise KeyboardInterrupt
            with contextlib.suppress(BrokenPipeError), asking:
                asking.write(msgspec.json.encode(ask))
            yield child, reader.fileno(), last_words.fileno()

    def _server(self, lab: str, hash_seed: str) -> ForkServer:
        with self._lock:
            if self._closed:
                raise KeyboardInterrupt
            if (lab, hash_seed) not in self._servers:
                environment = {"PYTHONHASHSEED": hash_seed, "DISTLAB_ROOT": str(root())}
                self._servers[lab, hash_seed] = ForkServer(_PROGRAM, [lab], environment)
            return self._servers[lab, hash_seed]

    def _end(self, server: ForkServer, child: int) -> None:
        _kill(child)
        with self._lock:
            self._running.discard(child)  # first: once reaped, its id may be another's
        server.reap(child)


def _pipe(reads: contextlib.ExitStack, writes: contextlib.ExitStack) -> tuple[BinaryIO, BinaryIO]:
    """The two ends of a new pipe, each closed with its stack."""
    read_end, write_end = os.pipe()
    reader, writer = os.fdopen(read_end, "rb"), os.fdopen(write_end, "wb")
    return reads.enter_context(reader), writes.enter_context(writer)


def _kill(child: int) -> None:
    """Kill a child with all that it has started."""
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(child, signal.SIGKILL)


@contextlib.contextmanager
def open_children() -> Iterator[Children]:
    """Context manager: kills all children at its end."""
    children = Children()
    try:
        yield children
    finally:
        children.close()


def answers(asks: Iterable[Ask], jobs: int = 0) -> Iterator[tuple[Ask, Answer]]:
    """What a child of its own answers to each, as it is done; ``jobs`` at a time, or as many as there are processors.

    Whatever ends the iteration ends the children first: the pool would wait for them.
    """
    with open_children() as children, ThreadPoolExecutor(jobs or os.cpu_count() or 1) as pool:
        futures = {pool.submit(children.ask, ask, "0"): ask for ask in asks}
        try:
            for future in as_completed(futures):
                answer = future.result()
                if answer is None:
                    raise HarnessBug(f"the child that was asked this died: {futures[future]}")
                yield futures[future], answer
        except BaseException:
            children.kill_all()
            pool.shutdown(cancel_futures=True)
            raise


def _answers(reader: int, group: int) -> Iterator[Answer]:
    """Yield the child's answers as they arrive; ends when the child closes its descriptor, or hangs."""
    rest = b""
    with selectors.DefaultSelector() as selector:
        selector.register(reader, selectors.EVENT_READ)
        detector = HangDetector(group)
        while True:
            if not selector.select(LOOK_EVERY):
                if detector.hangs():
                    return
                continue
            piece = os.read(reader, _PIECE)
            if not piece:
                return
            detector = HangDetector(group)
            *lines, rest = (rest + piece).split(b"\n")
            for line in lines:
                yield msgspec.json.decode(line, type=Answer)


_PLACE = re.compile(r'File "(.+)", line (\d+) in (.+)')


def _last_place(child: int, last_words: int) -> list[Frame]:
    """The student's stack frames in a child that has died or hangs."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(child, signal.SIGPROF)  # its handler writes the stack, and ends the process
    said = b""
    with selectors.DefaultSelector() as selector:
        selector.register(last_words, selectors.EVENT_READ)
        while len(said) < _PIECE and selector.select(LOOK_EVERY):
            if not (piece := os.read(last_words, _PIECE)):
                break
            said += piece
    places = _PLACE.findall(said.decode(errors="replace"))
    labs = root() / "labs"
    return [
        frame_at(file, int(line), function)
        for file, line, function in reversed(places)
        if Path(file).is_relative_to(labs)
    ]
