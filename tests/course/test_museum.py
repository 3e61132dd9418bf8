"""A museum page shows a mutant's run next to the correct run, or the message of the failed unit test."""

from __future__ import annotations

import base64
import gzip
import re
from pathlib import Path
from typing import Any

import msgspec
import pytest

from distlab.core.errors import HarnessBug
from distlab.course import museum
from distlab.course.museum import exhibits, of_solved
from distlab.course.museum.difference import differences
from distlab.course.museum.exhibits import classics, known_bugs
from distlab.grade.solution import load_lab, load_solution, root
from distlab.grader.failures.counterexample import Counterexample
from distlab.grader.reports.result import LabResult, PartResult, PromiseResult, Report, State


def runs_of(page: str) -> list[dict[str, Any]]:
    packed = re.search(r'id="data">([^<]*)<', page)
    assert packed is not None
    runs: list[dict[str, Any]] = msgspec.json.decode(gzip.decompress(base64.b64decode(packed[1])))
    return runs


def page_of(lab: str, bug: str) -> str:
    (mutant,) = (one for one in museum.known_bugs(lab) if one.name == bug)
    known = load_lab(lab)
    changes = differences(known, mutant)
    solution = load_solution(known, known.part(mutant.part), f"mutant:{bug}")
    return exhibits.page_of(known, mutant, solution, changes, "another")


def test_the_bug_is_shown_next_to_the_reference_with_the_decisive_event() -> None:
    page = page_of("lab2_log", "counts-old-terms")
    bug, right = runs_of(page)
    assert [bug["name"], right["name"]] == ["the bug", "reference"]
    assert sum(mark["decisive"] for mark in bug["marks"]) == 1
    assert not any(mark["decisive"] for mark in right["marks"])
    assert bug["differs"] is not None
    assert bug["states"]
    assert (
        "Leader completeness: once a log entry is committed, every leader that is elected later"
        in page
    )


def test_lines_of_the_solution_are_folded() -> None:
    page = page_of("lab2_log", "counts-old-terms")
    assert [run["lines"] for run in runs_of(page)] == [{}, {}]
    folded, rest = page.split("<details", 1)[1].split("</details>", 1)
    assert folded.startswith(' id="code" data-part="2D2">')
    assert (
        "<del>    return index if index &gt; commit and log.term_at(index) == term else commit</del>"
        in folded
    )
    assert "term_at" not in rest


def test_a_page_links_to_the_previous_and_next_pages() -> None:
    links = re.findall(r'<a[^>]* href="([^"]+)"', page_of("lab0_rpc", "zlibs-crc"))
    assert links == [
        "../../index.html",
        "../../labs/index.html",
        "../index.html",
        "../lab0.html#0A",
        "another.html",
        "../../labs/lab0.html#part-0a-frames",
        "../../labs/lab0.html#part-0a-frames",
    ]


def test_a_bug_without_a_run_says_what_the_unit_test_said() -> None:
    page = page_of("lab0_rpc", "zlibs-crc")
    assert "<dt>Expected<dd>0xe3069283" in page
    assert "unit test:" in page
    assert 'id="data"' not in page


def test_an_ineffective_witness_is_an_internal_error(monkeypatch: pytest.MonkeyPatch) -> None:
    load = exhibits.load_witness

    def harmless(*which: Any) -> Counterexample | None:
        witness = load(*which)
        assert witness is not None
        return msgspec.structs.replace(
            witness, scenario=msgspec.structs.replace(witness.scenario, calls=())
        )

    monkeypatch.setattr(exhibits, "load_witness", harmless)
    with pytest.raises(HarnessBug, match="no longer breaks"):
        page_of("lab0_rpc", "answer-before-sync")


def test_every_bug_has_a_page_and_the_classics_are_drawn(tmp_path: Path) -> None:
    (tmp_path / "css").symlink_to(root() / "docs/css")
    assert museum.build(tmp_path / "museum", ["lab0_rpc"], most=1) == 1 + len(
        classics()["lab0_rpc"]
    )
    page = tmp_path / "museum/lab0_rpc/fresh-id-per-attempt.html"
    assert "<h1>The retry that pays twice</h1>" in page.read_text()
    assert '<section class="story">' in page.read_text()
    for address in re.findall(r'(?:<link[^>]* href|src)="([^"]+)"', page.read_text()):
        assert (page.parent / address).resolve().is_file()
    pages = {file.stem: file.read_text() for file in page.parent.iterdir()}
    assert pages.keys() == {bug.name for bug in known_bugs("lab0_rpc")}
    assert "does not draw this bug" in pages["zlibs-crc"]
    assert "make grade LAB=0 PART=a SOLUTION=mutant:zlibs-crc" in pages["zlibs-crc"]


def test_every_classic_bug_is_a_mutant_with_a_source() -> None:
    for lab, stories in classics().items():
        assert stories.keys() <= {bug.name for bug in known_bugs(lab) if bug.source != "ours"}


def test_a_student_sees_the_bugs_of_solved_parts_only() -> None:
    lab = load_lab("0")
    parts = tuple(
        PartResult(
            part.code,
            "",
            (),
            tuple(PromiseResult(p.code, "", p.points, state, 1) for p in part.promises),
        )
        for part, state in zip(lab.parts, (State.PASSED, State.FAILED), strict=False)
    )
    own, ours = (
        Report((LabResult(0, lab.name, "", parts),), "", 1, whose, "")
        for whose in ("own", "reference")
    )
    assert set(re.findall(r'data-part="(\w+)"', of_solved([lab], own))) == {"0A"}
    assert of_solved([lab], ours) == of_solved([lab], None) == "<p>No part has full points yet.</p>"
