"""How a node treats a slow peer and its own pause, with a clock that the test sets."""

from distlab.core import MS, SECOND, Timer
from distlab.live.process.timers import DetectorTimers
from distlab.live.wire.envelope import APART
from distlab.live.wire.repeats import Repeats


class Silent(Timer, frozen=True):
    pass


def link():
    sent, marks = [], []
    return (
        Repeats({b"Beat"}, lambda blob, name, cause: sent.append(blob), marks.append),
        sent,
        marks,
    )


def test_a_stalled_peer_gets_few_repeats_and_then_the_latest_heartbeat():
    repeats, sent, marks = link()
    for n in range(1000):
        repeats.send(b"retry", b"Ask", 0, n * 5 * MS)
        repeats.send(b"%d" % n, b"Beat", 0, n * 5 * MS)
    assert len(sent) < 15
    assert len(marks) > 1  # the first one may have been lost
    sent.clear()
    repeats.echoed(marks[0], 5 * SECOND)
    assert sent == [b"retry", b"999"]


def test_a_held_report_never_follows_a_newer_one():
    repeats, sent, marks = link()
    for blob in [b"idle"] * 20 + [b"running"]:
        repeats.send(blob, b"Report", 0, SECOND)
    repeats.echoed(marks[-1], SECOND)
    assert sent[-1] == b"running"


def test_distinct_messages_are_never_held():
    repeats, sent, _ = link()
    blobs = [b"%d" % n for n in range(5000)]
    for blob in blobs:
        repeats.send(blob, b"Put", 0, SECOND)
    assert sent == blobs


def test_a_large_message_is_repeated_only_after_the_peer_has_handled_it():
    repeats, sent, marks = link()
    for copies in (1, 2):
        repeats.send(bytes(APART), b"Put", 0, 0)
        repeats.echoed(marks[-1] - 1, 0)
        repeats.send(bytes(APART), b"Put", 0, 0)
        repeats.echoed(marks[-1], 0)
        assert len(sent) == copies


def fired_at(pauses):
    """Wake a node as its loop does, but not between the times of a pause. Return when a 5 s timer fires."""
    timers, now = DetectorTimers(), 0
    timers.set(Silent(), 5 * SECOND, 0)
    while not timers.pop_due(now):
        now = timers.next_due()
        now = pauses.get(now / SECOND, now / SECOND) * SECOND
    return now / SECOND


def test_a_detector_listens_after_each_pause_but_not_after_being_idle():
    assert fired_at({}) == 5
    assert fired_at({1: 9}) == 11
    assert fired_at({1: 4.5}) == 5.75
    assert fired_at({1: 9, 10: 20}) == 22
    assert fired_at({at / 4: at / 4 + 1.25 for at in range(4, 400, 12)}) < 8
