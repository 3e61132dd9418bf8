"""The terminal output fits every outcome on one screen, at any width and without color."""

import io
import re
from collections.abc import Sequence

import msgspec
import pytest
from rich.text import Text

from distlab.check import broken, kept
from distlab.cli.student.live import judged_lines
from distlab.cli.student.stepper import StepView
from distlab.cli.terminal.screen import Screen, View
from distlab.cli.views.explained import explained
from distlab.cli.views.failure import TALLEST, Evidence, FailureScreen, as_asked
from distlab.cli.views.lab_page import LabPage, PartPage
from distlab.cli.views.overview import NextStep, Overview
from distlab.cli.views.progress_page import progress_page
from distlab.grade.lab import Promise
from distlab.grade.live import Judged
from distlab.grader.reports.exports import in_words
from distlab.grader.reports.result import Break, PromiseResult, State
from distlab.trace.files import Head
from tests.cli import samples as s
from tests.trace.test_text import storm

TRACE, NODES, SHOWN = s.stale_read()
EVIDENCE = Evidence(TRACE, Head(nodes=NODES, evidence=SHOWN), {s.FILE: s.SOURCE}, 1, 3)


def text(view: View, width: int = 80) -> str:
    return "\n".join(line.plain.rstrip() for line in view.render(width))


def failure(
    promise: PromiseResult, evidence: Evidence = EVIDENCE, also: Sequence[str] = ()
) -> FailureScreen:
    return FailureScreen(s.REPORT, s.LAB3, s.LAB3.parts[0], promise, evidence, also)


VIEWS: list[View] = [Overview(s.REPORT), LabPage(s.LAB3), *map(failure, s.EVERY_STATE)]


@pytest.mark.parametrize("width", [60, 80, 120])
@pytest.mark.parametrize("view", VIEWS)
def test_nothing_is_wider_than_the_screen(view: View, width: int) -> None:
    lines = view.render(width)
    assert max(len(line.plain.rstrip()) for line in lines) <= width


@pytest.mark.parametrize("view", VIEWS)
def test_the_same_values_give_the_same_text(view: View) -> None:
    assert text(view) == text(view)


def test_the_overview_lists_the_labs_in_progress_first_and_says_what_is_next() -> None:
    assert (
        text(Overview(s.REPORT))
        == """\
distlab  4 labs, seed 1

  lab1 mapreduce     ░░░░░░░░░░     0/10   1 promise broken
  lab3 register      █░░░░░░░░░     6/35   3 promises broken, 1 unknown, part C
                                           not started
  lab0 rpc           ██████████      6/6   done
  not started: lab 4

  12/58 points in 14 s.  Next: make grade LAB=1"""
    )


def test_separately_graded_parts_still_need_joint_grading() -> None:
    apart = text(Overview(s.apart("reference")))
    assert "lab5 apart  ██████████    12/12   each part passes separately" in apart
    assert "Next: make grade LAB=5 PRIOR=own" in apart
    assert "have not been graded together yet" in apart
    shown = text(NextStep(s.apart("reference"), s.apart("reference").labs[1]))
    assert shown.startswith(
        "  next     make grade LAB=5 PRIOR=own\n  Your parts have not been graded"
    )
    pieces = text(NextStep(s.apart("reference"), s.apart("reference").labs[1], "D"))
    assert "make grade LAB=5 PART=d PRIOR=own" in pieces
    assert "each part passes separately" in progress_page(s.apart("reference"))


def test_a_jointly_graded_lab_is_done() -> None:
    together = s.apart("own")
    assert "All promises kept" in text(Overview(together))
    assert "PRIOR" not in text(Overview(together))
    assert "12/12   done" in text(Overview(together))
    assert text(NextStep(together, together.labs[1])) == "  done"


def test_our_own_solutions_and_labs_of_one_part_need_not_be_graded_together() -> None:
    ours = msgspec.structs.replace(s.apart("reference"), solution="reference")
    assert "PRIOR" not in text(Overview(ours))
    one = msgspec.structs.replace(s.apart("reference"), labs=s.apart("reference").labs[:1])
    assert "PRIOR" not in text(Overview(one))


def test_the_lab_page_has_a_word_for_every_state() -> None:
    page = text(LabPage(s.LAB3, is_whole=True))
    for word in ("ok       6/6", "FAIL     0/8", "unknown  0/4", "STUCK", "VARIES", "to do"):
        assert word in page
    assert "never happened: a majority was cut off" in page
    assert "seen in 600 runs: concurrent operations 63 %, drop 41 %" in page
    assert "warning  labs/lab3_register/register.py:3: time" in page
    assert "Begin in labs/lab3_register/register.py:20" in page


def test_the_short_page_of_a_lab_has_one_line_for_each_part_that_is_begun() -> None:
    lines = [" ".join(line.split()) for line in text(LabPage(s.LAB3)).splitlines()]
    assert lines[1:] == [
        "FAIL 3A One writer 6/18 points",
        "STUCK 3B Many writers 0/10 points",
        "to do 3C",
    ]


def test_the_promises_that_hold_take_one_line_together() -> None:
    lines = text(PartPage(s.LAB3, s.part("A", "Log", *[s.PASSED] * 9, s.FAILED))).splitlines()
    assert [line.split()[:3] for line in lines[1:]] == [["ok", "9", "promises"], ["FAIL", "RG-S2"]]


def test_a_failure_report_ends_with_its_conclusion() -> None:
    shown = text(failure(s.FAILED))
    order = [
        "2 operations and 1 fault",
        "dropped (fault 1)",
        ">  7",
        "BROKEN RG-S2",
        "Promise:  once a Put has returned",
        "Broken:   Get(key='x') answered 0",
        "Expected: 1",
        "Got:      0",
        f"Handler:  {s.FILE}:42, in on_val",
        "make replay ID=3f2a",
        "make hint LAB=3",
        "docs/labs/lab3.md#quorums",
    ]
    places = [shown.index(piece) for piece in order]
    assert places == sorted(places)


def test_the_whole_report_adds_how_the_failure_was_found() -> None:
    view = FailureScreen(s.REPORT, s.LAB3, s.LAB3.parts[0], s.FAILED, EVIDENCE, is_whole=True)
    assert "run 37 (seed 1), minimized from 9 operations and 7 faults" in text(view)
    assert "make show ID=3f2a" in text(view)


def test_the_conclusion_stays_in_view_however_long_its_statements_are() -> None:
    promise = failed_with(expected="a " * 900, got="b " * 900, steps=("step " * 90,) * 9)
    long = msgspec.structs.replace(promise.broken, reason="word " * 900, decisive=(s.LINE,))
    lines = text(failure(msgspec.structs.replace(promise, broken=long))).splitlines()
    assert len(lines) <= TALLEST
    assert all(each in "\n".join(lines[-22:]) for each in ("BROKEN", "on_val", "make hint"))


@pytest.mark.parametrize("promise", [s.FAILED, s.CRASHED, s.HANGS, s.DIFFERS])
def test_a_report_with_a_fixed_height_keeps_it(promise: PromiseResult) -> None:
    view = FailureScreen(s.REPORT, s.LAB3, s.LAB3.parts[0], promise, EVIDENCE, above=4, rows=21)
    assert len(view.render(80)) <= 17


def test_a_liveness_failure_shows_each_nodes_last_action_and_its_part() -> None:
    assert s.FAILED.broken is not None
    lines = ("n1, at 7 ms: sends Vote to n2", "n2, at 3 ms: crashes")
    never = msgspec.structs.replace(s.FAILED.broken, decisive=(), standing=lines)
    shown = text(failure(msgspec.structs.replace(s.FAILED, broken=never)))
    assert (
        "The last action of each node that was not a repetition:\n  n1, at 7 ms: sends Vote"
        in shown
    )
    assert "Your code" not in shown


def failed_with(**fields) -> PromiseResult:
    found = Break("A record is gone.", "unit test: x", **{"expected": "1", "got": "0", **fields})
    return msgspec.structs.replace(s.FAILED, broken=found)


def test_the_steps_of_a_unit_test_are_a_numbered_list() -> None:
    promise = failed_with(steps=("produce <a>", "the power fails"))
    assert "Preceding steps:\n  1. produce <a>\n  2. the power fails\n" in text(
        failure(promise, Evidence())
    )
    assert "got: 0\npreceding steps:\n  1. produce <a>\n  2. the power fails\n" in in_words(promise)
    html = explained(s.part("A", "Log", promise))
    assert html.index("<dt>Got") < html.index('<li value="1">produce &lt;a&gt;<li value="2">the')


def test_the_last_of_many_steps_keep_their_numbers() -> None:
    shown = text(failure(failed_with(steps=tuple("abcdefghij")), Evidence()))
    assert "Preceding steps (the last 8 of 10):\n   3. c\n" in shown
    assert "  10. j\n" in shown


def test_long_values_are_shown_from_their_first_difference_to_their_last() -> None:
    same, middle = "same " * 200, "between " * 40
    promise = failed_with(
        expected=f"{same}one {middle}two {same}", got=f"{same}six {middle}ten {same}"
    )
    words = text(failure(promise, Evidence())).split()
    assert {"one", "two", "six", "ten"} <= set(words)
    assert words.count("same") < 20


def test_the_suggested_regrade_command_keeps_the_options() -> None:
    assert as_asked(s.apart("reference")) == ""
    assert as_asked(s.apart("own")) == " PRIOR=own"
    asked = msgspec.structs.replace(s.REPORT, seed=7, solution="reference")
    assert as_asked(asked) == " SEED=7 SOLUTION=reference"


def test_the_hint_command_names_the_part_for_part_specific_hints() -> None:
    shown = text(failure(s.FAILED, Evidence(hints=3, hints_are_the_parts=True)))
    assert "make hint LAB=3 PART=a PROMISE=RG-S2" in shown


@pytest.mark.parametrize("promise", s.EVERY_STATE)
@pytest.mark.parametrize("width", [60, 80, 120])
def test_every_outcome_fits_a_screen_even_with_many_faults(
    promise: PromiseResult, width: int
) -> None:
    for seed in range(5):
        trace = storm(seed, 7)
        evidence = Evidence(trace, Head(evidence=(trace.events[-1].id,)), {s.FILE: s.SOURCE}, 0, 3)
        lines = failure(promise, evidence, ["MR-S5", "MR-S7"]).render(width)
        assert len(lines) <= TALLEST


def test_a_crash_names_the_students_frames_and_what_was_handled() -> None:
    shown = text(failure(s.CRASHED, also=["MR-S5"]))
    assert "CRASHED KeyError in on_done" in shown
    assert "Crashed:  KeyError: 'w1'" in shown
    assert "On:       master, handling Done(task=3, attempt=1)" in shown
    assert "labs/lab1_mapreduce/master.py:88, in on_done" in shown
    assert "tasks.py:31, in close\n            del self.held_by[worker]" in shown


def test_a_node_unit_test_shows_received_and_sent_messages() -> None:
    story = ("0 ms: Write(value=1) from client", f"   sends Written({'x' * 99}) to client")
    unit_test = msgspec.structs.replace(s.FAILED.broken, found="exam: x", decisive=(), story=story)
    shown = text(failure(msgspec.structs.replace(s.FAILED, broken=unit_test), Evidence()))
    assert "The last inputs and outputs of the node:\n  0 ms: Write(value=1)" in shown
    assert max(map(len, shown.splitlines())) <= 80


def test_a_crash_is_filed_under_no_promise_unless_a_unit_test_of_it_crashed() -> None:
    hinted = Evidence(hints=3)
    shown = text(failure(s.CRASHED, hinted))
    assert "Promise:" not in shown
    assert "make hint" not in shown
    assert s.CRASHED.broken is not None
    examined = msgspec.structs.replace(s.CRASHED.broken, found="exam: vectors", counterexample="")
    shown = text(failure(msgspec.structs.replace(s.CRASHED, broken=examined), hinted))
    assert "CRASHED MR-S4" in shown
    assert "make hint LAB=3 PROMISE=MR-S4" in shown


def test_a_hang_a_varying_run_and_an_unknown_look_different() -> None:
    assert "STUCK in on_tick" in text(failure(s.HANGS))
    assert "while not self.quorum():" in text(failure(s.HANGS))
    assert "NOT DETERMINISTIC ─" in text(failure(s.DIFFERS))
    assert "iteration over a set, calls of hash()" in " ".join(text(failure(s.DIFFERS)).split())
    unknown = text(failure(s.UNKNOWN))
    assert "Not broken in 600 runs, but not tested either." in " ".join(unknown.split())
    assert "    - a majority was cut off from a client" in unknown


def test_what_is_not_started_has_no_red_and_says_what_to_write_first() -> None:
    lines = failure(s.NOT_STARTED).render(80)
    assert not any("red" in str(span.style) for line in lines for span in line.spans)
    assert not any("red" in str(line.style) for line in lines)
    shown = text(failure(s.NOT_STARTED))
    assert "Begin in: labs/lab3_register/register.py:20 (on_put)" in shown
    assert "Write:    3C: send Write to every server" in shown


def test_a_kept_promise_is_never_called_proved() -> None:
    shown = text(failure(s.PASSED))
    assert "no counterexample in 600 runs" in shown
    assert not re.search("correct|prove", shown)


def test_without_colours_no_escape_is_written(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("NO_COLOR", "1")
    stream = io.StringIO()
    Screen(stream, width=80, ascii_only=False).show(*VIEWS)
    assert "\x1b" not in stream.getvalue()


def test_on_a_terminal_that_knows_only_ascii_everything_is_ascii() -> None:
    stream = io.StringIO()
    Screen(stream, width=80, ascii_only=True).show(*VIEWS)
    assert stream.getvalue().isascii()
    assert "-- BROKEN RG-S2 ---" in stream.getvalue()
    assert "######" in stream.getvalue()


def test_markup_in_a_students_text_is_shown_as_it_is() -> None:
    stream = io.StringIO()
    Screen(stream, width=80, ascii_only=False).lines([Text("[bold]x[/bold] :smile: [0]")])
    assert stream.getvalue() == "[bold]x[/bold] :smile: [0]\n"


def test_a_step_shows_what_a_handler_changed() -> None:
    head = Head(
        evidence=SHOWN, about={"states": {"8": [{"kept": [], "term": 1}, {"kept": [7], "term": 1}]}}
    )
    shown = text(StepView(TRACE, head, 7))
    assert "event 8 of 20" in shown
    assert ">       1  n1         receives Write from c1: key=x value=1" in shown
    assert "  - kept = []\n  + kept = [7]\n    term = 1" in shown
    assert "<- decisive" in text(StepView(TRACE, head, 19))


def test_the_progress_page_is_one_plain_file() -> None:
    page = progress_page(s.REPORT)
    assert "<script" not in page
    assert "http" not in page
    for promise in s.EVERY_STATE:
        assert promise.title.replace("'", "&#x27;") in page
    assert "make replay ID=3f2a" in page
    assert "href" not in page
    assert page.replace("ID=3f2a", "").count("3f2a") == 0
    assert "pictures/3f2a.html" in progress_page(s.REPORT, {"3f2a"})
    assert State.FAILED.value not in page.split("<style>")[0]


@pytest.mark.parametrize("width", [60, 80, 140])
def test_live_run_results_fit_the_width(width: int) -> None:
    promise = Promise("PR-S1", "a record is there once, " * 8, 1)
    for verdict in (kept(), broken("it is there twice, " * 9, expected="once", got="twice " * 40)):
        lines = [line.plain for line in judged_lines(Judged(promise, verdict), width)]
        assert max(map(len, lines)) <= width
        assert lines[0][10:18] == "PR-S1   "
        assert lines[1].startswith(" " * 18)
