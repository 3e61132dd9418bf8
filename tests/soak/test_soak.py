"""Three minutes of real clients, overload, pauses and power cuts for each live system."""

import itertools
import os
import random
import shutil
import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.cli.kept_log import until
from tests.soak.systems import Coordination, Log, Payments, Pipeline, Shards

SECONDS, CLIENTS = 180, 32
MOST_GROWTH = 150 << 10
"""The KiB by which any process may outgrow the largest one at the start."""


def largest_process(system):
    pids = [system.server.pid, *(node.pid for node in system.nodes().values() if node.pid)]
    sizes = subprocess.check_output(["ps", "-o", "rss=", "-p", ",".join(map(str, pids))])
    return max(map(int, sizes.split()))


def pause_half(system, choose):
    pids = sorted({node.pid for node in system.nodes().values() if node.pid})
    paused = choose.sample(pids, (len(pids) + 1) // 2)
    for number, seconds in ((signal.SIGSTOP, 6), (signal.SIGCONT, 0)):
        for pid in paused:
            os.kill(pid, number)
        time.sleep(seconds)


def cut_power(system, choose):
    for name in system.nodes():
        system.crash(name, choose.uniform(2, 4))


@pytest.mark.system
@pytest.mark.parametrize("kind", [Log, Coordination, Shards, Payments, Pipeline])
def test_memory_stays_bounded_and_nothing_acknowledged_is_lost(kind, tmp_path):
    if issubclass(kind, Log) and not shutil.which("kcat"):
        pytest.skip("kcat is not installed")
    system, choose, numbers = kind(tmp_path), random.Random(1), itertools.count()
    acknowledged, overload, done = [], threading.Event(), threading.Event()

    def client(is_steady):
        while not done.wait(0 if overload.is_set() else 0.2):
            if (is_steady or overload.is_set()) and system.write(n := next(numbers)):
                acknowledged.append(n)

    def wait_for_service():
        first = next(numbers)
        until(lambda: sum(n > first for n in acknowledged[-100:]) >= 20)

    with ThreadPoolExecutor(CLIENTS + 1) as pool:
        try:
            system.start()
            terminal = pool.submit(system.server.stdout.read)
            clients = [pool.submit(client, n < 2) for n in range(CLIENTS)]
            wait_for_service()
            sizes, end = [largest_process(system)], time.monotonic() + SECONDS
            while time.monotonic() < end:
                for fault in (pause_half, cut_power, pause_half):
                    overload.set()
                    time.sleep(3)
                    fault(system, choose)
                    overload.clear()
                    sizes.append(largest_process(system))
                    wait_for_service()
                    sizes.append(largest_process(system))
            done.set()
            for each in clients:
                each.result()
            print(f"{len(acknowledged)} writes; largest process in MiB: {[s >> 10 for s in sizes]}")
            until(lambda: system.stored() >= {*acknowledged})
            assert max(sizes) - sizes[0] < MOST_GROWTH
        finally:
            done.set()
            system.server.send_signal(signal.SIGINT)
    assert "Traceback" not in terminal.result() + system.server.communicate()[0]
