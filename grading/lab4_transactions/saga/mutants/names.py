"""Mutants of the saga orchestrator, which let a second saga use the name of a failed one."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab4_transactions.saga import Begin
from labs.lab4_transactions.saga_orchestrator import Orchestrator, Saga

mutant = Mutants("D")


@mutant("TX2-S8")
class FailedNameRunsOtherSteps(Orchestrator):
    """The orchestrator runs different steps under the name of a saga that has been compensated."""

    def on_begin(self, begin: Begin, sender: Address) -> None:
        old = self.db.get(Saga, begin.saga)
        if old and old.is_over and not old.is_forward and old.steps != begin.steps:
            del self.db.tables["Saga"][begin.saga]
        super().on_begin(begin, sender)
