"""Right initiators of another build."""

from __future__ import annotations

from msgspec import structs

from distlab.grade.mutants import Variants
from labs.lab4_transactions import tcc
from labs.lab4_transactions.xts_initiator import Activity, Initiator, TryAgain

variant = Variants("E3")


@variant()
class ConfirmsAtOnce(Initiator):
    """Where it is no peak, says phase 2 once when it is decided, and leaves the rest to the job."""

    def begin_phase_two(self, activity: Activity) -> None:
        super().begin_phase_two(activity)
        if not self.is_peak and len(self.left) <= self.config.batch:
            for branch in range(len(activity.shares)):
                self.left[activity.id, branch] = self.monotonic()
                self.say(activity, branch)


@variant()
class SmallBatches(Initiator):
    """Says half a batch at a time."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, batch=self.config.batch // 2)
        super().on_start()


@variant()
class OneShareAfterTheOther(Initiator):
    """Tries the next share when the one before is tried."""

    def on_try_again(self, timer: TryAgain) -> None:
        left = self.trying.get(timer.id)
        if left:
            self.trying[timer.id] = {min(left)}
            super().on_try_again(timer)
            self.trying[timer.id] = left

    def on_tried(self, tried: tcc.Tried) -> None:
        super().on_tried(tried)
        if tried.xid in self.trying:
            self.on_try_again(TryAgain(tried.xid))


@variant()
class LooksAgainAtARefusal(Initiator):
    """Asks a bank that refuses once more before it believes it."""

    doubted: set[int]

    def on_start(self) -> None:
        self.doubted = set()
        super().on_start()

    def on_refused(self, refused: tcc.Refused) -> None:
        if refused.xid in self.doubted:
            super().on_refused(refused)
        elif refused.xid in self.trying:
            self.doubted.add(refused.xid)
            self.on_try_again(TryAgain(refused.xid))


@variant()
class HalfABatchTwiceAsOften(Initiator):
    """Keeps the pace in smaller steps: half a batch every half tick."""

    def on_start(self) -> None:
        config = self.config
        self.config = structs.replace(config, batch=config.batch // 2, tick=config.tick // 2)
        super().on_start()
