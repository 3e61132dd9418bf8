"""A node whose operations return their arguments, wait, or end its process."""

import os
from collections import namedtuple
from dataclasses import dataclass
from typing import Any

from msgspec import Struct

from distlab.core import Node, Ok, Operation


class Circle(Struct, frozen=True, tag=True):
    radius: int = 1


class Square(Struct, frozen=True, tag=True):
    side: int = 1


class Pair(Struct, frozen=True, array_like=True):
    left: int
    right: int


@dataclass(frozen=True)
class Label:
    text: str = ""


class Reflect(Operation):
    anything: Any = None
    count: int = 0
    data: bytes = b""
    shapes: frozenset[Circle | Square] = frozenset()
    labels: dict[int, tuple[int, Label]] | None = None
    pair: Pair | None = None

    def __post_init__(self):
        assert self.count != 13, "unlucky"


class Fill(Operation):
    size: int


class Grid(Operation):
    pass


class Misname(Operation):
    pass


class Hold(Operation):
    padding: str = ""


class Release(Operation):
    pass


class Signal(Operation):
    number: int


class Mirror(Node):
    held: list[int]
    filled: int = 0

    def on_start(self):
        self.held = []

    def probe(self):
        return {"held": len(self.held), "filled": self.filled}

    def on_reflect(self, reflect: Reflect, ticket):
        self.finish(ticket, Ok(reflect))

    def on_fill(self, fill: Fill, ticket):
        self.filled += 1
        self.finish(self.begin(Grid()), Ok())  # nothing waits for this outcome
        self.finish(ticket, Ok("x" * fill.size))

    def on_grid(self, grid: Grid, ticket):
        self.finish(ticket, Ok({(0, 1): {None: b"a", "b": 2}}))

    def on_misname(self, misname: Misname, ticket):
        self.finish(ticket, Ok(namedtuple("Unreachable", "x")(1)))

    def on_hold(self, hold: Hold, ticket):
        self.held.append(ticket)

    def on_release(self, release: Release, ticket):
        for each in (*self.held, ticket):
            self.finish(each, Ok())
        self.held = []

    def on_signal(self, signal: Signal, ticket):
        os.kill(os.getpid(), signal.number)
