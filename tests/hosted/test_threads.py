"""Simulated threads give the results of real ones, and their failures name their lines."""

import gc
import subprocess
import sys
import threading
from pathlib import Path
from textwrap import dedent

import pytest

from distlab.core import MS
from distlab.faults import At, Crash
from distlab.testing import ProtocolFailure, check_protocol, program
from tests.hosted.running import cluster_of, output_of, simulated
from tests.sizes import size

IMPORTS = """\
import asyncio, atexit, concurrent.futures as futures, logging, queue, sys, threading, time, zmq
def spawn(target, *args, **options):
    thread = threading.Thread(target=target, args=args, **options)
    thread.start()
    return thread
"""
PROGRAMS = {
    "the end of the main thread": """
        def late():
            threading.main_thread().join()
            print("late", threading.main_thread().is_alive(), threading.current_thread().name)
        atexit.register(print, "exit")
        spawn(time.sleep, 1000, daemon=True)
        print(threading.main_thread().is_alive(), spawn(late).is_alive(), threading.active_count())
        sys.exit()
    """,
    "queues and timers": """
        jobs, done = queue.Queue(1), queue.SimpleQueue()
        def work():
            for job in iter(jobs.get, None):
                done.put(job * job)
        workers = [spawn(work) for _ in range(3)]
        for job in [*range(1000), None, None, None]:
            jobs.put(job)
        print(sum(done.get() for _ in range(1000)))
        never = threading.Timer(1000, print, ["never"])
        never.start()
        threading.Timer(0.01, never.cancel).start()
    """,
    "pools": """
        pool = futures.ThreadPoolExecutor(2)
        print(list(pool.map(abs, range(-3, 0))), repr(pool.submit(divmod, 1, 0).exception())[:9])
        print(sorted(f.result() for f in futures.as_completed(pool.submit(str, n) for n in (1, 2))))
        pool.submit(lambda: time.sleep(0.01) or print(threading.current_thread().name[:-1]))
    """,
    "local data": """
        class Local(threading.local):
            def __init__(self):
                self.items = []
        local, barrier, seen = Local(), threading.Barrier(3), []
        def work(n):
            local.items.append(n)
            barrier.wait()
            seen.append((local.items, threading.get_ident()))
        for thread in [spawn(work, n) for n in range(3)]:
            thread.join()
        print(sorted(items for items, _ in seen), len({ident for _, ident in seen}), local.items)
    """,
    "a lock as a signal": """
        lock = threading.Lock()
        lock.acquire()
        threading.Timer(0.01, lock.release).start()
        print(lock.acquire(), lock.acquire(timeout=0.01))
    """,
    "a lock that the last reader releases": """
        room = threading.Lock()
        with room: pass
        room.acquire()
        threading.Timer(0.01, room.release).start()
        with room:
            print("written")
    """,
    "a cycle that a third thread ends": """
        gate = threading.Lock()
        gate.acquire()
        threading.Timer(0.01, gate.release).start()
        print(spawn(gate.acquire).join())
    """,
    "a directory on an added path": """
        sys.path.append(sys.path[0] + "/more")
        import plain.module
    """,
    "event loops in threads": """
        other = asyncio.new_event_loop()
        spawn(other.run_forever, daemon=True)
        async def where():
            await asyncio.sleep(0.01)
            return asyncio.get_running_loop() is other
        async def main():
            remote = asyncio.wrap_future(asyncio.run_coroutine_threadsafe(where(), other))
            print(await asyncio.gather(where(), remote, asyncio.to_thread(asyncio.run, where())))
        asyncio.run(main())
    """,
    "exceptions that end one thread": """
        def fail(error):
            raise error
        spawn(fail, ConnectionResetError()).join()
        spawn(sys.exit, 3).join()
        threading.excepthook = lambda failure: print(failure.exc_type, failure.thread.name)
        spawn(fail, KeyError()).join()
    """,
    "an import in two threads": """
        def use():
            import slow
            sys.stdout.write(slow.text)
        spawn(use), spawn(use)
    """,
    "inproc workers behind a proxy": """
        context = zmq.Context()
        front, back, *workers = map(context.socket, (zmq.ROUTER, zmq.DEALER, zmq.REP, zmq.REP))
        def until_the_end(work, *sockets):
            try:
                while True:
                    work(*sockets)
            except zmq.ContextTerminated:
                for socket in sockets:
                    socket.close()
        for worker in workers:
            worker.connect("inproc://back")
            spawn(until_the_end, lambda rep: rep.send(rep.recv().upper()), worker)
        front.bind("ipc://front"), back.bind("inproc://back")
        spawn(until_the_end, zmq.proxy, front, back)
        with context.socket(zmq.REQ) as client:
            client.connect("ipc://front")
            for word in (b"a", b"b", b"c"):
                client.send(word)
                print(client.recv(), client.last_endpoint)
        context.term()
    """,
    "inproc limits and a second PAIR": """
        context = zmq.Context()
        one, two, three = (context.socket(zmq.PAIR) for _ in range(3))
        one.hwm, two.hwm = 2, 3
        one.bind("inproc://a"), two.connect("inproc://a"), three.connect("inproc://a")
        three.send(b"ignored")
        while two.poll(0, zmq.POLLOUT):
            two.send(b"kept")
        two.close()
        while one.poll(50):
            print(one.recv())
        try:
            three.bind("inproc://a")
        except zmq.ZMQError as error:
            print(error.errno)
    """,
    "inproc identities and topics": """
        context = zmq.Context()
        router, dealer, pub, sub = map(context.socket, (zmq.ROUTER, zmq.DEALER, zmq.PUB, zmq.SUB))
        dealer.identity = b"d"
        dealer.bind("inproc://a"), router.connect("inproc://a")
        dealer.send(b"x")
        print(router.recv_multipart())
        sub.subscribe(b"a"), sub.connect("inproc://b"), pub.bind("inproc://b")
        while not sub.poll(10):
            pub.send(b"b"), pub.send(b"a")
        print(sub.recv())
    """,
}


def cluster_with(folder, text):
    return cluster_of(folder, a=IMPORTS + dedent(text).lstrip())


@pytest.mark.system
@pytest.mark.parametrize("name", PROGRAMS)
def test_a_program_prints_what_it_prints_with_real_threads(tmp_path, name):
    (tmp_path / "slow.py").write_text("import time\ntime.sleep(0.01)\ntext = 'whole\\n'")
    (tmp_path / "more/plain").mkdir(parents=True)
    (tmp_path / "more/plain/module.py").write_text("print(__name__)")
    cluster = cluster_with(tmp_path, PROGRAMS[name])
    real = subprocess.check_output([sys.executable, "a.py"], cwd=tmp_path, text=True, timeout=120)
    for seed in range(5):
        probe = simulated(cluster, seed=seed).probes()["a"]
        assert (probe.output, probe.has_exited) == (real.splitlines(), True)


def test_the_seed_alone_decides_the_order_of_threads_and_futures(tmp_path):
    script = """
        for n in range(3):
            spawn(print, n)
        with futures.ThreadPoolExecutor(3) as pool:
            done, _ = futures.wait([pool.submit(str, n) for n in range(9)])
        print([each.result() for each in done])
    """
    cluster = cluster_with(tmp_path, script)
    first, second = ([output_of(cluster, seed=seed) for seed in range(8)] for _ in range(2))
    assert first == second
    assert len({tuple(output[:3]) for output in first}) > 1


def test_a_crash_runs_no_cleanup_in_any_thread(tmp_path):
    script = """
        def work():
            try:
                threading.Event().wait()
            finally:
                sys.modules["pytest"].cleaned = True
        spawn(work), futures.ThreadPoolExecutor().submit(work).result()
    """
    before = threading.enumerate()
    cluster = cluster_with(tmp_path, script)
    for _ in range(3):
        probe = simulated(cluster, (At(MS), Crash("a", MS))).probes()["a"]
        gc.collect()
    assert probe.waits.count("a.py:8 in work") == 2
    assert not hasattr(pytest, "cleaned")
    assert threading.enumerate() == before


def test_threads_that_keep_waking_each_other_let_time_pass(tmp_path):
    script = """
        def relay(source, target):
            while True:
                target.release(), source.acquire()
        one, two = threading.Semaphore(0), threading.Semaphore(0)
        spawn(relay, one, two, daemon=True), spawn(relay, two, one, daemon=True)
        time.sleep(0.05)
        print("woke")
    """
    assert output_of(cluster_with(tmp_path, script)) == ["woke"]


FAILURES = {
    """
    def both(first, second):
        with first:
            time.sleep(0.1)
            with second: pass
    one, two = threading.Lock(), threading.RLock()
    spawn(both, one, two, name="left"), spawn(both, two, one, name="right")
    while True: time.sleep(1)
    """: [
        "left waits at a.py:9 in both for a lock that right holds",
        "right waits at a.py:9 in both for a lock that left holds",
    ],
    """
    with (lock := threading.Lock()):
        spawn(lambda: lock.acquire(), name="child").join()
    """: ["MainThread waits at a.py:7 for the end of child"],
    """
    with (lock := threading.Lock()):
        with lock: pass
    """: ["MainThread waits at a.py:7 for a lock that it already holds"],
    """
    (lock := threading.Lock()).acquire()
    spawn(lambda: lock.acquire(), name="child").join()
    """: ["for a lock that MainThread holds"],
    "import multiprocessing.pool as m; m.ThreadPool(1)": ["multiprocessing is not simulated"],
    "spawn(lambda: {}['key'])": ["KeyError", "a.py:6"],
    "while True: spawn(time.sleep, 9)": ["more than 1,000 threads is not simulated"],
}


@pytest.mark.parametrize("script", FAILURES, ids=range(len(FAILURES)))
def test_a_failure_of_threads_is_reported_with_their_lines(tmp_path, monkeypatch, script):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    cluster_with(tmp_path, script)
    with pytest.raises(ProtocolFailure) as failure:
        check_protocol({"a": program(tmp_path / "a.py")}, check=lambda run: None, faults=[], runs=1)
    for text in FAILURES[script]:
        assert text in " ".join(str(failure.value).split())


def test_a_loop_that_polls_takes_few_rounds(tmp_path):
    script = """
        done, polls = [], []
        threading.Timer(0.1, done.append, [1]).start()
        while True:
            if polls.append(1) or done:
                break
        print(len(polls) < 5000)
    """
    assert output_of(cluster_with(tmp_path, script)) == ["True"]


def test_a_hook_for_threads_stays_in_its_process(tmp_path, monkeypatch):
    monkeypatch.setattr(threading, "_trace_hook", None)
    simulated(cluster_with(tmp_path, "threading.settrace(print)"))
    assert threading.gettrace() is None


def test_an_invariant_may_call_a_method_whose_lock_is_held(tmp_path):
    script = """
        lock, jobs = threading.Lock(), queue.Queue()
        def size():
            with lock:
                return jobs.qsize()
        worker = spawn(jobs.get)
        with lock:
            time.sleep(9)
    """
    node = simulated(cluster_with(tmp_path, script)).up["a"].node
    assert (node.size(), node.lock.locked(), node.worker.is_alive()) == (0, True, True)


def test_looking_at_a_local_variable_does_not_keep_its_file_open(tmp_path):
    script = """
        def main():
            file = open("data", "w")
            file.write("flushed")
            time.sleep(1)
            file = None
            print(open("data").read())
        main()
    """
    simulation = simulated(cluster_with(tmp_path, script), until=MS)
    assert simulation.up["a"].node.file is not None
    simulation.run(2000 * MS)
    assert simulation.probes()["a"].output == ["flushed"]


SERVICE = """
    import os, socketserver, xmlrpc.client, xmlrpc.server
    class Server(socketserver.ThreadingMixIn, xmlrpc.server.SimpleXMLRPCServer): pass
    server, lock, log = Server(("localhost", 7000), logRequests=False), threading.Lock(), open("log", "a")
    def save(text):
        with lock:
            print(text, file=log, flush=True)
            os.fsync(log)
        return text
    server.register_function(save)
    spawn(server.serve_forever)
    call = lambda text: xmlrpc.client.ServerProxy("http://localhost:7000").save(text)
    print(*futures.ThreadPoolExecutor().map(call, "ab"))
"""


@pytest.mark.parametrize("runs", [size(30, 1000)])
def test_runs_leave_no_thread_file_or_memory_behind(tmp_path, monkeypatch, runs):
    monkeypatch.chdir(tmp_path)
    cluster = cluster_with(tmp_path, SERVICE)

    def resources_after(count):
        for seed in range(count):
            crash = At(seed % 15 * MS + 1), Crash("a", MS)
            assert output_of(cluster, crash, seed=seed, until=100 * MS) == ["a b"]
        for _ in range(3):  # a process is freed when the next one starts
            gc.collect()
            simulated(cluster, until=0)
        descriptors = len([*Path("/dev/fd").iterdir()])
        return sys.getallocatedblocks(), threading.active_count(), descriptors

    blocks, threads, descriptors = resources_after(30)
    after = resources_after(runs)
    assert after[0] - blocks < 5_000  # a few leaked processes have more
    assert after[1] <= threads
    assert after[2] <= descriptors
    assert [file.name for file in tmp_path.iterdir()] == ["a.py"]
