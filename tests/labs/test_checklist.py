"""A lab is either complete or a draft. For a draft, pytest's summary lists what it lacks."""

import pytest

from distlab.grade.solution import draft_names, lab_names, root
from tests.labs.checklist import lacks
from tools.lab_lists import updated


@pytest.mark.parametrize("name", lab_names(with_drafts=True))
def test_a_lab_is_complete(name):
    missing = "; ".join(lacks(name))
    if name in draft_names():
        pytest.skip(f"{name} is a draft, and lacks {missing or 'nothing on the checklist'}")
    assert not missing, f"{name} lacks {missing}. Until then, it needs grading/{name}/DRAFT"


def test_the_lists_have_every_complete_lab_and_no_draft():
    stale = [file for file, text in updated().items() if (root() / file).read_text() != text]
    assert not stale, "run make regenerate"
