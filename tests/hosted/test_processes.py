"""Each process has its own world, repeats exactly, and leaves nothing behind."""

import asyncio
import builtins
import gc
import io
import logging
import os
import random
import signal
import subprocess
import sys
import threading
import time
import weakref

import pytest
import zmq

from distlab.cli.clusters.members import as_cluster
from distlab.core import MS, SECOND
from distlab.core.errors import ScenarioError
from distlab.faults import At, Crash, JumpClock
from distlab.grade.limits.cpu_limit import Stuck, processor_time
from distlab.hosted import program
from distlab.hosted.process import Process
from distlab.sim import Simulation
from tests.hosted.running import cluster_of, output_of, simulated

UNREPEATABLE = """
import asyncio, datetime, os, random, secrets, time, uuid
print(random.random(), random.Random().random(), uuid.uuid4(), secrets.token_hex(), os.getpid())
print(time.time(), time.perf_counter(), datetime.datetime.now())

async def number(n):
    print(n, asyncio.current_task().get_name())
    return n

async def main():
    print([await each for each in asyncio.as_completed(map(number, range(9)))])
    futures = [asyncio.gather(number(n)) for n in range(9)] + [asyncio.create_task(number(n)) for n in range(9)]
    print([task.get_name() for task in asyncio.all_tasks()])
    print([each.result() for each in (await asyncio.wait(futures))[0]])

asyncio.run(main())
"""

CLEANUP = """
import asyncio, atexit, weakref, builtins, contextlib, zmq.asyncio

class Guard:
    def __enter__(self): pass
    def __exit__(self, *error): builtins.ran.append("exit")
    def __del__(self): builtins.ran.append("del")

async def wait():
    with Guard(), zmq.asyncio.Context() as context, context.socket(zmq.PULL) as socket:
        while True:
            try:
                await socket.recv()
            except:
                builtins.ran.append("except")
            finally:
                builtins.ran.append("finally")

async def main():
    async with asyncio.TaskGroup() as group:
        group.create_task(wait())
        await asyncio.wait_for(wait(), 100)

def callback():
    builtins.ran.append("callback")

atexit.register(builtins.ran.append, "atexit")
weakref.finalize(callback, builtins.ran.append, "finalize")
with contextlib.suppress(SystemExit), contextlib.ExitStack() as stack, Guard():
    stack.callback(callback)
    asyncio.run(main())
builtins.ran.append("after")
"""


def test_a_run_depends_only_on_its_seed(tmp_path):
    cluster = cluster_of(tmp_path, a=UNREPEATABLE)
    first = simulated(cluster)  # it stays alive, so the second run has other addresses
    assert first.probes()["a"].output == output_of(cluster) != output_of(cluster, seed=1)


def test_a_crash_runs_no_cleanup_and_its_process_is_freed(tmp_path, monkeypatch):
    monkeypatch.setattr(builtins, "ran", [], raising=False)
    cluster = cluster_of(tmp_path, a=CLEANUP)
    for _ in range(5):
        simulated(cluster, (At(SECOND), Crash("a", MS)))
    gc.collect()
    simulated(cluster_of(tmp_path, b=""))
    gc.collect()
    assert builtins.ran == []
    processes = [each for each in gc.get_objects() if type(each) is Process]
    assert [each for each in processes if each.config.file == str(tmp_path / "a.py")] == []


def test_modules_are_private_and_the_tests_own_state_is_untouched(tmp_path):
    (tmp_path / "helper.py").write_text("starts = []")
    script = """
        import dataclasses, helper, logging, os, pickle, random, sys
        helper.starts.append(os.environ.get("SEEN"))
        os.environ["SEEN"] = "1"
        random.seed(1)
        logging.basicConfig(stream=sys.stdout, level="INFO", format="%(message)s")
        @dataclasses.dataclass
        class Point:
            x: list
        logging.getLogger("mine").info(pickle.loads(pickle.dumps(Point(helper.starts))))
    """

    def state():
        return (
            random.getstate(),
            logging.root.handlers[:],
            time.time,
            dict(os.environ),
            sys.modules["zmq"],
            asyncio.Future,
        )

    before = state()
    assert output_of(cluster_of(tmp_path, b=script, a=script)) == ["Point(x=[None])"]
    assert state() == before
    assert "helper" not in sys.modules


@pytest.mark.parametrize(
    "patch",
    [
        "time.time = int",
        "vars(time)['time'] = int",
        "time.__dict__.update(time=int)",
        "import builtins; builtins.setattr(time, 'time', int)",
        "import builtins; builtins.delattr(time, 'time')",
        "from unittest import mock; mock.patch('time.time', int).start()",
    ],
)
def test_a_patch_of_a_simulated_function_reaches_no_other_member(tmp_path, patch):
    before = time.time
    reader = "import time; time.sleep(1); print(time.time() > 0)"
    cluster = cluster_of(tmp_path, b=f"import time; {patch}; time.sleep(2)", a=reader)
    assert output_of(cluster) == ["True"]
    assert time.time is before


def test_the_test_sees_its_own_functions_between_two_steps(tmp_path, monkeypatch):
    simulated(cluster_of(tmp_path, a=""))
    real_lock = type(threading.Lock())
    monkeypatch.setattr(time, "time", lambda: 5.0)
    simulation = Simulation(cluster_of(tmp_path, a="import time; print(time.time() > 5)"))
    seen = []
    simulation.watch_steps(lambda *step: seen.append((time.time(), type(threading.Lock()))))
    simulation.run(SECOND)
    assert seen == [(5.0, real_lock)]
    assert simulation.probes()["a"].output == ["True"]


@pytest.mark.parametrize(
    "step",
    [
        "pass",
        "time.sleep(0)",
        "await asyncio.sleep(0)",
        "socket.poll(0)",
        "lock = threading.Lock(); lock.acquire(); lock.acquire(timeout=0.01)",
        "threading.Event().wait(0.01)",
    ],
)
def test_a_busy_loop_lets_time_pass(tmp_path, step):
    script = f"""
        import asyncio, threading, time, zmq
        socket = zmq.Context().socket(zmq.PULL)
        async def main():
            end = time.monotonic() + 0.2
            while time.monotonic() < end:
                {step}
            print("done")
        asyncio.run(main())
    """
    cluster = cluster_of(tmp_path, a=script, b=script)
    assert (output_of(cluster, until=190 * MS), output_of(cluster, until=230 * MS)) == (
        [],
        ["done"],
    )


def test_a_bare_except_cannot_swallow_the_time_limit(tmp_path):
    cluster = cluster_of(tmp_path, a="while True:\n try:\n  while True: x = 1\n except: pass")
    with pytest.raises(Stuck), processor_time(0.2):
        simulated(cluster)


def test_the_time_limit_ends_a_task(tmp_path):
    script = (
        "import asyncio\nasync def spin():\n while True: x = 1\nloop = asyncio.new_event_loop()\n"
    )
    with pytest.raises(Stuck), processor_time(0.2):
        simulated(
            cluster_of(tmp_path, a=script + "held = loop.create_task(spin())\nloop.run_forever()")
        )


def test_a_patch_survives_a_run_in_which_no_garbage_is_collected(tmp_path, monkeypatch):
    cluster = cluster_of(tmp_path, a="import gc\nprint(gc.isenabled())")
    simulated(cluster)
    monkeypatch.setattr(random, "random", lambda: 7)
    assert (output_of(cluster), random.random(), gc.isenabled()) == (["False"], 7, True)


def test_an_invariant_can_call_a_function_that_catches_an_exception(tmp_path):
    cluster = cluster_of(tmp_path, a="def get():\n try: return {}[1]\n except KeyError: return 0")
    assert simulated(cluster).up["a"].node.get() == 0


def test_only_the_wall_clock_jumps(tmp_path):
    script = """
        from time import *
        wall, steady = time(), monotonic()
        sleep(1)
        print(round(time() - wall), round(monotonic() - steady))
    """
    assert output_of(cluster_of(tmp_path, a=script), (At(MS), JumpClock("a", 5 * SECOND))) == [
        "6 1"
    ]


def listen(port):
    store = {"port": port}
    socket = zmq.Context().socket(zmq.PULL)
    socket.bind(f"tcp://*:{store['port']}")
    later = socket.recv()
    print(later)


def test_a_functions_variables_can_be_read():
    node = simulated(as_cluster({"a": program(listen, 5)})).up["a"].node
    assert (node.store, node["port"], node.later) == ({"port": 5}, 5, None)
    with pytest.raises(AttributeError, match="no variable 'stor'"):
        _ = node.stor


@pytest.mark.parametrize(
    ("arguments", "options", "advice"),
    [
        (["gone.py"], {}, "no file"),
        ([lambda: 1], {}, "top level"),
        ([listen], {}, "missing"),
        ([listen, object()], {}, "plain values"),
        ([listen, 5], {"packages": ["gone"]}, "not an installed"),
    ],
)
def test_a_wrong_member_is_explained(arguments, options, advice):
    with pytest.raises(ScenarioError, match=advice):
        program(*arguments, **options)


@pytest.mark.system
def test_the_workbench_needs_neither_greenlet_nor_pyzmq():
    script = "import sys; sys.modules.update(greenlet=None, zmq=None); import distlab.cli.workbench, distlab.testing"
    subprocess.run([sys.executable, "-c", script], check=True)


def test_a_sample_of_the_time_limit_does_not_keep_a_functions_file_open():
    def drop():
        file = io.StringIO()
        signal.raise_signal(signal.SIGVTALRM)
        return weakref.ref(file)

    with processor_time(places=[__file__]):
        assert drop()() is None
