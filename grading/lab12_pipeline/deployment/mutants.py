"""Known bugs of part 12C."""

from __future__ import annotations

from distlab.core import Address, Message
from distlab.grade.mutants import Mutants
from labs.lab12_pipeline.deployment import (
    Checkpoint,
    Fenced,
    Granted,
    Launch,
    Launched,
    complete_checkpoints,
)
from labs.lab12_pipeline.master import Master, RetryTimer

mutant = Mutants("C")


@mutant("EO-S5")
class ChoosesBeforeItFences(Master):
    """The checkpoint is chosen when the lease arrives, but the old site publishes later ones until it is fenced."""

    chosen: Checkpoint | None = None

    def on_granted(self, reply: Granted) -> None:
        before = self.lease
        super().on_granted(reply)
        if self.lease != before:
            self.chosen = super()._checkpoint_to_restore()

    def _checkpoint_to_restore(self):
        return self.chosen


@mutant("EO-S5")
class CountsAnOldFence(Master):
    """A delayed Fenced of an earlier attempt counts for the current one."""

    def on_fenced(self, reply: Fenced, sender: Address) -> None:
        super().on_fenced(Fenced(self.lease.attempt if self.lease else 0), sender)


@mutant("EO-S5")
class TakesTheHighestNumber(Master):
    """The checkpoint with the highest number is restored, although a replaced attempt took it."""

    def _checkpoint_to_restore(self):
        found = complete_checkpoints(self.store)
        return max(found, key=lambda one: (one.number, one.attempt), default=None)


@mutant("EO-S7")
class FollowsAStaleGrant(Master):
    """Any lease that differs from the current one counts as new, even an older one in a delayed reply."""

    def on_granted(self, reply: Granted) -> None:
        if reply.lease and reply.lease != self.lease:
            self.lease = None
        super().on_granted(reply)


@mutant("EO-S7")
class StaysWithTheFirstSite(Master):
    """The master remembers the site of its first lease, and sends every later launch there."""

    site: Address | None = None

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, Launch):
            to = self.site = self.site or to
        super().send(to, message)


@mutant("EO-L3")
class StopsPollingAfterTheLaunch(Master):
    """Once the job has started, the master no longer polls, so it never learns that the lease has ended."""

    def on_retry_timer(self, timer: RetryTimer) -> None:
        if not self.is_launched:
            super().on_retry_timer(timer)


@mutant("EO-L3")
class StaysLaunched(Master):
    """A new lease does not reset the flag that says that the job has started."""

    def on_granted(self, reply: Granted) -> None:
        if not self.is_launched:
            super().on_granted(reply)


@mutant("EO-S5")
class CountsConfirmations(Master):
    """Any two confirmations count as both, even if they are duplicates from one service."""

    def on_fenced(self, reply: Fenced, sender: Address) -> None:
        is_repeat = self.unfenced and sender not in self.unfenced
        super().on_fenced(reply, self.unfenced[0] if is_repeat else sender)


@mutant("EO-S5")
class KeepsAConfirmationForTheNextLease(Master):
    """A lease that replaces a half-fenced one waits only for the service that had not yet confirmed."""

    def on_granted(self, reply: Granted) -> None:
        unfenced = self.unfenced
        super().on_granted(reply)
        self.unfenced = unfenced or self.unfenced


@mutant("EO-S7")
class ForgetsItsLeaseOnAnEmptyGrant(Master):
    """A Granted without a lease erases the current one, so a delayed older lease then counts as new."""

    def on_granted(self, reply: Granted) -> None:
        if reply.lease is None:
            self.lease = None
        super().on_granted(reply)


@mutant("EO-L3")
class TakesAnOldLaunchForItsOwn(Master):
    """A delayed Launched of an earlier attempt stops the resending, so the current lease ends unused."""

    def on_launched(self, reply: Launched) -> None:
        self.is_launched = self.is_launched or not reply.error
