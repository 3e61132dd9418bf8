"""A proxy that lets one ``distlab log consume --group`` command at a time use the solution's group member (part 2G).

The client runs outside the cluster, and each of its polls is an operation on this node. The client holds a lease
on the proxy, identified by a token, from ``Subscribe`` until ``Leave``. If it does not poll for
``max_poll_interval``, the member leaves the group and the lease ends. After each lease, the proxy rejects clients
for ``PAUSE``, so that late replies to the previous member do not reach the next one.
"""

from __future__ import annotations

from msgspec import structs

from distlab.core import SECOND, Fail, Ok, Outcome, Ticket
from grading.lab2_log.playground.lease import Leased, offer_only_own_operations
from grading.lab2_log.shared.requests import (
    TAKEN,
    UNKNOWN_MEMBER,
    GroupPoll,
    Leave,
    Subscribe,
    unpacked,
)
from labs.lab2_log.application import NextStep
from labs.lab2_log.groups import EARLIEST, LATEST, NEVER, Close, MemberConfig, Poll
from labs.lab2_log.member import Member

PAUSE = 1 * SECOND
"""The minimum time between two leases, in microseconds."""
_ASSIGNORS = ("range", "roundrobin", "sticky", "cooperative-sticky")
_RESETS = (EARLIEST, LATEST, NEVER)


class ConsumerProxy(Leased, Member):
    """The solution's group member, operated on behalf of the client that holds the lease."""

    config: MemberConfig
    __token: int
    """The token of the current lease, or 0 if there is no lease."""
    __last_active: int
    """The time on the monotonic clock at which the client's last poll started or finished."""
    __polling_now: Ticket | None
    __leaving: Ticket | None

    def on_start(self) -> None:
        self.__token, self.__last_active = 0, self.monotonic() - PAUSE
        self.__polling_now = self.__leaving = None
        super().on_start()

    def on_next_step(self, _: NextStep) -> None:
        """Do nothing. The member's own polling loop is disabled because the client polls instead."""

    def on_subscribe(self, op: Subscribe, ticket: Ticket) -> None:
        if op.assignor not in _ASSIGNORS or op.reset not in _RESETS:
            self.finish(ticket, Fail(f"the assignors are {_ASSIGNORS}, and the resets {_RESETS}"))
            return
        if min(op.max_poll_interval, op.commit_every) < 0:
            self.finish(ticket, Fail("a time must not be negative"))
            return
        silence = self.monotonic() - self.__last_active
        if silence < (self.config.max_poll_interval + PAUSE if self.__token else PAUSE):
            self.finish(ticket, Fail(TAKEN))
            return
        self.config = structs.replace(
            self.config,
            group=op.group,
            topics=op.topics,
            assignor=op.assignor,
            reset=op.reset,
            max_poll_interval=op.max_poll_interval,
            auto_commit_every=op.commit_every,
        )
        self.start_lease()
        self.__token, self.__last_active = self.random.getrandbits(40) + 1, self.monotonic()
        self.finish(ticket, Ok(self.__token))

    def on_group_poll(self, op: GroupPoll, ticket: Ticket) -> None:
        if not op.token or op.token != self.__token or self.__polling_now is not None:
            self.finish(ticket, Fail(UNKNOWN_MEMBER))
            return
        self.__last_active, self.__polling_now = self.monotonic(), ticket
        self.on_poll(Poll(max(1, op.max_records), max(0, op.wait)), ticket)

    def on_leave(self, op: Leave, ticket: Ticket) -> None:
        if not op.token or op.token != self.__token:
            self.finish(ticket, Fail(UNKNOWN_MEMBER))
            return
        self.__leaving = ticket
        self.on_close(Close(), ticket)

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        """Finish an operation. A poll's result is converted to the format in ``requests.py``, and ``Leave`` ends the
        lease.
        """
        if ticket == self.__polling_now:
            self.__polling_now, self.__last_active = None, self.monotonic()
            if isinstance(outcome, Ok):
                records = [
                    [str(r.partition), r.offset, *unpacked(r.value)] for r in outcome.value or ()
                ]
                view = self.probe()
                outcome = Ok([view.generation, [str(part) for part in view.owned], records])
        elif ticket == self.__leaving:
            self.__leaving, self.__token, self.__last_active = None, 0, self.monotonic()
        super().finish(ticket, outcome)


offer_only_own_operations(ConsumerProxy)
