"""Reports show all of a node's state, whatever its classes."""

from collections import deque
from dataclasses import dataclass
from random import Random

import pytest

from distlab.core import Ok
from distlab.trace import Event, Kind
from distlab.trace.phrases import phrase
from distlab.trace.state_text import fields_as_text


class Plain:
    def __init__(self, **fields):
        vars(self).update(fields)


class Slotted:
    __slots__ = ("term", "unset")

    def __init__(self):
        self.term = 3

    def __getattr__(self, name):
        raise KeyError(name)


@pytest.mark.parametrize(
    ("value", "fields"),
    [
        (Plain(count=1, inner=Plain(owner=b"")), {"x.count": "1", "x.inner": "Plain(owner=b'')"}),
        ({"a": deque([Plain(n=None)])}, {"x": "{'a': deque([Plain(n=None)])}"}),
        (
            [Random(), Random().choice, "found at 0x1f>"],
            {"x": "[<Random>, <choice>, 'found at 0x1f>']"},
        ),
    ],
)
def test_plain_objects_show_their_attributes_and_no_addresses(value, fields):
    assert fields_as_text({"x": value}) == fields


def test_cycles_and_long_chains_end():
    chain = first = Plain()
    first.itself = first
    for _ in range(5_000):
        chain = Plain(left=chain, right=chain)
    assert fields_as_text({"x": first}) == {"x.itself": "<Plain>"}
    assert len(str(fields_as_text({"x": chain}))) < 100_000


def test_slots_are_read_without_running_the_objects_code():
    assert fields_as_text({"x": Slotted()}) == {"x.term": "3"}


def test_a_second_reference_does_not_change_a_fields_text():
    entry = Plain(term=1)
    assert fields_as_text({"last": entry, "log": [entry]})["log"] == "[Plain(term=1)]"


def test_a_cycle_of_dataclasses_and_lists_ends():
    @dataclass
    class Link:
        others: list

    link = Link([])
    link.others += [link, link.others]
    assert fields_as_text({"x": Plain(head=link)}) == {"x.head": "Link(others=[<Link>, <list>])"}


def test_objects_of_hidden_modules_stay_closed():
    assert fields_as_text({"x": Plain(secret=1)}, {__name__}) == {"x": "<Plain>"}


def test_a_result_of_none_is_shown_and_an_accessor_refuses_other_kinds():
    event = Event(2, 0, "client", 0, Kind.RETURN, 1, "", (7, Ok()))
    assert phrase(event).endswith("Ok(None)")
    assert (event.ticket, event.outcome) == (7, Ok())
    with pytest.raises(AttributeError, match="only call events"):
        _ = event.operation
