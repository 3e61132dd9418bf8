"""Schedules of part 0A: one kind of damage each; the first has none."""

from __future__ import annotations

from typing import Any

from distlab.core import MS, SECOND
from distlab.faults import Delay, Flip
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import named, nth, scenario

TEXT = "account=100;amt=900"
SWAP = {"type": "SwapWords", "first": 12, "second": 16}
"""Damage that swaps the words "10" and "90" of the body: the text becomes account=900;amt=100."""
LOSE = {"type": "Lose"}


@named
def asking(
    *texts: str, gap: int = 5 * MS, queries: Any = None, responses: Any = None, faults: Any = ()
) -> Scenario:
    """Questions, one every ``gap`` microseconds; and what the switch does to which packet, each way."""
    calls = (Call(n * gap, "asker", "Ask", {"text": text}) for n, text in enumerate(texts))
    return scenario(*calls, faults=faults, queries=queries or {}, responses=responses or {})


def flip_bits(*bits: int) -> dict[str, Any]:
    return {"type": "FlipBits", "bits": list(bits)}


ID_BIT = 64
"""Number of the lowest bit of the correlation id. Flipped, it turns question 2 into question 3."""

SCHEDULES = (
    asking("no trouble", "Three short questions, one after the other.", "one", "two", "three"),
    asking(
        "two words change places",
        "The text arrives as account=900;amt=100, and every sum of its words is what it was.",
        TEXT,
        queries={"0": [SWAP]},
    ),
    asking(
        "two words of an answer change places",
        "The same on the way back.",
        TEXT,
        responses={"0": [SWAP]},
    ),
    asking(
        "the id of an answer is damaged",
        "A good answer comes under the id of another question that is open.",
        "one",
        "two",
        "three",
        gap=0,
        responses={"1": [flip_bits(ID_BIT)], "2": [LOSE]},
    ),
    asking(
        "the id of a question is damaged",
        "A good question comes under the id of another one, whose own query is lost.",
        "one",
        "two",
        "three",
        gap=0,
        queries={"1": [flip_bits(ID_BIT)], "2": [LOSE]},
    ),
    asking(
        "the end of a long question is damaged",
        "The last byte of a hundred.",
        "a long question " * 6 + "end?",
        queries={"0": [flip_bits(8 * 115 + 1)]},
    ),
    asking(
        "a checksum of zeros",
        "The checksum was never filled in, and the body is not what was sent.",
        TEXT,
        queries={"0": [{"type": "Zero", "start": 0, "count": 4}, SWAP]},
    ),
    asking(
        "half of the checksum still fits",
        "Its other half is damaged.",
        TEXT,
        queries={"0": [flip_bits(17)]},
    ),
    asking(
        "cut short",
        "Three bytes arrive, then fifteen, then all but one.",
        "one",
        "two",
        "three",
        queries={"0": [{"type": "Cut", "keep": 3}], "1": [{"type": "Cut", "keep": 15}]},
        responses={"0": [{"type": "Cut", "keep": 20}]},
    ),
    asking(
        "something is added at the end",
        "Eight zeros follow the frame.",
        TEXT,
        queries={"0": [{"type": "Pad", "count": 8}]},
    ),
    asking(
        "an answer comes again, late",
        "When the next questions are open.",
        "one",
        "two",
        "three",
        "four",
        gap=2 * MS,
        responses={"0": [{"type": "Repeat", "after": 3 * MS}]},
    ),
    asking(
        "the first answer is lost",
        "Later ones are not.",
        "one",
        "two",
        "three",
        responses={"0": [LOSE]},
    ),
    asking(
        "the first answer is damaged",
        "Later ones are not.",
        "one",
        "two",
        "three",
        gap=0,
        responses={"0": [flip_bits(200)]},
    ),
    asking(
        "a question comes again",
        "It was answered; the answer was lost.",
        "one",
        "two",
        queries={"0": [{"type": "Repeat", "after": 20 * MS}]},
        responses={"0": [LOSE]},
    ),
    asking(
        "answers overtake each other",
        "The first question's answer takes longest.",
        "one",
        "two",
        "three",
        gap=0,
        faults=[(nth("echo", "switch", "Response"), Delay(20 * MS))],
    ),
    asking(
        "an answer takes eight seconds",
        "It is whole, and its question is still open.",
        "one",
        "two",
        faults=[(nth("echo", "switch", "Response"), Delay(8 * SECOND))],
    ),
    asking(
        "three hundred questions at once",
        "Their ids must be as many.",
        *(f"question {n}" for n in range(300)),
        gap=0,
    ),
    asking(
        "old answers come again to hundreds of later questions",
        "Copies arrive 2, 4, 8 ... 256, and 10 and 100, questions later, each when a question is open.",
        *(f"question {n}" for n in range(300)),
        gap=2 * MS,
        responses={
            str(n): [{"type": "Repeat", "after": 2 * MS * later - 2 * MS}]
            for n, later in enumerate((2, 4, 8, 10, 16, 32, 64, 100, 128, 255, 256))
        },
    ),
    asking(
        "long questions",
        "Of 19, 20, 200 and 2,000 bytes.",
        "x" * 19,
        "y" * 20,
        "z" * 200,
        "0123456789" * 200,
    ),
    asking(
        "letters that take two bytes in UTF-8, and none at all",
        "A body is bytes; the protocol says which text they are, backwards too.",
        "Grüße",
        "",
    ),
    asking(
        "the same question twice",
        "Each of the two wants an answer of its own.",
        "ping",
        "ping",
        gap=10 * MS,
    ),
    asking(
        "a bit flips on the last wire",
        "After the switch, in the body.",
        TEXT,
        faults=[(nth("switch", "echo", "Query"), Flip(8 * 40))],
    ),
)
