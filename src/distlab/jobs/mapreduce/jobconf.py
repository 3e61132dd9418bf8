"""The settings of a Hadoop Streaming job that decide its mappers' input, its keys, their order and their reducers.

A setting that would change the result is either supported or refused. Others only reach the tasks' environment.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NamedTuple

from distlab.jobs import UnusableJob, shown
from distlab.jobs.mapreduce import key_fields
from distlab.jobs.mapreduce.key_fields import KeySpec

PARTITIONER = "mapred.partitioner.class"
REDUCES = "mapreduce.job.reduces"
_MAPS = "mapreduce.job.maps"
_SMALLEST_PIECE = "mapreduce.input.fileinputformat.split.minsize"
_COMPARATOR = "mapreduce.job.output.key.comparator.class"
_SORT_OPTIONS = "mapreduce.partition.keycomparator.options"
_PARTITION_OPTIONS = "mapreduce.partition.keypartitioner.options"
_PARTITION_FIELDS = "num.key.fields.for.partition"
_FIELD_SEPARATOR = "mapreduce.map.output.key.field.separator"
_MAP_FIELDS = "stream.num.map.output.key.fields"
_MAP_SEPARATOR = "stream.map.output.field.separator"
_INPUT_SEPARATOR = "stream.reduce.input.field.separator"
_REDUCE_FIELDS = "stream.num.reduce.output.key.fields"
_REDUCE_SEPARATOR = "stream.reduce.output.field.separator"
_OUTPUT_SEPARATOR = "mapreduce.output.textoutputformat.separator"

_OLD_NAMES = {
    "mapred.reduce.tasks": REDUCES,
    "mapred.map.tasks": _MAPS,
    "mapred.min.split.size": _SMALLEST_PIECE,
    "mapred.output.key.comparator.class": _COMPARATOR,
    "mapred.text.key.comparator.options": _SORT_OPTIONS,
    "mapred.text.key.partitioner.options": _PARTITION_OPTIONS,
    "map.output.key.field.separator": _FIELD_SEPARATOR,
    "mapred.textoutputformat.separator": _OUTPUT_SEPARATOR,
}
_KEY_SETTINGS = {PARTITIONER, _COMPARATOR, _MAP_FIELDS, _MAP_SEPARATOR, _INPUT_SEPARATOR}
_OUTPUT_SETTINGS = {_REDUCE_SEPARATOR, _OUTPUT_SEPARATOR}
_KNOWN = {
    *_KEY_SETTINGS,
    *_OUTPUT_SETTINGS,
    *_OLD_NAMES.values(),
    _PARTITION_FIELDS,
    _REDUCE_FIELDS,
}
_UNSUPPORTED = re.compile(
    r"stream\.((map|reduce)\.(input|output)(\.(reader|writer)\.class|\.ignoreKey)?|\w+\.streamprocessor"
    r"|io\.identifier.*|recordreader.*|non\.zero\.exit\.is\.failure|addenvironment)"
    r"|textinputformat\..*|mapred\.(input|output)\.format\.class"
    r"|mapred\.output\.value\.groupfn\.class|mapreduce\.job\.output\.group\.comparator\.class"
)
_SOUNDS_RELEVANT = re.compile(
    r"stream\.|map(red|reduce)?\..*(partition|comparator|separator|delimiter|split|linespermap)"
    r"|dfs\.block\.?size"
)
_CLASS = r"org\.apache\.hadoop\.(mapred\.lib|mapreduce\.lib\.partition)\."


def unsupported(what: str) -> UnusableJob:
    return UnusableJob(
        f"{what} is not supported, and the result depends on it: this job needs Hadoop"
    )


class Format(NamedTuple):
    """How a line of a command's output becomes a record, and how that record is written."""

    separator: bytes
    key_fields: int
    joiner: bytes

    def split(self, line: bytes) -> tuple[bytes, bytes]:
        """Return the key and the new line. A line with too few separators is all key."""
        fields = line[:-1].split(self.separator, self.key_fields)
        value = fields.pop() if len(fields) > self.key_fields else b""
        key = self.separator.join(fields)
        return key, b"%b%b%b\n" % (key, self.joiner, value)


class JobConf:
    def __init__(self, settings: Mapping[str, object]) -> None:
        """Later settings override earlier ones, also under another name. Raises ``UnusableJob``."""
        texts = {name: _text(value) for name, value in settings.items() if value is not None}
        self._values = {_OLD_NAMES.get(name, name): text for name, text in texts.items()}
        self.environment: dict[str, str] = {}
        for name, text in (self._values | texts).items():
            if name not in (REDUCES, _MAPS):  # each task learns the actual numbers
                # Hadoop replaces all punctuation, but mrjob's own runners only the dots.
                self.environment |= {re.sub(r"\W", "_", name): text, name.replace(".", "_"): text}
        self.notes: list[str] = []
        """What the user should know about settings that have no effect."""
        self._check_names()
        self.reduces = self._number(REDUCES)
        self.maps = self._number(_MAPS)
        self.smallest_piece = self._number(_SMALLEST_PIECE, digits=19)
        self.sets_keys = not _KEY_SETTINGS.isdisjoint(self._values)
        self.sets_output = not _OUTPUT_SETTINGS.isdisjoint(self._values)
        self._separator = self._bytes(_FIELD_SEPARATOR)
        to_reducer = self._bytes(_INPUT_SEPARATOR, may_be_empty=True)
        to_file = self._bytes(_OUTPUT_SEPARATOR, may_be_empty=True)
        self.mapped = Format(
            self._bytes(_MAP_SEPARATOR), self._number(_MAP_FIELDS) or 1, to_reducer
        )
        self.reduced = Format(
            self._bytes(_REDUCE_SEPARATOR), self._number(_REDUCE_FIELDS) or 1, to_file
        )
        self._sort = self._specs(_COMPARATOR, "KeyFieldBasedComparator", _SORT_OPTIONS)
        self._partition = self._specs(PARTITIONER, "KeyFieldBasedPartitioner", _PARTITION_OPTIONS)
        if self._partition is not None and _PARTITION_FIELDS in self._values:
            count = self._number(_PARTITION_FIELDS)
            self._partition = [KeySpec(end_field=count)] if count else []

    @property
    def has_partitioner(self) -> bool:
        return self._partition is not None

    def order_of(self, key: bytes) -> bytes:
        return key_fields.order_of(key, self._sort, self._separator) if self._sort else key

    def partition_of(self, key: bytes, count: int) -> int:
        return key_fields.partition_of(key, self._partition or (), self._separator, count)

    def _check_names(self) -> None:
        for name, text in self._values.items():
            if "\0" in name + text or not name or "=" in name:
                raise UnusableJob(
                    f"the setting {shown(name)} needs a name and a value without null characters"
                )
            if _UNSUPPORTED.fullmatch(name):
                raise unsupported(f"the setting {name}")
            if name not in _KNOWN and _SOUNDS_RELEVANT.match(name):
                self.notes.append(f"{name} has no effect on this job, here or in Hadoop Streaming")

    def _specs(self, class_setting: str, kind: str, options: str) -> list[KeySpec] | None:
        name = self._values.get(class_setting, "").strip()
        if not name or name == "org.apache.hadoop.mapred.lib.HashPartitioner":
            if options in self._values:
                self.notes.append(
                    f"as in Hadoop, {options} has no effect unless {class_setting} is "
                    f"org.apache.hadoop.mapred.lib.{kind}"
                )
            return None
        if not re.fullmatch(_CLASS + kind, name):
            raise unsupported(f"the Java class {name}")
        try:
            specs, ignored = key_fields.parse_options(self._values.get(options, ""))
        except ValueError as error:
            raise UnusableJob(f"in {options}, {error}") from None
        if ignored:
            self.notes.append(
                f"as in Hadoop, {shown(' '.join(ignored))} in {options} has no effect"
            )
        return specs

    def _number(self, name: str, digits: int = 9) -> int | None:
        text = self._values.get(name)
        if text is None:
            return None
        if not re.fullmatch(f"[0-9]{{1,{digits}}}", text.strip()):
            raise UnusableJob(f"{name} must be a whole number, not {shown(text)}")
        return int(text)

    def _bytes(self, name: str, may_be_empty: bool = False) -> bytes:
        text = self._values.get(name, "\t")
        if "\n" in text or "\r" in text or not (text or may_be_empty):
            raise UnusableJob(f'{name} must be a separator, such as ","')
        if text == "\\t":
            self.notes.append(f"as in Hadoop, {name} is a backslash and a t here, and not a tab")
        return text.encode(errors="surrogateescape")


def _text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


SORT_VALUES = {
    _MAP_FIELDS: 2,
    PARTITIONER: "org.apache.hadoop.mapred.lib.KeyFieldBasedPartitioner",
    _PARTITION_OPTIONS: "-k1,1",
}
"""The settings that mrjob's ``SORT_VALUES`` stands for."""
