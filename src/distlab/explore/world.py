"""The view of a global state (a world) that predicates receive: node states, messages in flight and client
operations.

Predicates are checked in every state, but most states differ only in parts that a predicate does not read. The
view records which bits are read, and :class:`Watch` caches the result for all states that agree on those bits.
For example, a predicate that reads two of five nodes runs once for each pair of their local states. A predicate
must therefore be a pure function of the state.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from msgspec import Struct

from distlab.core.errors import ScenarioError
from distlab.core.values import Address, Message, Timer
from distlab.explore.handling import Entry
from distlab.explore.program import Program
from distlab.explore.record import Record, restored
from distlab.explore.scope import Predicate
from distlab.explore.space import Reader, Space


class Parcel(Struct, frozen=True):
    """A message in flight."""

    source: Address
    to: Address
    message: Message


class Seen:
    """A view of one node, whose state fields are available as attributes: ``world["n1"].term``."""

    def __init__(self, node: Program, record: Record) -> None:
        self.address = node.address
        self.is_up = record.state is not None
        self._node = restored(node.program, record.state) if record.state is not None else None
        if self._node is not None:
            self._node.config = node.config  # probe() may read the config

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        if self._node is None:
            raise ScenarioError(
                f"{name} of {self.address} was asked for while it is down: check is_up first, or use world.up()"
            )
        return getattr(self._node, name)

    def probe(self) -> Any:
        """Return the result of the node's ``probe()``, or None while the node is down."""
        return None if self._node is None else self._node.probe()


class World:
    """A view of one global state of the cluster."""

    def __init__(self, space: Space, packed: int) -> None:
        self._space = space
        self._packed = packed
        self.read = 0
        """Mask of the bits that were read."""

    def __getitem__(self, address: str) -> Seen:
        return self._at(self._space.index[Address(address)])

    def nodes(self, role: str = "") -> list[Seen]:
        """Return all nodes, or those with ``role``, in cluster order."""
        spaces = enumerate(self._space.nodes)
        return [self._at(i) for i, node in spaces if not role or node.role == role]

    def up(self, role: str = "") -> list[Seen]:
        """Return the running nodes, optionally only those with ``role``."""
        return [node for node in self.nodes(role) if node.is_up]

    def history(self) -> list[Entry]:
        """Return all client operations as (ticket, operation, outcome or None), grouped by client."""
        places = range(len(self._space.nodes))
        return [entry for place in places for entry in self._record(place).history]

    def timers(self, address: str) -> tuple[Timer, ...]:
        """Return the pending timers of the node at ``address``."""
        return tuple(self._record(self._space.index[Address(address)]).timers)

    def messages(self, *classes: type[Message]) -> list[Parcel]:
        """Return the messages in flight, optionally only of ``classes``. Under ``SET``, these are all ever sent."""
        return list(self._messages(classes))

    def _messages(self, classes: tuple[type[Message], ...]) -> Iterator[Parcel]:
        space = self._space
        for wanted in classes or (None,):
            mask = space.bits_of(wanted)
            self.read |= mask
            space.depends_on(wanted)
            for letter in space.letters_in(self._packed & mask):
                yield Parcel(letter.source, letter.to, letter.message)

    def _at(self, place: int) -> Seen:
        record = self._record(place)
        if record.seen is None:
            record.seen = Seen(self._space.nodes[place], record)
        seen: Seen = record.seen
        return seen

    def _record(self, place: int) -> Record:
        self.read |= self._space.local_mask(place)
        return self._space.record(self._packed, place)


class Watch(Reader):
    """A predicate with a cache of its results.

    The result is the reason if an invariant is violated, "yes" if any other predicate holds, and "" otherwise.
    """

    def __init__(self, space: Space, name: str, ask: Predicate, *, as_invariant: bool) -> None:
        super().__init__()
        self.name = name
        self.known: dict[int, str] = {}
        """The cached results, indexed by ``world & mask``."""
        self._space = space
        self._ask = ask
        self._as_invariant = as_invariant

    def __call__(self, packed: int) -> str:
        """Evaluate the predicate and cache its result."""
        world = World(self._space, packed)
        self._space.watching = self
        answer = self._ask(world)
        self._space.watching = None
        # The predicate read bits outside the mask, so the cache keys are too coarse.
        if world.read & ~self.mask:
            self.widen(world.read)
        reason = self._reason(answer)
        self.known[packed & self.mask] = reason
        return reason

    def widen(self, bits: int) -> None:
        """Add ``bits`` to the mask, and clear the cache because its keys do not include them."""
        self.mask |= bits
        self.known.clear()

    def _reason(self, answer: Any) -> str:
        if self._as_invariant:
            if answer is None or answer is True:
                return ""
            return answer if isinstance(answer, str) and answer else "it does not hold"
        return "yes" if answer else ""
