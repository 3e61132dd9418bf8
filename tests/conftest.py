"""What holds for all tests, and a browser without a window for those of pages."""

from __future__ import annotations

import gc
import os
import shutil
import signal
from collections.abc import Iterator

import pytest
from hypothesis import settings
from playwright.sync_api import Browser, sync_playwright

# Whoever starts the tests in the background may have told them to ignore Ctrl-C, and their children would inherit that.
signal.signal(signal.SIGINT, signal.default_int_handler)

# A test that runs `distlab grade` expects a real grading, not a stored result.
os.environ["DISTLAB_FRESH"] = "1"

# Hypothesis tries the same examples each time, and takes nobody's slowness for a failure.
settings.load_profile("ci")

CHROMIUM = os.environ.get("CHROMIUM") or shutil.which("chromium") or shutil.which("google-chrome")


def pytest_collection_finish() -> None:
    """The tests and all that they import live to the end: no collection of garbage need look at them again."""
    gc.collect()
    gc.freeze()


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    """Debian's Chromium, or the one that ``CHROMIUM`` names."""
    if not CHROMIUM:
        pytest.skip("there is no chromium here (apt-get install chromium)")
    with sync_playwright() as play:
        started = play.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        yield started
        started.close()
