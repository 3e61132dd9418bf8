"""Runs one replica of part 10F as an acceptor and as a proposer, among models that use the provided messages."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.core import MS, Address, Info, Node, Ticket
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import OneNode, Stage
from distlab.grade.rules import luck
from distlab.grade.scenario import ONE_NODE, Scenario
from distlab.grade.schedules import from_steps
from distlab.grade.solution import Solution
from grading.lab10_leaderless.network.cluster import addresses
from grading.lab10_leaderless.network.generate import draw_values
from grading.lab10_leaderless.paxos import cluster as whole
from grading.lab10_leaderless.paxos.judges import finishes_in_time
from grading.lab10_leaderless.paxos.rules import uses_given_messages
from grading.lab10_leaderless.paxos.schedules import cas, read, write
from labs.lab10_leaderless.acceptor_storage import Ballot
from labs.lab10_leaderless.paxos_messages import Accept, Accepted, Prepare, Promise, Rejected
from labs.lab10_leaderless.paxos_protocol import PaxosConfig, Write

NODE = Address("r1")


class PeerConfig(PaxosConfig, frozen=True):
    seed: int = 0


class Peer(Node):
    """Never crashes. It tries each write once, with any unused ballot, and loses some of its own requests."""

    config: PeerConfig
    seen: dict[str, list[Prepare | Accept]]
    """The requests that it has granted, by key. Their ballots never decrease."""
    values: dict[tuple[str, Ballot], str]
    voters: dict[tuple[str, Ballot], set[Address]]

    def on_start(self) -> None:
        self.seen, self.values, self.voters = {}, {}, {}

    def on_write(self, write: Write, ticket: Ticket) -> None:
        random = luck(self.config.seed, self.address, write.key, write.value)
        number = max(1, self._promised(write.key).round + random.choice([-1, 0, 0, 1, 1, 1, 3]))
        while (write.key, ballot := Ballot(number, self.address)) in self.values:
            number += 1
        self.values[write.key, ballot], self.voters[write.key, ballot] = write.value, set()
        self._send_to_some(Prepare(write.key, ballot), 0.9)
        self.finish(ticket, Info("a model does not wait for the outcome"))

    def on_promise(self, promise: Promise, sender: Address) -> None:
        voters = self.voters.get(about := (promise.key, promise.ballot))
        if voters is not None and sender not in voters:
            voters.add(sender)
            if len(voters) == len(self.config.nodes) // 2 + 1:
                self._send_to_some(Accept(*about, self.values[about]), 0.65)

    def on_accepted(self, accepted: Accepted) -> None:
        pass

    def on_rejected(self, rejected: Rejected) -> None:
        pass

    def on_prepare(self, prepare: Prepare, sender: Address) -> None:
        if self._grants(prepare, sender):
            accepts = (each for each in self.seen[prepare.key][::-1] if isinstance(each, Accept))
            last = next(accepts, Accept(prepare.key, Ballot(), None))
            self.send(sender, Promise(prepare.key, prepare.ballot, last.ballot, last.value))

    def on_accept(self, accept: Accept, sender: Address) -> None:
        if self._grants(accept, sender):
            self.send(sender, Accepted(accept.key, accept.ballot))

    def _promised(self, key: str) -> Ballot:
        return self.seen[key][-1].ballot if key in self.seen else Ballot()

    def _grants(self, request: Prepare | Accept, sender: Address) -> bool:
        if request.ballot < (promised := self._promised(request.key)):
            self.send(sender, Rejected(request.key, request.ballot, promised))
            return False
        self.seen.setdefault(request.key, []).append(request)
        return True

    def _send_to_some(self, request: Prepare | Accept, share: float) -> None:
        random = luck(self.config.seed, request)
        for node in self.config.nodes:
            if random.random() < share:
                self.send(node, request)


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    """Return the stage. If the replica has its own messages, the run ends before its first call."""
    stage = whole.cluster(solution, scenario)
    replica, config = stage.cluster.members[NODE], whole.config_of(scenario.shape)
    peer = Member(Peer, PeerConfig(config.nodes, config.timeout, scenario.shape[ONE_NODE]))
    members: dict[str, Member] = {node: replica if node == NODE else peer for node in config.nodes}
    until = stage.until if uses_given_messages(replica.program) else 0
    return replace(stage, cluster=Cluster(members), until=until)


def generate(random: Random) -> Scenario:
    """Return operations at the replica, mixed with writes at its peers."""
    nodes, keys = random.choice([3, 3, 3, 4, 5]), random.choice(["x", "x", "x", "xy"])
    values, own_share = draw_values(random), random.choice([0.3, 0.5, 0.8])
    gaps = random.choice([(0, 2, 5, 20), (3, 10, 40), (3, 30, 90)])
    calls, written, at = [], list[str | None]([None]), 5
    for _ in range(random.randint(4, 10)):
        key, kind = random.choice(keys), random.choice(["read", "write", "cas"])
        old, value = random.choice([*written[-2:], None]), next(values)
        if random.random() > own_share:
            calls.append(write(at, random.choice(addresses(nodes)[1:]), value, key))
        elif kind == "read":
            calls.append(read(at, NODE, key))
        elif kind == "write":
            calls.append(write(at, NODE, value, key))
        else:
            calls.append(cas(at, NODE, old, value, key))
        written += [value] * (calls[-1].operation != "Read")
        at += random.choice(gaps)
    return from_steps(*calls, nodes=nodes, timeout=random.choice([100, 400]))


REPLICA = OneNode(
    node=NODE,
    cluster=cluster,
    generate=generate,
    runs=80,
    late=100 * MS,
    judges={"LL-L6": finishes_in_time},
    has_real_records=True,
)
