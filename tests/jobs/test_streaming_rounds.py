"""Parcels arrive whole and in order, and a round's size follows the time that it takes."""

import pytest

from distlab.jobs import JobFailed
from tests.jobs.job_files import raises, reference_fixture, streaming

reference = reference_fixture("5")


def parcel(*rows, events=1):
    """Return the pieces of one subtask's parcel, whose rows have these stamps and values."""
    rounds = streaming("rounds")
    outlet = rounds.Outlet(lambda records, random: {0: records}, 1)
    for stamp, value in rows:
        outlet.route("a")[1]((*stamp, "'a'", "a", 0, value))
    return [batch.values[0] for batch in outlet.batches(rounds.Round(events, 0, False))]


def values_in(inbox):
    return [[row[-1] for row in rows] for _, rows in inbox.complete_rounds()]


def test_a_round_waits_for_every_channel_and_is_sorted_by_stamp():
    inbox = streaming("rounds").Inbox(2)
    inbox.put("fast", parcel(((0, 2, ()), "second")) + parcel(((1, 3, ()), "third")))
    assert values_in(inbox) == []
    inbox.put("slow", parcel(((0, 1, (1, 0)), "first")) + parcel())
    assert values_in(inbox) == [["first", "second"], ["third"]]
    assert inbox.is_empty


def test_a_large_parcel_travels_in_pieces():
    inbox = streaming("rounds").Inbox(1)
    pieces = parcel(((0, 0, ()), "x" * 3_000_000))
    assert [len(piece) <= 1 << 20 for piece, _ in pieces] == [True] * 3
    inbox.put("only", pieces)
    assert values_in(inbox) == [["x" * 3_000_000]]


def test_parcels_of_different_rounds_are_not_mixed():
    inbox = streaming("rounds").Inbox(2)
    inbox.put("one", parcel(events=1))
    inbox.put("other", parcel(events=2))
    with raises(JobFailed, "has lost, repeated or reordered a batch"):
        values_in(inbox)


@pytest.mark.parametrize("shares", [[slice(None)], [slice(0, 64), slice(65, None)]])
def test_a_partitioner_must_deal_every_key_group_and_reach_every_subtask(shares):
    def deal(records, random):
        return {n: records.pick(range(len(records))[cut]) for n, cut in enumerate(shares)}

    with raises(JobFailed, "the partitioner of part 5A1"):
        streaming("rounds").Outlet(deal, 2)


@pytest.mark.parametrize(("seconds_per_event", "size"), [(0, 4000), (0.001, 100), (7, 1)])
def test_a_round_grows_until_it_takes_a_tenth_of_a_second(seconds_per_event, size):
    pacer = streaming("pacing").Pacer(4000)
    for _ in range(20):
        pacer.update(pacer.events, pacer.events * seconds_per_event)
        assert pacer.events <= size
    assert pacer.events >= size - 1


def test_a_round_shrinks_when_it_is_slow_but_not_when_the_input_is():
    pacer = streaming("pacing").Pacer(4000)
    pacer.update(2000, 0)
    pacer.update(3, 0)
    assert pacer.events == 4000
    pacer.update(4000, 40)
    assert pacer.events == 10
