"""Mutants of saga orchestrators: which steps are done and undone, in which order, and after a restart."""

from __future__ import annotations

from msgspec import structs

from distlab.core import Address
from distlab.grade.mutants import Mutants
from grading.lab4_transactions.tcc.mutants.tcc_bank import Forgiving
from labs.lab4_transactions.database import open_database
from labs.lab4_transactions.saga import Declined, Do, Done, Ended, NotNow, Undo, Undone
from labs.lab4_transactions.saga_orchestrator import GiveUp, Orchestrator, Saga, SayAgain

mutant = Mutants("D")


@mutant("TX2-S8")
class TurnsInMemoryWhenFull(Orchestrator):
    """Where the disk is full it turns round in memory: the next life goes forward, over what is undone."""

    def on_start(self) -> None:
        super().on_start()
        self.db = Forgiving(self.db.tables)


@mutant("TX2-S8", code="m19")
class UndoesTheDeclined(Orchestrator):
    """Begins to compensate with the step that failed, which has nothing to give back."""

    def on_declined(self, declined: Declined) -> None:
        saga = self.standing(declined.saga, declined.step, is_forward=True)
        if saga and saga.at <= saga.pivot:
            self.move(structs.replace(saga, is_forward=False, reason=declined.reason))


@mutant("TX2-S8", source="workflow-core #191")
class ForwardOrder(Orchestrator):
    """Compensates in the order in which the steps were done."""

    def speak(self, saga: Saga) -> None:
        if saga.is_forward or saga.is_over:
            super().speak(saga)
            return
        first = self.turned_at(saga) - saga.at
        service = saga.steps[first].service
        self.send(Address(service), Undo(saga.name, first))
        self.set_timer(SayAgain(saga.name), self.config.retry)

    def turned_at(self, saga: Saga) -> int:
        return int(saga.reason.split("|")[0])

    def move(self, saga: Saga) -> None:
        if not saga.is_forward and "|" not in saga.reason:
            saga = structs.replace(saga, reason=f"{saga.at}|{saga.reason}")
        super().move(saga)

    def on_undone(self, undone: Undone) -> None:
        saga = self.db.get(Saga, undone.saga)
        is_back = saga is not None and not saga.is_over and not saga.is_forward
        if saga and is_back and undone.step == self.turned_at(saga) - saga.at:
            self.move(structs.replace(saga, at=saga.at - 1))


@mutant("TX2-S8")
class UndoesAllAtOnce(Orchestrator):
    """Compensates all steps in parallel, and does not look at the answers."""

    def go_on(self, saga: Saga) -> None:
        while not saga.is_forward and not saga.is_over:
            service = saga.steps[saga.at].service
            self.send(Address(service), Undo(saga.name, saga.at))
            saga = structs.replace(saga, at=saga.at - 1)
            self.db.commit(self.disk, saga)
        super().go_on(saga)


@mutant("TX2-S8")
class NotNowIsUndone(Orchestrator):
    """A compensation that fails is logged, and skipped."""

    def on_not_now(self, not_now: NotNow) -> None:
        saga = self.standing(not_now.saga, not_now.step, is_forward=False)
        if saga:
            self.move(structs.replace(saga, at=saga.at - 1))


@mutant("TX2-S8")
class SparesTheUnknown(Orchestrator):
    """A step that does not answer counts as not done: its compensation is left out, and it was done."""

    def on_give_up(self, timer: GiveUp) -> None:
        saga = self.standing(timer.saga, timer.step, is_forward=True)
        if saga and saga.at < saga.pivot:
            reason = "no answer"
            self.move(structs.replace(saga, at=saga.at - 1, is_forward=False, reason=reason))


@mutant("TX2-S8")
class SparesTheLast(Orchestrator):
    """One too few: the step before the one that failed is not undone."""

    def on_declined(self, declined: Declined) -> None:
        saga = self.standing(declined.saga, declined.step, is_forward=True)
        if saga and saga.at <= saga.pivot:
            at = max(-1, saga.at - 2)
            self.move(structs.replace(saga, at=at, is_forward=False, reason=declined.reason))


@mutant("TX2-S8")
class SparesTheFirst(Orchestrator):
    """Stops at step 1: whoever counts from one forgets step 0."""

    def on_undone(self, undone: Undone) -> None:
        saga = self.standing(undone.saga, undone.step, is_forward=False)
        if saga:
            self.move(structs.replace(saga, at=-1 if saga.at == 1 else saga.at - 1))


@mutant("TX2-S8")
class TurnsInMemory(Orchestrator):
    """That it goes back is not stored: a restart in the midst of it goes forward again."""

    def move(self, saga: Saga) -> None:
        if saga.is_forward or saga.is_over:
            super().move(saga)
        else:
            self.db.tables["Saga"][saga.key] = saga
            self.go_on(saga)


@mutant("TX2-S8")
class StandsInMemory(Orchestrator):
    """Stores the saga when it begins and when it ends, and nothing between: a restart begins it anew."""

    def move(self, saga: Saga) -> None:
        if saga.is_over or self.db.get(Saga, saga.name) is None:
            super().move(saga)
        else:
            self.db.tables["Saga"][saga.key] = saga
            self.go_on(saga)


@mutant("TX2-S10")
class ForwardInMemory(Orchestrator):
    """Stores that a saga begins, turns and ends, and not its steps forward: behind the pivot it begins anew."""

    def move(self, saga: Saga) -> None:
        is_known = self.db.get(Saga, saga.name) is not None
        if is_known and saga.is_forward and not saga.is_over:
            self.db.tables["Saga"][saga.key] = saga
            self.go_on(saga)
        else:
            super().move(saga)


@mutant("TX2-S8")
class StepAheadOfTheLog(Orchestrator):
    """Asks for the next step, and then stores that the one before is done."""

    def move(self, saga: Saga) -> None:
        self.go_on(saga)
        super().move(saga)

    def on_done(self, done: Done) -> None:
        saga = self.standing(done.saga, done.step, is_forward=True)
        if saga:
            further = structs.replace(saga, at=saga.at + 1)
            self.db.tables["Saga"][saga.key] = further
            self.go_on(further)


@mutant("TX2-S8")
class ResumesAtTheNext(Orchestrator):
    """After a restart goes on behind the step at which it stood: whether that one was done, nobody asks."""

    def on_start(self) -> None:
        super().on_start()
        for saga in self.db.all(Saga):
            if saga.is_forward and not saga.is_over:
                self.move(structs.replace(saga, at=saga.at + 1))


@mutant("TX2-L8")
class AbandonsWhatItFinds(Orchestrator):
    """After a restart answers for what has ended, and leaves the rest where it stands."""

    def on_start(self) -> None:
        self.db, self.asking = open_database(self.disk, Saga), {}


@mutant("TX2-S10")
class UndoesThePivot(Orchestrator):
    """Loses its patience with the pivot like with any other step: it may have been done."""

    def on_give_up(self, timer: GiveUp) -> None:
        saga = self.standing(timer.saga, timer.step, is_forward=True)
        if saga and saga.at <= saga.pivot:
            self.move(structs.replace(saga, is_forward=False, reason="no answer"))


@mutant("TX2-S10")
class TurnsBehindThePivot(Orchestrator):
    """Turns round wherever patience ends: behind the pivot, too, where what was done cannot be undone."""

    def on_give_up(self, timer: GiveUp) -> None:
        saga = self.standing(timer.saga, timer.step, is_forward=True)
        if saga and saga.at != saga.pivot:
            self.move(structs.replace(saga, is_forward=False, reason="no answer"))


@mutant("TX2-L8")
class OnePatienceForAll(Orchestrator):
    """Sets its patience when a saga begins, and not for each step: a long one is given up though all is well."""

    def go_on(self, saga: Saga) -> None:
        super().go_on(saga)
        if saga.is_forward and saga.at:
            self.cancel_timer(GiveUp(saga.name, saga.at))

    def on_give_up(self, timer: GiveUp) -> None:
        saga = self.db.get(Saga, timer.saga)
        assert saga is not None
        super().on_give_up(GiveUp(timer.saga, saga.at))


@mutant("TX2-L8")
class AsksForEver(Orchestrator):
    """Asks for a step that could be undone until it is done: a service that is never in the mood holds the rest."""

    def on_give_up(self, timer: GiveUp) -> None:
        saga = self.standing(timer.saga, timer.step, is_forward=True)
        if saga:
            self.cancel_timer(SayAgain(saga.name))


@mutant("TX2-L8")
class PatienceGoingBack(Orchestrator):
    """Gives a compensation three tries."""

    tries: dict[tuple[str, int], int]

    def on_start(self) -> None:
        self.tries = {}
        super().on_start()

    def on_say_again(self, timer: SayAgain) -> None:
        saga = self.db.get(Saga, timer.saga)
        if saga and not saga.is_forward and not saga.is_over:
            name = saga.name, saga.at
            self.tries[name] = self.tries.get(name, 0) + 1
            if self.tries[name] > 3:
                return
        super().on_say_again(timer)


@mutant("TX2-L8")
class AsksOnce(Orchestrator):
    """Sends each Do and each Undo once."""

    def on_say_again(self, timer: SayAgain) -> None:
        pass


@mutant("TX2-S8")
class AnyDoneWillDo(Orchestrator):
    """Takes every Done for the step at which it stands: a repeated one is the next step's."""

    def on_done(self, done: Done) -> None:
        saga = self.db.get(Saga, done.saga)
        if saga and saga.is_forward and not saga.is_over:
            self.move(structs.replace(saga, at=saga.at + 1))


@mutant("TX2-S8")
class AnyUndoneWillDo(Orchestrator):
    """Takes every Undone for the step that it undoes."""

    def on_undone(self, undone: Undone) -> None:
        saga = self.db.get(Saga, undone.saga)
        if saga and not saga.is_forward and not saga.is_over:
            self.move(structs.replace(saga, at=saga.at - 1))


@mutant("TX2-S8")
class LateDoneTurnsAgain(Orchestrator):
    """A Done that comes after it turned round makes it go forward again."""

    def on_done(self, done: Done) -> None:
        saga = self.db.get(Saga, done.saga)
        if saga and not saga.is_forward and saga.at == done.step and not saga.is_over:
            self.move(structs.replace(saga, at=saga.at + 1, is_forward=True, reason=""))
        else:
            super().on_done(done)


@mutant("TX2-S8")
class EndsAtThePivot(Orchestrator):
    """Answers Ok when the pivot is done: what is behind it cannot fail, and is not stored either."""

    def on_done(self, done: Done) -> None:
        saga = self.standing(done.saga, done.step, is_forward=True)
        if saga and saga.at == saga.pivot:
            over = structs.replace(saga, at=len(saga.steps))
            self.move(over)
        else:
            super().on_done(done)


@mutant("TX2-S8")
class TellsAtThePivot(Orchestrator):
    """Answers Ok when the pivot is done, for the rest cannot fail; and does the rest."""

    def go_on(self, saga: Saga) -> None:
        if saga.is_forward and saga.at > saga.pivot and saga.name in self.asking:
            client, number = self.asking.pop(saga.name)
            self.send(client, Ended(number, True))
        super().go_on(saga)


@mutant("TX2-S8")
class SkipsAhead(Orchestrator):
    """Asks for the next step together with this one, to save a round trip."""

    def speak(self, saga: Saga) -> None:
        super().speak(saga)
        if saga.is_forward and saga.at + 1 < len(saga.steps):
            step = saga.steps[saga.at + 1]
            self.send(Address(step.service), Do(saga.name, saga.at + 1, step.item, step.amount))


@mutant("TX2-S8")
class LongPatienceGoingBack(Orchestrator):
    """Waits ten times as long for a compensation as for a step, and then goes on without it."""

    def go_on(self, saga: Saga) -> None:
        super().go_on(saga)
        if not saga.is_forward and not saga.is_over:
            # ~: a timer apart from the one that the step had going forward
            self.set_timer(GiveUp(saga.name, ~saga.at), 10 * self.config.patience)

    def on_give_up(self, timer: GiveUp) -> None:
        self.on_undone(Undone(timer.saga, ~timer.step))
        super().on_give_up(timer)
