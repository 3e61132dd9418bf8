"""Mutants of part 3C: who is thrown out without need, who is never served, and who steals what was freed."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec import structs

from distlab.core import MS
from distlab.grade.mutants import Mutants
from labs.lab3_scheduler.reclaim import Draft, Reclaimer
from labs.lab3_scheduler.reclaiming import Claim, Plan, Running, View, Wish
from labs.lab3_scheduler.scheduling import NOTHING, Resources

mutant = Mutants("C")


@mutant("SC-S3", kind="liveness", code="m21")
class NobodyMustGo(Draft):
    """Waits for room to come by itself: a queue below its min starves behind long containers of others."""

    def victims(self, node: str, need: Resources, among: Iterable[Running]) -> list[Running] | None:
        return [] if need.fits(self.free[node]) else None


@mutant("SC-S3", kind="liveness", code="m6", source="YARN-6538")
class AddsUnits(Draft):
    """Compares MiB plus vcores with MiB plus vcores. Where one resource counts in thousands, the other one is nothing:
    preemption never fires for it."""

    def share(self, used: Resources) -> int:
        return used.memory + used.vcores


@mutant("SC-S11")
class EitherBelow(Draft):
    """A queue is owed while *any* resource is below its min: one that needs hardly any memory is owed for ever."""

    def is_wanted(self, queue: str, app: str, capability: Resources) -> bool:
        will_have, least = self.used[queue].plus(self.claimed[queue]), self.least[queue]
        if will_have.memory >= least.memory and will_have.vcores >= least.vcores:
            return False
        share, self.share = self.share, lambda used: 0 if used == will_have else 1  # type: ignore[method-assign]
        try:
            return super().is_wanted(queue, app, capability)
        finally:
            self.share = share  # type: ignore[method-assign]


@mutant("SC-S3", kind="liveness", code="m7", source="YARN-5829")
class ForgottenWhenFreed(Reclaimer):
    """Drops a claim as soon as nobody has to go for it any more: there is room now, and others take it."""

    def plan(self, view: View) -> Plan:
        plan = super().plan(view)
        return structs.replace(plan, claims=tuple(c for c in plan.claims if c.victims))


@mutant("SC-S11", kind="liveness", code="m9", source="YARN-10546, YARN-4270")
class ClaimsForEverything(Draft):
    """Reserves for whatever is waited for, owed or not: soon every node is reserved, and nothing runs."""

    def is_wanted(self, queue: str, app: str, capability: Resources) -> bool:
        mine = [c for c in self.claims if (c.app, c.capability) == (app, capability)]
        waiting = [w.count for w in self.view.wishes if (w.app, w.capability) == (app, capability)]
        return sum(waiting) > len(mine)


@mutant("SC-S11", kind="cost")
class ClaimsDoNotCount(Draft):
    """Asks what a queue uses, and forgets what is claimed for it already: ten claims where one was owed."""

    def is_wanted(self, queue: str, app: str, capability: Resources) -> bool:
        claimed, self.claimed[queue] = self.claimed[queue], NOTHING
        try:
            return super().is_wanted(queue, app, capability)
        finally:
            self.claimed[queue] = claimed


@mutant("SC-S12")
class WithoutWarning(Reclaimer):
    """Whoever is named ends at once."""

    def plan(self, view: View) -> Plan:
        plan = super().plan(view)
        return structs.replace(plan, kills=tuple(v for c in plan.claims for v in c.victims))


@mutant("SC-S12", kind="cost")
class OnceWarned(Reclaimer):
    """Whoever was warned ends when the time has come, needed or not."""

    doomed: dict[int, int]

    def plan(self, view: View) -> Plan:
        self.doomed = getattr(self, "doomed", {})
        plan = super().plan(view)
        for victim in (v for c in plan.claims for v in c.victims):
            self.doomed.setdefault(victim, view.now)
        there = {running.container for running in view.running}
        late = tuple(v for v, at in self.doomed.items() if v in there and view.now - at >= 50_000)
        return structs.replace(plan, kills=late)


@mutant("SC-L1")
class OnlyWarns(Reclaimer):
    """Warns, and trusts that whoever was warned will go."""

    def plan(self, view: View) -> Plan:
        return structs.replace(super().plan(view), kills=())


@mutant("SC-L1")
class WarnsAgain(Reclaimer):
    """Each look warns anew, and the grace begins anew: nobody ever goes."""

    def plan(self, view: View) -> Plan:
        self.warned = {}
        return super().plan(view)


@mutant("SC-S12")
class OneGraceForAll(Reclaimer):
    """All victims of a claim end when one of them has had its grace, also those that it names for the first time."""

    def plan(self, view: View) -> Plan:
        plan = super().plan(view)
        due = [c.victims for c in plan.claims if set(c.victims) & set(plan.kills)]
        return structs.replace(plan, kills=tuple(victim for victims in due for victim in victims))


@mutant("SC-S12")
class CountsLooks(Reclaimer):
    """Takes each look for 20 ms: where somebody looks more often, a grace is over in no time."""

    def __init__(self) -> None:
        super().__init__()
        self.looks = 0

    def plan(self, view: View) -> Plan:
        self.looks += 1
        return super().plan(structs.replace(view, now=self.looks * 20 * MS))


@mutant("SC-S8")
class NobodyIsSafe(Draft):
    """Throws out whatever is in the way, preemptible or not."""

    def candidates(self, node: str) -> list[Running]:
        mine = [r for r in self.there.values() if r.node == node]
        return sorted(mine, key=lambda running: -running.container)


@mutant("SC-S3", kind="liveness")
class OneMustHaveItAll(Draft):
    """Looks for one queue that can make room, where two could together."""

    def victims(self, node: str, need: Resources, among: Iterable[Running]) -> list[Running] | None:
        among = list(among)
        for queue in self.least:
            mine = [one for one in among if one.queue == queue]
            if (found := super().victims(node, need, mine)) is not None:
                return found
        return None


@mutant("SC-S8", kind="cost")
class TidiesUp(Draft):
    """Throws out everybody who may go from a node, where one of them would have been enough."""

    def victims(self, node: str, need: Resources, among: Iterable[Running]) -> list[Running] | None:
        among = list(among)
        if not (found := super().victims(node, need, among)):
            return found
        chosen: list[Running] = []
        for one in among:
            if self.may_go([*chosen, one]):
                chosen.append(one)
        return chosen


@mutant("SC-S8", kind="cost")
class NotTheLeastOne(Draft):
    """Adds victims up until there is room, and does not look whether the first ones are needed at all."""

    def victims(self, node: str, need: Resources, among: Iterable[Running]) -> list[Running] | None:
        free = self.free[node]
        chosen: list = []
        for one in sorted(among, key=lambda r: r.capability.memory + r.capability.vcores):
            if need.fits(free):
                break
            if self.may_go([*chosen, one]):
                chosen.append(one)
                free = free.plus(one.capability)
        return chosen if need.fits(free) else None


@mutant("SC-L2")
class RobsThePoor(Draft):
    """Takes from anybody, also from a queue that has no more than its min: next time it is that one's turn to take."""

    def may_go(self, victims: list[Running]) -> bool:
        return True


@mutant("SC-L2", kind="safety")
class OneByOne(Draft):
    """Asks of each victim whether its queue can spare it, and not whether it can spare all of them."""

    def may_go(self, victims: list[Running]) -> bool:
        return all(super(OneByOne, self).may_go([victim]) for victim in victims)


@mutant("SC-L2", kind="safety")
class WithWhatIsLeft(Draft):
    """Asks what a queue uses now, and forgets who of it is warned already: two claims take more than it can spare."""

    def add(self, claim: Claim) -> None:
        used = dict(self.used)
        super().add(claim)
        self.used = used


@mutant("SC-S8", kind="cost")
class LooksAtOneNode(Draft):
    """Throws somebody out on the first node where that helps, while another node is empty."""

    def claim(self, wish: Wish, last: str = "", old: list[Running] | None = None) -> bool:
        for node in self.free:
            victims = self.victims(node, wish.capability, self.candidates(node))
            if victims is not None:
                numbers = tuple(victim.container for victim in victims)
                self.add(Claim(wish.app, wish.queue, wish.capability, node, numbers))
                return True
        return False


@mutant("SC-S8", kind="cost")
class StaysForGood(Draft):
    """A claim that has victims keeps them, also when there is room elsewhere by now."""

    def keep(self, claim: Claim) -> None:
        there = [self.there[c] for c in claim.victims if c in self.there]
        wanted = self.is_wanted(claim.queue, claim.app, claim.capability)
        if wanted and there and claim.node in self.free:
            self.add(structs.replace(claim, victims=tuple(v.container for v in there)))
        else:
            super().keep(claim)


@mutant("SC-S8")
class NamedTwice(Draft):
    """Two claims on one node count on the same victim."""

    def add(self, claim: Claim) -> None:
        there = dict(self.there)
        super().add(claim)
        self.there = there


@mutant("SC-L2")
class WandersAbout(Reclaimer):
    """Chooses a node by the clock: each look warns somebody else."""

    def plan(self, view: View) -> Plan:
        self.claims = ()
        turn = view.now // 20_000 % max(1, len(view.nodes))
        nodes = view.nodes[turn:] + view.nodes[:turn]
        return super().plan(structs.replace(view, nodes=nodes))


@mutant("SC-S3", kind="liveness")
class OneAtATime(Draft):
    """One claim in the whole cluster: all other queues that are owed wait until it is served."""

    def is_wanted(self, queue: str, app: str, capability: Resources) -> bool:
        return not self.claims and super().is_wanted(queue, app, capability)


@mutant("SC-S3", kind="liveness")
class FirstInLine(Reclaimer):
    """Stops at the first wish that nothing can be done for: those behind it wait for it."""

    def plan(self, view: View) -> Plan:
        draft = Draft(view)
        for wish in view.wishes:
            wanted = draft.is_wanted(wish.queue, wish.app, wish.capability)
            if wanted and not draft.claim(wish):
                rest = view.wishes[: view.wishes.index(wish)]
                return super().plan(structs.replace(view, wishes=rest))
        return super().plan(view)


@mutant("SC-S11")
class WishesAreForEver(Reclaimer):
    """Keeps a claim although its application does not wait for it any more."""

    def plan(self, view: View) -> Plan:
        old = self.claims
        plan = super().plan(view)
        lost = tuple(
            c for c in old if not any(w.app == c.app for w in view.wishes) and not c.victims
        )
        lost += tuple(c for c in old if c.victims and not any(w.app == c.app for w in view.wishes))
        return structs.replace(plan, claims=(*plan.claims, *lost))


@mutant("SC-S11")
class RoomForHalf(Draft):
    """Looks at memory only: when all have gone who must, there are no processors for whom they went."""

    def victims(self, node: str, need: Resources, among: Iterable[Running]) -> list[Running] | None:
        free, self.free[node] = self.free[node], structs.replace(self.free[node], vcores=1 << 30)
        try:
            return super().victims(node, need, among)
        finally:
            self.free[node] = free


@mutant("SC-S3", kind="liveness")
class EightAtMost(Draft):
    """Has at most eight containers go for one claim: a large one is never served where small ones run."""

    def victims(self, node: str, need: Resources, among: Iterable[Running]) -> list[Running] | None:
        found = super().victims(node, need, among)
        return None if found is None or len(found) > 8 else found


@mutant("SC-S3", kind="liveness")
class SixteenClaims(Draft):
    """Makes at most 16 claims in a plan: free room that is owed beyond those goes to whoever comes first."""

    def is_wanted(self, queue: str, app: str, capability: Resources) -> bool:
        return len(self.claims) < 16 and super().is_wanted(queue, app, capability)


@mutant("SC-S3", kind="liveness", source="volcano #582")
class VictimsAlone(Draft):
    """Wants the victims to make all the room: what is free beside them does not count."""

    def victims(self, node: str, need: Resources, among: Iterable[Running]) -> list[Running] | None:
        among, held = list(among), NOTHING
        for one in among:
            held = held.plus(one.capability)
        is_enough = need.fits(self.free[node]) or need.fits(held)
        return super().victims(node, need, among) if is_enough else None


@mutant("SC-S3", kind="liveness", source="Kubernetes #85677")
class ClaimOutlivesItsNode(Draft):
    """Keeps a claim on a node that has gone: its queue seems to be provided for, and gets no other one."""

    def keep(self, claim: Claim) -> None:
        if claim.node in self.free:
            super().keep(claim)
        elif self.is_wanted(claim.queue, claim.app, claim.capability):
            self.claims.append(structs.replace(claim, victims=()))
            self.claimed[claim.queue] = self.claimed[claim.queue].plus(claim.capability)


@mutant("SC-L1")
class ForgetsItsClaims(Reclaimer):
    """Makes each plan from nothing: a claim moves whenever another node looks better, and its grace begins anew."""

    def plan(self, view: View) -> Plan:
        self.claims = ()
        return super().plan(view)
