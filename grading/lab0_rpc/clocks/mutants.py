"""Mutants of part 0D: clocks that stand still, go back, know too little or too much."""

from __future__ import annotations

from distlab.core import Address, Message
from distlab.grade.mutants import Mutants
from labs.lab0_rpc import clocks
from labs.lab0_rpc.clocks import Clocked, happened_before, ticked
from labs.lab0_rpc.protocol import Stamp, Stamped

mutant = Mutants("D")

LAMPORT = (
    "L. Lamport, 'Time, clocks, and the ordering of events in a distributed system', 1978, IR2"
)
FIDGE = "C. Fidge, 1988; F. Mattern, 1989"

received = clocks.received


@mutant("RPC-S7", replaces="clocks:received", source=LAMPORT)
def lamport_without_max(clock: Stamp, stamp: Stamp, node: str) -> Stamp:
    """A receiver only counts its own events: what it does next may have a smaller number than what made it do so."""
    return Stamp(clock.lamport + 1, received(clock, stamp, node).vector)


@mutant("RPC-S7", replaces="clocks:received", source=LAMPORT)
def lamport_taken_over(clock: Stamp, stamp: Stamp, node: str) -> Stamp:
    """A receiver takes the sender's number over, also where its own was greater: its clock goes back."""
    return Stamp(stamp.lamport + 1, received(clock, stamp, node).vector)


@mutant("RPC-S9", replaces="clocks:received", source=LAMPORT)
def receipt_does_not_count(clock: Stamp, stamp: Stamp, node: str) -> Stamp:
    """The greater of the two numbers, and no step beyond: the clock stands still over a receipt."""
    return Stamp(max(clock.lamport, stamp.lamport), received(clock, stamp, node).vector)


@mutant("RPC-S8", replaces="clocks:received", source=FIDGE)
def vector_not_merged(clock: Stamp, stamp: Stamp, node: str) -> Stamp:
    """A receiver counts its own events in the vector, and learns nothing of the others'."""
    return Stamp(received(clock, stamp, node).lamport, ticked(clock, node).vector)


@mutant("RPC-S8", replaces="clocks:received", source=FIDGE)
def vector_replaced(clock: Stamp, stamp: Stamp, node: str) -> Stamp:
    """A receiver takes the sender's vector for its own, and forgets what only it had known."""
    own = dict(clock.vector).get(node, 0)
    counts = {**dict(stamp.vector), node: own + 1}
    return Stamp(received(clock, stamp, node).lamport, tuple(sorted(counts.items())))


@mutant("RPC-S8", replaces="clocks:received")
def vector_added_up(clock: Stamp, stamp: Stamp, node: str) -> Stamp:
    """Components are added and not compared: what both knew counts twice."""
    mine, theirs = dict(clock.vector), dict(stamp.vector)
    counts = {n: mine.get(n, 0) + theirs.get(n, 0) for n in mine | theirs}
    merged = Stamp(max(clock.lamport, stamp.lamport), tuple(sorted(counts.items())))
    return ticked(merged, node)


@mutant("RPC-S8", replaces="clocks:ticked")
def ticks_everybody(clock: Stamp, node: str) -> Stamp:
    """Every component goes up with every event: a node claims to know of things that have not happened."""
    counts = {n: count + 1 for n, count in clock.vector} | {
        node: dict(clock.vector).get(node, 0) + 1
    }
    return Stamp(clock.lamport + 1, tuple(sorted(counts.items())))


@mutant("RPC-S9", replaces="clocks:happened_before")
def missing_is_not_zero(a: Stamp, b: Stamp) -> bool:
    """A zero that is written down and one that is left out are taken for different."""
    known = dict(b.vector)
    return a.vector != b.vector and all(n <= known.get(node, -1) for node, n in a.vector)


@mutant("RPC-S9", replaces="clocks:happened_before")
def only_common_nodes(a: Stamp, b: Stamp) -> bool:
    """Compares the nodes that both vectors list; one that is missing should count as 0."""
    mine, theirs = dict(a.vector), dict(b.vector)
    common = mine.keys() & theirs.keys()
    return a.vector != b.vector and all(mine[n] <= theirs[n] for n in common)


@mutant("RPC-S9", replaces="clocks:happened_before", source=LAMPORT)
def before_by_number(a: Stamp, b: Stamp) -> bool:
    """Takes a smaller Lamport number for proof of an earlier event."""
    return a.lamport < b.lamport


@mutant("RPC-S9", replaces="clocks:happened_before", source=FIDGE)
def less_everywhere(a: Stamp, b: Stamp) -> bool:
    """Wants every component to be less, not at most equal and one of them less."""
    known = dict(b.vector)
    return bool(a.vector) and all(count < known.get(node, 0) for node, count in a.vector)


@mutant("RPC-S9", replaces="clocks:happened_before")
def before_itself(a: Stamp, b: Stamp) -> bool:
    """An event happened before itself."""
    return a.vector == b.vector or happened_before(a, b)


@mutant("RPC-S9", replaces="clocks:concurrent")
def concurrent_by_number(a: Stamp, b: Stamp) -> bool:
    """Takes events for concurrent only if their Lamport numbers are equal."""
    return a.lamport == b.lamport and a.vector != b.vector


@mutant("RPC-S9", replaces="clocks:total_order", source=LAMPORT)
def order_with_ties(a: Stamp, node: str) -> tuple[int, str]:
    """Sorts by number alone: two nodes may sort the same events differently."""
    return a.lamport, ""


@mutant("RPC-S9", replaces="clocks:total_order")
def order_by_address(a: Stamp, node: str) -> tuple[str, int]:
    """Sorts by address first: what happened before may come after."""
    return node, a.lamport


@mutant("RPC-S7", source="last-write-wins by client clocks in Cassandra (Jepsen, 2013)")
class WallClock(Clocked):
    """The Lamport number is the time of day; a clock that is set back, or merely slow, makes effects precede causes."""

    def send(self, to: Address, message: Message) -> None:
        self.clock = Stamp(self.now(), ticked(self.clock, self.address).vector)
        super(Clocked, self).send(to, Stamped(self.clock, message))  # type: ignore[arg-type]


@mutant("RPC-S7", source="S. Kulkarni et al., 'Logical physical clocks', 2014, get it right")
class HybridClockGoesBack(Clocked):
    """The greater of wall clock and received number, without its own last one: a jump back shows."""

    def on_stamped(self, stamped: Stamped, sender: Address) -> None:
        super().on_stamped(stamped, sender)
        self.clock = Stamp(max(self.now(), stamped.stamp.lamport + 1), self.clock.vector)


@mutant("RPC-S7", source=LAMPORT)
class SendingIsNoEvent(Clocked):
    """Two sends in a row have one stamp."""

    def send(self, to: Address, message: Message) -> None:
        if not self.clock.lamport:
            self.clock = clocks.ticked(self.clock, self.address)
        super(Clocked, self).send(to, Stamped(self.clock, message))  # type: ignore[arg-type]


@mutant("RPC-S8")
class StampedTooEarly(Clocked):
    """The message carries the clock before the send: an empty vector, the first time, which is before everything."""

    def send(self, to: Address, message: Message) -> None:
        super(Clocked, self).send(to, Stamped(self.clock, message))  # type: ignore[arg-type]
        self.clock = clocks.ticked(self.clock, self.address)


@mutant("RPC-S7")
class HandlesBeforeLearning(Clocked):
    """What a message causes is sent before the clock has heard of the message."""

    def on_stamped(self, stamped: Stamped, sender: Address) -> None:
        self.dispatch(stamped.message, sender)
        self.clock = clocks.received(self.clock, stamped.stamp, self.address)


@mutant("RPC-S8")
class AnswersTeachNothing(Clocked):
    """Stamps of answers are not looked at."""

    def on_stamped(self, stamped: Stamped, sender: Address) -> None:
        if type(stamped.message).__name__ == "Answer":
            self.dispatch(stamped.message, sender)
        else:
            super().on_stamped(stamped, sender)


@mutant(
    "RPC-L4",
    source="ordering mistaken for freshness; cf. total-order broadcast, which waits and does not drop",
)
class DropsOldNews(Clocked):
    """Drops a message whose number is not greater than the clock: it is concurrent, not out of date."""

    def on_stamped(self, stamped: Stamped, sender: Address) -> None:
        if stamped.stamp.lamport > self.clock.lamport:
            super().on_stamped(stamped, sender)


@mutant("RPC-S8", kind="cost")
class OneComponentPerEvent(Clocked):
    """The vector has a component for every event: it tells before and after, and grows without end."""

    events: int

    def on_start(self) -> None:
        self.events = 0
        super().on_start()

    def send(self, to: Address, message: Message) -> None:
        self.events += 1
        self.clock = clocks.ticked(self.clock, f"{self.address}/{self.events}")
        super(Clocked, self).send(to, Stamped(self.clock, message))  # type: ignore[arg-type]


@mutant("RPC-S8")
class OneComponentForAllClients(Clocked):
    """Components are kept by role, not by node: clients that never met seem to know of each other."""

    def send(self, to: Address, message: Message) -> None:
        name = self.address.rstrip("0123456789")
        self.clock = clocks.ticked(self.clock, name)
        super(Clocked, self).send(to, Stamped(self.clock, message))  # type: ignore[arg-type]


@mutant("RPC-S8", replaces="clocks:received")
def vector_of_ten(clock: Stamp, stamp: Stamp, node: str) -> Stamp:
    """Keeps the ten greatest components: in a larger cluster it forgets what it had known."""
    after = received(clock, stamp, node)
    greatest = sorted(after.vector, key=lambda each: (each[0] != node, -each[1]))[:10]
    return Stamp(after.lamport, tuple(sorted(greatest)))


@mutant("RPC-S9", replaces="clocks:total_order")
def order_by_initial(a: Stamp, node: str) -> tuple[int, str]:
    """Breaks ties by the first letter of the address, which all clients share."""
    return a.lamport, node[0]


@mutant("RPC-L4")
class DropsTheOvertaken(Clocked):
    """Takes a message whose stamp tells nothing new for a copy: it may only have been overtaken."""

    def on_stamped(self, stamped: Stamped, sender: Address) -> None:
        if not clocks.is_known(stamped.stamp, self.clock):
            super().on_stamped(stamped, sender)
