"""Consumer proxy: the solution's group member of part 2G, used by one ``distlab log consume --group`` at a time.

The client polls from outside of the cluster: each poll is an operation of this node. A client holds a token, from
``Subscribe`` until ``Leave``. If it does not poll for ``max_poll_interval``, the member leaves the group as part 2G
asks, and the lease ends. After each lease the proxy refuses clients for ``PAUSE``, so that late answers to the member
before do not reach the next one.
"""

from __future__ import annotations

from msgspec import structs

from distlab.core import SECOND, Fail, Ok, Outcome, Ticket
from grading.lab2_log.playground.lease import Leased
from grading.lab2_log.playground.requests import (
    TAKEN,
    UNKNOWN_MEMBER,
    GroupPoll,
    Leave,
    Subscribe,
    unpacked,
)
from labs.lab2_log.application import NextStep
from labs.lab2_log.groups import Close, MemberConfig, Poll
from labs.lab2_log.member import Member

PAUSE = 1 * SECOND
"""Microseconds between two leases."""


class ConsumerProxy(Leased, Member):
    """The solution's member; its handlers are called for the client that holds the token."""

    config: MemberConfig
    __token: int
    """Of the present lease; 0: there is none."""
    __heard_at: int
    """Time of the client's last poll or its answer (monotonic clock)."""
    __polling_now: Ticket | None
    __leaving: Ticket | None

    def on_start(self) -> None:
        self.__token, self.__heard_at = 0, self.monotonic() - PAUSE
        self.__polling_now = self.__leaving = None
        super().on_start()

    def on_next_step(self, _: NextStep) -> None:
        """The polling loop of part 2G is switched off: the client polls."""

    def on_subscribe(self, op: Subscribe, ticket: Ticket) -> None:
        silence = self.monotonic() - self.__heard_at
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
        self.__token, self.__heard_at = self.random.getrandbits(40) + 1, self.monotonic()
        self.finish(ticket, Ok(self.__token))

    def on_group_poll(self, op: GroupPoll, ticket: Ticket) -> None:
        if op.token != self.__token or self.__polling_now is not None:
            self.finish(ticket, Fail(UNKNOWN_MEMBER))
            return
        self.__heard_at, self.__polling_now = self.monotonic(), ticket
        self.on_poll(Poll(op.max_records, op.wait), ticket)

    def on_leave(self, op: Leave, ticket: Ticket) -> None:
        if op.token != self.__token:
            self.finish(ticket, Fail(UNKNOWN_MEMBER))
            return
        self.__leaving = ticket
        self.on_close(Close(), ticket)

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        """Answer a poll or ``Leave`` as ``requests.py`` describes it; pass on anything else."""
        if ticket == self.__polling_now:
            self.__polling_now, self.__heard_at = None, self.monotonic()
            if isinstance(outcome, Ok):
                records = [
                    [str(r.partition), r.offset, *unpacked(r.value)] for r in outcome.value or ()
                ]
                view = self.probe()
                outcome = Ok([view.generation, [str(part) for part in view.owned], records])
        elif ticket == self.__leaving:
            self.__leaving, self.__token, self.__heard_at = None, 0, self.monotonic()
        super().finish(ticket, outcome)
