"""The story of a unit test has the call that failed, even if the test went on."""

from distlab.core import MS, Address, Message, Node, Timer
from distlab.grade.unit_tests import Bench, Wrong, last_story


class Add(Message, frozen=True):
    amount: int


class Total(Message, frozen=True):
    amount: int


class Beat(Timer, frozen=True):
    pass


class Counter(Node):
    total: int

    def on_start(self) -> None:
        self.total = 0
        self.set_timer(Beat(), 100 * MS)

    def on_add(self, add: Add, sender: Address) -> None:
        self.total += add.amount
        self.send(sender, Total(self.total))

    def on_beat(self, beat: Beat) -> None:
        self.send(Address("monitor"), Add(0))
        self.set_timer(beat, 100 * MS)


def counted(times, *addresses):
    Bench.latest = None
    for address in addresses or ["a"]:
        bench = Bench(Counter, None, address)
        for _ in range(times):
            bench.deliver(Add(1 if address == "a" else 100), "client")
    return bench


def story(*wrong):
    return last_story(repr, Wrong(*wrong).verdict)


def test_the_wrong_output_is_shown_with_the_expected_one():
    counted(20)
    lines = story("The replies differ.", Total(1), Total(7))
    assert lines[1:3] == ("   sends Total(amount=1) to client", "(3 more inputs)")
    assert lines[-3:] == (
        "> 0 ms: Add(amount=1) from client",
        "   sends Total(amount=7) to client",
        "(13 more inputs)",
    )


def test_the_wrong_output_of_another_node_is_shown():
    counted(2, "a", "b")
    assert "> 0 ms, a: Add(amount=1) from client" in story("It is wrong.", "", [Total(2)])


def test_the_node_that_the_reason_names_is_shown():
    counted(1, "a", "b")
    assert "0 ms, a: Add(amount=1) from client" in story("Node a did not sync.")


def test_timers_do_not_displace_the_last_call():
    counted(1).advance(2000 * MS)
    lines = story("Nothing happened.")
    assert "0 ms: Add(amount=1) from client" in lines
    assert lines[-3:-1] == ("(18 more inputs)", "2000 ms: Beat()")


def test_a_story_that_has_the_wrong_output_is_unchanged():
    counted(20)
    assert story("It is wrong.", "", Total(19)) == last_story()


def test_an_output_of_an_earlier_test_is_not_shown():
    counted(20)
    counted(2)
    assert story("It is wrong.", "", Total(7)) == last_story()
