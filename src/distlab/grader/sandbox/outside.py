"""The grader's side of the sandbox: sends requests, carries out the resulting effects and answers queries.

All data from the sandbox is validated. An exception in the student's code is re-raised here with its source line.
Invalid data or a hang ends the sandbox process, and the next run starts a new one.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Generator, Iterator
from functools import lru_cache, partial
from typing import Any

import msgspec

from distlab.core.errors import Halt, HarnessBug, ScenarioError
from distlab.core.job import Job
from distlab.core.log import Log
from distlab.core.node import Node
from distlab.core.values import Message, Operation, Timer
from distlab.grade.limits.cpu_limit import RUN_LIMIT, Stuck, processor_time
from distlab.grade.runs.perform import frame_at
from distlab.grade.runs.sandbox_errors import Crossed, Hung, IsolationBroken, crossed
from distlab.grader.reports.result import Frame
from distlab.grader.sandbox import frames as fr
from distlab.grader.sandbox.affinity import on_this_processor
from distlab.grader.sandbox.answers import answer_to, append_record, is_question
from distlab.grader.sandbox.classes import Classes
from distlab.grader.sandbox.field_values import FieldValues
from distlab.grader.sandbox.link import Link
from distlab.grader.sandbox.spawn import ForkServer
from distlab.grader.sandbox.values import CannotCross, Values
from distlab.sim import ProgramError
from distlab.sim.timeline import Calls

_DEEPEST = 8
"""The maximum nesting depth of requests."""

_MOST_TIMERS = 100

_NOT_AN_ANSWER = (HarnessBug, ScenarioError, IsolationBroken, ProgramError)
"""Exceptions that end the run instead of being passed to the program as the result of its query."""


class Outside:
    """The grader's state for one sandboxed submission."""

    def __init__(
        self,
        prepare: fr.Prepare,
        classes: Classes | None = None,
        fork_server: ForkServer | None = None,
    ) -> None:
        self.lives_apart = False
        """Whether each incarnation of a node has a process of its own (:mod:`distlab.grader.stages.hidden_state`)."""
        self._lives: list[Outside] = []
        """The :class:`Outside` of each per-incarnation process in this run."""
        self._fork_server: ForkServer | None = None
        self._prepare = prepare
        self.link = Link(prepare.students, fork_server)
        hooks = (self._ref, self._named, self._give, self._take)
        self.values = Values(*hooks, is_strict=True)
        self._fields = FieldValues(*hooks)
        self._results = FieldValues(*hooks, is_strict=True)
        """Unpacks all other values, because the result of a job may hold whatever a field may."""
        self.classes = classes or Classes(prepare.given, self._results.unpacked, self._run_inside)
        self._depth = 0
        self._actors: dict[int, Any] = {}
        """The context of each node or job in this run, by the number in its requests' ``on`` field."""
        self._numbers: dict[int, int] = {}
        """The number of each context, by its ``id``."""
        self._alone: dict[int, _Only] = {}
        """The context for each standalone disk or store, by its ``id``. A unit test may pass thousands of them."""
        self._timer = lru_cache(_MOST_TIMERS)(partial(self._decoded, kind=Timer))
        """Decodes a timer. Programs set the same few timers again and again."""
        self._numbered = 0
        self._current = 0
        """The number of the context that packed handles belong to."""
        self._stands = (0, 0)
        """The reply number and index of the effect that is being carried out, or (0, 0)."""
        self._to_close: list[fr.Close] = []
        """Requests to close generators that were garbage-collected during a request."""

    # -- runs -------------------------------------------------------------------------------------------------------

    @contextlib.contextmanager
    def limited(self, limit: float = RUN_LIMIT) -> Iterator[None]:
        """Limit a run or unit test to ``limit`` CPU seconds, for the grader and the sandbox together."""
        with on_this_processor(), processor_time(limit):
            self._actors.clear()
            self._numbers.clear()
            self._alone.clear()
            self._to_close.clear()
            self._timer.cache_clear()
            if self.link.is_lost or self._depth:
                self.close()
            self._end_lives()
            self.link.measure(limit)
            if self.link.child is not None:
                self.request(fr.Begin())
            try:
                yield
            except Halt:  # a job in a unit test called ``stop``, but there is no node to stop
                raise IsolationBroken("isolation: the program called stop outside a node") from None

    def close(self) -> None:
        """Kill the sandbox process. The next request starts another one."""
        self.link.forget()
        self._depth = 0
        self._end_lives()
        if self._fork_server is not None:
            self._fork_server.close()
            self._fork_server = None

    def for_life(self) -> Outside:
        """Return the :class:`Outside` for a node's new incarnation, which is this one unless ``lives_apart`` is set."""
        if not self.lives_apart:
            return self
        if self._fork_server is None:
            self._fork_server = ForkServer(self._prepare)
        self._lives.append(Outside(self._prepare, self.classes, self._fork_server))
        return self._lives[-1]

    def restart_clocks(self) -> None:
        """Count the CPU seconds of each process of this run from now on."""
        for each in (self, *self._lives):
            each.link.restart_clock()

    def _end_lives(self) -> None:
        while self._lives:
            self._lives.pop().close()

    def actor(self, io: Any) -> int:
        """Assign a number to a context, valid until the end of the run."""
        if id(io) not in self._numbers:
            self._numbered += 1
            self._numbers[id(io)] = self._numbered
            self._actors[self._numbered] = io
        return self._numbers[id(io)]

    # -- requests ---------------------------------------------------------------------------------------------------

    def request(self, what: fr.Request, io: Any = None) -> fr.Outcome:
        """Send a request, and serve the sandbox until it returns an outcome. ``io`` is the request's context.

        If an effect raises an exception, it is raised here after the outcome arrives.
        """
        link = self.link
        if link.is_lost:
            link.reject("the program's process has been ended")
        if link.child is None:
            link.open()
            self.result(self.request(self._prepare))
        if self._depth >= _DEEPEST:
            self.link.reject("the program's calls to the simulator are nested too deeply")
        while self._to_close and not isinstance(what, fr.Close):
            self.request(self._to_close.pop())
        self._depth += 1
        is_orderly = False
        failure: BaseException | None = None
        try:
            link.send(what)
            while True:
                said = link.receive()
                number, effects, word = link.words, said.effects, said.word
                if effects and failure is None:
                    failure = self._failure_of(effects, io)
                if isinstance(word, fr.Ask):
                    answer, failure = self._answer(word, io, failure, (number, len(effects)))
                    link.send(answer)
                    continue
                if isinstance(word, fr.Hung):
                    self.link.reject("the program sent a stack trace that was not requested")
                is_orderly = True
                break
        except Hung:
            raise
        except Stuck:  # both processes used up the time together, in an endless series of queries
            link.give_up()
        finally:
            self._depth -= 1
            if not is_orderly:
                link.kill()
        if failure is not None:
            raise failure
        return word

    # -- effects and queries ------------------------------------------------------------------------------------------

    def _failure_of(self, effects: list[fr.Effect], io: Any) -> BaseException | None:
        """Carry out effects up to the first failure; returns its exception, with the student's line."""
        before, word = self._stands, self.link.words
        for index, effect in enumerate(effects):
            self._stands = word, index
            try:
                # Nine effects in ten are of these types, and ``match`` is several times slower.
                if type(effect) is fr.Send:
                    io.send(effect.to, self._decoded(effect.ref, effect.message, Message))
                elif type(effect) is fr.SetTimer:
                    io.set_timer(self._timer(effect.ref, effect.timer), effect.after)
                elif type(effect) is fr.CancelTimer:
                    io.cancel_timer(self._timer(effect.ref, effect.timer))
                else:
                    self._carry_out(effect, io)
            except Halt as halt:
                return halt
            except _NOT_AN_ANSWER:
                raise
            except Exception as error:
                frames = error.frames if isinstance(error, Crossed) else self._where(word, index)
                return crossed(type(error).__name__, str(error), frames)
            finally:
                self._stands = before
        return None

    def _where(self, word: int, index: int) -> tuple[Frame, ...]:
        return tuple(frame_at(*line) for line in self._lines(word, index))

    def _lines(self, word: int, index: int) -> tuple[tuple[str, int, str], ...]:
        """Return the student's source line that caused an effect, if there is one."""
        return self.link.lines(self._places(word, index))

    def _places(self, word: int, index: int) -> tuple[fr.Place, ...]:
        outcome = self.request(fr.Where(word, index))
        return outcome.places if isinstance(outcome, fr.Raised) else ()

    def calls(self) -> Calls:
        """Return the student's call that caused the effect or query that is being processed."""
        if not self._stands[0]:
            return ()
        places = self._places(*self._stands)
        lines = self.link.lines(tuple(p for p in places if not p.is_asked_by_others))
        return lines[:1]

    def _carry_out(self, effect: fr.Effect, io: Any) -> None:
        match effect:
            case fr.Sync():
                io.disk.sync(*effect.paths)
            case fr.Append() if effect.is_record:
                append_record(io, effect.path, effect.data)
            case fr.Append():
                io.disk.append(effect.path, effect.data)
            case fr.Finish():
                io.finish(effect.ticket, self._unpacked(effect.outcome))
            case fr.Line():
                self._write_line(effect, io)
            case fr.RunJob(ref, blob):
                io.run_job(self._decoded(ref, blob, Job))
            case fr.CancelJob(ref, blob):
                io.cancel_job(self._decoded(ref, blob, Job))
            case fr.Delete(path):
                io.disk.delete(path)
            case fr.Connect(peer):
                io.connect(peer)
            case fr.Disconnect(peer):
                io.disconnect(peer)
            case fr.SetLevel(subsystem, level):
                io.log.set_level(subsystem, level)
            case fr.Print(text):
                sys.stdout.write(text)
            case fr.Introduce():
                self._meet(effect)

    def _write_line(self, line: fr.Line, io: Any) -> None:
        fields = self._unpacked(line.fields)
        name = {10: "debug", 20: "info", 30: "warning", 40: "error"}.get(line.level)
        log: Log = io.log
        if name is None or not isinstance(fields, dict) or not all(type(k) is str for k in fields):
            self.link.reject("an invalid log line")
        getattr(log, name)(line.subsystem, line.text, **fields)

    def _answer(
        self, asked: fr.Ask, io: Any, failure: BaseException | None, stands: tuple[int, int]
    ) -> tuple[fr.Frame, BaseException | None]:
        """Return the reply to a query, and the exception with which the request should end, if any."""
        if failure is not None:
            return fr.Unwind(), failure
        before, self._stands = self._stands, stands
        try:
            return fr.Answer(msgspec.Raw(msgspec.msgpack.encode(self._reply(asked, io)))), None
        except Halt as halt:
            return fr.Unwind(), halt
        except _NOT_AN_ANSWER:
            raise
        except Exception as error:
            return fr.Refuse(type(error).__name__, str(error)), None
        finally:
            self._stands = before

    def _reply(self, asked: fr.Ask, io: Any) -> Any:
        # These two queries contain class instances, which the table of queries does not support.
        if asked.verb in ("send", "begin"):
            try:
                to, ref, blob = msgspec.msgpack.decode(asked.arguments, type=tuple[str, str, bytes])
            except msgspec.DecodeError:
                self.link.reject(f"the program called {asked.verb} with invalid arguments")
            if asked.verb == "begin":
                return io.begin(self._decoded(ref, blob, Operation))
            return io.send(to, self._decoded(ref, blob, Message))
        if io is None and asked.verb != "flush":
            self.link.reject("the program made a call that only a node or a job may make")
        try:
            return answer_to(asked.verb, asked.arguments, io)
        except Exception:
            if not is_question(asked.verb, asked.arguments):
                self.link.reject(f"the program made an unsupported call: {asked.verb[:100]!r}")
            raise

    # -- values -----------------------------------------------------------------------------------------------------

    def result(self, outcome: fr.Outcome) -> Any:
        """Return the value of an outcome, or raise its exception."""
        if isinstance(outcome, fr.Raised):
            raise crossed(outcome.kind, outcome.text, self.link.frames(outcome.places))
        if isinstance(outcome, fr.Unwound):
            raise Halt("this process has ended")
        if not isinstance(outcome, fr.Value):
            self.link.reject("an invalid result")
        return self._unpacked(outcome.value)

    def _decoded(self, ref: str, blob: bytes, kind: type) -> Any:
        try:
            if ref:
                return self.classes.decoded(ref, blob, kind)
            value = self._fields.unpacked(blob)
            if isinstance(value, kind):
                return value
            raise ValueError(type(value).__name__)
        except (ValueError, TypeError, RecursionError, msgspec.MsgspecError) as error:
            self.link.reject(f"an invalid {kind.__name__}: {error}")

    def _unpacked(self, blob: bytes) -> Any:
        try:
            return self._results.unpacked(blob)
        except ValueError as error:
            self.link.reject(f"an invalid value: {error}")

    def _meet(self, introduced: fr.Introduce) -> None:
        try:
            self.classes.meet(introduced)
        except (ValueError, TypeError, KeyError, RecursionError, msgspec.MsgspecError) as error:
            self.link.reject(f"an invalid class: {error}")

    def crossing(self, value: Any) -> bytes:
        """Pack a timer, job or operation, whose values need not match its field types."""
        return self._fields.packed(value)

    def _ref(self, cls: type) -> str:
        try:
            return self.classes.ref(cls)
        except ValueError as error:
            raise CannotCross(str(error)) from None

    def _named(self, ref: str) -> type:
        return self.classes.named(ref)

    # -- calls, handles, generators -----------------------------------------------------------------------------------

    def call(self, handle: int, name: str, arguments: Any, by_name: Any) -> Any:
        """Call a function or method in the sandbox. Raises ``HarnessBug`` for arguments that cannot be sent."""
        before, self._current = self._current, 0
        try:
            packed = self.values.packed((tuple(arguments), by_name))
            on = self._current
        except CannotCross as error:
            raise HarnessBug(
                f"{name} has an argument that cannot be sent to the sandbox: {error}"
            ) from None
        finally:
            self._current = before
        return self._handed(fr.Call(on, handle, name, packed), on)

    def get(self, handle: int, name: str) -> Any:
        """Read an attribute of an object in the sandbox."""
        return self.result(self.request(fr.Get(handle, name)))

    def _handed(self, request: fr.Request, on: int) -> Any:
        """Return the result of a request. Generators in the result run in the context ``on``."""
        outcome = self.request(request, self._actors.get(on))
        before, self._current = self._current, on
        try:
            return self.result(outcome)
        finally:
            self._current = before

    def _run_inside(self, ref: str, job: Job, io: Any) -> Any:
        on = self.actor(io)
        return self._handed(fr.MakeJob(on, io.address, ref, self.crossing(job)), on)

    def _give(self, value: Any) -> Any:
        """Pack an object that is not a plain value: a job's context, disk or store, or a proxy for a sandboxed
        object.
        """
        if isinstance(value, Remote):
            return ["h", value._handle]
        if isinstance(value, Node):
            return ["node", self.actor(value._context)]
        for letter, looks_like in (
            ("io", ("disk", "store")),
            ("disk", ("sync",)),
            ("store", ("keys",)),
        ):
            if all(hasattr(value, name) for name in looks_like):
                io = value if letter == "io" else self._only(letter, value)
                on = self.actor(io)
                if self._current not in (0, on):
                    raise CannotCross("a call can act as one context only")
                self._current = on
                return [letter, on, str(getattr(io, "address", ""))]
        raise CannotCross(f"a {type(value).__name__}")

    def _only(self, letter: str, part: Any) -> Any:
        """Return a context that has only a disk or only a store."""
        if id(part) not in self._alone:
            self._alone[id(part)] = _Only(**{letter: part})
        return self._alone[id(part)]

    def _take(self, letter: str, rest: list[Any]) -> Any:
        match letter, rest:
            case "g", [int() as handle]:
                return self._steps(self._current, handle)
            case "h", [int() as handle]:
                return Remote(self, handle)
            case "T", [str() as ref]:
                return self.classes.named(ref)
        raise ValueError(f"nothing packed begins with {letter[:20]!r}")

    def _steps(self, on: int, handle: int) -> Generator[Any, None, Any]:
        """Yield the values of a generator that runs in the sandbox."""
        try:
            while True:
                outcome = self.request(fr.Step(on, handle), self._actors.get(on))
                if isinstance(outcome, fr.Yielded):
                    yield self._unpacked(outcome.value)
                elif isinstance(outcome, fr.Ended):
                    handle = 0
                    return self._unpacked(outcome.value)
                else:
                    handle = 0
                    return self.result(outcome)
        finally:
            if handle and not self.link.is_lost:
                close = fr.Close(on, handle)
                if self.link.is_in_flight:  # collected during a request: close it later
                    self._to_close.append(close)
                else:
                    self.request(close, self._actors.get(on))


class _Only:
    """A context with only a disk, or only a store."""

    def __init__(self, **parts: Any) -> None:
        vars(self).update(parts)


class Remote:
    """A proxy for an object in the sandbox. It forwards method calls and attribute reads."""

    _handle: int
    _outside: Outside

    def __init__(self, outside: Outside, handle: int) -> None:
        vars(self).update(_outside=outside, _handle=handle)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return self._outside.get(self._handle, name)

    def __call__(self, *arguments: Any, **by_name: Any) -> Any:
        """Call the remote object, which may be a method that was read as an attribute."""
        return self._outside.call(self._handle, "__call__", arguments, by_name)
