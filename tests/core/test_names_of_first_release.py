"""Programs written against release 0.1.0 find the functions and classes that they import."""

from importlib import import_module
from pathlib import Path

import pytest

LISTED = Path(__file__).with_name("names_of_first_release.txt")


@pytest.mark.filterwarnings("ignore:distlab.* is deprecated")
def test_every_name_of_the_first_release_is_there() -> None:
    missing = []
    for line in LISTED.read_text().splitlines():
        module, _, names = line.partition(": ")
        found = import_module(module)
        missing += [f"{module}.{name}" for name in names.split() if not hasattr(found, name)]
    assert not missing
