"""Starts the grader's child processes, reads their replies, and terminates them.

Each request gets a fresh process (:mod:`distlab.grader.processes.child`). Importing distlab and a lab takes as long
as grading a small part, so children are forked from a server that has already done so. There is one server for
each lab and hash seed.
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
from contextvars import ContextVar
from pathlib import Path
from typing import BinaryIO

import msgspec

from distlab.core.errors import HarnessBug
from distlab.grade.limits.hang_detector import LOOK_EVERY, HangDetector
from distlab.grade.limits.long_calls import Hang, Suspicion
from distlab.grade.project.layout import NoSuchThing, root
from distlab.grade.runs.perform import frame_at
from distlab.grader.processes.external_files import add_external_files
from distlab.grader.processes.hangs import Hangs
from distlab.grader.processes.request import (
    Answer,
    Ask,
    FindReached,
    Graded,
    Judged,
    Lost,
    OurFault,
    Progressed,
    Refused,
    TrySlips,
)
from distlab.grader.reports.result import Frame, PartResult
from distlab.live.system.forkserver import ForkServer
from distlab.live.system.machine import usable_cores
from distlab.live.system.rlimits import allow_many_files

_PROGRAM = "distlab.grader.processes.child"
_PIECE = 1 << 16
"""The maximum number of bytes per read."""

_HANGS: ContextVar[Hangs | None] = ContextVar("hangs", default=None)
"""The hangs of the enclosing block of :func:`open_children`."""


class Children:
    """The running child processes. They end with this process."""

    def __init__(self, hangs: Hangs | None = None) -> None:
        allow_many_files()
        self._hangs = hangs or Hangs()
        self._servers: dict[tuple[str, str], ForkServer] = {}
        """The fork server for each (lab, hash seed) pair."""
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
        last_frames: list[Frame] | None = None,
        on_lost: Callable[[tuple[str, ...]], None] = lambda promises: None,
    ) -> Answer | None:
        """Start a child and return its final reply, or None if it died or was killed. Re-raise distlab's own errors.

        If the child dies, the student's stack frames are appended to ``last_frames`` when they are known.
        """
        verdict: Graded | None = None
        known, note = self._hangs.for_child(ask)
        with self._child(ask, hash_seed, known) as (child, reader, last_words):
            for answer in _answers(reader, child):
                match answer:
                    case Progressed(done, of):
                        if progressed is not None:
                            progressed(done, of)
                    case Lost(promises):
                        on_lost(promises)
                    case Suspicion() | Hang():
                        note(answer)
                    case Judged(result, sample):
                        verdict = Graded(_unexplained(result), sample)
                    case Refused(text):
                        raise NoSuchThing("such thing", text, [])
                    case OurFault(text, trace):
                        raise HarnessBug(f"{text}\n{trace}")
                    case Graded(external=external):
                        add_external_files(external)
                        return answer
                    case _:
                        return answer
            if last_frames is not None and verdict is None:
                last_frames += _last_place(child, last_words)
            return verdict

    def kill_all(self) -> None:
        """Kill all children, and start no more."""
        with self._lock:
            self._closed = True
            for child in self._running:
                _kill(child)

    def close(self) -> None:
        """Kill all children and stop their fork servers. No call of :meth:`ask` may be in progress."""
        self.kill_all()
        while self._servers:
            self._servers.popitem()[1].close()

    @contextlib.contextmanager
    def _child(self, ask: Ask, hash_seed: str, known: list[Hang]) -> Iterator[tuple[int, int, int]]:
        """Fork a child and send it the request. Yield its process ID, its reply pipe and its stack trace pipe."""
        # These children load the lab from a separate project, so their server must not preload the lab.
        lab = "" if isinstance(ask, TrySlips | FindReached) else ask.lab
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
                asking.write(msgspec.json.encode((ask, known)))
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
            self._running.discard(child)  # before reaping, which frees the ID for reuse
        server.reap(child)


def _pipe(reads: contextlib.ExitStack, writes: contextlib.ExitStack) -> tuple[BinaryIO, BinaryIO]:
    """Return the two ends of a new pipe. ``reads`` closes the read end, and ``writes`` closes the write end."""
    read_end, write_end = os.pipe()
    reader, writer = os.fdopen(read_end, "rb"), os.fdopen(write_end, "wb")
    return reads.enter_context(reader), writes.enter_context(writer)


def _kill(child: int) -> None:
    """Kill a child and its whole process group."""
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(child, signal.SIGKILL)


@contextlib.contextmanager
def open_children(on_suspicion: Callable[[str], None] | None = None) -> Iterator[Children]:
    """Yield a :class:`Children` object, and kill all its children when the block exits.

    ``on_suspicion`` receives a sentence about each call that may be an endless loop, possibly on another thread.
    A nested block belongs to the same command, so it shares the outer block's callback and :class:`Hangs`.
    """
    hangs = _HANGS.get() or Hangs(on_suspicion)
    children, outer = Children(hangs), _HANGS.get()
    _HANGS.set(hangs)
    try:
        yield children
    finally:
        _HANGS.set(outer)
        children.close()


def answers(asks: Iterable[Ask], jobs: int = 0) -> Iterator[tuple[Ask, Answer]]:
    """Run each request in its own child, and yield (request, reply) pairs as they complete.

    ``jobs`` children run concurrently, by default one per CPU. If the iteration ends early, the children are
    killed first, because the thread pool would otherwise wait for them.
    """
    with open_children() as children, ThreadPoolExecutor(jobs or usable_cores()) as pool:
        futures = {pool.submit(children.ask, ask, "0"): ask for ask in asks}
        try:
            for future in as_completed(futures):
                answer = future.result()
                if answer is None:
                    raise HarnessBug(f"a child process died while handling {futures[future]}")
                yield futures[future], answer
        except BaseException:
            children.kill_all()
            pool.shutdown(cancel_futures=True)
            raise


def _answers(reader: int, group: int) -> Iterator[Answer]:
    """Yield the child's replies as they arrive, until the child closes the pipe or hangs."""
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
    """Return the student's stack frames from a child that has died or hangs."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(child, signal.SIGPROF)  # the handler writes the stack trace and exits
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


def _unexplained(result: PartResult) -> PartResult:
    """Return the result that counts if the child dies after its verdict, while it explains the failures."""
    promises = (
        msgspec.structs.replace(promise, broken=promise.broken.after_death_of_explainer())
        if promise.broken
        else promise
        for promise in result.promises
    )
    return msgspec.structs.replace(result, promises=tuple(promises))
