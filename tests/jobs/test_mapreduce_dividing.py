"""A small input reaches all workers, and finding bad lines does not repeat the whole split for each."""

from types import ModuleType

import pytest
from hypothesis import given
from hypothesis import strategies as st

from distlab.jobs import JobFailed
from distlab.jobs.mapreduce.bad_lines import find_bad_lines
from distlab.jobs.mapreduce.splits import joined, segments_in, splits_of, spread
from distlab.jobs.mapreduce.variables import has_variables


@given(st.lists(st.integers(0, 9), min_size=1), st.integers(1, 8), st.booleans())
def test_spreading_keeps_every_line_with_its_number(sizes, count, divides_files):
    files = [
        (str(name), [b"%d\n" % n for n in range(1, size + 1)]) for name, size in enumerate(sizes)
    ]
    splits = list(splits_of(files, 0))
    tasks = list(map(segments_in, spread(splits, count, divides_files=divides_files)))
    assert joined(tasks) == joined(map(segments_in, splits))
    assert all(int(each.lines[0]) == each.first for task in tasks for each in task if each.lines)
    assert len(tasks) <= count
    if divides_files:
        assert 2 * len(tasks) >= min(count, sum(sizes))
    else:
        assert sum(map(len, tasks)) == len(sizes)


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("import re, time\nWORD = re.compile('a')\nSTOP = frozenset('ab')\ncounters = {}", False),
        ("from decimal import Decimal\nfrom math import sqrt", False),
        ("seen = set('abcd')", True),
        ("class Lines:\n count = 0", True),
        ("def count(): count.lines = 1", True),
        ("from tests.jobs.job_files import raises", True),
        ("state = {'header': None}", True),
        ("def skip():\n global first\n first = False", True),
        ("def unique(line, seen=[]): pass", True),
        ("import itertools\nnumbers = itertools.count()", True),
        ("from functools import partial\nmap = partial(map)", True),
        ("from collections import Counter\nremember = Counter().update", True),
        ("from queue import Queue\nremember = Queue().put", True),
        ("from functools import partialmethod\nskip = partialmethod(map, [])", True),
        ("from os.path import join\nfrom urllib.parse import urlsplit as split", False),
    ],
)
def test_a_job_with_variables_keeps_its_small_files_whole(code, expected):
    module = ModuleType("job")
    exec(f"def map(line): yield line\n{code}", vars(module))
    assert has_variables(module) == expected


def search(lines, is_bad, most=10**6):
    """Return the bad lines, and the passes that were needed. ``is_bad`` also gets the set of the earlier lines."""
    read = 0

    def trial(given):
        nonlocal read
        read += len(given)
        earlier = set()
        for line in given:
            if is_bad(line, earlier):
                return JobFailed(line)
            earlier.add(line)
        return None

    return list(find_bad_lines(lines, trial, most)), read / len(lines)


@given(st.lists(st.booleans(), min_size=1, max_size=300), st.integers(1, 400))
def test_exactly_the_bad_lines_are_found(marks, most):
    bad = [index for index, mark in enumerate(marks) if mark]
    assert search(marks, lambda line, earlier: line, most)[0] == bad[:most]


@pytest.mark.parametrize("every", [5000, 500, 137])
def test_more_bad_lines_do_not_cost_a_pass_each(every):
    def is_bad(line, earlier):
        return (line and 0 not in earlier) or line % every == 77  # line 0 is a header

    found, passes = search(list(range(50_000)), is_bad)
    assert found == list(range(77, 50_000, every))
    assert passes < 20


def test_a_line_that_needs_a_distant_one_is_not_blamed():
    def is_bad(line, earlier):
        return line in (10, 20, 1000, 1500) or (line == 900 and 200 not in earlier)

    assert search(list(range(2000)), is_bad)[0] == [10, 20, 1000, 1500]
