"""The pages that visitors read in the repository. MkDocs does not build them, so it does not check their links."""

import re
from pathlib import Path

import pytest

from distlab.grade.solution import lab_names

ROOT = Path(__file__).resolve().parents[2]
SOLUTION_PAGES = [f"solutions/{lab}/README.md" for lab in lab_names()]


def links(page):
    targets = re.findall(r"\]\(([^)#:]+)[)#]", (ROOT / page).read_text())
    return [((ROOT / page).parent / target).resolve() for target in targets]


@pytest.mark.parametrize("page", ["README.md", "CONTRIBUTING.md", *SOLUTION_PAGES])
def test_every_link_leads_to_a_file(page):
    assert links(page)
    assert [target for target in links(page) if not target.exists()] == []


def test_the_readme_links_to_every_solution():
    assert {ROOT / page for page in SOLUTION_PAGES} <= {*links("README.md")}
