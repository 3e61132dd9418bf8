"""A unit test of a whole task, which receives barriers, records and an old ``Abort`` in every order.

A task may keep its own list of blocked channels, which the tests of ``Alignment`` cannot see.
"""

from __future__ import annotations

from distlab.core import Address, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import MOMENT, Bench, require
from grading.lab5_streaming.checkpoints.unit_tests.alignment import orders
from labs.lab5_streaming import checkpoints as c
from labs.lab5_streaming.graph import Edge, Job, Vertex
from labs.lab5_streaming.stream import Barrier, Batch, Credit, Records

_RELAY = Address("relay-0")
_SOURCES = ("numbers-0", "numbers-1")
_JOB = Job(
    (
        Vertex("numbers", "tally:Numbers", len(_SOURCES)),
        Vertex("relay", "tally:Relay"),
        Vertex("sink", "operators:Sink"),
    ),
    (Edge("numbers", "relay", "rebalance"), Edge("relay", "sink")),
)

_ABORT, _OLD_BARRIER, _BARRIER, _RECORD = range(4)
_MESSAGES: tuple[Message, ...] = (
    c.Abort(1),
    Barrier(1),
    Barrier(2),
    Batch(Records(("key",), (0,), ("late",))),
)


def old_abort_keeps_the_cut(solution: Solution) -> None:
    """The handout says: "A late barrier of an aborted or older checkpoint must be ignored, as must an older
    checkpoint's Abort."
    """
    _, configs = c.with_checkpoints(_JOB, c.Mode.ALIGNED)
    lines: dict[str, tuple[int, ...]] = {
        _SOURCES[0]: (_OLD_BARRIER, _BARRIER, _RECORD),
        _SOURCES[1]: (_OLD_BARRIER, _BARRIER),
        "coordinator": (_ABORT,),
    }
    for steps in orders(lines):
        relay = Bench(solution.module("barriers").BarrierTask, configs[_RELAY], _RELAY)
        relay.open_session("coordinator")
        relay.deliver(c.Deploy(0), "coordinator")
        for peer in (*_SOURCES, "sink-0"):
            relay.open_session(peer)
        relay.deliver(Credit(100, 1), "sink-0")
        for sender, number in steps:
            relay.deliver(_MESSAGES[number], sender)
            relay.advance(MOMENT)
        outputs = relay.said(Batch, Barrier, to="sink-0")
        if Barrier(2, 1) in outputs:
            require(
                not any(isinstance(one, Batch) for one in outputs[: outputs.index(Barrier(2, 1))]),
                f"A record followed barrier 2 on the channel from {_SOURCES[0]}, but the task processed it before "
                "its own snapshot for checkpoint 2. Only checkpoint 1 was aborted.",
                "the record after barrier 2",
                "the record before barrier 2",
            )
