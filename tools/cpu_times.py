"""A pytest plugin that appends each test's cost to the file that ``DISTLAB_TEST_TIMES`` names, if that is set.

A line has the CPU seconds, the elapsed seconds and the test, so ``sort -rn`` ranks the tests. pytest's own durations
mislead when several steps share the cores. A child process counts for the test that waits for its end, and a shared
fixture for the first test that uses it.
"""

import os
import time
from collections.abc import Generator
from pathlib import Path

import pytest


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Measure a test with its setup and teardown."""
    cpu_before = _cpu_seconds()
    began = time.monotonic()
    result = yield
    if name := os.environ.get("DISTLAB_TEST_TIMES"):
        cpu = _cpu_seconds() - cpu_before
        with Path(name).open("a") as file:
            file.write(f"{cpu:.2f}\t{time.monotonic() - began:.2f}\t{item.nodeid}\n")
    return result


def _cpu_seconds() -> float:
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system
