"""Looks at the start of a file, for the mistakes that no single record shows."""

from __future__ import annotations

import re
from contextlib import closing, suppress
from datetime import datetime
from itertools import islice
from typing import Any

from distlab.jobs import UnusableJob, shown
from distlab.jobs.text import Blocks
from distlab.streams.lines import START, Lines
from distlab.streams.plan import Source
from distlab.streams.records import records_in
from distlab.streams.tables import Table

_RECORDS = 100
_HOUR = re.compile("(19[7-9]|20[0-9])[0-9]{7}")


def header_of(source: Source, name: str, file: Blocks) -> tuple[int, list[str]]:
    """Return the line that a table's header is on, and its names. The line is 0 if there is none."""
    table = Table(Lines(name, file, source.encoding, follow=False), source)
    # The job reports a missing header when it reads the file, which may still be growing.
    with closing(file), suppress(UnusableJob):
        if source.format == "csv":
            list(table.find_header())
    return table.header_line, table.header


def refuse_hours(source: Source, name: str, file: Blocks) -> None:
    """Raise ``UnusableJob`` if times such as 2020010112 would be read as Unix times.

    One in a hundred Unix times of the 2030s has this form too, so all of the first records must have it.
    """
    times: list[Any] = []
    # A line that cannot be read is reported when the job reaches it.
    with closing(file), suppress(UnusableJob):
        if isinstance(source.time, str) and source.unit is None:
            lines = Lines(name, file, source.encoding, follow=False)
            records = islice(records_in(lines, source, START), _RECORDS)
            times.extend(each.get(source.time) for each in records if isinstance(each, dict))
    times = [time for time in times if time not in (None, "")]
    if times and all(map(_is_hour, times)):
        raise UnusableJob(
            f'{name}: the time {shown(times[0])} may be a date with an hour. For Unix times, add unit="s". '
            'Otherwise, let time= be a function that calls datetime.strptime(text, "%Y%m%d%H")'
        )


def _is_hour(time: object) -> bool:
    text = str(time)
    if not _HOUR.fullmatch(text):
        return False
    try:
        datetime(int(text[:4]), int(text[4:6]), int(text[6:8]))
    except ValueError:
        return False
    return int(text[8:]) <= 24
