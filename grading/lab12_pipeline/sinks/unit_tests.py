"""The unit tests of part 12B, which run each sink in a model of the job and of its service."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.grade.lab import UnitTest
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require, unit_test
from grading.lab12_pipeline.sinks.model import World
from grading.lab12_pipeline.system.unit_tests import check_plans
from labs.lab12_pipeline import outputs as o
from labs.lab12_pipeline.events import Total

SINKS = {"topic": "TopicSink", "table": "TableSink"}
PHRASES = {
    ("write",): 3,
    ("snapshot",): 2,
    ("write", "snapshot"): 2,
    ("write two", "snapshot"): 1,
    ("store",): 3,
    ("store the newest",): 1,
    ("notify",): 4,
    ("checkpoint",): 1,
    ("write", "checkpoint"): 2,
    ("snapshot", "store the newest"): 2,
    ("execute",): 3,
    ("abort",): 1,
    ("commit unseen",): 1,
    ("abort unseen",): 1,
    ("reply",): 5,
    ("serve",): 2,
    ("restart",): 2,
    ("redeploy",): 1,
}
"""The actions of a plan, with their weights."""
BEFORE_THE_FIRST_REPLY = (
    (),
    (),
    ("write", "snapshot"),
    ("write two", "snapshot"),
    ("write two", "snapshot", "store", "notify"),
)
"""What the job may do while a new sink's session opens."""


def _draw(random: Random) -> tuple[int, list[str]]:
    """Return the first checkpoint's number, and actions. Each plan favors some, so that the others fall behind."""
    weights, actions = [n * random.choice([0.2, 1, 1, 2]) for n in PHRASES.values()], list[str]()
    for phrase in random.choices(list(PHRASES), weights, k=random.choice([10, 20, 30])):
        actions += phrase
        if phrase[0] in ("restart", "redeploy"):
            actions += random.choice(BEFORE_THE_FIRST_REPLY)
    return random.choice([1, 8]), actions


def in_the_model(code: str, service: str, count: int) -> UnitTest:
    """Return the test of one promise for the sink of one service."""

    def test(solution: Solution) -> None:
        program = getattr(solution.module("sinks"), SINKS[service])

        def check(first_checkpoint: int, plan: list[str]) -> None:
            world = World(program, service, code, first_checkpoint)
            for action in plan:
                world.act(action)
            world.finish()

        check_plans(_draw, check, count)

    return unit_test(f"the {service}'s sink in a model", test, "sinks")


def _serve(sink: Any, progress: int) -> int:
    """Reply to the sink's commands until it has no more, and return the topic's progress."""
    commands = list(sink.take_commands())
    for count, command in enumerate(commands):
        require(count < 100, "The sink keeps sending commands, although all of them succeed.")
        match command:
            case o.Publish():
                sink.receive(o.Published(progress := command.progress, o.Outcome.COMMITTED))
            case o.ReadProgress():
                sink.receive(o.ProgressIs(progress))
            case o.Prepare(xid):
                sink.receive(o.Prepared(xid))
            case o.Commit(xid) | o.Rollback(xid):
                sink.receive(o.Finished(xid))
            case o.ListPrepared():
                sink.receive(o.PreparedList(()))
        commands += sink.take_commands()
    return progress


def state_does_not_grow(solution: Solution) -> None:
    for name in SINKS.values():
        sink, sizes = getattr(solution.module("sinks"), name)(1), []
        sink.open(None, 0)
        progress = _serve(sink, 0)
        for checkpoint in range(1_001, 1_101):
            sink.write([Total("ann", 5_000 * checkpoint, 100)])
            sizes.append(len(sink.snapshot(checkpoint)))
            progress = _serve(sink, progress)
            sink.complete(checkpoint)
            progress = _serve(sink, progress)
        few, many = sizes[9], sizes[-1]
        reason = f"The snapshot of {name} grows with its finished output. It had {few} bytes after 10 checkpoints."
        require(many <= 2 * few, reason, f"at most {2 * few} bytes after 100", f"{many} bytes")
