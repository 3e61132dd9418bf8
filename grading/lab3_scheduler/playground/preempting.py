"""Combines the fair scheduler of part 3B with the preemption policy of part 3C.

The fair scheduler makes every grant. It already serves the queues below their ``min`` first, so a claim only has to
keep its node closed until enough victims have ended.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from msgspec import structs

from labs.lab3_scheduler.pool import Pool
from labs.lab3_scheduler.reclaiming import Plan, View, Wish
from labs.lab3_scheduler.scheduling import Ask, Grant, NodeView, Queue, Scheduler


class PreemptingScheduler(Scheduler):
    def __init__(
        self,
        fair: Scheduler,
        queues: Sequence[Queue],
        make_plan: Callable[[View], Plan],
        preempt: Callable[[Grant], None],
    ) -> None:
        self._fair = fair
        self._preempt = preempt
        self._limits = {queue.name: queue.limits[0].max for queue in queues}
        self._mirror = Pool(queues, make_plan)
        """A copy of the scheduler's state in which every container is preemptible. It supplies the policy's view."""

    # A solution may use its scheduler's fields.

    def __getattr__(self, name: str) -> Any:
        return getattr(self._fair, name)

    def __setattr__(self, name: str, value: Any) -> None:
        object.__setattr__(self if name.startswith("_") else self._fair, name, value)

    def allocate(self, node: str, now: int) -> list[Grant]:
        mirror = self._mirror
        view = mirror.view(time.monotonic_ns() // 1000)  # `now` may be from a clock that jumps
        plan = mirror.make_plan(structs.replace(view, wishes=tuple(self._within_max(view.wishes))))
        for container in mirror.running.keys() & plan.kills:
            self._preempt(mirror.running[container])
        claims = [claim for claim in plan.claims if claim.node == node]
        if any(claim.victims for claim in claims):
            return []
        grants = self._fair.allocate(node, now)
        for grant in grants:
            self._add(grant)
            kind = _preemptible(grant.ask)
            left = mirror.asks[grant.app].get(kind, 1) - 1
            mirror.ask(grant.app, [structs.replace(kind, count=left)])
        return grants

    def _within_max(self, wishes: Sequence[Wish]) -> Iterator[Wish]:
        """Leave out what a queue's ``max`` forbids, because the victims would die for nothing."""
        used = {queue: self._mirror.used(queue).vcores for queue in self._limits}
        for wish in wishes:
            count = wish.count
            if limit := self._limits[wish.queue]:
                count = min(count, (limit.vcores - used[wish.queue]) // wish.capability.vcores)
            if count > 0:
                used[wish.queue] += count * wish.capability.vcores
                yield structs.replace(wish, count=count)

    def _add(self, grant: Grant) -> None:
        self._mirror.running[grant.container] = structs.replace(grant, ask=_preemptible(grant.ask))

    # Each call reaches the fair scheduler first, so that a refused one leaves the mirror unchanged.

    def add_node(self, node: NodeView) -> None:
        self._fair.add_node(node)
        self._mirror.add_node(node)

    def remove_node(self, name: str) -> list[Grant]:
        ended = self._fair.remove_node(name)
        self._mirror.remove_node(name)
        return ended

    def add_app(self, app: str, queue: str) -> None:
        self._fair.add_app(app, queue)
        self._mirror.add_app(app, queue)

    def remove_app(self, app: str) -> list[Grant]:
        ended = self._fair.remove_app(app)
        self._mirror.remove_app(app)
        return ended

    def ask(self, app: str, asks: Sequence[Ask]) -> None:
        self._fair.ask(app, asks)
        self._mirror.ask(app, list(map(_preemptible, asks)))

    def release(self, app: str, container: int) -> None:
        self._fair.release(app, container)
        self._mirror.release(app, container)

    def recover(self, grant: Grant) -> None:
        self._fair.recover(grant)
        self._add(grant)


def _preemptible(ask: Ask) -> Ask:
    return structs.replace(ask, preemptible=True)
