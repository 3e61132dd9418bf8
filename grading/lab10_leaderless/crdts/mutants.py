"""Known bugs of part 10B."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.grade.mutants import Mutants
from labs.lab10_leaderless.crdts import Counter, ObservedRemoveSet, _raised

mutant = Mutants("B")


@mutant("LL-S2")
class MergeAddsTotals(Counter, frozen=True):
    """A merge adds the replicas' totals, so a state that is merged twice counts twice."""

    def merged(self, other):
        increases = self.increases
        for replica, total in other.increases.items():
            increases = _raised(increases, replica, total)
        return replace(super().merged(other), increases=increases)


@mutant("LL-S2")
class MergeChangesItsOwnState(Counter, frozen=True):
    """A merge updates the dictionary of an existing state, which other states share."""

    def merged(self, other):
        self.increases.update(super().merged(other).increases)
        return super().merged(other)


@mutant("LL-S3")
class OneTotalPerReplica(Counter, frozen=True):
    """Decreases lower the replica's only total, so a merge with an older, higher total undoes them."""

    def incremented(self, replica, amount):
        return replace(self, increases=_raised(self.increases, replica, amount))


@mutant("LL-S3")
class MergeTakesTheUnion(ObservedRemoveSet, frozen=True):
    """A merge keeps every addition that either state has, so a removed element comes back."""

    def _has_removed(self, dot):
        return False


@mutant("LL-S3")
class SkipsAddingAPresentElement(ObservedRemoveSet, frozen=True):
    """Adding an element that is present has no effect, so a concurrent removal cancels that addition too."""

    def added(self, replica, element):
        return self if element in self.elements() else super().added(replica, element)


@mutant("LL-S2")
class MergeLowersCounts(ObservedRemoveSet, frozen=True):
    """A merge copies the other state's counts of additions even if they are lower, so a removed element can return."""

    def merged(self, other):
        return replace(super().merged(other), seen=self.seen | other.seen)


@mutant("LL-L2")
class KeepsItsOwnTotals(Counter, frozen=True):
    """A merge adopts only the totals of replicas that it does not know yet, so later changes never spread."""

    def merged(self, other):
        return replace(super().merged(other), increases=other.increases | self.increases)


@mutant("LL-L2")
class IgnoresRemoteRemovals(ObservedRemoveSet, frozen=True):
    """A merge adopts the other state's additions but not its removals, so the replicas disagree forever."""

    def merged(self, other):
        merged = super().merged(other)
        return replace(merged, additions=merged.additions | self.additions)


@mutant("LL-S3")
class ComparesCountsAsText(ObservedRemoveSet, frozen=True):
    """Compares the numbers of additions as strings, so a removed element returns after the tenth addition."""

    def _has_removed(self, dot):
        return dot not in self.additions and str(dot[1]) <= str(self.seen.get(dot[0], 0))


@mutant("LL-S3")
class EqualCountsSkipTheMerge(ObservedRemoveSet, frozen=True):
    """If two states include the same additions, a merge returns the smaller one, and loses the other's removals."""

    def merged(self, other):
        if self.seen == other.seen:
            return min(self, other, key=lambda state: len(state.additions))
        return super().merged(other)


@mutant("LL-S3")
class KeepsDotsOfPresentElements(ObservedRemoveSet, frozen=True):
    """A merge restores a removed addition if the remover has the element again, so it outlives the newer one."""

    def merged(self, other):
        merged, common = super().merged(other), {*self.elements()} & {*other.elements()}
        both = self.additions | other.additions
        restored = {dot: element for dot, element in both.items() if element in common}
        return replace(merged, additions=merged.additions | restored)
