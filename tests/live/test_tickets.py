"""Tickets never repeat within one data directory."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from itertools import islice
from types import SimpleNamespace

import pytest

from distlab.core import Node, Ok, Operation
from distlab.core.cluster import Cluster, Member
from distlab.live import Live
from distlab.live.storage import tickets
from distlab.live.storage.tickets import BLOCK, DIRECTORIES, DurableTickets


@pytest.fixture
def clock(monkeypatch):
    clock = SimpleNamespace(seconds=1_800_000_000, time_ns=lambda: clock.seconds * 10**9)
    monkeypatch.setattr(tickets, "time", clock)
    return clock


@pytest.mark.parametrize(
    ("lost", "seconds"),
    [((), 0), ((), -3600), (DIRECTORIES[:1], -3600), (DIRECTORIES[1:], -3600), (DIRECTORIES, 1)],
)
def test_a_later_run_has_higher_tickets(tmp_path, clock, lost, seconds):
    used = []
    for _ in range(3):
        used += islice(DurableTickets(tmp_path), BLOCK + 1)
        assert len(list(tmp_path.rglob("[0-9]*"))) == len(DIRECTORIES)
        for name in lost:
            shutil.rmtree(tmp_path / name)
        clock.seconds += seconds
    assert used == sorted(set(used))


def test_concurrent_reservations_differ(tmp_path, clock):
    with ThreadPoolExecutor(4) as pool:
        assert len(set(pool.map(lambda _: next(DurableTickets(tmp_path)), range(40)))) == 40


@pytest.mark.parametrize("others", [1, 2])
def test_a_paused_process_does_not_take_a_block_that_was_used_meanwhile(tmp_path, clock, others):
    used = []

    def pause():
        clock.time_ns = lambda: 0
        used.extend(next(DurableTickets(tmp_path)) for _ in range(others))
        return 0

    clock.time_ns = pause
    assert next(DurableTickets(tmp_path)) > max(used)


def test_no_ticket_is_issued_until_it_can_be_reserved(tmp_path):
    source, obstacle = DurableTickets(tmp_path), tmp_path / DIRECTORIES[0]
    obstacle.touch()
    for _ in range(2):
        with pytest.raises(FileExistsError):
            next(source)
    obstacle.unlink()
    assert next(source)


class ShowTickets(Operation):
    pass


class Desk(Node):
    def on_show_tickets(self, operation: ShowTickets, ticket):
        self.finish(ticket, Ok((ticket, self.begin(operation))))


@pytest.mark.system
def test_the_operations_that_a_node_begins_also_get_new_tickets(tmp_path):
    def run():
        with Live(Cluster({"desk": Member(Desk)}), tickets_in=tmp_path) as live:
            call = live.call("desk", ShowTickets())
            assert live.wait(lambda: call.outcome is not None)
            return call.outcome.value

    used = [*run(), *run()]
    assert used == sorted(set(used))
