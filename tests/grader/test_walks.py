"""A walk's scenario repeats the walk, keeps the user's workload, and stays within the failure model."""

from random import Random

import pytest

from distlab.core import MS, SECOND, Message, Node, Operation, Timer
from distlab.core.cluster import Cluster, Member
from distlab.grade.failure_model import crashes, delays, duplicates, losses
from distlab.grade.lab import Stage
from distlab.grade.runs.perform import set_up
from distlab.grader.protocols.faults import Faults
from distlab.grader.protocols.scenarios import Scenarios
from distlab.grader.protocols.walks.bursts import Driver, draw_bursts
from distlab.grader.protocols.walks.routing import Links
from distlab.grader.protocols.walks.style import draw_style
from distlab.grader.protocols.walks.walk import RECORD, Walk


class Tell(Operation):
    number: int


class Ask(Message):
    count: int


class Answer(Message):
    count: int


class Retry(Timer):
    pass


class Peer(Node):
    count: int = 0

    def on_tell(self, tell: Tell, ticket):
        self.on_retry()

    def on_retry(self):
        for peer in "abc".replace(self.address, ""):
            self.send(peer, Ask(self.count))
        self.set_timer(Retry(), self.random.randrange(50 * MS, 100 * MS))

    def on_ask(self, ask: Ask, sender):
        self.disk.append("log", ask)
        self.disk.sync("log", "/")
        self.send(sender, Answer(len(self.disk.recover("log", Ask))))

    def on_answer(self, answer: Answer):
        self.count = (self.count * 3 + answer.count) % 1000


@pytest.mark.parametrize(
    "allowed",
    [
        ["messages", "partitions", "crashes", "pauses"],
        [delays(), crashes("a b", at_once=1)],
        [losses("a", "b"), delays(longest=20 * MS), duplicates(longest=5 * MS)],
    ],
)
def test_a_walk_becomes_an_allowed_scenario_with_the_same_deliveries(allowed):
    cluster, random = Cluster(dict.fromkeys("abc", Member(Peer))), Random(1)
    stage, faults = Stage(cluster=cluster, operations=[Tell]), Faults(cluster, allowed, (), SECOND)
    scenarios = Scenarios(cluster, faults)
    scenarios.add(lambda _: [(node, Tell(n)) for n, node in enumerate("abcabc")], 1, 1)
    struck = 0
    for seed in range(60):
        walk, style = Walk(stage, scenarios.workloads[0], faults, seed), draw_style(random)
        Driver(walk, Links(cluster, faults), style).run(draw_bursts(style, random))
        scenario = walk.scenario()
        replay = set_up(stage, scenario, RECORD)
        replay.run(walk.time)
        assert deliveries(replay) == deliveries(walk)
        assert faults.allows(scenario)
        assert [call.arguments["number"] for call in scenario.calls] == list(range(6))
        struck += len(scenario.plan.faults)
    assert struck > 60


class TwoFiles(Peer):
    def on_ask(self, ask: Ask, sender):
        self.disk.append("first", ask)
        self.disk.sync("first", "/")
        super().on_ask(ask, sender)


def test_a_walk_crashes_a_node_between_two_syncs_and_so_does_its_scenario():
    cluster, random = Cluster(dict.fromkeys("abc", Member(TwoFiles))), Random(1)
    stage, faults = (
        Stage(cluster=cluster, operations=[Tell]),
        Faults(cluster, ["crashes"], (), SECOND),
    )
    scenarios = Scenarios(cluster, faults)
    scenarios.add(lambda _: [("a", Tell(1))], 1, 1)

    def torn(simulation):
        sizes = (
            {path: len(data) for path, data in device.contents().items()}
            for device in simulation.devices.values()
        )
        return [size.get("first", 0) - size.get("log", 0) for size in sizes]

    count = 0
    for seed in range(20):
        walk, style = Walk(stage, scenarios.workloads[0], faults, seed), draw_style(random)
        Driver(walk, Links(cluster, faults), style).run(draw_bursts(style, random))
        replay = set_up(stage, walk.scenario(), RECORD)
        replay.run(walk.time)
        assert torn(replay) == torn(walk)
        count += any(torn(walk))
    assert count >= 3


def deliveries(simulation):
    return [(e.time, e.node, e.peer, e.what) for e in simulation.trace.of("deliver")]
