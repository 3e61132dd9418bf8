"""The service of part D: the student's frontend and server, a pair without overload control, and their database."""

from __future__ import annotations

from typing import Final

from distlab.core import MS, Address, Message
from distlab.core.cluster import Member
from distlab.grade.solution import Solution
from grading.lab8_tail.overload.fakes import (
    Database,
    DatabaseConfig,
    ExecutionEnded,
    NaiveFrontend,
    NaiveServer,
)
from grading.lab8_tail.playground.switches import Switched
from labs.lab8_tail.rpc import FrontendConfig, ServerConfig

DATABASE: Final = Address("db")
CONTROLLED: Final = Address("front"), Address("server")
NAIVE: Final = Address("naive-front"), Address("naive")


class StartStall(Message, frozen=True):
    """Gateway to database: finish nothing for this long. This replaces any earlier stall."""

    ms: int


class StallingDatabase(Switched, Database):
    def on_start_stall(self, stall: StartStall, sender: Address) -> None:
        self.stalled_until = self.monotonic() + stall.ms * MS

    def on_execution_ended(self, timer: ExecutionEnded) -> None:
        if self.monotonic() < self.stalled_until:
            self.set_timer(timer, 5 * MS)  # poll, because another message may shorten the stall
        else:
            super().on_execution_ended(timer)

    def view_counters(self) -> dict[str, int]:
        return {"stall_ms": max(0, self.stalled_until - self.monotonic()) // MS}


class WatchedNaiveServer(Switched, NaiveServer):
    def view_counters(self) -> dict[str, int]:
        return {"naive_queue": len(self.queue)}


def database_members(solution: Solution) -> dict[str, Member]:
    """Return the service's nodes, which share one process."""
    admission = solution.module("admission")
    # An execution takes longer than the database's 10 ms, because live timers round up to milliseconds.
    config = ServerConfig(DATABASE, service_time=11 * MS, time_to_finish=25 * MS)
    return {
        CONTROLLED[0]: Member(admission.Frontend, FrontendConfig(), process=DATABASE),
        CONTROLLED[1]: Member(admission.Server, config, process=DATABASE),
        NAIVE[0]: Member(NaiveFrontend, FrontendConfig(), process=DATABASE),
        NAIVE[1]: Member(WatchedNaiveServer, config, process=DATABASE),
        DATABASE: Member(StallingDatabase, DatabaseConfig(ms=10), process=DATABASE),
    }
