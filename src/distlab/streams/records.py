"""Parses lines as JSON Lines or CSV. Anything ambiguous is a bad line, and never a guess."""

from __future__ import annotations

import csv
import json
from collections import Counter
from collections.abc import Generator, Iterator
from dataclasses import dataclass
from typing import Any

import msgspec

from distlab.jobs import UnusableJob, shown
from distlab.streams.lines import MAX_LINE, Lines, Position
from distlab.streams.plan import Source

MAX_LINES_PER_ROW = 1000
_MAX_TITLE_LINES = 20
_SEPARATORS = ",;\t|"
_INVISIBLE = " \t\ufeff\x1a\xa0\u200b"
"""Byte order marks also occur inside files that were joined, and Ctrl-Z ends some files from Windows."""
_TRUTH = {"true": True, "yes": True, "1": True, "false": False, "no": False, "0": False}
_NOT_UTF8 = 'it is not UTF-8, or not in the named encoding: give the source the right one, such as encoding="cp1252"'


@dataclass
class BadLine:
    file: str
    line: int
    reason: str
    text: str


Parsed = dict[str, Any] | BadLine | None
"""None means that a followed file has no complete record yet."""


def records_in(lines: Lines, source: Source, after: Position) -> Iterator[Parsed]:
    if source.format == "csv":
        return _CsvFile(lines, source).records(after)
    return _json_records(lines, after)


def convert_fields(record: dict[str, Any], source: Source, line: bytes) -> None:
    """Apply the source's ``types``. Raises ``ValueError``."""
    for field, convert in source.types.items():
        text = record.get(field)
        if text is None or type(text) is convert:
            continue
        if type(text) is float:  # its digits, which Decimal would otherwise get rounded
            text = json.loads(line.decode().strip(_INVISIBLE), parse_float=str)[field]
        if type(text) in (int, float):
            text = str(text)
        try:
            record[field] = _TRUTH[text.lower()] if convert is bool else convert(text)
        except Exception as error:
            name = getattr(convert, "__name__", "its type")
            raise ValueError(
                f"{name} rejects {shown(text)} in {field!r} ({type(error).__name__}); "
                "types= may name your own function"
            ) from None


def _json_records(lines: Lines, after: Position) -> Iterator[Parsed]:
    lines.skip_to(after)
    decode = msgspec.json.Decoder(dict).decode
    for line in lines:
        try:
            yield None if line is None else decode(line)
        except (ValueError, RecursionError):
            if line and line.decode(errors="replace").strip(_INVISIBLE):
                yield _unusual_json(lines, line)


def _unusual_json(lines: Lines, line: bytes) -> Parsed:
    """Try the slower parser, which also accepts the NaN that Python and pandas write."""
    try:
        record = json.loads(line.decode().strip(_INVISIBLE))
        json.dumps(record, ensure_ascii=False).encode()
        if isinstance(record, dict):
            return record
        reason = "each line must be one JSON object, and this is another value"
    except UnicodeEncodeError:
        reason = "it has half of a surrogate pair, which is not a character"
    except UnicodeError:
        reason = _NOT_UTF8
    except RecursionError:
        reason = "it is nested too deeply"
    except ValueError as error:
        reason = f"it is not valid JSON ({getattr(error, 'msg', error)}); each line must hold one whole object"
        if line.lstrip().startswith(b"["):
            reason = "it starts a JSON array, which jq -c '.[]' converts to JSON Lines"
        elif b"{" not in line:
            reason += ", or use read_csv"
    return BadLine(lines.name, lines.number, reason, line.decode(errors="backslashreplace"))


class _CsvFile:
    def __init__(self, lines: Lines, source: Source) -> None:
        csv.field_size_limit(2 * MAX_LINE)
        self._lines = lines
        self._source = source
        self._separator = source.separator or ""
        self._text = ""
        """The text of the current row, which may have several lines."""
        self._first_line = 0
        self._is_utf8 = True

    def records(self, after: Position) -> Iterator[Parsed]:
        header = yield from self._header()
        self._lines.skip_to(after)
        for line in self._lines:
            if line is None:
                yield None
                continue
            try:
                cells = yield from self._row(line, self._separator)
                # Files that were joined repeat their header. In a single column, that may be a value.
                if any(cells) and (cells != header or len(header) == 1):
                    yield self._record(header, cells)
            except ValueError as error:
                if (
                    self._lines.number > self._first_line
                ):  # a stray quote may have swallowed good rows
                    reason = f"a quote continues this row to line {self._lines.number}, and {error}"
                    raise self._unusable(self._first_line, reason) from None
                yield BadLine(self._lines.name, self._first_line, str(error), self._text)

    def _record(self, header: list[str], cells: list[str]) -> dict[str, Any]:
        if len(cells) != len(header) and (any(cells[len(header) :]) or any(header[len(cells) :])):
            reason = f"the header has {len(header)} columns, but this row has {len(cells)}"
            if len(header) == 1:
                reason += f"; if {shown(header[0])} is a title, name any column in types="
            raise ValueError(reason)
        record: dict[str, Any] = dict(zip(header, cells, strict=False))
        if record.pop("", None) is not None:
            for number, (name, cell) in enumerate(zip(header, cells, strict=False), start=1):
                if cell and not name:
                    record[f"(column {number})"] = cell
        return record

    def _row(self, line: bytes, separator: str) -> Generator[None, None, list[str]]:
        """Return the cells of the row that starts with this line. Raises ``ValueError``."""
        self._first_line = self._lines.number
        self._text = ""
        self._is_utf8 = True
        self._append(line)
        if '"' in self._text:
            while (cells := _split(self._text, separator)) is None:
                yield from self._read_to_next_quote()
                self._lines.text = self._text.encode()
        else:
            cells = [cell.strip(_INVISIBLE) for cell in self._text.split(separator)]
        if not self._is_utf8:  # only now, so that the rest of a quoted cell is not taken for a row
            raise ValueError(_NOT_UTF8)
        return cells

    def _read_to_next_quote(self) -> Generator[None, None, None]:
        for line in self._lines:
            if line is None:
                yield None
                continue
            if (
                self._lines.number - self._first_line >= MAX_LINES_PER_ROW
                or len(self._text) > MAX_LINE
            ):
                break
            self._append(b"\n" + line)
            if b'"' in line:
                return
        # This is not skipped as a bad line, because that would take the following rows with it.
        raise self._unusable(
            self._first_line,
            f"a quote is not closed within {MAX_LINES_PER_ROW:,} lines or {MAX_LINE >> 20} MiB",
        )

    def _append(self, line: bytes) -> None:
        try:
            self._text += line.decode().removeprefix("\ufeff")
        except UnicodeError:
            self._text += line.decode(errors="backslashreplace")
            self._is_utf8 = False

    def _header(self) -> Generator[None, None, list[str]]:
        """Return the first row that has the columns which the source names. The rows above it are titles."""
        wanted = list(self._source.types)
        if isinstance(self._source.time, str):
            wanted.append(self._source.time)
        titles: list[tuple[int, list[str]]] = []
        for line in self._lines:
            if line is None:
                yield None
                continue
            text = line.decode(errors="replace").strip("\ufeff")
            if text.lower().startswith("sep=") and len(text) == 5:  # Excel's hint
                self._separator = self._separator or text[-1]
                continue
            separator = self._separator or _likeliest_separator(text, wanted)
            try:
                names = yield from self._row(line, separator)
            except ValueError as error:
                advice = "; for JSON, use read_jsonl" * text.startswith("{")
                raise self._unusable(self._first_line, f"{error}{advice}") from None
            if any(names) and {*wanted} <= {*names}:
                self._separator = separator
                return self._distinct(names)
            if any(names):
                titles.append((self._first_line, names))
            if len(titles) > _MAX_TITLE_LINES:
                break
        if not titles:
            return []
        number, names = max(titles, key=lambda title: sum(map(bool, title[1])))
        missing = next(name for name in wanted if name not in names)
        raise self._unusable(
            number,
            f"the header has no column {missing!r}, only {shown(', '.join(names))}; case matters",
        )

    def _distinct(self, names: list[str]) -> list[str]:
        for name, count in Counter(names).items():
            if name and count > 1:
                raise self._unusable(
                    self._first_line, f"two columns are called {shown(name)}: rename one"
                )
        return names

    def _unusable(self, line: int, reason: str) -> UnusableJob:
        return UnusableJob(f"{self._lines.name}, line {line}: {reason}")


def _split(text: str, separator: str) -> list[str] | None:
    """Return the cells of a row with quotes, or None if it ends inside a quoted cell."""
    rows = csv.reader([text.rstrip(" ")], delimiter=separator, skipinitialspace=True, strict=True)
    try:
        cells = next(rows)
    except csv.Error as error:
        if "end of data" in str(error):
            return None
        raise ValueError(
            f'its quotes are wrong ({error}); write a quote inside a cell as ""'
        ) from None
    for index, cell in enumerate(cells):
        bare = cell.strip(_INVISIBLE)
        if bare != cell and '"{}"'.format(cell.replace('"', '""')) not in text:
            cells[index] = bare
    return cells


def _likeliest_separator(header: str, wanted: list[str]) -> str:
    outside_quotes = "".join(header.split('"')[::2])

    def evidence(separator: str) -> tuple[int, int]:
        names = {name.strip(_INVISIBLE + '"') for name in header.split(separator)}
        return len(names.intersection(wanted)), outside_quotes.count(separator)

    return max(_SEPARATORS, key=evidence)
