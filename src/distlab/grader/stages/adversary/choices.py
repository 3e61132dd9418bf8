"""The random choices that shape one attack of the reigns search.

Each attack omits half of the optional steps, and doubles the probability of the others. A bug that needs one step
several times, or needs the absence of another, then shows much sooner. This is known as swarm testing.
"""

from __future__ import annotations

from random import Random

from distlab.core.values import Address

RATES = {
    "comeback": 0.5,
    "handover": 0.4,
    "restart the pivot": 0.35,
    "interrupt the election": 0.25,
    "act at the first sign of a leader": 0.5,
    "slow disks": 0.1,
    "read early": 0.25,
    "repeat requests": 0.25,
    "audit at a reply": 0.2,
    "revive": 0.25,
    "power failure": 0.15,
}
"""The mean probability of each optional step in a reign."""

REACH = ((1, 2, 3, 1), (1, 2, 3, 1), (1, 6, 1, 0), (2, 0, 3, 0))
"""Weights with which a leader reaches only itself, a majority less one, a majority, or all. An attack uses one row."""


class Choices:
    """Draws every choice independently, except for the per-attack rates."""

    def __init__(self, random: Random, servers: int) -> None:
        self.random, self.majority, self._servers = random, servers // 2 + 1, servers
        self.rates = {step: rate * random.choice([0, 2]) for step, rate in RATES.items()}
        self.reigns = random.randint(3 if self.rates["comeback"] else 2, 5)
        self.traps = random.choice([0, 1, 2])
        self.heals = self.chance(0.2)
        """Whether the attack ends with a check of progress, rather than an audit."""
        self.most_updates = random.choice([3] * 7 + [12])
        """The most updates of one reign. A large number may exceed what a design sends in one message."""
        self._weights = random.choice(REACH)
        self._reach: dict[Address, int] = {}

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def does(self, step: str) -> bool:
        return self.chance(self.rates[step])

    def favorite(self, leaders: list[Address]) -> Address | None:
        """Return a former leader that must win the next election, if any."""
        former = sorted({*leaders} - {*leaders[-1:]})
        return self.random.choice(former) if former and self.does("comeback") else None

    def reach(self, leaders: list[Address]) -> int:
        """Return the number of servers, including itself, that the last of these leaders reaches."""
        # If a leader returns to the same situation, the replies from its earlier reign may seem to fit.
        if leaders[-1] not in self._reach or self.chance(0.4):
            sizes = [1, self.majority - 1, self.majority, self._servers]
            (self._reach[leaders[-1]],) = self.random.choices(sizes, self._weights)
        return self._reach[leaders[-1]]

    def followers(
        self, quorum: list[Address], others: list[Address], leaders: list[Address]
    ) -> list[Address]:
        """Return the servers that the new leader reaches first."""
        return self.random.choice([quorum, others, leaders, []])

    def updates(self, leaders: list[Address], reach: int) -> int:
        """Return the number of further updates. The first leader often leaves a long tail for the others to replace."""
        if reach >= self.majority:
            is_bulk = len(leaders) == 1 and self.most_updates > 3
            return self.most_updates if is_bulk else self.random.choice([0, 0, 0, 1])
        long = self.most_updates
        return self.random.choice([1, long, long] if len(leaders) == 1 else [0, 0, 1, 3])


class Comeback(Choices):
    """A leader fails to commit, is replaced, and returns, as in Figure 8 of the Raft paper."""

    def __init__(self, random: Random, servers: int) -> None:
        super().__init__(random, servers)
        self.reigns, self.traps, self.heals = 3, 0, self.chance(0.3)
        self.most_updates = random.choice([3, 3, 3, 12, 12, 24])
        self.rates = dict.fromkeys(RATES, 0.0) | {"comeback": 1, "read early": 0.2}
        self._is_overwritten = servers > 3 and self.chance(0.6)
        """Whether the second leader replaces the first one's entries. Otherwise, it reaches no majority either."""

    def reach(self, leaders: list[Address]) -> int:
        majority, minority = self.majority, max(1, self.majority - 1)
        if leaders[-1] not in leaders[:-1]:
            if len(leaders) == 1:
                self.rates["act at the first sign of a leader"] = (
                    0.5 if self._is_overwritten else 0.9
                )
            if self._is_overwritten:
                return minority if len(leaders) == 1 else self.random.choice([minority, majority])
            return self.random.choice(
                [1, minority, majority if self.chance(0.3) and leaders[1:] else 1]
            )
        self.rates["repeat requests"] = 0.3 if self._is_overwritten else 1
        self.rates["audit at a reply"] = not self._is_overwritten and not self.heals
        return minority if self._is_overwritten and self.chance(0.8) else majority

    def followers(
        self, quorum: list[Address], others: list[Address], leaders: list[Address]
    ) -> list[Address]:
        if self._is_overwritten and len(leaders) == 2:
            return leaders
        return quorum if len(leaders) > 1 else super().followers(quorum, others, leaders)
