"""``check_protocol``: invariants, conditions, failure models, handwritten scenarios and wrong arguments."""

import pytest

from distlab.core import MS, Message, Node, Ok, Operation, Timer
from distlab.core.errors import DistlabError
from distlab.testing import (
    At,
    Call,
    Crash,
    FailStop,
    FailureModel,
    Plan,
    ProtocolFailure,
    Scenario,
    check_protocol,
    crashes,
    delays,
    losses,
    permanent_crashes,
)


class Token(Message):
    pass


class Release(Timer):
    pass


class Raise(Operation):
    pass


class Holder(Node):
    """Keeps the token for 50 ms. It goes from a to b to c, and then disappears."""

    has_token: bool = False

    def on_start(self):
        if self.address == "a":
            self.on_token(Token())

    def on_token(self, token: Token):
        self.has_token = True
        self.set_timer(Release(), 50 * MS)

    def on_release(self):
        self.has_token = False
        if self.address != "c":
            self.send(chr(ord(self.address) + 1), Token())

    def probe(self):
        return None


class Counter(Node):
    count: int

    def on_start(self):
        self.count = len(self.disk.recover("log", Token))

    def on_raise(self, operation: Raise, ticket):
        self.count += 1
        self.disk.append("log", Token())
        self.save()
        self.finish(ticket, Ok())

    def save(self):
        self.disk.sync("log", "/")


class Forgetful(Counter):
    def save(self):
        pass


@pytest.fixture(autouse=True)
def elsewhere(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.chdir(tmp_path)


def ring(**options):
    return check_protocol(dict.fromkeys("abc", Holder), **{"runs": 10, **options})


def counters(node=Counter, **options):
    calls = [(address, Raise()) for address in "abcabc"]
    return check_protocol(dict.fromkeys("abc", node), lambda _: calls, **{"runs": 10, **options})


def one_holder(nodes):
    assert sum(node.has_token for node in nodes.values()) <= 1


def only_grows(nodes, memory):
    assert nodes["a"].count >= memory.get("count", 0)
    memory["count"] = nodes["a"].count


def two_are_down(nodes):
    return len(nodes) < 2


def test_an_invariant_finds_a_violation_that_the_end_of_the_run_does_not_show():
    ring(faults="messages", eventually=one_holder)
    ring(faults=[losses(), delays()], always=one_holder)
    with pytest.raises(ProtocolFailure, match=r"(?s)has_token: False -> True.*BROKEN one_holder"):
        ring(faults="messages", always=one_holder)


def test_memory_survives_a_crash_but_holds_no_unsynced_state():
    assert counters(always=only_grows).faults["unsynced bytes lost"]
    with pytest.raises(ProtocolFailure, match="1 operation and 1 fault"):
        counters(Forgetful, always=only_grows)


def test_only_the_situations_that_never_occur_are_reported():
    possible = [lambda nodes: nodes["c"].has_token, lambda run: run.tally.get("pause")]
    with pytest.raises(ProtocolFailure, match=r"^No run reached this situation: two_are_down\nIt"):
        ring(faults="pauses", sometimes=[*possible, two_are_down])


@pytest.mark.parametrize("more", [["messages", "partitions"], ["disks"], [permanent_crashes()]])
def test_no_stage_takes_down_more_nodes_than_allowed(more):
    counters(faults=[crashes(at_once=2), *more], sometimes=two_are_down)
    with pytest.raises(ProtocolFailure, match="No run reached"):
        counters(faults=[crashes(at_once=1), *more], sometimes=two_are_down)


def test_only_a_permanent_crash_outlasts_the_faults():
    ring(faults="crashes", eventually=lambda nodes: len(nodes) == 3)
    with pytest.raises(ProtocolFailure, match="b fails permanently") as failure:
        ring(faults=FailureModel(permanent_crashes("b")), eventually=lambda nodes: len(nodes) == 3)
    assert [fault.do for fault in failure.value.scenario.plan.faults] == [FailStop("b")]


def test_disk_faults_have_an_effect():
    assert {"disk full", "sync failed"} <= counters(faults="disks").faults.keys()


def test_a_handwritten_scenario_is_a_regression_test():
    crash = Scenario([Call(0, "a", "Raise")], Plan.of((At(5 * MS), Crash("a", MS, "nothing"))))
    assert counters(always=only_grows, scenarios=[crash], runs=0).runs == 1
    with pytest.raises(ProtocolFailure, match="scenario 1"):
        counters(Forgetful, always=only_grows, scenarios=[crash], runs=0)


def test_a_time_budget_replaces_the_number_of_runs():
    assert ring(runs=10**9, seconds=0.2).runs


def test_stages_run_unless_they_are_off_or_do_not_apply():
    every, none = counters(), counters(walks=False, adversary=False)
    assert min(every.walks, every.attacks) > 0
    assert none.walks == none.attacks == counters(faults="crashes").attacks == 0


@pytest.mark.parametrize(
    "name",
    [
        "cluster",
        "workload",
        "check",
        "always",
        "eventually",
        "sometimes",
        "faults",
        "spare",
        "scenarios",
        "duration",
        "settle",
        "runs",
        "seconds",
        "seed",
        "invariants",
    ],
)
def test_a_wrong_argument_is_explained(name):
    for value in (object(), -1.5, "nonsense", [3], {1: Holder}, lambda: 0, [[crashes]], Holder):
        with pytest.raises(DistlabError):
            check_protocol(**{"cluster": {"c": Holder}, "runs": 1, name: value})


@pytest.mark.parametrize(
    ("mistake", "message"),
    [
        ({"always": lambda nodes: nodes["a"].token}, "invariant itself raised AttributeError"),
        ({"always": lambda nodes: nodes["d"]}, "invariant itself raised KeyError"),
        ({"always": lambda run: True}, "pass it as check"),
        ({"sometimes": lambda nodes: 1 / 0}, "situation itself raised ZeroDivisionError"),
        ({"sometimes": lambda run: 1 / 0}, "situation itself raised ZeroDivisionError"),
        ({"faults": [crashes("s*")]}, r"no node 's\*'"),
        ({"faults": [crashes]}, "faults cannot contain"),
        ({"faults": [crashes(["a"])]}, "in one string"),
        ({"always": one_holder, "live": True}, "live=True takes no"),
    ],
)
def test_a_faulty_claim_or_model_is_named(mistake, message):
    with pytest.raises((ProtocolFailure, DistlabError), match=message):
        ring(**mistake)
