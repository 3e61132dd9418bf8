"""The sandbox process, which loads the submission, hosts its nodes, jobs and objects, and serves requests.

It contains no simulator, checker or result, and the grader validates all data, so student code gains nothing by
tampering with it. The standard streams are replaced before any student code is imported, and printed text is
forwarded to the grader.
"""

from __future__ import annotations

import contextlib
import gc
import importlib
import io
import os
import signal
import socket
import sys
import traceback
from collections.abc import Callable, Generator, Iterator
from pathlib import Path
from random import Random
from types import FrameType
from typing import Any, NoReturn

import msgspec

from distlab.core import source
from distlab.core.codec import decoder, encode
from distlab.core.errors import Halt
from distlab.core.job import Failed, Finished
from distlab.core.node import Node
from distlab.core.overlay import overlay, read_ahead
from distlab.core.reserved import check_reserved
from distlab.core.values import Message
from distlab.grade.limits.breakpoints import ignore_breakpoints
from distlab.grade.limits.long_calls import line_of
from distlab.grade.limits.machine_speed import slowness
from distlab.grade.loading.import_rule import ImportRule, enforce
from distlab.grade.runs.sandbox_errors import WORLD
from distlab.grader.sandbox import frames as fr
from distlab.grader.sandbox.channel import Channel, Closed
from distlab.grader.sandbox.confine import confine, die_with_parent, python_files
from distlab.grader.sandbox.describe import Describer
from distlab.grader.sandbox.field_values import FieldValues
from distlab.grader.sandbox.sketch import is_exact
from distlab.grader.sandbox.values import Values
from distlab.grader.sandbox.world import InsideContext, Line, NodeContext

_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder().decode

_Decode = Callable[[bytes], Any]

_WITHOUT_LINE = frozenset((fr.SetTimer, fr.CancelTimer))
"""The effects that cannot fail in the grader and are not events of the trace."""
_WITHOUT_FAULTS = _WITHOUT_LINE | {fr.Append, fr.Line}
"""The effects that cannot trigger a fault."""

COLLECT_EVERY = 50
"""Runs between two full garbage collections."""


REMEMBERED = 64
"""The number of recent replies whose source lines are kept. Normally, fewer are in flight."""


class _Hosted:
    """A node and its handlers."""

    def __init__(
        self, program: type[Node], context: NodeContext, decode_of: Callable[[type], _Decode]
    ) -> None:
        self.node = program()
        self.context = context
        context.program = program
        self.node.attach(context)
        self.attributes = vars(self.node)
        self.known = len(self.attributes)
        self.takes = {
            name: (getattr(self.node, name), count, cls, decode_of(cls))
            for cls, (name, count) in program.handlers.items()
        }


class Inside:
    """Serves requests, also nested ones."""

    def __init__(self, sock: socket.socket) -> None:
        self._channel: Channel[fr.ToInside] = Channel(sock, fr.ToInside)
        self._effects: list[fr.Effect] = []
        self._lines: list[Line | None] = []
        """Source line of each effect that is not sent yet."""
        self._words = 0
        self._said: dict[int, list[Line | None]] = {}
        """The source lines of each reply's effects, by reply number. The last line belongs to the reply's query."""
        self._bytes = 0
        self.on = 0
        self.has_room = False
        self._nodes: dict[int, _Hosted] = {}
        self._contexts: dict[int, InsideContext] = {}
        """The jobs' contexts, by the number in their requests' ``on`` field."""
        self.streams: dict[int, Random] = {}
        self._handles: dict[int, Any] = {}
        self._handed = 0
        self._jobs: set[int] = set()
        """The handles of the generators that run jobs."""
        self._runs = 0
        self._last_stack: list[tuple[FrameType, int]] | None = None
        """The student's calls and their lines at the first request for the stack, innermost first."""
        self._students: tuple[str, ...] = ()
        self._others: frozenset[str] = frozenset()
        self._describer = Describer((), self.effect)
        self.ref, self.field_ref = self._describer.ref, self._describer.field_ref
        self._exact: dict[type, str] = {}
        """The reference of each class whose values are sent in their own encoding, and "" for other classes."""
        self._values = Values(
            self.ref, self._describer.named, self._give, self._take, is_strict=False
        )
        self.packed = self._values.packed
        self._fields = FieldValues(
            self._describer.field_ref, self._describer.named, self._give, self._take
        )
        self._describer.packed, self._describer.packed_field = self.packed, self._fields.packed
        self._serves: dict[type, Callable[[Any], fr.Word]] = {
            fr.Prepare: self._prepare,
            fr.Begin: self._begin,
            fr.Import: self._import,
            fr.Extend: self._extend,
            fr.Start: self._start,
            fr.Handle: self._handle,
            fr.Probe: self._probe,
            fr.MakeJob: self._make_job,
            fr.Call: self._call,
            fr.Get: self._get,
            fr.Step: self._step,
            fr.Close: self._close,
        }

    # -- the loop -----------------------------------------------------------------------------------------------------

    def serve(self) -> NoReturn:
        """Serve requests until the grader closes the socket."""
        while True:
            self._serve(self._channel.receive())

    def _serve(self, request: Any) -> None:
        if type(request) is fr.Where:  # changes no state
            self._words += 1
            self._channel.send(fr.Said([], fr.Raised("", "", self._place(request))))
            return
        before = self.on
        self.on = getattr(request, "on", 0)
        try:
            word = self._serves[type(request)](request)
        except Halt:
            word = fr.Unwound()
        except BaseException as error:
            word = self._raised(error)
        self._say(word)
        self.on = before

    def _say(self, word: fr.Word) -> None:
        effects, self._effects, self._bytes = self._effects, [], 0
        self._words += 1
        self._said[self._words] = self._lines
        self._said.pop(self._words - REMEMBERED, None)
        self._lines, self.has_room = [], False
        self._channel.send(fr.Said(effects, word))

    def effect(self, effect: fr.Effect, size: int = 0) -> None:
        """Queue an effect of about ``size`` bytes; it is sent with the next reply."""
        self._effects.append(effect)
        kind = type(effect)
        self._lines.append(None if kind in _WITHOUT_LINE else self._line(kind is fr.Line))
        self.has_room &= kind in _WITHOUT_FAULTS
        self._bytes += size + 100
        if self._bytes > fr.FLUSH_AT:
            self.ask("flush", ())

    def ask(self, verb: str, arguments: Any) -> Any:
        """Send a query to the grader and return its result or raise its exception. Nested requests are served
        meanwhile.
        """
        self._lines.append(self._line())
        self._say(fr.Ask(verb, msgspec.Raw(_encode(arguments))))
        while True:
            match self._channel.receive():
                case fr.Answer(value):
                    return _decode(value)
                case fr.Refuse(kind, text):
                    raise _exception(kind)(text)
                case fr.Unwind():
                    raise Halt("this process has ended")
                case request:
                    self._serve(request)

    # -- loading ------------------------------------------------------------------------------------------------------

    def _prepare(self, prepare: fr.Prepare) -> fr.Word:
        self._students = prepare.students
        self._others = frozenset(prepare.pins.values())
        self._describer.given = frozenset(prepare.given)
        # Modules of the reference are loaded before the sandbox: the submission may use them, but not read them.
        if prepare.mutant:
            from distlab.grade.solution import load_definition, load_solution

            lab, part, name = prepare.mutant
            loaded = load_definition(lab)
            load_solution(loaded, loaded.part(part), name)
        else:
            folders = [Path(folder) for folder in prepare.folders]
            pins = {module: Path(file) for module, file in prepare.pins.items()}
            ahead = read_ahead(prepare.package, pins)
            if folders[-1].parent.name == "labs":  # a student's solution
                enforce(ImportRule(folders[-1]))
            confine(map(Path, prepare.readable))
            loaded_ahead = {
                n.rpartition(".")[2]: sys.modules[n] for n in prepare.given if n in sys.modules
            }
            vars(overlay(prepare.package, folders, ahead, loaded_ahead)).update(loaded_ahead)
        ignore_breakpoints()
        sys.stdin = io.StringIO()
        sys.stdout = sys.stderr = _Prints(self)
        gc.freeze()
        return fr.NOTHING

    def _begin(self, _: fr.Begin) -> fr.Word:
        self._nodes.clear()
        self._contexts.clear()
        self.streams.clear()
        self._handles.clear()
        self._jobs.clear()
        self._runs += 1
        gc.collect(2 if self._runs % COLLECT_EVERY == 0 else 0)
        gc.disable()
        return fr.NOTHING

    def _import(self, wanted: fr.Import) -> fr.Word:
        module = importlib.import_module(wanted.module)
        return fr.Value(_encode(self._describer.members(module)))

    def _extend(self, wanted: fr.Extend) -> fr.Word:
        given, program = map(self._describer.named, (wanted.given, wanted.program))
        made = type(given.__name__, (given, program), {"__module__": given.__module__})
        return fr.Value(_encode(self._describer.class_member(made.__name__, made)))

    # -- nodes --------------------------------------------------------------------------------------------------------

    def _start(self, start: fr.Start) -> fr.Word:
        program = self._describer.named(start.program)
        config = self._values.unpacked(start.config)
        context = NodeContext(self, start.on, start.address, config, start.level)
        context.time = start.monotonic
        hosted = self._nodes[start.on] = _Hosted(program, context, self._decode_of)
        for order in start.armed:
            handler, _, _, decode = hosted.takes["on_arm"]
            handler(decode(order), start.address)
        hosted.node.on_start()
        return self._handled(hosted)

    def _handle(self, event: fr.Handle) -> fr.Word:
        hosted = self._nodes[event.on]
        node, extra = hosted.node, event.extra
        hosted.context.time, self.has_room = event.monotonic, event.has_room
        if event.handler in hosted.takes:
            handler, count, cls, decode = hosted.takes[event.handler]
            if count == 0:
                handler()
            elif count == 1:
                handler(decode(event.value))
            elif event.outcome is None:
                handler(decode(event.value), extra)
            else:
                handler(decode(event.value), _outcome(cls, event.outcome))
        elif event.handler == "on_sync_failed":
            node.on_sync_failed(str(extra), event.value.decode())
        else:
            getattr(node, event.handler)(extra)
        return self._handled(hosted)

    def _handled(self, hosted: _Hosted) -> fr.Word:
        if len(hosted.attributes) != hosted.known:
            hosted.node._distlab_state()  # raises, and names the undeclared attribute
            hosted.known = len(hosted.attributes)
        return fr.NOTHING

    def _probe(self, probe: fr.Probe) -> fr.Word:
        hosted = self._nodes[probe.on]
        check_reserved(type(hosted.node), "probe")
        before, hosted.context.time = hosted.context.time, None
        try:
            return fr.Value(self.packed(hosted.node.probe()))
        finally:  # a fault may probe the nodes' roles in the middle of a handler
            hosted.context.time = before

    # -- jobs, calls, generators --------------------------------------------------------------------------------------

    def _make_job(self, made: fr.MakeJob) -> fr.Word:
        cls: Any = self._describer.named(made.ref)
        job = self._decode_of(cls)(made.job)
        result = job.run(self._context_of(made.on, made.address))
        packed = self._fields.packed(result)
        if isinstance(result, Iterator):
            self._jobs.add(self._handed)
        return fr.Value(packed)

    def _decode_of(self, cls: type) -> _Decode:
        """Return the decoder for a class. The values of timers, jobs and operations need not match their field
        types.
        """
        return decoder(cls).decode if issubclass(cls, Message) else self._fields.unpacked

    def crossing(self, value: Any) -> tuple[str, bytes]:
        """Return the class reference and the encoding of a message, timer, job or operation.

        Unless it is a message that decodes to an equal value, the reference is empty and the value is packed instead.
        """
        cls, blob = type(value), encode(value)
        if (ref := self._exact.get(cls)) is None:
            is_encoded = isinstance(value, Message) and is_exact(cls)
            ref = self._exact[cls] = self.field_ref(cls) if is_encoded else ""
        return ref, blob if ref else self._fields.packed(value)

    def _call(self, call: fr.Call) -> fr.Word:
        positional, by_name = self._values.unpacked(call.arguments)
        if call.handle:
            function = getattr(self._handles[call.handle], call.name)
        else:
            function = self._describer.found(call.name)
        return fr.Value(self.packed(function(*positional, **by_name)))

    def _get(self, get: fr.Get) -> fr.Word:
        return fr.Value(self.packed(getattr(self._handles[get.handle], get.name)))

    def _step(self, step: fr.Step) -> fr.Word:
        steps: Iterator[Any] = self._handles[step.handle]
        try:
            return fr.Yielded(self.packed(next(steps)))
        except StopIteration as end:
            del self._handles[step.handle]
            values = self._fields if step.handle in self._jobs else self._values
            return fr.Ended(values.packed(end.value))

    def _close(self, close: fr.Close) -> fr.Word:
        steps = self._handles.pop(close.handle, None)
        if isinstance(steps, Generator):
            steps.close()
        return fr.NOTHING

    def _give(self, value: Any) -> Any:
        """Return a handle for an object that stays in the sandbox."""
        if isinstance(value, type):
            return ["T", self.ref(value)]
        self._handed += 1
        self._handles[self._handed] = value
        return ["g" if isinstance(value, Iterator) else "h", self._handed]

    def _take(self, letter: str, rest: list[Any]) -> Any:
        match letter, rest:
            case "h", [int() as handle]:
                return self._handles[handle]
            case "node", [int() as on]:
                return self._nodes[on].node
            case "io", [int() as on, str() as address]:
                return self._context_of(on, address)
            case "disk", [int() as on, str() as address]:
                return self._context_of(on, address).disk
            case "store", [int() as on, str() as address]:
                return self._context_of(on, address).store
        raise ValueError(letter)

    def _context_of(self, on: int, address: str) -> InsideContext:
        if on not in self._contexts:
            self._contexts[on] = InsideContext(self, on, address)
        return self._contexts[on]

    # -- exceptions and source locations ------------------------------------------------------------------------------

    def _raised(self, error: BaseException) -> fr.Raised:
        error = source.explained(error, self._students)
        try:
            text = str(error.msg if isinstance(error, SyntaxError) else error)
        except BaseException:
            text = "(its text cannot be shown)"
        places = [
            fr.Place(summary.filename, summary.lineno or 0, summary.name)
            for summary in traceback.extract_tb(error.__traceback__)
            if summary.filename.startswith(self._students)
        ]
        if isinstance(error, SyntaxError):
            places = [fr.Place(error.filename or "?", error.lineno or 1, "")]
        text = text.encode(errors="replace").decode()[:10_000]
        return fr.Raised(type(error).__name__, text, tuple(places[-50:]))

    def _line(self, is_logged: bool = False) -> Line | None:
        """Return the student's source line that causes the current effect. For a log line, that is the log call."""
        found: FrameType | None = None
        frame: FrameType | None = sys._getframe(2)
        by_others = False
        while frame is not None:
            file = frame.f_code.co_filename
            by_others = by_others or (found is None and file in self._others)
            if file.startswith(self._students):
                if found is not None or not is_logged:
                    return frame.f_code, frame.f_lasti, by_others
                found = frame
            frame = frame.f_back
        return None if found is None else (found.f_code, found.f_lasti, by_others)

    def _place(self, where: fr.Where) -> tuple[fr.Place, ...]:
        lines = self._said.get(where.word, [])
        line = lines[where.index] if where.index < len(lines) else None
        if line is None:
            return ()
        code, at, by_others = line
        numbers = [n for start, end, n in code.co_lines() if start <= at < end and n is not None]
        line_number = numbers[0] if numbers else 0
        return (fr.Place(code.co_filename, line_number, code.co_name, by_others),)

    def last_words(self, _: int, frame: FrameType | None) -> None:
        """Signal handler: send the stack, and end the process, which has exceeded its time.

        The first signal only records the stack. The calls that have returned by the second one do not hold the loop.
        """
        sys.setrecursionlimit(sys.getrecursionlimit() + 1000)  # the program may be at the limit
        stack = [
            (each, line or line_of(each))
            for each, line in traceback.walk_stack(frame)
            if each.f_code.co_filename.startswith(self._students)
        ]
        if self._last_stack is None:
            self._last_stack = stack
            return
        signal.signal(signal.SIGVTALRM, signal.SIG_IGN)
        running = {each for each, _ in stack}
        lasting = [call for call in self._last_stack if call[0] in running] or self._last_stack
        places = [
            fr.Place(each.f_code.co_filename, line, each.f_code.co_name) for each, line in lasting
        ]
        try:
            self._channel.send(fr.Said([], fr.Hung(tuple(places[:50][::-1]))))
        finally:
            os._exit(3)


def _outcome(job: Any, extra: bytes) -> Finished | Failed:
    """Decode the outcome of a job."""
    value, error, progress = _decode(extra)
    if error is not None:
        return Failed(error, progress)
    return Finished(decoder(job.Result).decode(value))


def _exception(kind: str) -> type[BaseException]:
    """Return the class of an exception that the simulator raised."""
    import builtins

    found: Any = WORLD.get(kind) or getattr(builtins, kind, RuntimeError)
    return found if isinstance(found, type) and issubclass(found, Exception) else RuntimeError


class _Prints(io.TextIOBase):
    """Standard output: printed text goes to the log of the node whose handler runs."""

    def __init__(self, inside: Inside) -> None:
        self._inside = inside

    def write(self, text: str) -> int:
        for start in range(0, len(text), 100_000):
            part = text[start : start + 100_000]
            self._inside.effect(fr.Print(part), len(part))
        return len(text)


def main() -> NoReturn:
    """Run the sandbox process: ``python -m distlab.grader.sandbox.inside DESCRIPTOR [forkserver ...]``."""
    die_with_parent()
    sys.dont_write_bytecode = True
    sock = socket.socket(fileno=int(sys.argv[1]))
    if "forkserver" in sys.argv:
        sock = _serve_forks(sock, *sys.argv[3:])
    inside = Inside(sock)
    signal.signal(signal.SIGVTALRM, inside.last_words)
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    sock.send(b"!")  # the kernel adds the process id (SCM_CREDENTIALS)
    try:
        inside.serve()
    except Closed:
        os._exit(0)


def _serve_forks(
    sock: socket.socket, package: str = "", folder: str = "", *given: str
) -> socket.socket:
    """Fork server: fork a process for each socket received. Returns in the forked process only."""
    gc.disable()  # a forked process lives for one run, and a collection would copy its pages
    slowness()  # every forked process needs these results and modules, so get them once
    python_files()
    if package:
        overlay(package, [Path(folder)])
    for module in given:
        with contextlib.suppress(ImportError):  # it needs a module of the submission
            importlib.import_module(module)
    while True:
        with contextlib.suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
        _, descriptors, _, _ = socket.recv_fds(sock, 1, 1)
        if not descriptors:
            os._exit(0)
        theirs = socket.socket(fileno=descriptors[0])
        if os.fork() == 0:
            die_with_parent()
            sock.close()
            return theirs
        theirs.close()


if __name__ == "__main__":
    main()
