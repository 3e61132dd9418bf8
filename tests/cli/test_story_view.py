"""A story fits into its room, and says what it leaves out."""

import random

import pytest

from distlab.cli.views.story import story_lines
from distlab.trace.story import Row, Story


def lines_of(*rows, state=(), room=24, **options):
    story = Story(rows=rows, state=state)
    return [line.plain for line in story_lines(story, 80, room, **options)]


FAULTS = [Row(n, 0, "A fault.", is_fault=True, rank=5) for n in range(10, 110)]


def test_a_long_story_keeps_the_marked_and_relevant_steps_and_counts_the_rest():
    rows = Row(1, 0, "Marked.", is_decisive=True, rank=9), Row(2, 0, "Relevant."), *FAULTS
    lines = lines_of(*rows, state=(("node", "x"),) * 90)
    assert len(lines) == 24
    assert [line.split()[-1] for line in lines[1:3]] == ["Marked.", "Relevant."]
    assert "(23 of 102 steps)" in lines[0]
    assert str(lines_of(*rows, room=None)).count("A fault.") == len(FAULTS)


def test_the_step_that_an_experiment_has_found_is_never_left_out():
    rows = Row(1, 0, "The cause.", rank=200), *FAULTS
    assert "The cause." not in str(lines_of(*rows))
    assert "The cause." in str(lines_of(*rows, cause=1))


def test_a_known_cause_gets_the_mark_and_keeps_the_faults_in_view():
    others = [Row(n, 0, "Other.") for n in range(20, 60)]
    fault, last = Row(2, 0, "A fault.", is_fault=True, rank=9), Row(99, 0, "End.", is_decisive=True)
    lines = lines_of(Row(1, 0, "The cause."), fault, *others, last, cause=1)
    assert [line.split()[-1] for line in lines if line.startswith(">")] == ["cause."]
    assert all(text in str(lines) for text in ("A fault.", "End."))


@pytest.mark.parametrize("changes", [(), ("field: " + "1 " * 60,)])
def test_a_shortened_step_keeps_its_count_of_repetitions(changes):
    row = Row(1, 0, "word " * 90 + "[373 similar steps, 462 to 10122 ms]", changes)
    assert "[373 similar steps]" in " ".join(" ".join(lines_of(row, *FAULTS)).split())


def test_long_steps_are_shortened_before_any_is_left_out():
    rows = [Row(n, 0, f"Step{n} " + "word " * 40, (f"field{n}: " + "1 " * 60,)) for n in range(11)]
    text = "\n".join(lines_of(*rows))
    assert all(f"Step{n} " in text and f"| field{n}:" in text for n in range(11))


@pytest.mark.parametrize("seed", range(20))
def test_a_story_never_exceeds_its_room(seed):
    draw = random.Random(seed)

    def words():
        return " ".join("x" * draw.choice([1, 5, 200]) for _ in range(draw.randint(1, 30)))

    rows = (
        Row(n, n * 999, words(), (words(),) * draw.randint(0, 3), is_decisive=n == 3, rank=n % 4)
        for n in range(draw.randint(0, 15))
    )
    story = Story(rows=tuple(rows), waiting=(words(),) * draw.randint(0, 6))
    room, width = draw.randint(0, 30), draw.choice([60, 80])
    lines = story_lines(story, width, room)
    assert len(lines) <= room
    assert all(len(line) <= width for line in lines)


def test_a_delivery_shows_the_fields_if_its_send_is_left_out():
    delivery = Row(2, 0, "b gets M.", sent_in=1, full_caption="b gets M(x=1).")
    assert "b gets M(x=1)." in str(
        lines_of(Row(1, 0, "a sends M(x=1).", rank=9), delivery, *FAULTS)
    )


def test_a_long_story_omits_only_names_and_values_that_it_has_shown():
    value = f"M(x='{'a' * 40}')"
    lines = lines_of(Row(1, 0, value, (f"adds {value}",)), Row(2, 0, "M(x='y=1') M(z=2)"), *FAULTS)
    assert lines[2].endswith("adds M(...)")
    assert lines[3].endswith("M('y=1') M(z=2)")


def test_all_times_have_the_same_decimals():
    assert Story(rows=(Row(1, 2000, ""), Row(2, 2001, ""))).times() == ["2", "2"]
    assert Story(rows=(Row(1, 2000, ""), Row(2, 2500, ""))).times() == ["2.0", "2.5"]
