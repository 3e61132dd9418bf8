"""The test oracle of part 3B, which models a correct scheduler and checks the solution's replies against the model.

The oracle recomputes every sum instead of caching it, which is slow but easy to review. The first wrong reply
raises :class:`Wrong` with the code of the violated promise.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from msgspec import structs

from distlab.grade.unit_tests import Wrong
from grading.lab3_scheduler.containers.judges import words
from labs.lab3_scheduler import desk as p
from labs.lab3_scheduler.scheduling import (
    ANY,
    BAD_RESOURCES,
    DUPLICATE,
    NOTHING,
    TOO_LARGE,
    UNKNOWN_APP,
    UNKNOWN_CONTAINER,
    UNKNOWN_LABEL,
    UNKNOWN_NODE,
    UNKNOWN_QUEUE,
    Ask,
    Grant,
    Limits,
    NodeView,
    Queue,
    Resources,
)


def total_of(sizes: Iterable[Resources]) -> Resources:
    total = NOTHING
    for size in sizes:
        total = total.plus(size)
    return total


def share(used: Resources, total: Resources) -> int:
    """Return the dominant share, multiplied by the memory and the vcores of ``total`` so that it is an integer."""
    of_memory, of_vcores = used.memory * total.vcores, used.vcores * total.memory
    return max(of_memory, of_vcores)


def single(ask: Ask) -> Ask:
    return structs.replace(ask, count=1)


class FairnessOracle:
    """A model of a correct fair scheduler's state."""

    def __init__(self, queues: Sequence[Queue]) -> None:
        self.queues = {queue.name: queue for queue in queues}
        parents = {queue.parent for queue in queues}
        self.leaves = {queue.name for queue in queues} - parents
        self.nodes: dict[str, NodeView] = {}
        self.apps: dict[str, str] = {}
        """Maps each application to its queue, which is a leaf of the queue tree."""
        self.wants: dict[tuple[str, Ask], int] = {}
        """Maps (application, ask with count 1) to the number of such containers that the application still wants."""
        self.running: dict[int, Grant] = {}
        self.ever: set[int] = set()
        self.last_granted = 0
        self.seen: Counter[str] = Counter()
        """Counts how often each coverage condition occurred."""

    # -- State queries -----------------------------------------------------------------------------------------------

    def path(self, leaf: str) -> list[str]:
        """Return the queues on the path from the root to ``leaf``."""
        found = [leaf]
        while self.queues[found[0]].parent:
            found.insert(0, self.queues[found[0]].parent)
        return found

    def limits(self, queue: str, label: str) -> Limits | None:
        return next((x for x in self.queues[queue].limits if x.label == label), None)

    def is_open(self, leaf: str, label: str) -> bool:
        """Return whether the queue ``leaf`` may use nodes with this label."""
        return all(self.limits(queue, label) is not None for queue in self.path(leaf))

    def label_of(self, grant: Grant) -> str:
        return self.nodes[grant.node].label

    def total(self, label: str) -> Resources:
        return total_of(node.capacity for node in self.nodes.values() if node.label == label)

    def free(self, node: str) -> Resources:
        used = total_of(g.ask.capability for g in self.running.values() if g.node == node)
        return self.nodes[node].capacity.minus(used)

    def containers(self, who: str, label: str) -> Iterator[Grant]:
        """Yield the running containers with this label that belong to ``who``, an application or a queue's subtree."""
        for grant in self.running.values():
            if self.label_of(grant) == label and (
                grant.app == who or who in self.path(self.apps[grant.app])
            ):
                yield grant

    def used(self, who: str, label: str, fixed: bool = False) -> Resources:
        """Return the total size of :meth:`containers`. If ``fixed`` is set, count only non-preemptible containers."""
        return total_of(
            grant.ask.capability
            for grant in self.containers(who, label)
            if not (fixed and grant.ask.preemptible)
        )

    # -- Checking calls ----------------------------------------------------------------------------------------------

    def observe(self, who: str, what: p.Deed, answer: p.Answered, now: int) -> None:
        """Check the scheduler's reply to one call, and update the model. Raise :class:`Wrong` if the reply is wrong."""
        code = self.refusal(who, what, answer.container)
        got = answer.refused.partition(":")[0]
        if code != got:
            raise Wrong(
                f"{words.call(who, what, answer.container)}. The scheduler must {words.refusal(code)}.",
                words.error(code),
                words.error(got),
                "SC-S10",
            )
        if code:
            self.seen["refused"] += 1
            return
        match what:
            case p.Register(memory, vcores, rack, label):
                self.nodes[who] = NodeView(who, Resources(memory, vcores), rack, label)
                self.seen["totals changed"] += bool(self.running)
            case p.Leave():
                gone = {number for number, g in self.running.items() if g.node == who}
                self.ended(gone, answer.grants, f"node {who} was removed")
                del self.nodes[who]
                self.seen["totals changed"] += bool(self.running)
            case p.Enter(queue):
                self.apps[who] = queue
            case p.Quit():
                gone = {number for number, g in self.running.items() if g.app == who}
                self.ended(gone, answer.grants, f"application {who} was removed")
                for key in [key for key in self.wants if key[0] == who]:
                    del self.wants[key]
                del self.apps[who]
            case p.Want(asks):
                for ask in asks:
                    self.wants[who, single(ask)] = ask.count
            case p.Free():
                self.running.pop(answer.container)
                self.seen["given back"] += 1
            case p.Report(app, number, ask):
                self.running[number] = Grant(number, app, who, single(ask))
                self.ever.add(number)
                self.seen["recovered"] += 1
            case p.Beat():
                self.beat(who, answer.grants)

    def ended(self, gone: set[int], grants: Sequence[Grant], why: str) -> None:
        """Check that the reply lists exactly the containers of a removed node or application, and delete them from
        the model.
        """
        told = sorted(grant.container for grant in grants)
        if told != sorted(gone):
            raise Wrong(
                f"When {why}, the scheduler returned the wrong list of containers that ended with it.",
                words.containers(sorted(gone)),
                words.containers(told),
                "SC-S10",
            )
        for number in gone:
            del self.running[number]

    def refusal(self, who: str, what: p.Deed, container: int) -> str:
        """Return the error code with which the scheduler must reject the call, or an empty string if the call is
        valid.
        """
        match what:
            case p.Register(memory, vcores):
                if who in self.nodes:
                    return DUPLICATE
                return "" if is_sound(Resources(memory, vcores)) else BAD_RESOURCES
            case p.Leave() | p.Beat():
                return "" if who in self.nodes else UNKNOWN_NODE
            case p.Enter(queue):
                if who in self.apps:
                    return DUPLICATE
                return "" if queue in self.leaves else UNKNOWN_QUEUE
            case p.Report(app, number, ask):
                return self.no_report(who, app, number, ask)
        if who not in self.apps:
            return UNKNOWN_APP if not isinstance(what, p.Free) or container else UNKNOWN_CONTAINER
        if isinstance(what, p.Want):
            return self.no_asks(who, what.asks)
        if isinstance(what, p.Free):
            held = self.running.get(container)
            return "" if held is not None and held.app == who else UNKNOWN_CONTAINER
        return ""

    def no_asks(self, app: str, asks: Sequence[Ask]) -> str:
        if any(not is_sound(ask.capability) or ask.count < 0 for ask in asks):
            return BAD_RESOURCES
        if not all(self.is_open(self.apps[app], ask.label) for ask in asks):
            return UNKNOWN_LABEL
        for ask in asks:
            sizes = [node.capacity for node in self.nodes.values() if node.label == ask.label]
            if ask.count and sizes and not any(ask.capability.fits(size) for size in sizes):
                return TOO_LARGE
        return ""

    def no_report(self, node: str, app: str, number: int, ask: Ask) -> str:
        if number in self.running:
            return DUPLICATE
        if app not in self.apps:
            return UNKNOWN_APP
        if node not in self.nodes:
            return UNKNOWN_NODE
        label = self.nodes[node].label
        if ask.label != label or not self.is_open(self.apps[app], label):
            return UNKNOWN_LABEL
        return "" if ask.capability.fits(self.free(node)) else TOO_LARGE

    # -- Checking grants ---------------------------------------------------------------------------------------------

    def beat(self, node: str, grants: Sequence[Grant]) -> None:
        """Check the grants for a node's heartbeat in order, then check that no waiting request still fits on the
        node.
        """
        for grant in grants:
            self.check(grant, node)
            self.take(grant)
        self.seen["granted"] += bool(grants)
        for (app, ask), count in self.wants.items():
            if count and self.may_go(app, ask, node):
                raise Wrong(
                    f"The scheduler left a request of application {app} for {words.size(ask.capability)} "
                    f"waiting. Node {node} has {words.size(self.free(node))} free, and the grant would "
                    "not exceed any queue's limits.",
                    "a grant for this request",
                    f"{words.counted(len(grants), 'grant')}, none for this request"
                    if grants
                    else "no grant",
                    "SC-L1",
                )

    def take(self, grant: Grant) -> None:
        self.running[grant.container] = grant
        self.ever.add(grant.container)
        self.last_granted = grant.container
        self.wants[grant.app, grant.ask] -= 1

    def may_go(self, app: str, ask: Ask, node: str) -> bool:
        """Return whether a container for this request may be granted on the node now."""
        return self.objection(app, ask, node) is None

    def objection(self, app: str, ask: Ask, node: str) -> Wrong | None:
        """Return the rule that a grant for this request on the node would violate, or None if the grant is allowed."""
        view, size = self.nodes[node], ask.capability
        what = f"The scheduler granted application {app} a container of {words.size(size)} on node {node}"
        if ask.label != view.label:
            return Wrong(
                f"{what}, but the request asks for a node with a different label.",
                f"a node with {words.label(ask.label)}",
                f"a node with {words.label(view.label)}",
                "SC-S4",
            )
        if not ask.relax and ask.location not in (ANY, view.name, view.rack):
            kind = "node" if ask.location in self.nodes else "rack"
            return Wrong(
                f"{what}, in rack {view.rack!r}. The request allows only {kind} {ask.location!r}.",
                f"a container on {kind} {ask.location!r}",
                f"a container on {kind} {node if kind == 'node' else view.rack!r}",
                "SC-S4",
            )
        if not size.fits(self.free(node)):
            return Wrong(
                f"{what}, but that node does not have enough free resources.",
                f"at most {words.size(self.free(node))}",
                words.size(size),
                "SC-S1",
            )
        for queue in self.path(self.apps[app]):
            limits = self.limits(queue, view.label)
            assert limits is not None
            used = self.used(queue, view.label).plus(size)
            if limits.max is not None and not used.fits(limits.max):
                return Wrong(
                    f"{what}. That puts queue {queue!r} over its maximum total of resources.",
                    f"at most {words.size(limits.max)}",
                    words.size(used),
                    "SC-S3",
                )
            fixed = self.used(queue, view.label, fixed=True).plus(size)
            if not ask.preemptible and limits.quota is not None and not fixed.fits(limits.quota):
                return Wrong(
                    f"{what}. That puts queue {queue!r} over its quota, the limit on its non-preemptible "
                    "containers.",
                    f"at most {words.size(limits.quota)}",
                    words.size(fixed),
                    "SC-S3",
                )
        return None

    def check(self, grant: Grant, node: str) -> None:
        """Check one grant before it is added to the model."""
        app, ask = grant.app, grant.ask
        if grant.container in self.ever:
            raise Wrong(
                f"The scheduler used container ID {grant.container} for two containers. Every container "
                "must get a new ID.",
                code="SC-S2",
            )
        if grant.container < self.last_granted:
            raise Wrong(
                f"The scheduler granted container {grant.container} after container "
                f"{self.last_granted}. Container IDs must increase.",
                code="SC-S2",
            )
        if grant.node != node:
            raise Wrong(
                f"allocate() was called for node {node} but returned a grant on node {grant.node}.",
                f"grants on {node}",
                f"a grant on {grant.node}",
                "SC-S10",
            )
        if not self.wants.get((app, ask)):
            raise Wrong(
                f"The scheduler granted {words.request(ask)} to application {app}, which has "
                "no such request pending.",
                code="SC-S2",
            )
        if (wrong := self.objection(app, ask, node)) is not None:
            raise wrong
        self.check_turn(app, ask, node)

    def check_turn(self, app: str, ask: Ask, node: str) -> None:
        """Check that, at every level of the queue tree, no sibling with a request that fits should have been served
        first.
        """
        able = {
            other
            for (other, wish), count in self.wants.items()
            if count and self.may_go(other, wish, node)
        }
        for other, wish in self.wants:
            is_open = self.wants[other, wish] > 0 and wish.priority < ask.priority
            if other == app and is_open and self.may_go(other, wish, node):
                raise Wrong(
                    f"On node {node}, the scheduler served a request of priority {ask.priority} from "
                    f"application {app}. That application's request of priority {wish.priority} is more "
                    "urgent and also fits, so it must go first.",
                    f"priority {wish.priority} first",
                    f"priority {ask.priority} first",
                    "SC-S5",
                )
        if len(able) > 1:
            self.seen["contended"] += 1
        mine = [*self.path(self.apps[app]), app]
        label = self.nodes[node].label
        for other in sorted(able - {app}):
            theirs = [*self.path(self.apps[other]), other]
            me, you = next((m, y) for m, y in zip(mine, theirs, strict=False) if m != y)
            if self.goes_before(you, me, label):
                raise Wrong(
                    f"The scheduler gave the next container on node {node} to application {app}, but "
                    f"application {other} must go first. The order is by lowest dominant share (largest "
                    "fraction used of any resource) divided by weight, with queues below their "
                    "guaranteed minimum first.",
                    f"a grant to application {other}{self.described(you, label)}",
                    f"a grant to application {app}{self.described(me, label)}",
                    "SC-S5",
                )

    def described(self, who: str, label: str) -> str:
        """Describe the dominant share and weight of a queue or an application, for a failure message."""
        used, total = self.used(who, label), self.total(label)
        shares = (used.memory / (total.memory or 1), used.vcores / (total.vcores or 1))
        if who not in self.queues:
            return f", with a dominant share of {100 * max(shares):.4g}%"
        owed = ", below its minimum" if self.rank(who, label)[0] else ""
        shown = f"dominant share {100 * max(shares):.4g}%, weight {self.queues[who].weight}"
        return f" in queue {who!r} ({shown}{owed})"

    def rank(self, who: str, label: str) -> tuple[bool, int, int]:
        """Return whether a queue or an application is below its min, together with its dominant share and its
        weight.
        """
        total = self.total(label)
        mine = share(self.used(who, label), total)
        if who not in self.queues:
            return False, mine, 1
        limits = self.limits(who, label)
        assert limits is not None
        return mine < share(limits.min, total), mine, self.queues[who].weight

    def goes_before(self, one: str, other: str, label: str) -> bool:
        """Return whether ``one`` must be served before its sibling ``other``. A tie returns False."""
        owed, mine, weight = self.rank(one, label)
        other_owed, theirs, other_weight = self.rank(other, label)
        if owed != other_owed:
            self.seen["owed"] += 1
            return owed
        return mine * other_weight < theirs * weight


def is_sound(size: Resources) -> bool:
    return size.memory >= 0 and size.vcores >= 0 and size != NOTHING
