"""A source distinguishes records, bad lines and bugs in the job. See also tests/labs/test_lab5_reading.py."""

import csv

import pytest

from distlab.jobs import JobFailed, UnusableJob
from distlab.streams import read_csv, read_jsonl
from tests.jobs.job_files import raises, reference_fixture
from tests.jobs.job_files import records_in as read

reference = reference_fixture("5")


@pytest.fixture(autouse=True)
def field_size_limit():
    """Restore the global limit, which the reader raises."""
    limit = csv.field_size_limit()
    yield
    csv.field_size_limit(limit)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"a,b\n1", "the header has 2 columns, but this row has 1"),
        (b"a,b\n1,2,3", "the header has 2 columns, but this row has 3"),
        (b'a,b\n"1"2,3', "its quotes are wrong"),
        (b'a\n"' + b"1\n" * 1000 + b'"', "a quote is not closed within 1,000 lines"),
        (b'a\n"' + b"1" * (4 << 20) + b'\n"', "a quote is not closed within 1,000 lines or 4 MiB"),
        ("a\n1".encode("utf-16")[:-1], "it is not in the encoding utf-16"),
    ],
    ids=["short row", "long row", "stray quote", "many lines", "large cell", "truncated"],
)
def test_a_malformed_row_is_refused(content, message):
    with raises(UnusableJob, f"input, line 2: {message}"):
        read(read_csv(), content)


@pytest.mark.parametrize("content", [b"a,b\n1,2,", b"a,b,,\n1,2"])
def test_trailing_separators_are_not_columns(content):
    assert read(read_csv(), content) == [{"a": "1", "b": "2"}]


def test_a_row_may_have_1000_lines():
    assert read(read_csv(), b'a\n"' + b"1\n" * 999 + b'"') == [{"a": "1\n" * 999}]


@pytest.mark.parametrize(("limit", "inward"), [(-30 * 10**15, 1), (220 * 10**15, -1)])
def test_a_time_must_leave_room_for_the_bounds_of_its_windows(limit, inward):
    stream = read_jsonl(time="at", unit="us")
    assert read(stream, b'{"at": %d}' % (limit + inward)) == [{"at": limit + inward}]
    with raises(UnusableJob, f"the time {limit} is over a thousand years away"):
        read(stream, b'{"at": %d}' % limit)


def time_of(record):
    return int(record["at"])


@pytest.mark.parametrize(("line", "error"), [(b"{}", "KeyError"), (b'{"at": "a"}', "ValueError")])
def test_a_line_that_the_time_function_rejects_can_be_skipped(line, error):
    (bad,) = read(read_jsonl(time=time_of, skip_bad_lines=True), line)
    assert bad.reason.startswith(f"the function for its time raised {error}")


@pytest.mark.parametrize(
    ("line", "skips", "error"), [(b"{}", False, "KeyError"), (b'{"at": []}', True, "TypeError")]
)
def test_any_other_exception_in_the_time_function_fails_the_job(line, skips, error):
    with pytest.raises(JobFailed, match=f"(?s)^{error}.*from: input, line 1"):
        read(read_jsonl(time=time_of, skip_bad_lines=skips), line)
