"""Failure stories show the evidence, the effects of faults and the state, with every narrator."""

import statistics
from random import Random

import pytest

import labs  # noqa: F401
from distlab.check import broken
from distlab.cli.views.story import state_lines, story_lines
from distlab.faults import Drop, FailStop
from distlab.grade.narrator import DesignNarrator, Narrator
from distlab.grade.solution import find_mutant, load_lab, load_solution
from distlab.grader.failures import story as telling
from distlab.grader.failures.recording import record
from distlab.grader.failures.state_changes import difference
from distlab.grader.failures.story import tell
from distlab.grader.failures.story_faults import merged
from distlab.grader.planted.witnesses import load_witness
from distlab.grader.sandbox.copies import in_copy
from distlab.trace import Event, Kind, Trace
from distlab.trace.story import Row, Story, as_html
from tests.labs.checklist import labs_with
from tests.sizes import size


def story_of(lab_name, mutant_name, solution_name=None):
    lab = load_lab(lab_name)
    load_solution(lab, lab.parts[0], "reference")
    witness = load_witness(lab, find_mutant(lab, mutant_name))
    part = lab.part(witness.part)
    solution = load_solution(lab, part, f"mutant:{mutant_name}")
    solution.name = solution_name or solution.name
    promise = next(promise for promise in part.promises if promise.code == witness.promise)
    return telling.with_story(
        lab, part, solution, record(part, solution, witness.scenario), promise
    ).story


def text_of(story):
    return " ".join(" ".join(line.plain for line in story_lines(story, 100)).split())


def test_a_double_vote_shows_both_votes_and_the_state_that_they_changed():
    story = story_of("2", "votes-in-memory")
    text = text_of(story)
    assert text.count("grants its vote to") == 2
    assert "self.voted_for: 's2' -> None" in text  # the restart
    assert story.rows[-1].is_decisive
    assert "self.voted_for: None -> 's3'" in story.rows[-1].changes


def test_figure_8_shows_the_logs_and_names_the_cause():
    story = story_of("2", "counts-old-terms")
    assert [line[-1] for line in story.state] == ["log (terms)", "[1 1 3]"]
    assert "committed an entry of term 1 without committing an entry of its own term" in story.why
    assert "commit: 1 -> 2" in text_of(story)


def test_a_cited_sync_marks_the_handler_that_requested_it():
    (marked,) = (row for row in story_of("0", "no-table").rows if row.is_decisive)
    assert marked.caption.startswith("s0 receives request")
    assert "balances: {'a': 1} -> {'a': 2}" in marked.changes


def test_the_election_that_chose_a_wrong_value_is_found_without_knowing_the_protocol():
    captions = [row.caption for row in story_of("13", "ignores-accepted-values").rows]
    leaders = {c.split()[0] for c in captions if "sends Reply" in c}
    assert len(leaders) == 2
    assert leaders <= {c.split()[0] for c in captions if "receives Promise" in c}


def test_a_late_acknowledgement_is_shown_with_the_hint_that_it_clears():
    late = [
        row for row in story_of("10", "any-reply-drops-the-hint").rows if "(sent at" in row.caption
    ]
    assert any("-> hints=()" in change for row in late for change in row.changes)


def test_a_progress_story_shows_the_stuck_shards_and_no_idle_polls():
    text = text_of(story_of("13", "confirms-before-the-log"))
    assert "Handover(shard=" in text
    assert "g1a, g1b, g1c self." in text
    assert "has sent GetLayout" not in text
    assert "receives LogFetch" not in text


def test_the_drops_of_a_broadcast_share_a_row_and_so_does_a_permanent_failure():
    happenings = [
        *((Kind.SEND, "ping"), (Kind.FAULT, Drop())) * 2,
        (Kind.FAULT, FailStop("a")),
        (Kind.CRASH, ""),
    ]
    events = [
        Event(id=n, time=0, node="a", incarnation=0, kind=kind, what=what, peer=f"p{n}", cause=0)
        for n, (kind, what) in enumerate(happenings, 1)
    ]
    groups = merged([event for event in events if event.kind != Kind.SEND], Trace(events))
    assert [[event.id for event in group] for group in groups.values()] == [[2, 4], [5]]


def test_a_duplicate_is_shown_when_it_arrives():
    assert "(a duplicate of the message sent at" in text_of(story_of("0", "forgets-the-bound"))


def test_an_abridged_change_keeps_the_disputed_item():
    new = str([f"a long value with the number {n}" for n in range(9)])
    assert not difference("[]", new)
    assert "number 7' and" in difference("[]", new, ["number 7"])


def test_a_change_deep_in_a_long_value_is_shown_with_its_path():
    old = f"{{'x': Row(text='{'a' * 80}', votes={{1: '{'b' * 80}'}})}}"
    assert difference(old, old.replace("{1", "{2: 'c', 1")) == "at ['x'].votes, adds 2: 'c'"


def test_a_crash_names_what_it_destroyed():
    assert "(its directory entry was not synced)" in text_of(story_of("0", "name-not-synced"))


def test_a_narrator_that_raises_on_a_students_program_is_replaced(monkeypatch):
    class Failing(Narrator):
        def proof(self):
            raise KeyError("field")

    monkeypatch.setattr(telling, "narrator_of", lambda *_: Failing)
    assert story_of("0", "name-not-synced", "own").rows
    with pytest.raises(KeyError):
        story_of("0", "name-not-synced")


@pytest.mark.parametrize("name", labs_with("narrators*"))
def test_the_narrators_of_a_lab_tell_short_stories(name):
    lab = load_lab(name)
    load_solution(lab, lab.parts[0], "reference")
    sizes = []
    for part in (part for part in lab.parts if part.cluster is not None):
        witnessed = [m.name for m in lab.mutants() if m.part == part.code and load_witness(lab, m)]
        chosen = Random(1).sample(witnessed, min(size(1, 3), len(witnessed)))
        stories = [in_copy(story_of, name, mutant) for mutant in chosen]
        sizes += [len(story.rows) for story in stories if story is not None]
    is_designed = issubclass(telling.narrator_of(lab, lab.parts[0]), DesignNarrator)
    assert 2 <= statistics.median(sizes) <= (25 if is_designed else 15)


def test_a_change_of_a_long_value_shows_the_items_that_differ_whole():
    old = "{" + ", ".join(f"'key-{n}': ({n}, 'a, b')" for n in range(9)) + "}"
    new = old.replace("(4, 'a, b')", "('4', 'a, b')")
    assert difference(old, new) == "'key-4': (4, 'a, b') -> 'key-4': ('4', 'a, b')"


def test_a_wide_state_view_is_wrapped_without_losing_a_value():
    table = (("node", "first", "second"), ("s1", "x" * 30, "y" * 30))
    lines = [line.plain for line in state_lines(table, 50)]
    assert max(map(len, lines)) <= 50
    assert [line.split()[-1] for line in lines] == ["x" * 30, "y" * 30]


def test_a_students_text_stays_text_in_html():
    row = Row(1, 0, "<script>", ("<b>",))
    html = as_html(Story("", (row,), ("<i>",), "<u>", (("<s>",), ("<a>",))))
    assert not [tag for tag in ("<script>", "<b>", "<i>", "<u>", "<s>", "<a>") if tag in html]


def test_a_message_is_attributed_to_the_mock_peer_that_sends_it():
    lab = load_lab("2")
    part = lab.part("D2")
    solution = load_solution(lab, part, "reference")
    for schedule in part.schedules:
        recording = record(part, solution, schedule.scenario)
        trace = recording.performance.run.trace
        events = trace.by_id()
        if sends := [e for e in trace.of(Kind.SEND) if e.cause and events[e.cause].node != e.node]:
            break
    send = sends[0]
    story = tell(lab, part, solution, recording, "", broken("It fails.", send.cause, send.id))
    assert story.rows[-1].caption.split(". ")[-1].startswith(send.node)
