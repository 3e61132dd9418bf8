"""The lab 0 judges accept unusual but correct implementations, and the scenarios are well formed."""

from __future__ import annotations

from random import Random
from typing import Any

import pytest

from distlab.core import MS, Message, Ticket, Timer
from distlab.grade.lab import Lab
from distlab.grade.scenario import Scenario
from distlab.sim import stream
from tests.labs.variants import graded, missed
from tests.sizes import size


def handled(program: Any, name: str) -> type:
    """The class of message or operation that the program handles under this name."""
    return next(cls for cls in program.handlers if cls.__name__ == name)


# -- unusual, and right ---------------------------------------------------------------------------


def full_jitter(base: Any) -> Any:
    """Draw backoff delays from the whole of the longer interval."""

    class Client(base):  # type: ignore[misc]
        def wait_after(self, attempts: int) -> int:
            wait = min(self.config.first_wait << attempts - 1, self.config.longest_wait)
            return 5 * MS + int(self.random.random() * (wait - 5 * MS))

    return Client


def all_of_the_interval(base: Any) -> Any:
    """Draw backoff delays starting from zero, as in textbook full jitter."""

    class Client(base):  # type: ignore[misc]
        def wait_after(self, attempts: int) -> int:
            wait = min(self.config.first_wait << attempts - 1, self.config.longest_wait)
            return 1 + int(self.random.random() * wait)

    return Client


class Commit(Timer, frozen=True):
    """The timer that writes the accumulated batch."""


def commits_in_groups(base: Any) -> Any:
    """Gathers calls for 5 ms, and answers them together."""
    Call = handled(base, "Call")  # noqa: N806

    class Server(base):  # type: ignore[misc]
        gathered: list[tuple[Any, Any]]

        def on_start(self) -> None:
            self.gathered = []
            super().on_start()

        def on_call(self, call: Call, sender: Any) -> None:
            if not self.gathered:
                self.set_timer(Commit(), 5 * MS)
            self.gathered.append((call, sender))

        def on_commit(self, _: Commit) -> None:
            gathered, self.gathered = self.gathered, []
            for call, sender in gathered:
                super().on_call(call, sender)

    return Server


def lives_with_a_date(base: Any) -> Any:
    """Build the incarnation number from a restart counter followed by the start time."""

    class Client(base):  # type: ignore[misc]
        def on_start(self) -> None:
            super().on_start()
            self.incarnation = (self.incarnation << 50) + self.now() % (1 << 50)

    return Client


def finishes_before_it_forgets(base: Any) -> Any:
    """Finish the operation before canceling its timers. The order is not observable."""

    class Client(base):  # type: ignore[misc]
        def settle(self, asked: Any, outcome: Any) -> None:
            self.finish(asked.ticket, outcome)
            ticket, asked.ticket = asked.ticket, Ticket(0)
            finish = type(self).finish
            type(self).finish = lambda *_: None
            try:
                super().settle(asked, outcome)
            finally:
                type(self).finish = finish
                asked.ticket = ticket

    return Client


def syncs_again(base: Any) -> Any:
    """Sync again before replying to a duplicate call, which is unnecessary but correct."""
    Call = handled(base, "Call")  # noqa: N806

    class Server(base):  # type: ignore[misc]
        def on_call(self, call: Call, sender: Any) -> None:
            if self.disk.exists("ledger"):
                self.disk.sync("ledger", "/")
            super().on_call(call, sender)

    return Server


def remembers_calls_too(base: Any) -> Any:
    """Store the whole call with its reply, but only within the deduplication window."""
    Call = handled(base, "Call")  # noqa: N806

    class Server(base):  # type: ignore[misc]
        calls: dict[tuple[str, int], Any]

        def on_start(self) -> None:
            self.calls = {}
            super().on_start()

        def on_call(self, call: Call, sender: Any) -> None:
            self.calls[call.id.client, call.id.number] = call
            super().on_call(call, sender)
            known = {(name, n) for name, s in self.sessions.items() for n in s.answers}
            self.calls = {key: call for key, call in self.calls.items() if key in known}

    return Server


def great_ids(base: Any) -> Any:
    """Assign IDs in descending order from the maximum."""
    Ask = handled(base, "Ask")  # noqa: N806

    class Asker(base):  # type: ignore[misc]
        def on_start(self) -> None:
            super().on_start()
            self.last_id = 2**64 - 2

        def on_ask(self, ask: Ask, ticket: Any) -> None:
            super().on_ask(ask, ticket)
            self.last_id -= 2

    return Asker


def talkative(base: Any) -> Any:
    """Log more than required."""
    Traced = handled(base, "Traced")  # noqa: N806

    class Tracing(base):  # type: ignore[misc]
        def on_traced(self, traced: Traced, sender: Any) -> None:
            self.log.info("mine", "something came", sender=sender)
            super().on_traced(traced, sender)
            self.log.debug("net", "handled")

    return Tracing


def ticks_for_timers(base: Any) -> Any:
    """Advance the logical clock for every effect, including timers."""

    class Clocked(base):  # type: ignore[misc]
        def set_timer(self, timer: Any, after: int) -> None:
            clock, name = self.clock, self.address
            counts = {**dict(clock.vector), name: dict(clock.vector).get(name, 0) + 1}
            self.clock = type(clock)(clock.lamport + 1, tuple(sorted(counts.items())))
            super().set_timer(timer, after)

    return Clocked


def hybrid(base: Any) -> Any:
    """Use a hybrid logical clock, which is never behind the wall clock and never decreases."""

    class Clocked(base):  # type: ignore[misc]
        def send(self, to: Any, message: Message) -> None:
            clock = self.clock
            self.clock = type(clock)(max(clock.lamport, self.now()), clock.vector)
            super().send(to, message)

    return Clocked


UNUSUAL = [
    ("A", "echo:Asker", great_ids),
    ("B", "client:Client", full_jitter),
    ("B", "client:Client", all_of_the_interval),
    ("B", "server:Server", commits_in_groups),
    ("B", "client:Client", lives_with_a_date),
    ("B", "client:Client", finishes_before_it_forgets),
    ("B", "server:Server", syncs_again),
    ("B", "server:Server", remembers_calls_too),
    ("C", "tracing:Tracing", talkative),
    ("D", "clocks:Clocked", ticks_for_timers),
    ("D", "clocks:Clocked", hybrid),
]


@pytest.mark.parametrize(
    ("code", "replaces", "made"), UNUSUAL, ids=lambda it: getattr(it, "__name__", "")
)
def test_unusual_correct_implementations_pass(
    lab: Lab, code: str, replaces: str, made: Any
) -> None:
    assert missed(graded(lab, code, replaces, made, runs=size(30, 150))) == {}


# -- scenarios ------------------------------------------------------------------------------------


@pytest.mark.parametrize("code", "ABCD")
def test_random_scenarios_can_be_saved_and_end_healed(lab: Lab, code: str) -> None:
    part = lab.part(code)
    assert part.generate is not None
    for number in range(100):
        scenario = part.generate(stream(1, "test", number))
        assert Scenario.from_json(scenario.to_json()) == scenario
        assert code == "A" or scenario.plan.heal_at is not None


@pytest.mark.parametrize("code", "ABCD")
def test_the_same_draw_gives_the_same_scenario(lab: Lab, code: str) -> None:
    draw = lab.part(code).generate
    assert draw is not None
    assert draw(Random(7)) == draw(Random(7))


def test_simpler_shapes_have_less_damage_and_fewer_nodes(lab: Lab) -> None:
    for code, measure in (
        ("A", lambda s: len(str(s.shape))),
        ("B", lambda s: sum(s.shape.values())),
    ):
        part = lab.part(code)
        assert part.generate is not None
        for number in range(50):
            scenario = part.generate(stream(1, "test", number))
            assert all(measure(smaller) < measure(scenario) for smaller in part.shapes(scenario))


def test_every_part_opens_with_a_schedule_without_faults(lab: Lab) -> None:
    for part in lab.parts:
        first = part.schedules[0].scenario
        assert first.plan.faults == ()
        assert not any(first.shape.get(way) for way in ("queries", "responses"))
