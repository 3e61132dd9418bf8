"""Random scenarios for part 0A, and the lower bounds for shrinking them."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import MS, SECOND
from distlab.faults import Delay, Fault, Flip, Noise, Nth, Plan
from distlab.grade.draw import logarithmic
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller

WORDS = (
    "account=100;amt=900",
    "account=900;amt=100",
    "hello",
    "to be or not to be",
    "x",
    "0" * 24,
    "größer",
)
ENDS = ("", "", "", " ", "\n", "\0", "ÿ", "A")
"""Characters for the ends of a text, which careless code strips or changes."""


def generate(random: Random) -> Scenario:
    """Return a random scenario in which queries and responses are corrupted, lost, duplicated and reordered."""
    if random.random() < 0.05:
        return _many_questions(random)
    count = int(logarithmic(random, 1, 16))
    gap = random.choice([0, 0, 1 * MS, 5 * MS, 20 * MS, 400 * MS])
    same = random.random() < 0.1
    word = random.choice(["ping", ""])
    texts = [word if same else _text(random, n) for n in range(count)]
    calls = tuple(Call(n * gap, "asker", "Ask", {"text": texts[n]}) for n in range(count))
    harm = random.choice([0.0, 0.0, 0.2, 0.5, 0.8])
    shape: dict[str, Any] = {
        way: {
            str(n): [_damage(random) for _ in range(random.choice([1, 1, 2]))]
            for n in range(2 * count)
            if random.random() < harm
        }
        for way in ("queries", "responses")
    }
    links = (("asker", "switch"), ("switch", "echo"), ("echo", "switch"), ("switch", "asker"))
    flips = tuple(
        Fault(
            Nth(*random.choice(links), n=random.randint(1, count)), Flip(random.randrange(8 * 80))
        )
        for _ in range(random.choice([0, 0, 2, 8] if harm else [0, 0, 0, 2]))
    )
    noise = Noise(
        seed=random.getrandbits(30),
        delay=random.choice([(1 * MS, 1 * MS), (1 * MS, 10 * MS), (1 * MS, 40 * MS)]),
        loss=random.choice([0.0, 0.0, 0.1, 0.3]),
        duplicate=random.choice([0.0, 0.1, 0.3]),
        straggle=random.choice([0.0, 0.05]),
    )
    return Scenario(calls, Plan(flips), noise, shape)


def _text(random: Random, number: int) -> str:
    return f"{random.choice(ENDS)}{random.choice(WORDS)} {number}{random.choice(ENDS)}"


def _many_questions(random: Random) -> Scenario:
    """Return hundreds of questions, some of whose responses come again, or only, after any number of later ones.

    Most of the queries may be lost, so that their operations stay pending.
    """
    gap = random.choice([0, 2 * MS])
    calls = tuple(
        Call(n * gap, "asker", "Ask", {"text": f"question {n}"})
        for n in range(random.randint(270, 330))
    )
    again = {
        str(n): [{"type": "Repeat", "after": 2 ** random.randint(4, 8) * 2 * MS - MS}]
        for n in range(0, 60, 2)
    }
    slow = Fault(
        Nth("switch", "asker", random.randint(1, 9)), Delay(random.choice([1, 8]) * SECOND)
    )
    lost = {str(n): [{"type": "Lose"}] for n in range(10, random.choice([10, 265]))}
    return Scenario(calls, Plan((slow,)), Noise(), {"queries": lost, "responses": again})


def _damage(random: Random) -> dict[str, Any]:
    kind = random.randrange(8)
    if kind <= 1:
        return {"type": "SwapWords", "first": random.randrange(40), "second": random.randrange(40)}
    if kind == 2:
        return {"type": "Cut", "keep": random.randrange(60)}
    if kind == 3:
        return {"type": "Pad", "count": random.randint(1, 8)}
    if kind == 4:
        return {
            "type": "Zero",
            "start": random.choice([0, 8, 16, 20]),
            "count": random.randint(1, 24),
        }
    if kind == 5:
        # Flip two bits that are 1 to 64 positions apart. Weak checksums miss some of these errors.
        first = random.randrange(8 * 40)
        return {"type": "FlipBits", "bits": [first, first + random.choice([1, 8, 16, 32, 64])]}
    if kind == 6:
        return {"type": "Repeat", "after": logarithmic(random, 1 * MS, 1_500 * MS)}
    return {"type": "Lose"}


SMALLER: Smaller = {"queries": 0, "responses": 0, "queries.*": 1, "responses.*": 1}
