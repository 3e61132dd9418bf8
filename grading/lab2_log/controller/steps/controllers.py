"""The checks that lead one controller to its first announcement."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import Any

from distlab.core import MS, SECOND, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab2_log.controller.facts import leader_of
from grading.lab2_log.controller.unit_tests.controller import QUORUM, Controller
from grading.lab2_log.controller.unit_tests.decisions import ALL3
from labs.lab2_log.brokers import LeaderAndIsr
from labs.lab2_log.quorum import AppendEntries

_AFTER_ANNOUNCING = ("reply_to_decided_requests",)
_AFTER_DECIDING = ("announce_partition_states", "on_heard", "on_tend", *_AFTER_ANNOUNCING)
_AFTER_CLAIMING = ("write_next_decision", *_AFTER_DECIDING)


class _Unfinished(Controller):
    """A controller that survives errors in the methods ``later``, because later steps write and check those."""

    def __init__(self, solution: Solution, later: tuple[str, ...]) -> None:
        self.later = later
        self.lost: tuple[type[Message], ...] = ()
        super().__init__(solution)

    def node_class(self, solution: Solution) -> Any:
        base = super().node_class(solution)
        names = [name for name in self.later if hasattr(base, name)]
        return type(
            base.__name__, (base,), {name: self._optional(getattr(base, name)) for name in names}
        )

    def _optional(self, method: Callable[..., Any]) -> Callable[..., Any]:
        @wraps(method)
        def call(*args: Any, **kwargs: Any) -> Any:
            try:
                return method(*args, **kwargs)
            except NotImplementedError:
                return None
            except Exception as error:
                self.story.append(f"   {method.__name__} raises {error!r}")
                return None

        return call

    def reply(self, to: str, message: Message) -> Message | None:
        return None if isinstance(message, self.lost) else super().reply(to, message)


def becomes_active(solution: Solution) -> None:
    controller = _Unfinished(solution, _AFTER_CLAIMING)
    require(
        not controller.node.probe().is_active,
        "A new controller is already active. It must start as a standby.",
    )
    controller.advance(SECOND)
    require(
        controller.node.probe().is_active,
        "Controller k1 was not active after 1 s, although k2 and k3 vote for it and accept its entries.",
        "an active controller",
        "an inactive controller",
    )
    expect(
        controller.node.probe().epoch,
        controller.followers[QUORUM[1]].term,
        "The active controller has the wrong epoch. The controller epoch must be the Raft term.",
    )


def commits_a_leader(solution: Solution) -> None:
    controller = _Unfinished(solution, _AFTER_DECIDING)
    controller.pass_time(SECOND)
    require(
        controller.state and controller.state.leader,
        "The committed metadata names no leader, although all brokers have sent heartbeats for 1 s.",
        "a leader",
        leader_of(controller.state),
    )
    controller.pass_time(400 * MS)
    expect(
        sorted(controller.node.probe().cluster.brokers),
        ["b1", "b2", "b3"],
        "The committed metadata lists the wrong brokers. It must list every broker that sends heartbeats.",
    )


def announces_until_heard(solution: Solution) -> None:
    controller = _Unfinished(solution, _AFTER_ANNOUNCING)
    controller.lost = (LeaderAndIsr,)
    controller.pass_time(SECOND)
    controller.effects.clear()
    controller.lost = ()
    controller.pass_time(2 * SECOND)
    for broker in ALL3:
        states = [news.state for news in controller.said(LeaderAndIsr, to=broker)]
        copies = states.count(controller.state)
        require(
            1 <= copies <= 4,
            f"The controller sent {broker} too {'many' if copies else 'few'} copies of the current state "
            "after 1 s of message loss. It must resend LeaderAndIsr until it is acknowledged, then stop.",
            "1 to 4 copies in the next 2 s",
            f"{copies} copies",
        )


def announces_only_after_commit(solution: Solution) -> None:
    controller = _Unfinished(solution, _AFTER_ANNOUNCING)
    controller.advance(SECOND)
    controller.lost = (AppendEntries,)
    controller.pass_time(120 * MS)
    for news in controller.said(LeaderAndIsr):
        require(
            not news.state.leader,
            "Controller k1 announced a leader before any other controller had stored that decision.",
            "no announcement before the commit",
            news,
        )


def unfences_a_broker(solution: Solution) -> None:
    controller = Controller(solution)
    controller.pass_time(SECOND)
    for up, story in (({"b1", "b2"}, "stopped"), ({"b1", "b2", "b3"}, "resumed")):
        controller.up = up
        controller.pass_time(2 * SECOND)
        brokers = controller.node.probe().cluster.brokers
        expect(
            sorted(name for name, known in brokers.items() if not known.is_fenced),
            sorted(up),
            f"The metadata has the wrong live brokers 2 s after b3's heartbeats {story}.",
        )
