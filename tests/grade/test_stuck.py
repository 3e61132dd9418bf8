"""The description of a stuck run is short, and names the message that got no reply."""

import pytest

from distlab.core import MS, Message, Node, Operation, Ticket, Timer
from distlab.core.cluster import Cluster, Member
from distlab.grade.live import LiveStage, perform
from distlab.grade.runs.stuck import last_messages, unfinished
from distlab.trace import Event, Kind


class Buy(Operation, frozen=True):
    pass


class Ask(Message, frozen=True):
    number: int


class Answer(Message, frozen=True):
    pass


class Retry(Timer, frozen=True):
    pass


class Client(Node):
    def on_start(self) -> None:
        self.on_retry()

    def on_retry(self) -> None:
        self.send("server", Ask(0))
        self.set_timer(Retry(), 20 * MS)

    def on_buy(self, buy: Buy, ticket: Ticket) -> None:
        pass


class Silent(Node):
    def on_ask(self, ask: Ask) -> None:
        pass


def sent(*sends):
    return [Event(n, n * MS, a, 0, Kind.SEND, 0, b, what) for n, (a, b, what) in enumerate(sends)]


@pytest.mark.system
def test_a_stuck_live_run_counts_its_operations_and_names_the_message(tmp_path):
    cluster = Cluster({"client": Member(Client), "server": Member(Silent)})
    rounds = [[("client", Buy())] * 200]
    stage = LiveStage(about=(), cluster=cluster, rounds=rounds, judge=lambda run: ())

    def end_after_the_first_message(moment):
        if any(b"Ask" in file.read_bytes() for file in (tmp_path / "events").iterdir()):
            stage.limit = 0

    stage.limit = 60
    reason = perform(stage, tmp_path, end_after_the_first_message).given_up
    assert "Buy of client (200 operations) had not finished" in reason
    assert "Ask" in reason


def test_only_a_few_of_many_clients_are_named():
    text = unfinished((f"c{n}", Buy()) for n in range(50))
    assert text == "Buy of c0, Buy of c1, Buy of c2 and 47 more (50 operations)"


def test_only_a_few_of_many_silent_nodes_are_named():
    sends = [(f"c{n}", f"s{m}", Ask(0)) for n in range(20) for m in range(20)]
    sentences = last_messages(sent(*sends * 3))
    assert len(sentences) == 3
    assert "and 15 more 60 times" in sentences[0]


def test_a_message_is_named_although_others_get_replies():
    sends = [("a", "b", Ask(7))] * 4 + [("a", "b", Ask(8)), ("b", "a", Answer())]
    assert last_messages(sent(*sends)) == ["a has sent Ask(number=7) to b 4 times."]


def test_silence_counts_from_the_last_reply_of_any_peer():
    asks = [("a", "b", Ask(7)), ("a", "c", Ask(7))]
    (sentence,) = last_messages(sent(*asks, ("b", "a", Answer()), *asks * 3))
    assert "6 times since 3 ms" in sentence


def test_a_message_that_is_never_resent_is_named():
    expected = "The last message was Ask(number=7) from a to b."
    assert last_messages(sent(("a", "b", Ask(7)))) == [expected]
