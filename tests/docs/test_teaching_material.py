"""Every lab has review questions, an open task, a paper and exam questions."""

import re
from pathlib import Path

import pytest

from distlab.course.publish.release_pages import files_below
from distlab.grade.solution import lab_names, lab_number, load_definition, root
from tests.exam_bank import BANK, files_with_exam_answers

PAPER = re.compile(
    r"\]\(https://(?:(?:doi\.org|arxiv\.org|(?:www\.)?usenix\.org)/[^)]+|[^)]+\.pdf)\)"
)


@pytest.mark.parametrize("lab", lab_names())
def test_each_lab_has_answered_questions_an_open_task_and_a_paper(lab: str) -> None:
    pages = {part.page.partition("#")[0] for part in load_definition(lab).parts}
    text = "".join((root() / "docs" / page).read_text() for page in pages)
    sections = re.findall(r"^#+ Review questions.*?(?=^#|\Z)", text, re.M | re.S)
    for section in sections:
        answered = re.findall(r'^\?\?\? question ".+"\n\n    \S', section, re.M)
        assert len(answered) == section.count("??? question"), section
        assert "\n- " not in section, "a question has no answer"
    assert "".join(sections).count("??? question") >= 2
    assert "**Open task.**" in "".join(sections)
    assert PAPER.search(text)


@pytest.mark.parametrize("lab", lab_names())
def test_each_lab_has_three_exam_questions_of_four_points(lab: str) -> None:
    pattern = rf"^### {lab_number(lab)}\.\d .*?(?=^#|\Z)"
    questions = re.findall(pattern, BANK.read_text(), re.M | re.S)
    assert len(questions) == 3
    for question in questions:
        text, _, marking = question.partition("**Marking.**")
        assert "**Answer.**" in text
        assert sum(map(int, re.findall(r"\((\d)\)", marking))) == 4, question


def test_the_site_has_no_exam_answers(site: Path) -> None:
    files = files_below(site, site) | {"planted": BANK.read_bytes()}
    assert files_with_exam_answers(files) == ["planted"]
