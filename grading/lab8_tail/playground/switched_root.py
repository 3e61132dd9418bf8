"""The student's root, with switches. Import this module only after a solution has been loaded.

The switches act on the root's messages, so they work with any implementation.
"""

from __future__ import annotations

from collections import Counter
from typing import Final

from msgspec.structs import replace

from distlab.core import MS, Address, Message, Timer
from grading.lab8_tail.playground.switches import SetSwitches, Switched
from labs.lab8_tail.protocol import Cancel, Query, Reply
from labs.lab8_tail.result_cache import ResultCache
from labs.lab8_tail.root import Root

TIE_GAP: Final = 2 * MS
"""The delay of a tied request's second copy. Without it, two idle leaves would both start the query."""


class TiedCopyDue(Timer, frozen=True):
    leaf: Address
    query: Query


class SwitchedRoot(Switched, Root):
    sent_queries: Counter[str]

    def on_start(self) -> None:
        self.sent_queries = Counter(queries=0, hedges=0)
        super().on_start()

    def view_counters(self) -> dict[str, int]:
        return dict(self.sent_queries)

    def on_set_switches(self, message: SetSwitches, sender: Address) -> None:
        if message.switches.cache != self.switches.cache:
            self.cache = ResultCache(self.config.cache_size if message.switches.cache else 0)
        super().on_set_switches(message, sender)

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, Query):
            self._send_switched_query(to, message)
        elif self.switches.tied and isinstance(message, Cancel):
            # The root knows only of the copy at the primary, so that copy's cancellation applies to both.
            primary, backup = self.config.shards[message.shard]
            for replica in (primary, backup) if to == primary.leaf else ():
                super().send(replica.leaf, message)
        else:
            super().send(to, message)

    def on_reply(self, reply: Reply, sender: Address) -> None:
        primary = self.config.shards[reply.shard][0].leaf
        super().on_reply(reply, primary if self.switches.tied else sender)

    def on_tied_copy_due(self, timer: TiedCopyDue) -> None:
        super().send(timer.leaf, timer.query)

    def _send_switched_query(self, to: Address, query: Query) -> None:
        primary, backup = self.config.shards[query.shard]
        is_hedge = to != primary.leaf
        if is_hedge and (self.switches.tied or not self.switches.hedging):
            return
        if self.switches.tied:
            self.set_timer(TiedCopyDue(backup.leaf, replace(query, twin=to)), TIE_GAP)
            query = replace(query, twin=backup.leaf)
        self.sent_queries["hedges" if is_hedge else "queries"] += 1
        super().send(to, query)
