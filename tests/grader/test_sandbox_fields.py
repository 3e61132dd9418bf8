"""Messages, timers and jobs with every supported type of field behave the same with and without the sandbox."""

import pytest

from tests.grade.toygrader import tree
from tests.grader.sandboxcompare import compare

FIELDS = [
    ("int", "-5"),
    ("int", "2**63"),
    ("float", "0.5"),
    ("float", "2"),
    ("bool", "True"),
    ("str", "'é'"),
    ("bytes", "b'\\xff'"),
    ("int | None", "None"),
    ("int | str", "'a'"),
    ("Color", "Color.RED"),
    ("Phase", "Phase.OPEN"),
    ("Rank", "Rank.LOW"),
    ("Level", "Level.INFO"),
    ("Mode", "Mode.READ | Mode.WRITE"),
    ("Mode", "Mode(0)"),
    ("Color | None", "Color.RED"),
    ("Point", "Point(1, Color.RED)"),
    ("Ballot", "Ballot(1, Phase.OPEN)"),
    ("Put", "Put(1)"),
    ("Entry", "Entry(Ballot(2, Phase.OPEN))"),
    ("Tree", "Tree((Tree(()),))"),
    ("Box[Color]", "Box(Color.RED)"),
    ("tuple[Color, ...]", "(Color.RED, Color.BLUE)"),
    ("tuple[int, Point]", "(1, Point(1, Color.RED))"),
    ("frozenset[Ballot]", "frozenset([Ballot(1, Phase.OPEN)])"),
    ("frozenset[Point]", "frozenset([Point(1, Color.RED)])"),
    ("Literal['a', 1]", "1"),
    ("Literal[True]", "True"),
    ("Annotated[int, msgspec.Meta(ge=0)]", "1"),
    ("Address", "Address('a')"),
    ("Leader", "Leader(Address('a'))"),
    ("Any", "(1, Color.RED)"),
    ("tuple", "(1, (2,))"),
    ("str", "Phase.OPEN"),
    ("int | msgspec.UnsetType = msgspec.UNSET", "msgspec.UNSET"),
    ("Ballot = Ballot(0, Phase.OPEN)", "Ballot(1, Phase.OPEN)"),
    ("Color = Color.BLUE", "Color.RED"),
    ("Decimal", "Decimal('1.50')"),
    ("date", "date(2020, 1, 2)"),
    ("timedelta", "timedelta(seconds=1.5)"),
    ("datetime", "datetime(2020, 1, 2, tzinfo=UTC)"),
    ("datetime", "datetime(2020, 1, 2)"),
]
MUTABLE = [
    ("list[Color]", "[Color.RED]"),
    ("set[Rank]", "{Rank.LOW}"),
    ("bytearray", "bytearray(b'a')"),
    ("dict[Color, Ballot]", "{Color.RED: Ballot(1, Phase.OPEN)}"),
    ("dict[Point, int]", "{Point(1, Color.RED): 1}"),
    ("dict[Ballot, int]", "{Ballot(1, Phase.OPEN): 1}"),
    ("Row", "{'color': Color.RED}"),
]
"""Only a message may hold these, because timers and jobs are hashed."""
NEVER_DECODED = [("int", "1.5"), ("int", "(1, 2)"), ("int", "None")]
"""Only a timer may hold these, because its fields are not checked."""

TOP = """
import enum
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from typing import Annotated, Any, Generic, Literal, NamedTuple, NewType, TypedDict, TypeVar

import msgspec

from distlab.core import Address, Job, Level, Message, Node, Timer
from labs.lab9_toy.protocol import Put, Stored

T, Leader = TypeVar("T"), NewType("Leader", Address)
Color, Mode = enum.Enum("Color", "RED BLUE"), enum.Flag("Mode", "READ WRITE")
Phase, Rank = enum.StrEnum("Phase", "OPEN"), enum.IntEnum("Rank", "LOW")
Point, Row = NamedTuple("Point", [("x", int), ("color", Color)]), TypedDict("Row", {"color": Color})

@dataclass(frozen=True)
class Ballot:
    number: int
    phase: Phase

class Entry(msgspec.Struct, frozen=True):
    ballot: Ballot

class Tree(msgspec.Struct, frozen=True):
    children: "tuple[Tree, ...]"

class Box(msgspec.Struct, Generic[T], frozen=True):
    content: T
"""


def program():
    """Return a server that sends, sets and runs each value, and logs what its handlers receive."""
    classes, starts, handlers = [], [], []
    for kind, fields in (
        ("Message", FIELDS + MUTABLE),
        ("Timer", FIELDS + NEVER_DECODED),
        ("Job", FIELDS),
    ):
        for annotation, value in fields:
            name, more = f"Case{len(classes)}", ""
            classes.append(f"class {name}({kind}):\n    field: {annotation}\n")
            if kind == "Message":
                starts.append(f"self.send(self.address, {name}({value}))")
            elif kind == "Timer":  # equal timers replace each other, so only the last one fires
                starts += [f"self.set_timer({name}({value}), {after})" for after in (1, 2)]
            else:
                starts.append(f"self.run_job({name}({value}))")
                if "=" not in annotation:
                    classes[-1] += f"    Result = {annotation}\n"
                result = "None" if "=" in annotation else "self.field"
                classes[-1] += f"    def run(self, io):\n        yield\n        return {result}\n"
                more = ", outcome"
            handlers.append(
                f"def on_{name.lower()}(self, value: {name}{more}): self.show(value{more})"
            )
    methods = [
        "def on_start(self): " + "; ".join(starts),
        "def on_put(self, put: Put, sender): self.send(sender, Stored(put.id))",
        "def show(self, *values): self.log.info('received', repr(values))",
        "def probe(self): return []",
        *handlers,
    ]
    text = "\n".join([TOP, *classes, "class Keeper(Node):", *(f"    {line}" for line in methods)])
    return text, len(classes)


@pytest.mark.system
def test_each_handler_receives_the_same_value_in_the_sandbox(tmp_path):
    text, count = program()
    found = compare(tree(tmp_path, text), "9", "A", "own", 1)
    plain, sandboxed = found["plain"][0], found["sealed"][0]
    assert (plain.problem, sandboxed.problem) == (None, None)
    expected, received = ([e for e in one.trace if "'received'" in e] for one in (plain, sandboxed))
    assert len(expected) == count
    assert not [line for line in expected if "Failed" in line]
    assert received == expected
    assert sandboxed.digest == plain.digest
