"""The typed builder of streaming jobs. Each method returns a new stream, and checks its arguments immediately."""

from __future__ import annotations

import codecs
import copy
import functools
import inspect
import traceback
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Any, Generic, Literal, NoReturn, TypedDict, TypeVar, Unpack
from zoneinfo import ZoneInfo

from distlab.streams.plan import UNITS, Source, State, Transform, WindowResult, Windows

_K = TypeVar("_K")
_T = TypeVar("_T")
_U = TypeVar("_U")
_S = TypeVar("_S")

Duration = float | timedelta
"""A number is in seconds."""
MAX_WINDOWS_PER_RECORD = 1000
_MAX_DURATION = timedelta(days=36_525)


@dataclass(frozen=True)
class Stream(Generic[_T]):
    """A stream of values. The stream in a job file's variable ``job`` is written to the output."""

    source: Source
    steps: tuple[Transform, ...] = ()

    def map(self, function: Callable[[_T], _U]) -> Stream[_U]:
        """Replace each value with the function's result."""
        return Stream(self.source, self._and("map", function))

    def filter(self, predicate: Callable[[_T], object]) -> Stream[_T]:
        """Keep the values for which the predicate is true."""
        return Stream(self.source, self._and("filter", predicate))

    def flat_map(self, function: Callable[[_T], Iterable[_U]]) -> Stream[_U]:
        """Replace each value with all values that the function returns or yields."""
        return Stream(self.source, self._and("flat_map", function))

    def key_by(self, key: Callable[[_T], _U]) -> KeyedStream[_U, _T]:
        """Give each value a key. Windows and state are separate for each key."""
        return KeyedStream(self.source, self._and("key_by", key))

    def _and(self, kind: Any, function: Any, **options: Any) -> tuple[Transform, ...]:
        _require_function(kind, function)
        frames = [frame for frame in traceback.extract_stack() if frame.filename != __file__]
        place = frames[-1].filename, frames[-1].lineno or 0
        return *self.steps, Transform(kind, function, place, **options)

    if not TYPE_CHECKING:  # a type checker should report these names as missing

        def _needs_a_key(self, *arguments: object, **options: object) -> NoReturn:
            raise TypeError('call key_by first; for all values together, key_by(lambda _: "all")')

        window = process = reduce = _needs_a_key


class KeyedStream(Stream[_T], Generic[_K, _T]):
    """A stream whose values have keys. Each step keeps the key, until the next ``key_by``."""

    def map(self, function: Callable[[_T], _U]) -> KeyedStream[_K, _U]:
        return KeyedStream(self.source, self._and("map", function))

    def filter(self, predicate: Callable[[_T], object]) -> KeyedStream[_K, _T]:
        return KeyedStream(self.source, self._and("filter", predicate))

    def flat_map(self, function: Callable[[_T], Iterable[_U]]) -> KeyedStream[_K, _U]:
        return KeyedStream(self.source, self._and("flat_map", function))

    def window(self, windows: Windows) -> WindowedStream[_K, _T]:
        """Group each key's values by event time."""
        if not isinstance(windows, Windows):
            raise TypeError("window takes tumbling(...), sliding(...) or session(...)")
        if self.source.time is None:
            raise TypeError(f'windows need event times: read_{self.source.format}(time="FIELD")')
        return WindowedStream(self, windows)

    def process(
        self,
        function: Callable[[_T, State[_K, _S]], Iterable[_U] | None],
        initial: _S | None = None,
    ) -> KeyedStream[_K, _U]:
        """Like ``flat_map``, but the function also gets the key's state, which starts as a copy of ``initial``."""
        return KeyedStream(self.source, self._and("process", function, initial=initial))

    def reduce(self, function: Callable[[_T, _T], _T]) -> KeyedStream[_K, _T]:
        """Combine each value with the key's previous result, and emit every new result."""
        _require_function("reduce", function)

        def combine(value: _T, state: State[_K, Any]) -> Iterator[_T]:
            result = function(state.value[0], value) if state.value else value
            state.value = (result,)
            yield copy.deepcopy(result)  # a later step may modify it

        return self.process(combine, ())


@dataclass(frozen=True)
class WindowedStream(Generic[_K, _T]):
    """Windows, each of which gives one result when it is complete. Their values are in the order of event time."""

    stream: KeyedStream[_K, _T]
    windows: Windows

    def apply(self, function: Callable[[list[_T]], _U]) -> KeyedStream[_K, WindowResult[_K, _U]]:
        """Compute each window's result from the list of its values."""
        _require_function("apply", function)
        return self._result(function, None)

    def count(self) -> KeyedStream[_K, WindowResult[_K, int]]:
        return self._result(len, lambda value: None)

    def sum(
        self, number: Callable[[_T], Any] = lambda value: value
    ) -> KeyedStream[_K, WindowResult[_K, Any]]:
        """Add up the window's values, or the number that a function takes from each."""
        _require_function("sum", number)
        return self._result(sum, number)

    def reduce(self, function: Callable[[_T, _T], _T]) -> KeyedStream[_K, WindowResult[_K, _T]]:
        """Combine the window's values, two at a time."""
        _require_function("reduce", function)
        return self.apply(functools.partial(functools.reduce, function))

    def _result(
        self, function: Callable[[Any], Any], select: Callable[[_T], Any] | None
    ) -> KeyedStream[_K, Any]:
        steps = self.stream._and("window", function, windows=self.windows, select=select)
        return KeyedStream(self.stream.source, steps)


def _require_function(step: str, function: object) -> None:
    if not callable(function) or inspect.iscoroutinefunction(function):
        raise TypeError(f'{step} takes a plain function, such as lambda record: record["user"]')


# -- windows ------------------------------------------------------------------------------------------------------


def tumbling(size: Duration, offset: Duration = 0) -> Windows:
    """Windows that follow each other. They start at ``offset`` plus multiples of ``size`` after 1970-01-01 UTC."""
    length = _positive("size", size)
    return Windows("tumbling", length, length, _microseconds("offset", offset) % length)


def sliding(size: Duration, slide: Duration, offset: Duration = 0) -> Windows:
    """Overlapping windows, one of which starts after each ``slide``."""
    length = _positive("size", size)
    step = _positive("slide", slide)
    if not step <= length <= step * MAX_WINDOWS_PER_RECORD:
        raise ValueError(f"the size must be 1 to {MAX_WINDOWS_PER_RECORD:,} times the slide")
    return Windows("sliding", length, step, _microseconds("offset", offset) % step)


def session(gap: Duration) -> Windows:
    """Windows that end when their key has had no value for ``gap``."""
    length = _positive("gap", gap)
    return Windows("session", length, length)


def _positive(name: str, duration: Duration) -> int:
    microseconds = _microseconds(name, duration)
    if microseconds <= 0:
        raise ValueError(f"{name} must be positive")
    return microseconds


def _microseconds(name: str, duration: Duration) -> int:
    if isinstance(duration, int | float) and abs(duration) <= _MAX_DURATION.total_seconds():
        duration = timedelta(seconds=duration)
    if not isinstance(duration, timedelta) or abs(duration) > _MAX_DURATION:
        raise ValueError(f"{name} must be a number of seconds or a timedelta, of at most 100 years")
    return duration // timedelta(microseconds=1)


# -- sources ------------------------------------------------------------------------------------------------------


class ReadOptions(TypedDict, total=False):
    time: str | Callable[[Any], datetime | str | float]
    """The field with the event time, or a function that returns it."""
    unit: Literal["s", "ms", "us", "ns"]
    """The unit of numeric times. Without it, they must be Unix times from 1980 on, whose size shows the unit."""
    timezone: str
    """The zone of times that name none, such as "Europe/Paris". The default is UTC."""
    max_delay: Duration
    """How much older than an earlier record a record may be, and still never be late."""
    types: Mapping[str, Callable[[str], Any]]
    """For some fields, a function that converts their text, such as ``{"amount": float}``."""
    encoding: str
    """The encoding of files without a byte order mark. The default is UTF-8."""
    skip_bad_lines: bool
    """Whether to save unreadable lines and continue."""


def read_jsonl(*path: NoReturn, **options: Unpack[ReadOptions]) -> Stream[dict[str, Any]]:
    """Read the input as JSON Lines: one object on each line."""
    return Stream(_source("jsonl", path, None, options))


def read_csv(
    *path: NoReturn,
    separator: str | None = None,
    **options: Unpack[ReadOptions],
) -> Stream[dict[str, Any]]:
    """Read the input as CSV with a header. Cells are text, unless ``types`` has a function for their column."""
    if separator is not None and (len(separator) != 1 or separator in '"\r\n'):
        raise ValueError('the separator must be one character, such as ";"')
    return Stream(_source("csv", path, separator, options))


def _source(
    form: Literal["jsonl", "csv"],
    path: tuple[object, ...],
    separator: str | None,
    options: ReadOptions,
) -> Source:
    if path:
        raise TypeError(f"read_{form} takes only named options; the command names the input")
    known = ReadOptions.__annotations__
    if unknown := options.keys() - known:
        raise TypeError(f"there is no option {min(unknown)}; there are {', '.join(known)}")
    if options.get("unit", "s") not in UNITS:
        raise ValueError(f"the unit must be one of {', '.join(UNITS)}")
    if not isinstance(options.get("time"), str | None):
        _require_function("time", options["time"])
    types = options.get("types", {})
    if not isinstance(types, Mapping) or not all(map(callable, types.values())):
        raise TypeError('types maps fields to functions, as in {"amount": float}')
    max_delay = _microseconds("max_delay", options.get("max_delay", 0))
    if max_delay < 0:
        raise ValueError("max_delay must not be negative")
    return Source(
        format=form,
        time=options.get("time"),
        unit=options.get("unit"),
        zone=ZoneInfo(options["timezone"]) if "timezone" in options else UTC,
        max_delay=max_delay,
        encoding=codecs.lookup(options.get("encoding", "utf-8")).name,
        skip_bad_lines=options.get("skip_bad_lines", False),
        types=types,
        separator=separator,
    )
