"""Gives a parsed record its types and its event time."""

from __future__ import annotations

from typing import Any

from distlab.jobs import UnusableJob, failure_in_job, shown
from distlab.streams.lines import Lines
from distlab.streams.plan import Source
from distlab.streams.records import BadLine, convert_fields
from distlab.streams.times import parse_time

FIRST = -(2**63)
"""The time of a bad line, which is before that of every record."""


def event_of(
    record: dict[str, Any] | BadLine, lines: Lines, source: Source
) -> tuple[int, dict[str, Any] | BadLine]:
    """Return the time and the record that ``lines`` has just read. Raises ``UnusableJob`` for a bad line."""
    if isinstance(record, dict):
        try:
            if source.types:
                convert_fields(record, source, lines.text)
            return _time_of(record, lines, source), record
        except ValueError as error:
            record = BadLine(lines.name, lines.number, str(error), lines.text.decode())
    if not source.skip_bad_lines:
        raise UnusableJob(
            f"{record.file}, line {record.line}: {record.reason}\n  {shown(record.text)}\n"
            "Correct the line and repeat the command, or start again with skip_bad_lines=True in the source"
        )
    return FIRST, record


def _time_of(record: dict[str, Any], lines: Lines, source: Source) -> int:
    field = source.time
    if field is None:
        return 0
    if isinstance(field, str):
        if field not in record:
            raise ValueError(f"it has no field {field!r} with its time")
        return parse_time(record[field], source)
    try:
        value = field(record)
    except Exception as error:
        if source.skip_bad_lines and isinstance(error, ValueError | LookupError):
            raise ValueError(f"the function for its time raised {error!r}") from None
        facts = [f"record: {shown(record)}", f"from: {lines.name}, line {lines.number}"]
        raise failure_in_job(error, None, facts) from None
    return parse_time(value, source)
