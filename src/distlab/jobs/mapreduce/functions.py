"""Programs that map a line to Python values, such as plain functions."""

from __future__ import annotations

import functools
import inspect
import pickle
from abc import abstractmethod
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import groupby
from operator import itemgetter
from types import ModuleType
from typing import Any, BinaryIO

from distlab.class_annotations import signature_of
from distlab.jobs import JobFailed, UnusableJob, failure_in_job, shown
from distlab.jobs.mapreduce.program import Program, Settings, refuse_names
from distlab.jobs.mapreduce.rows import line_of, sort_key
from distlab.jobs.mapreduce.splits import Segment
from distlab.jobs.mapreduce.variables import has_variables

_NOT_PAIRS = frozenset((type(None), str, bytes, tuple, dict))
_LENGTH_BYTES = 8


class FunctionProgram(Program):
    """Calls the user's functions, and pickles each key with its values."""

    @abstractmethod
    def pairs(self, file: str, line: bytes) -> list[Any]: ...

    @abstractmethod
    def sort_key(self, key: Any) -> bytes: ...

    @abstractmethod
    def combined(self, key: Any, values: list[Any]) -> list[Any]: ...

    @abstractmethod
    def rows(self, key: Any, values: list[Any]) -> Iterable[bytes]: ...

    def _mapped(self, segments: Iterable[Segment]) -> Iterator[tuple[str, int, list[Any]]]:
        pairs = self.pairs
        for file, first, lines in segments:
            for number, line in enumerate(lines, first):
                try:
                    # A complete list, so that a skipped record contributes nothing.
                    yield file, number, pairs(file, line)
                except (Exception, SystemExit) as error:
                    self.reject(failure_in_job(error, None, []), file, number, line)

    def map_only(self, task: int, segments: Iterable[Segment], out: BinaryIO) -> None:
        for file, number, rows in self._mapped(segments):
            try:
                out.writelines(map(line_of, rows))
            except (TypeError, ValueError) as error:
                raise failure_in_job(error, None, [f"input: {file}, line {number}"]) from None

    def map(self, task: int, segments: Iterable[Segment]) -> dict[bytes, bytes]:
        groups: dict[Any, list[Any]] = defaultdict(list)
        for file, number, pairs in self._mapped(segments):
            try:
                for pair in pairs:
                    if type(pair) is str:  # a word of two letters would unpack too
                        raise TypeError
                    key, value = pair
                    groups[key].append(value)
            except TypeError, ValueError:
                raise JobFailed(
                    f"map must yield pairs of a hashable key and a value, not {shown(pair)}\n"
                    f"  input: {file}, line {number}"
                ) from None
        encoded: dict[bytes, bytes] = defaultdict(bytes)
        for key, values in groups.items():
            try:
                encoded[self.sort_key(key)] += _pickled((key, self.combined(key, values)))
            except (Exception, SystemExit) as error:
                raise _failure(error, key, values) from None
        return encoded

    def reduce(self, task: int, values: BinaryIO, out: BinaryIO) -> None:
        for key, groups in groupby(_unpickled(values), itemgetter(0)):
            joined: list[Any] = []
            for _, some in groups:
                joined += some
            try:
                out.writelines(self.rows(key, joined))
            except (Exception, SystemExit) as error:
                raise _failure(error, key, joined) from None


def _failure(error: BaseException, key: Any, values: list[Any]) -> JobFailed:
    return failure_in_job(error, None, [f"key: {shown(key)}", f"values: {shown(values)}"])


def _pickled(value: Any) -> bytes:
    """Put the length first, because ``pickle.load`` on a file takes several times as long as ``pickle.loads``."""
    data = pickle.dumps(value, 5)
    return len(data).to_bytes(_LENGTH_BYTES) + data


def _unpickled(file: BinaryIO) -> Iterator[Any]:
    while length := file.read(_LENGTH_BYTES):
        yield pickle.loads(file.read(int.from_bytes(length)))


class PlainProgram(FunctionProgram):
    kind = "plain functions"

    def __init__(self, settings: Settings, module: ModuleType) -> None:
        super().__init__(settings)
        refuse_names(module, {"reducer": "reduce", "Reduce": "reduce", "combiner": "combine"})
        self._map = module.map
        self._reduce: Any = getattr(module, "reduce", None)
        self._combine = getattr(module, "combine", None)
        self.encoding = getattr(module, "encoding", "utf-8")
        try:
            "a".encode(self.encoding)
        except LookupError, TypeError:
            raise UnusableJob(
                f'there is no encoding {shown(self.encoding)}: name one such as "cp1252"'
            ) from None
        self.has_reducer = self._reduce not in (None, functools.reduce)
        if self._combine and not self.has_reducer:
            raise UnusableJob("the file has combine, but no function called reduce: add it")
        parameters = signature_of(self._map).parameters.values()
        names = [each.name for each in parameters if each.default is each.empty]
        self._takes_file = len(names) == 2
        if len(names) not in (1, 2) or (self._takes_file and names[0] == "line"):
            raise UnusableJob("define map as map(line) or map(file, line)")
        self.notices_pieces = has_variables(module)
        self.divisible = "not" if self.notices_pieces else "by line"
        if isinstance(getattr(module, "counters", None), dict):
            self.counters = module.counters
            for name in self.counters:  # every task imports the file
                self.counters[name] = 0

    def pairs(self, file: str, line: bytes) -> list[Any]:
        try:
            text = line.decode()
        except UnicodeError:
            raise UnicodeError(
                f'the line is not {self.encoding}; name its encoding in the job, as in encoding = "cp1252"'
            ) from None
        pairs = self._map(file, text) if self._takes_file else self._map(text)
        if type(pairs) in _NOT_PAIRS:
            raise TypeError(f"map must yield its results or return a list, not {shown(pairs)}")
        return list(pairs)

    def sort_key(self, key: Any) -> bytes:
        return sort_key(key)

    def combined(self, key: Any, values: list[Any]) -> list[Any]:
        if self._combine is None:
            return values
        rows = list(_rows("combine", key, self._combine(key, values)))
        for row in rows:
            if not (isinstance(row, tuple) and len(row) == 2 and row[0] == key):
                raise TypeError(f"combine must yield its own key with a value, not {shown(row)}")
        return [value for _, value in rows]

    def rows(self, key: Any, values: list[Any]) -> Iterable[bytes]:
        return map(line_of, _rows("reduce", key, self._reduce(key, values))) if values else ()


def _rows(name: str, key: Any, result: Any) -> Iterable[Any]:
    if result is None:
        raise TypeError(f"{name} returned nothing: return a value, or yield pairs")
    if isinstance(key, str) and isinstance(result, tuple) and result[1:] and result[0] is key:
        raise TypeError(f"{name} returned its key, which would appear twice: use yield instead")
    return result if inspect.isgenerator(result) else [(key, result)]
