"""Settings for all tests, and a headless browser for tests of web pages."""

from __future__ import annotations

import gc
import os
import signal
from collections.abc import Iterator

import pytest
from hypothesis import settings
from playwright.sync_api import Browser, sync_playwright

from tools.lectures.pdf import find_chromium

pytest_plugins = ["tools.cpu_times", "tools.lab_imports", "tools.markers", "tools.skips"]

# A shell may start background jobs with SIGINT ignored, and child processes would inherit that setting.
signal.signal(signal.SIGINT, signal.default_int_handler)

# A test that runs `distlab grade` expects a real grading, not a stored result.
os.environ["DISTLAB_FRESH"] = "1"

# Many tests start several processes in a copy of the project. Without bytecode files, each would compile it again.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)

# Hypothesis uses the same examples in every run, and does not fail slow tests.
settings.load_profile("ci")

CHROMIUM = find_chromium()


def pytest_collection_finish() -> None:
    """Exclude the collected tests and their imports from garbage collection, because they live until exit."""
    gc.collect()
    gc.freeze()
    # Releases and leak checks build millions of syntax nodes, which the default threshold would scan repeatedly.
    gc.set_threshold(50_000)


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """A headless Chromium. It ends with the module, because its thread makes ``fork`` unsafe in later tests."""
    if not CHROMIUM:
        pytest.skip("there is no chromium here (apt-get install chromium)")
    with sync_playwright() as play:
        started = play.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        yield started
        started.close()
