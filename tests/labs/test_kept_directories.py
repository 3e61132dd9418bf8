"""The playgrounds of labs 2 and 6 start on the disks that earlier releases kept. These tests use the simulator."""

import importlib
import sys

import pytest
from msgspec.structs import replace

from distlab.core import SECOND, Ok
from distlab.core.cluster import Cluster
from distlab.grade.solution import load_lab, load_whole
from distlab.sim import Simulation
from tests.labs.lab2 import reference as reference  # a fixture
from tests.labs.test_lab2_playground import Use
from tests.stored import files_of

pytestmark = [pytest.mark.system, pytest.mark.parametrize("commit", ["c111e9d9", "64a83ddd"])]


def insert_disks(simulation, commit, lab):
    for path, content in files_of(commit, f"{lab}/nodes/").items():
        node, is_on_disk, name = path.partition("/disk/")
        if is_on_disk:
            files = simulation.devices[node].files
            files.append(name, content)
            files.settle(files.mark(name, name.rpartition("/")[0] + "/"))
        else:
            simulation.incarnations[path.removesuffix("/incarnation")] = int(content) + 1


def test_lab_6_has_all_znodes_and_expires_the_session_that_was_open(commit):
    solution, _ = load_whole(load_lab("6"), "reference")
    module = importlib.import_module("grading.lab6_coordination.playground.cluster")
    simulation = Simulation(module.playground(solution).cluster)
    insert_disks(simulation, commit, "lab6")
    service = sys.modules["labs.lab6_coordination.service"].Service

    def trees():
        return [service.probe(simulation.up[name].node).nodes for name in module.SERVERS]

    simulation.run(3 * SECOND)
    kept = {"/": "", "/team": "x", "/team/a": "\0\xff\xc3\xa9", "/team/s-0000000001": "seq"}
    kept |= {"/count": "69", "/moved": ""}
    for tree in trees():
        assert {path: znode.data for path, znode in tree.items()} == kept | {"/owner": ""}
        assert tree["/count"].stat.version == 70
    simulation.run(9 * SECOND)  # The expiry is a new batch, which follows the old ones in the log.
    assert [tree.keys() for tree in trees()] == [kept.keys()] * 3


@pytest.fixture
def log(reference, commit):
    """Every broker was killed, so no replica is known to be complete, and only an unclean election gives a leader."""
    use = Use(reference)
    members = dict(use.cluster.members)
    for name in ("c1", "c2", "c3"):
        config = members[name].config
        config = replace(config, rules=replace(config.rules, unclean=True))
        members[name] = replace(members[name], config=config)
    use.simulation = Simulation(Cluster(members))
    insert_disks(use.simulation, commit, "lab2")
    use.run_for(4 * SECOND)
    return use


def values(log, partition):
    outcome = log.take(partition, 0)
    assert isinstance(outcome, Ok), outcome
    return [record[3] for record in outcome.value[3]]


def test_lab_2_has_all_records_and_offsets_and_accepts_more(log):
    assert values(log, "orders-0") == [b"order-1", b"order-2"]
    assert values(log, "orders-1") == [b"order-3"]
    (group,) = log.simulation.probes()["offsets"].groups
    assert "('orders-0', 2), ('orders-1', 1)" in repr(group)
    assert isinstance(log.say(log.requests.NewTopic("payments", 1, 3)), Ok)
    log.put("orders-1", "order-4")
    assert values(log, "orders-1") == [b"order-3", b"order-4"]


def test_lab_2_lists_a_kept_topic_for_kafkas_clients_and_can_delete_it(log):
    topics = sys.modules["grading.lab2_log.shared.topics"]
    kafka = sys.modules["grading.lab2_log.shared.kafka.backend"]
    simulation = log.simulation
    (active,) = (c for c in ("c1", "c2", "c3") if simulation.probes()[c].is_active)
    backend = kafka.Backend(None, None)
    backend.learn(topics.MetadataAnswer(0, (), catalog=simulation.up[active].node.catalog()))
    assert backend.has_topic("orders")
    request = topics.DeleteTopic(0, "orders", backend.topic("orders-0").id)
    simulation.up["gateway"].send(active, request)
    log.run_for(3 * SECOND)
    for broker in ("b1", "b2", "b3"):
        directories = {path.partition("/")[0] for path in simulation.devices[broker].files.files()}
        assert directories == {"__consumer_offsets-0", "topic.ids"}
