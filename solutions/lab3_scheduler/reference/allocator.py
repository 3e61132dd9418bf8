"""The master's policy: which framework is offered a machine, and which attempts are revoked for it (part 3F).

Theory of operation. The master does not know what a framework needs, so it cannot choose well. It can only let
everybody have a look. Each machine goes round: of those that want offers and have not just refused this one, the
framework that has waited longest for *it* is next. A turn by least use, as in part 3B, is not enough by itself: five
frameworks that use nothing and can use nothing here stand in front for ever, since the first has forgotten its
refusal when the fifth has uttered its own (SPARK-13001).

A refusal is of one machine by one framework, and of so much room: more of it is another offer. It is forgotten in
time.

Who is owed something is asked first. If that does not help for a while, others must go: only from frameworks that
have more than they are owed themselves, and not more than is missing.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from msgspec import Struct

from labs.lab3_scheduler.offers import Guarantee, Launch
from labs.lab3_scheduler.scheduling import NOTHING, Resources


class Refusal(Struct, frozen=True):
    """A declined offer: the room, and the time until which it is not offered again."""

    room: Resources
    until: int


class Allocator:
    """Turns, refusals, guarantees. It is told what time it is."""

    def __init__(self, guarantees: Sequence[Guarantee]) -> None:
        self.guaranteed = {each.framework: each.share for each in guarantees}
        # BEGIN SOLUTION 3F: what you have to remember
        self.refusals: dict[tuple[str, str], Refusal] = {}
        self.turns: dict[tuple[str, str], int] = {}
        """(framework, machine) -> number of its latest turn for that machine."""
        self.count = 0
        # END SOLUTION

    def next(
        self, agent: str, room: Resources, wanting: Collection[str], owed: Collection[str], now: int
    ) -> str:
        """The framework that is offered the machine now; empty if none. Those below their guarantee come first."""
        # BEGIN SOLUTION 3F: leave out who refused; then the owed, then who has waited longest
        able = [each for each in wanting if not self.has_refused(each, agent, room, now)]
        if not able:
            return ""
        chosen = min(able, key=lambda each: (each not in owed, self.turns.get((each, agent), 0)))
        self.count += 1
        self.turns[chosen, agent] = self.count
        return chosen
        # END SOLUTION

    def refuse(self, framework: str, agent: str, room: Resources, until: int) -> None:
        """Remember that the framework has declined."""
        # BEGIN SOLUTION 3F: remember it
        self.refusals[framework, agent] = Refusal(room, until)
        # END SOLUTION

    # BEGIN SOLUTION 3F: your own helpers
    def has_refused(self, framework: str, agent: str, room: Resources, now: int) -> bool:
        refusal = self.refusals.get((framework, agent))
        return refusal is not None and now < refusal.until and room.fits(refusal.room)

    # END SOLUTION

    def missing(self, framework: str, used: Resources) -> Resources:
        """The part of its guaranteed share that the framework does not use, in each dimension."""
        # BEGIN SOLUTION 3F: nothing below 0
        share = self.guaranteed.get(framework, NOTHING)
        return Resources(max(0, share.memory - used.memory), max(0, share.vcores - used.vcores))
        # END SOLUTION

    def victims(
        self,
        missing: Resources,
        free: Resources,
        running: Sequence[Launch],
        used: Mapping[str, Resources],
    ) -> list[str]:
        """Attempts on one machine that must go, so that so much is free there; none, if that cannot be had there.

        Nobody loses anything of what it is guaranteed. ``running`` has the oldest first: it has the most to lose.
        """
        # BEGIN SOLUTION 3F: the youngest first, as long as their frameworks can spare them
        left = dict(used)
        chosen: list[str] = []
        for launch in reversed(running):
            if missing.fits(free):
                break
            before = left[launch.framework]
            after = before.minus(launch.task.capability)
            if self.missing(launch.framework, after) == self.missing(launch.framework, before):
                left[launch.framework] = after
                free = free.plus(launch.task.capability)
                chosen.append(launch.id)
        return chosen if missing.fits(free) else []
        # END SOLUTION
