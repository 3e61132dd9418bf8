"""The parts of lab 9's live store that need no sockets: the RESP parser, the commands, and the log on Raft."""

import random
from importlib import import_module
from types import GeneratorType, SimpleNamespace

import pytest
from msgspec.structs import replace

from distlab.check import History
from distlab.core import MS, SECOND, Ok
from distlab.core.cluster import Cluster, Member
from distlab.faults import At, Fault, Partition, Plan
from distlab.grade.solution import load_lab, load_whole
from distlab.sim import Simulation
from grading.lab9_store.playground.backoff import Backoff

NAMES = ("resp", "session", "members", "topology")


@pytest.fixture(scope="module")
def lab():
    solution, _ = load_whole(load_lab("9"), "reference")
    modules = {name: import_module(f"grading.lab9_store.playground.{name}") for name in NAMES}
    protocol, caller = (import_module(f"labs.lab9_store.{name}") for name in ("protocol", "caller"))
    return SimpleNamespace(solution=solution, protocol=protocol, caller=caller, **modules)


def test_retries_become_rare_but_do_not_stop():
    backoff = Backoff()
    sent = [tick for tick in range(600) if backoff.try_attempt("pull", tick * 100 * MS)]
    assert sent[:2] == [0, 1]
    assert 30 < len(sent) < 70


def parse_in_pieces(resp, data, choose, longest):
    """Return the requests and errors in ``data``, and the most bytes that were held between two pieces."""
    parser, buffer, found, held, at = resp.Parser(), bytearray(), [], 0, 0
    while at < len(data):
        buffer += data[at : (at := at + choose.randint(1, longest))]
        try:
            while (request := parser.take(buffer)) is not None:
                found.append(request if isinstance(request, list) else "refused")
        except resp.ProtocolError:
            return [*found, "closed"], held
        held = max(held, len(buffer) + parser.size)
    return found, held


def test_requests_are_parsed_wherever_the_bytes_are_split(lab):
    choose = random.Random(1)
    for _ in range(300):
        requests = [
            [bytes(choose.choices(b"*$\r\n1a\0", k=choose.randrange(12))) for _ in range(count)]
            for count in choose.choices(range(5), k=4)
        ]
        data = b"".join(map(lab.resp.encode, requests)) + b"PING  now\r\n"
        assert parse_in_pieces(lab.resp, data, choose, 9)[0] == [*requests, [b"PING", b"now"]]


def test_damaged_requests_raise_only_protocol_errors(lab):
    choose, endings = random.Random(2), set()
    for _ in range(5000):
        data = bytearray(lab.resp.encode([b"SET", b"key", b"value"]) * 2)
        for _ in range(choose.randint(1, 3)):
            at = choose.randrange(len(data))
            insert = choose.choice([b"", b"-", b"9" * 7, b"\r\n", b"*", b"$", choose.randbytes(2)])
            data[at : at + choose.randrange(3)] = insert
        found, _ = parse_in_pieces(lab.resp, data, choose, 20)
        endings.add(found[-1:] == ["closed"])
    assert endings == {False, True}


@pytest.mark.parametrize("sizes", [[5 << 20], [1 << 20] * 5, [1] * 5000], ids=len)
def test_an_oversized_request_is_dropped_as_it_arrives(lab, sizes):
    data = lab.resp.encode([b"x" * size for size in sizes]) + lab.resp.encode([b"PING"])
    found, held = parse_in_pieces(lab.resp, data, random.Random(3), 64 << 10)
    assert found == ["refused", [b"PING"]]
    assert held <= lab.resp.MAX_REQUEST + 20


@pytest.mark.parametrize("port", ["gateway", "g1"])
def test_any_words_get_a_reply(lab, port):
    machines = lab.members.MACHINES
    ports = {machine: dict.fromkeys(lab.members.GROUPS, 1) for machine in machines}
    topology = lab.topology.Topology(machines[0], ports, lab.protocol.Layout(), [])
    session = lab.session.Session(SimpleNamespace(topology=topology), port)
    words = [b"", b"3", b"-1", b"9" * 5000, b"\xff\r\n", b"get", b"slots", b"rebalance", b"g1"]
    choose, kinds = random.Random(4), set()
    for _ in range(5000):
        name = choose.choice([*lab.session.COMMANDS, *words])
        reply = session.execute([name, *choose.choices(words, k=choose.randrange(4))])
        if isinstance(reply, GeneratorType):
            reply = finish(lab, reply)
        encoded = lab.resp.encode(reply, session.version)
        kinds.add(encoded[:1])
        assert encoded[:1] != b"-" or encoded.count(b"\n") == 1
    assert kinds >= {b"+", b"-", b":", b"$", b"*", b"%"}


def finish(lab, program):
    """Run a program against a store in which every key has the value 1."""
    try:
        calls = next(program)
        while True:
            calls = program.send([lab.protocol.Result(7, b"1")] * len(calls))
    except StopIteration as end:
        return end.value
    except lab.resp.Error as error:
        return error


def test_an_isolated_leader_does_not_serve_a_stale_read(lab):
    """Client "old" is cut off with m1, and reads after the other machines have replaced the value."""
    members, caller = lab.members, lab.caller
    members.load_raft("reference")
    store = members.store_config(["g1"])
    programs = lab.solution.module("root").Root, lab.solution.module("server").Server
    first, *others = (members.members_on(each, store, *programs) for each in members.MACHINES)
    isolated, rest = first | {"old": Member(caller.Caller, store)}, others[0] | others[1]
    rest["new"] = Member(caller.Caller, store)
    log = isolated["log-g1a"]
    never_steps_down = type("Log", (log.program,), {"on_quorum_check": lambda self: None})
    isolated["log-g1a"] = replace(log, program=never_steps_down)
    cut = Partition((tuple(isolated), tuple(rest)), 5 * SECOND)
    simulation = Simulation(Cluster(isolated | rest), Plan((Fault(At(3 * SECOND), cut),)))
    simulation.call(0, "old", caller.Rebalance(("g1",)))
    simulation.call(2500 * MS, "old", caller.Put("key", "1"))
    simulation.call(3100 * MS, "new", caller.Put("key", "2"))
    simulation.call(7 * SECOND, "old", caller.Get("key"))
    simulation.run(7 * SECOND)
    assert simulation.up["g1a"].node.is_leader
    simulation.run(11 * SECOND)
    *_, write, read = History.of(simulation.trace.events)
    assert write.ended < read.began
    assert read.outcome == Ok("2")
