"""Human-readable labels for values."""

from dataclasses import dataclass
from typing import NamedTuple

from msgspec import Struct

from distlab.faults import Cut
from distlab.trace.labels import fault_words, fields_of, outcome_words, plain, plain_state, text_of
from distlab.trace.phrases import fault_sentence, summarized


class Id(Struct, frozen=True, tag=True):
    client: str
    number: int


@dataclass
class Session:
    answers: dict[int, str]


def test_a_nodes_state_is_written_as_python_would() -> None:
    state = {
        "asked": {1: "a", "1": "b"},
        "ids": [Id("c", 1)],
        "alive": {"s1", "s0"},
        "pair": (1, b"key"),
        "session": Session({2: "yes"}),
    }
    assert plain_state(state) == {
        "asked": "{1: 'a', '1': 'b'}",
        "ids": "[Id(client='c', number=1)]",
        "alive": "{'s0', 's1'}",
        "pair": "(1, key)",
        "session": "Session(answers={2: 'yes'})",
    }


def test_bytes_that_are_no_text_are_grouped_from_the_left() -> None:
    assert text_of(b"\xff\x00\x01\x02\x03") == "0xff000102_03"


def test_an_empty_read_result_is_shown() -> None:
    nothing = {"type": "Ok", "value": None}
    assert outcome_words(nothing, "Get") == "Ok None"
    assert outcome_words(nothing, "Put") == "Ok"


def test_a_number_that_means_forever_is_shown_as_a_power() -> None:
    assert fields_of({"type": "Watermark", "time": 2**62, "edge": 1}) == "time=2**62 edge=1"
    assert fields_of({"since": -(2**62), "id": 2**62 + 1}) == f"since=-2**62 id={2**62 + 1}"


def test_a_struct_that_omits_its_defaults_shows_its_other_fields_by_name() -> None:
    class Result(Struct, repr_omit_defaults=True):
        error: str = ""
        children: tuple[str, ...] = ()

    assert fields_of(plain({"result": Result(children=("x",))})) == "result=(children=[x])"


def test_a_message_that_omits_its_defaults_keeps_its_name_and_its_fields() -> None:
    class Vote(Struct, tag=True, repr_omit_defaults=True):
        term: int = 0

    assert plain(Vote()) == {"type": "Vote", "term": 0}


def test_a_diagram_and_a_story_describe_a_fault_in_the_same_words() -> None:
    action = Cut("a", "b", duration=5000)
    assert fault_sentence(action) == "The link from a to b is cut for 5 ms"
    assert fault_words(plain(action)) == "the link from a to b is cut for 5 ms"


def test_a_long_named_tuple_is_summarized_by_its_fields():
    class Sibling(NamedTuple):
        node: str
        number: int
        value: str

    class Update(Struct):
        siblings: tuple[Sibling, ...]

    sibling = Sibling("r1", 3, "x" * 60)
    expected = "Update(siblings=[Sibling(node='r1', number=3, value=<60 characters>)])"
    assert summarized(Update((sibling,))) == expected
    assert summarized(Update((sibling, sibling))) == "Update(siblings=<2 items>)"
