"""Lab 2's kept cluster after brokers or controllers have lost files, in the simulator or without any cluster."""

from importlib import import_module
from unittest import mock

import pytest

from distlab.core import MS, SECOND
from distlab.faults import QUIET, At, Crash, Fault, Plan, Survival
from distlab.live import WHOLE
from distlab.live.storage.disk_checks import LostData
from tests.labs.lab2 import lab as lab  # a fixture
from tests.labs.lab2 import reference as reference  # a fixture
from tests.labs.test_kept_directories import values
from tests.labs.test_lab2_playground import Use
from tests.live.test_disk_checks import Disks

BROKERS = ("b1", "b2", "b3")
SEGMENT = "t-0/000001"


def erased_at_five_seconds(lab, crashes, victim):
    faults = (
        Fault(At(at * MS), Crash(node, restart_after=down * MS)) for node, at, down in crashes
    )
    use = Use(lab, Plan(tuple(faults)), QUIET)
    use.say(use.requests.NewTopic("t", 1, 3))
    use.put("t-0", "precious")
    use.simulation.run(5001 * MS)
    files = use.simulation.devices[victim].files
    for path in files.files():
        files.delete(path)
    return use


def without_messages(use, sender, receivers):
    broker = type(use.simulation.up[sender].node)
    send = broker.send

    def send_others(node, to, message):
        if node.address != sender or to not in receivers:
            send(node, to, message)

    return mock.patch.object(broker, "send", send_others)


@pytest.mark.system
def test_the_longest_log_wins_although_an_empty_broker_returns_last(lab):
    use = erased_at_five_seconds(lab, [("b1", 5000, 10), ("b2", 5000, 10), ("b3", 5000, 500)], "b3")
    use.run_for(2 * SECOND)
    assert values(use, "t-0") == [b"precious"]


@pytest.mark.system
def test_a_longer_log_of_an_earlier_epoch_loses(lab):
    use = Use(lab, noise=QUIET)
    use.say(use.requests.NewTopic("t", 1, 3))
    use.put("t-0", "first")
    simulation = use.simulation
    old = simulation.up["b1"].node.partitions["t-0"].leader
    others = [broker for broker in BROKERS if broker != old]
    writer = use.producer("t-0", acks=1)
    with without_messages(use, old, others):
        writer.write(*["stale"] * 5)
    simulation.crash(old, "killed", Survival.NOTHING)
    writer.close()
    use.run_for(2 * SECOND)
    use.put("t-0", "acknowledged")
    for broker in others:
        simulation.crash(broker, "killed", Survival.NOTHING)
    for broker in (old, *others):
        simulation.start(broker)
    use.run_for(2 * SECOND)
    assert values(use, "t-0") == [b"first", b"acknowledged"]


@pytest.mark.system
def test_an_emptied_follower_is_in_sync_only_once_it_has_the_records(lab):
    use = erased_at_five_seconds(lab, [("b3", 5000, 10)], "b3")
    use.run_for(10 * MS)
    nodes = {name: use.simulation.up[name] for name in BROKERS}
    (leader,) = (b for b in ("b1", "b2") if nodes[b].node.partitions["t-0"].leads)
    with without_messages(use, "b3", [leader]):
        use.run_for(500 * MS)
        assert "b3" not in nodes[leader].node.partitions["t-0"].isr
    use.run_for(2 * SECOND)
    assert "b3" in nodes[leader].node.partitions["t-0"].isr


@pytest.mark.parametrize(
    ("ends", "fenced", "winner"),
    [
        ([(1, 9, True), (2, 5, True), (2, 4, True)], "", "b2"),
        ([(1, 9, True), (1, 5, True)], "", None),
        ([(1, 9, True), (1, 5, True)], "b3", "b1"),
        ([(1, 9, True), (1, 5, False)], "b3", None),
    ],
)
def test_an_election_waits_for_every_log_that_may_have_more(reference, ends, fenced, winner):
    m = import_module("grading.lab2_log.shared.last_replica")
    broker = import_module("labs.lab2_log.metadata").BrokerState
    cluster = m.Cluster({name: broker(7, name == fenced) for name in BROKERS})
    replies = {f"b{n}": m.LogEnds(7, {"t-0": m.LogEnd(4, *end)}) for n, end in enumerate(ends, 1)}
    for version, expected in ((4, winner), (5, None)):
        state = m.PartitionState("t-0", BROKERS, "", 3, (), version)
        change = m.recovery_of(state, cluster, replies, m.Rules())
        assert (change and change.broker) == expected


@pytest.mark.system
def test_an_emptied_controller_elects_nobody_until_it_has_caught_up(lab, tmp_path):
    use = Use(lab, Plan((Fault(At(0), Crash("c3", restart_after=3 * SECOND)),)), QUIET)
    inventory = Disks(tmp_path).inventory("c1")
    inventory.begin_rebuilding(WHOLE)
    module = import_module("grading.lab2_log.shared.lost_votes")
    with mock.patch.object(module, "inventory_of", lambda node: node.address == "c1" and inventory):
        use.run_for(2900 * MS)
        assert not any(use.simulation.probes()[name].is_active for name in ("c1", "c2"))
        assert inventory.rebuilding
        use.run_for(3 * SECOND)
    assert not inventory.rebuilding


@pytest.fixture
def disks(reference, tmp_path):
    copies = import_module("grading.lab2_log.playground.broker_copies").BrokerCopies
    disks = Disks(tmp_path, copies(BROKERS, derived=(".index",)))
    for path in (SEGMENT, "u-0/0.log", "topic.ids"):
        disks.write(BROKERS, path)
    return disks


def test_two_brokers_copy_a_partition_from_a_third_that_had_everything(disks):
    for broker in BROKERS[:2]:
        disks.file(broker, SEGMENT).unlink()
    disks.checks.check_all()
    assert disks.inventory("b1").rebuilding == {"t-0"}
    assert disks.inventory("b1").files() == ["topic.ids", "u-0/0.log"]


def test_two_brokers_do_not_copy_from_a_third_that_was_behind(disks):
    disks.write(BROKERS[:2], SEGMENT)
    for broker in BROKERS[:2]:
        disks.file(broker, SEGMENT).unlink()
    with pytest.raises(LostData, match="complete copy of t-0"):
        disks.checks.check_all()


@pytest.mark.parametrize("lost", ["only-0/0.log", "topic.ids"])
def test_the_only_copy_of_a_partition_may_lose_nothing_but_its_index(disks, lost):
    for path in ("only-0/0.log", "only-0/0.index"):
        disks.write(["b1"], path)
    disks.file("b1", "only-0/0.index").unlink()
    disks.checks.check_all()
    disks.file("b1", lost).unlink()
    with pytest.raises(LostData, match="complete copy of only-0"):
        disks.checks.check_all()


def test_accepting_a_loss_leaves_no_partition_with_a_gap(disks):
    disks.write(["b1"], "only-0/0.log")
    for path in ("only-0/0.log", SEGMENT):
        disks.file("b1", path).unlink()
    with pytest.raises(LostData, match=r"move \S+/only-0 and \S+/b1/disk/t-0 away, and delete"):
        disks.checks.check_all()


@pytest.mark.system
@pytest.mark.parametrize("is_recreated", [False, True])
def test_a_log_without_its_topics_id_is_kept_unless_it_is_of_a_deleted_topic(lab, is_recreated):
    use = Use(lab, noise=QUIET)
    simulation = use.simulation
    delete = import_module("grading.lab2_log.shared.topics").DeleteTopic

    def create_again():
        active = next(c for c in ("c1", "c2", "c3") if simulation.probes()[c].is_active)
        simulation.up["gateway"].send(
            active, delete(0, "t", simulation.up["b2"].node.topic_ids["t"])
        )
        use.run_for(SECOND)
        use.say(use.requests.NewTopic("t", 1, 3))

    use.say(use.requests.NewTopic("t", 1, 3))
    use.put("t-0", "deleted")
    create_again()
    use.put("t-0", "old")
    files = {broker: simulation.devices[broker].files for broker in BROKERS}
    old = {path: files["b1"].read(path) for path in files["b1"].files() if path.startswith("t-0/")}
    if is_recreated:
        create_again()
        use.run_for(SECOND)
    for broker in BROKERS:
        simulation.crash(broker, "killed", Survival.ALL)
        files[broker].delete("topic.ids")
    for path, data in old.items() if is_recreated else ():
        files["b1"].append(path, data)  # as if b1 had missed the deletion
    for broker in BROKERS:
        simulation.start(broker)
    use.run_for(2 * SECOND)
    assert values(use, "t-0") == ([] if is_recreated else [b"old"])
