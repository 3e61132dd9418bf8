"""The unit test helpers: failure messages, and a single node with mock peers."""

from __future__ import annotations

import doctest
from typing import Any

import pytest

from distlab.check import unknown
from distlab.core import MS, Address, Message, Node, Ok, Operation, Ticket, Timer
from distlab.grade import unit_tests
from distlab.grade.unit_tests import (
    MOMENT,
    Bench,
    Wrong,
    expect,
    last_story,
    require,
    sent,
    unit_test,
)


class Ask(Message, frozen=True):
    number: int


class Told(Message, frozen=True):
    number: int


class Later(Timer, frozen=True):
    number: int
    to: str


class Get(Operation, frozen=True):
    number: int


class Late(Node):
    """Replies after ``delay``. Forwards operations to ``store``, and finishes them when the store replies."""

    delay = 5 * MS
    ticket: int

    def on_ask(self, ask: Ask, sender: Address) -> None:
        self.set_timer(Later(ask.number, sender), self.delay)

    def on_later(self, timer: Later) -> None:
        self.send(Address(timer.to), Told(timer.number))

    def on_get(self, get: Get, ticket: Ticket) -> None:
        self.ticket = ticket
        self.set_timer(Later(get.number, "store"), self.delay)

    def on_told(self, told: Told) -> None:
        self.finish(Ticket(self.ticket), Ok(told.number))


class TooLate(Late):
    delay = MOMENT + 1


class WithStore(Bench):
    """Has a neighbour, the store, that answers with twice the number."""

    def reply(self, to: str, message: Message) -> Message | None:
        return Told(2 * message.number) if to == "store" and isinstance(message, Told) else None


def test_the_example_runs() -> None:
    result = doctest.testmod(unit_tests)
    assert result.attempted > 0
    assert result.failed == 0


def test_a_slightly_delayed_reply_counts() -> None:
    bench = Bench(Late)
    assert sent(bench.deliver(Ask(1), "client")) == [Told(1)]
    assert bench.time == 5 * MS


def test_waiting_for_a_reply_is_bounded() -> None:
    bench = Bench(TooLate)
    assert sent(bench.deliver(Ask(1), "client")) == []
    assert bench.time == 0
    bench.advance(MOMENT + 1)
    assert bench.said(Told, to="client") == [Told(1)]


def test_sent_messages_can_be_selected_by_type_and_peer() -> None:
    bench = Bench(Late)
    for number, name in enumerate(("a", "b", "a")):
        bench.deliver(Ask(number), name)
    assert bench.said(Told) == [Told(0), Told(1), Told(2)]
    assert bench.said(to="a") == [Told(0), Told(2)]
    assert bench.said(Ask) == []


def test_neighbours_answer_and_operations_end() -> None:
    bench = WithStore(Late)
    ticket, _ = bench.call(Get(21))
    assert bench.outcome(ticket) == Ok(42)


def test_neighbours_answer_while_time_passes() -> None:
    bench = WithStore(TooLate)
    ticket, _ = bench.call(Get(21))
    assert bench.outcome(ticket) is None
    bench.advance(1_000 * MS)
    assert bench.outcome(ticket) == Ok(42)
    assert bench.time == 1_000 * MS


def verdict_of(check: Any, code: str = "") -> Any:
    return unit_test("an example", check, code=code).check(None)  # type: ignore[arg-type]


def test_a_unit_test_without_a_failure_passes() -> None:
    assert verdict_of(lambda _: expect(1, 1, "one is one")).is_kept


@pytest.mark.parametrize(
    "check",
    [lambda _: expect(2, 1, "one"), lambda _: require(0, "one", 1, 2)],
    ids=["expect", "require"],
)
def test_a_failure_has_a_reason_and_expected_and_actual_values(check: Any) -> None:
    verdict = verdict_of(check)
    assert verdict.is_broken
    assert (verdict.reason, verdict.expected, verdict.got) == ("one", "1", "2")


def test_a_unit_test_may_be_inconclusive() -> None:
    assert verdict_of(lambda _: unknown("no disk")) == unknown("no disk")


@pytest.mark.parametrize(
    ("ours", "broken", "is_told"), [("", "A", 1), ("A", "", 1), ("A", "A", 1), ("A", "B", 0)]
)
def test_a_failure_of_another_promise_is_ignored(ours: str, broken: str, is_told: int) -> None:
    def check(_: object) -> None:
        raise Wrong("it is gone", code=broken)

    assert verdict_of(check, ours).is_broken == bool(is_told)


def test_a_verdict_has_the_steps_apart_from_the_reason() -> None:
    verdict = Wrong("it is gone", steps=["produce", "power fails"]).verdict
    assert (verdict.reason, verdict.steps) == ("it is gone", ("produce", "power fails"))


def test_the_last_story_lists_a_nodes_messages_and_ends_with_the_unit_test() -> None:
    def check(_: object) -> None:
        late = Bench(Late)
        late.deliver(Ask(3), "client")
        expect(late.said(Told), [], "it speaks")

    assert verdict_of(check).is_broken
    assert last_story() == (
        "0 ms: starts",
        "0 ms: Ask(number=3) from client",
        "5 ms: Later(number=3, to='client')",
        "   sends Told(number=3) to client",
    )
    assert verdict_of(lambda _: expect(1, 2, "no node")).is_broken
    assert last_story() == ()


def test_the_last_story_decodes_the_bytes_in_messages() -> None:
    class Frame(Message, frozen=True):
        data: bytes

    class Echo(Node):
        def on_frame(self, frame: Frame, sender: Address) -> None:
            self.send(sender, Frame(frame.data * 2))

    Bench(Echo).deliver(Frame(b"\x07"), "client")
    assert last_story(lambda data: str([*data]))[1:] == (
        "0 ms: Frame(data=[7]) from client",
        "   sends Frame(data=[7, 7]) to client",
    )


def test_a_flood_of_equal_messages_shares_one_copy(monkeypatch: pytest.MonkeyPatch) -> None:
    class Floods(Node):
        def on_start(self) -> None:
            for number in (1, 1, 1, 1, 2):
                self.send(Address("peer"), Told(number))

    monkeypatch.setattr(unit_tests, "_MANY_EFFECTS", 2)
    said = Bench(Floods).said()
    assert said == [*[Told(1)] * 4, Told(2)]
    assert said[1] is said[3]
