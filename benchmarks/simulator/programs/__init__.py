"""One ordinary program in three styles: a primary copies each write to two backups, and awaits both replies."""

from __future__ import annotations

import asyncio
import importlib
from collections.abc import Callable
from types import ModuleType

from benchmarks.simulator.programs import with_asyncio, with_pyzmq, with_threads
from distlab.cli.clusters.members import as_cluster
from distlab.core import MS, SECOND, Address
from distlab.faults import Noise
from distlab.hosted import program
from distlab.sim import Simulation

STYLES = {"asyncio": with_asyncio, "threads": with_threads, "pyzmq": with_pyzmq}
BACKUPS = ("b1", "b2")
WRITES = 50
DELAY = 1 * MS, 5 * MS


def in_distlab(style: ModuleType) -> Callable[[int], None]:
    """Return a function that runs the program with a seed."""
    file = str(style.__file__)
    backups = dict.fromkeys(BACKUPS, program(file, "backup"))
    cluster = as_cluster({**backups, "primary": program(file, WRITES, *BACKUPS)})

    def run(seed: int) -> None:
        simulation = Simulation(cluster, noise=Noise(seed=seed, delay=DELAY))
        simulation.run(3 * SECOND)
        if simulation.probes()[Address("primary")].output != [str(WRITES * len(BACKUPS))]:
            raise RuntimeError("the primary has not finished")

    return run


def in_simloop(seed: int) -> None:
    loop = importlib.import_module("simloop").SimLoop(seed)
    loop.net.set_defaults(latency=(DELAY[0] / SECOND, DELAY[1] / SECOND))
    for name in BACKUPS:
        loop.net.host(name).create_task(with_asyncio.backup())
    primary = loop.net.host("primary").create_task(with_asyncio.primary(WRITES, BACKUPS))

    def stop(finished: object) -> None:
        for task in asyncio.all_tasks(loop):
            task.cancel()
        loop.call_later(1, loop.stop)

    primary.add_done_callback(stop)
    loop.run_forever()  # run_until_complete would also collect the garbage of this whole process
    loop.close()
    if primary.result() != WRITES * len(BACKUPS):
        raise RuntimeError("the primary has not finished")
