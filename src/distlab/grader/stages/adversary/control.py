"""Full control of a run: which servers communicate and run, and which requests and old messages arrive."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import pairwise

from distlab.core.values import MS, Address
from distlab.faults import Crash, Cut, Partition, Pause, Survival
from distlab.grader.stages.adversary.attack import UNTIL_ENDED, Attack, Request
from distlab.grader.stages.adversary.observer import Sent
from distlab.grader.stages.adversary.tactics import servers_except
from distlab.sim.packets import Dial


class Control:
    """Cuts the clients' outgoing links, so that a request arrives only when the adversary delivers it."""

    def __init__(self, attack: Attack) -> None:
        self.attack = attack
        for client in attack.clients():
            attack.begin(Cut(client, "*", UNTIL_ENDED))
        self._partition: int | None = None
        self._stopped: dict[Address, list[int | None]] = {server: [] for server in attack.servers}
        """The faults that keep each server paused or down."""
        self._periods = [0]
        """For each period between two changes of the links, the index of its first message in ``attack.sent``."""

    def others(self, *servers: Address) -> list[Address]:
        return servers_except(self.attack, *servers)

    def connect(self, *groups: Sequence[Address]) -> None:
        """Let the servers of each group run and communicate, and isolate every other server."""
        attack, members = self.attack, [server for group in groups for server in group]
        alone = ((server,) for server in attack.servers if server not in members)
        sides = (*(tuple(sorted(group)) for group in groups if group), *alone)
        old = self._partition
        self._partition = attack.begin(Partition(sides, UNTIL_ENDED)) if len(sides) > 1 else None
        attack.end(old)
        self._periods.append(len(attack.sent))
        self.resume(members)

    def pause(self, servers: Iterable[Address]) -> None:
        for server in servers:
            if not self._stopped[server]:
                self._stopped[server].append(self.attack.begin(Pause(server, UNTIL_ENDED)))

    def power_off(self, servers: Iterable[Address]) -> None:
        for server in servers:
            crash = Crash(server, UNTIL_ENDED, Survival.NOTHING)
            self._stopped[server].append(self.attack.begin(crash))

    def resume(self, servers: Iterable[Address]) -> None:
        for server in servers:
            while self._stopped[server]:
                self.attack.end(self._stopped[server].pop())

    def restart(self, *servers: Address) -> None:
        for server in servers:
            self.attack.restart(server)
        self.resume(servers)
        self.attack.sleep(MS)

    def ask(self, servers: Sequence[Address], *, is_read: bool = False) -> None:
        """Begin an operation at each of these servers, and deliver its first request."""
        self.let_through([self.attack.call(server, is_read=is_read) for server in servers])

    def let_through(self, requests: Sequence[Request]) -> None:
        messages = [request.message for request in requests if request.message is not None]
        if messages:
            self.attack.sleep(MS)
            self.attack.deliver(*messages)

    def repeat_requests(self, server: Address) -> None:
        """Deliver earlier requests or retries to this server: the oldest unanswered updates, and two others."""
        attack, latest = self.attack, self.attack.now - MS
        old = [
            *{s.encoded: s for s in attack.requests if s.to == server and s.time <= latest}.values()
        ]
        waiting = (s for value in attack.unacknowledged()[:2] for s in old if value in s.encoded)
        attack.deliver(*waiting, *attack.random.sample(old, min(len(old), 2)))

    def carry(self, first: int, sources: Sequence[Address], receivers: Sequence[Address]) -> int:
        """Deliver these servers' messages from ``attack.sent[first]`` on. Return the index of the next message."""
        end = self._carry_once(first, sources, receivers)
        if any(sent.cls is Dial for sent in self.attack.sent[first:end]):
            # The message itself is sent only after the handshake.
            self._carry_once(end, receivers, sources)
            return self._carry_once(end, sources, receivers)
        return end

    def _carry_once(
        self, first: int, sources: Sequence[Address], receivers: Sequence[Address]
    ) -> int:
        new = self.attack.sent[first:]
        wanted = {s.content: s for s in new if s.source in sources and s.to in receivers}
        self.attack.deliver(*wanted.values())
        return first + len(new)

    def collect_trapped(self) -> Address | None:
        """Take over the servers that a trap has brought down, so that they can resume. Return the last one."""
        trapped, self.attack.trapped = self.attack.trapped, []
        for server, fault in trapped:
            self._stopped[server].append(fault)
        return trapped[-1][0] if trapped else None

    @property
    def period(self) -> int:
        """The number of times that the links have changed."""
        return len(self._periods) - 1

    def echo(self, receivers: Sequence[Address], before: int | None = None) -> None:
        """Deliver old messages again, lost or not: the last few of each link and class, from each earlier period."""
        attack, random = self.attack, self.attack.random
        periods = [attack.sent[a:b] for a, b in [*pairwise(self._periods)][:before] if a < b]
        if periods and random.random() < 0.3:
            periods = periods[: random.randint(1, len(periods))]
        depth, seen = random.choice([1, 4]), set[tuple[object, ...]]()
        chosen, latest = list[Sent](), attack.now - MS
        for period in periods:
            last, counts = [], Counter[tuple[object, ...]]()
            for sent in reversed(period):
                if sent.to not in receivers or sent.time > latest or sent.content in seen:
                    continue
                if counts[sent.route] < depth:
                    counts[sent.route] += 1
                    seen.add(sent.content)
                    last.append(sent)
            chosen += reversed(last)
        if random.random() < 0.3:
            names = [name for name in sorted({s.name for s in chosen}) if random.random() < 0.5]
            chosen = [sent for sent in chosen if sent.name in names]
        attack.deliver(*(reversed(chosen) if random.random() < 0.5 else chosen))
