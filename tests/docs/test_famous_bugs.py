"""Each famous bug breaks its protocol in the way that the page shows, and its fix does not."""

import pytest

from benchmarks import ROOT
from benchmarks.famous_bugs.gallery import FOLDER, NAMES, find_bug, search
from distlab.course.publish.release_pages import documentation
from distlab.grade.scenario import Scenario
from tests.sizes import size


def stored(name):
    return {"scenarios": [Scenario.from_json((FOLDER / f"{name}.json").read_bytes())], "runs": 0}


@pytest.mark.parametrize("name", NAMES)
def test_the_stored_run_fails_as_its_report_says(name):
    reason = (FOLDER / f"{name}.txt").read_text(encoding="utf-8").splitlines()[0]
    assert reason in str(find_bug(name, **stored(name))), "run python -m benchmarks.famous_bugs"


@pytest.mark.parametrize("name", NAMES)
def test_the_fix_passes_the_stored_run(name):
    assert search(name, fixed=True, **stored(name)).succeeded


def test_a_report_shows_the_write_that_the_invariant_remembers():
    assert "self.committed: () ->" in str(find_bug("viewstamped", **stored("viewstamped")))


@pytest.mark.parametrize("name", NAMES)
def test_the_search_finds_the_bug(name):
    assert find_bug(name)


@pytest.mark.parametrize("name", NAMES)
def test_the_fix_passes_the_search(name):
    assert search(name, fixed=True, **size({"runs": 30}, {})).succeeded


def test_a_release_has_neither_the_protocols_nor_links_to_them():
    tree = documentation(ROOT, 13)
    assert not {file.read_bytes() for file in FOLDER.glob("*.*")} & set(tree.values())
    assert f"{FOLDER.name}/" not in tree["docs/famous-bugs.md"].decode()
