"""Mutants of the TCC manager, which let a second transfer use the key of an earlier one."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab4_transactions.tcc import Request
from labs.lab4_transactions.tcc_manager import Global, Manager

mutant = Mutants("C")


@mutant("TX2-S6")
class AbortedKeyRunsOtherLegs(Manager):
    """The manager runs different legs under the key of an aborted transfer."""

    def on_request(self, request: Request, sender: Address) -> None:
        if request.key in self.by_key:
            old = self.transaction(self.by_key[request.key])
            if old.phase == "cancelling" and old.legs != request.legs:
                del self.by_key[request.key]
        super().on_request(request, sender)


@mutant("TX2-S6")
class RestartFreesAbortedKeys(Manager):
    """After a restart, the manager no longer knows the keys of aborted transfers that have finished."""

    def on_start(self) -> None:
        super().on_start()
        for old in self.db.all(Global):
            if old.phase == "cancelling" and old.is_over:
                self.by_key.pop(old.transfer, None)


@mutant("TX2-S6")
class TimeoutFreesKey(Manager):
    """The manager runs different legs under the key of a transfer that timed out, but not of one that was refused."""

    def on_request(self, request: Request, sender: Address) -> None:
        if request.key in self.by_key:
            old = self.transaction(self.by_key[request.key])
            if "does not answer" in old.reason and old.legs != request.legs:
                del self.by_key[request.key]
        super().on_request(request, sender)
