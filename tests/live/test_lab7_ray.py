"""Tasks, objects and actors of ``distlab.ray`` on one node. All tests share one cluster."""

import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy as np
import pytest

import distlab.ray as ray
from distlab.ray import exceptions
from distlab.ray.cluster_utils import Cluster

MB = 1 << 20
CAPACITY = 8 * MB

pytestmark = [pytest.mark.system, pytest.mark.timeout(300)]


@pytest.fixture(scope="module", autouse=True)
def cluster():
    node = {"num_cpus": 2, "object_store_memory": CAPACITY}
    with Cluster(True, True, node, solution="reference", infeasible_timeout=0.1) as started:
        yield started
    ray.shutdown()


@ray.remote
def echo(value=None):
    return value


@ray.remote
def sleep_forever(pid_file=None):
    if pid_file:
        pid_file.with_suffix(".new").write_text(str(os.getpid()))
        pid_file.with_suffix(".new").rename(pid_file)
    time.sleep(1e6)


@ray.remote
class Counter:
    def __init__(self, journal=None):
        self.count, self.journal = 0, journal

    def add(self):
        self.count += 1
        if self.journal:
            with self.journal.open("a") as file:
                file.write(f"{self.count}\n")
        return self.count

    def pid(self):
        return os.getpid()

    def keep(self, array):
        self.array = array

    def total(self):
        return int(self.array.sum())


def wait_until(condition):
    while not condition():
        time.sleep(0.01)


def has_exited(pid):
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return True
    return False


def overwrite_the_store():
    ray.wait([ray.put(np.full(MB, 255, np.uint8)) for _ in range(2 * CAPACITY // MB)])


def test_references_are_resolved_only_at_the_top_level_of_the_arguments():
    @ray.remote(num_returns=3)
    def describe(first, inner, *, keyword):
        return first, isinstance(inner[0], ray.ObjectRef), ray.get(inner[0]) + keyword

    results = describe.remote(echo.remote(1), [ray.put(2)], keyword=ray.put(3))
    assert ray.get(results) == [1, True, 5]


def test_recursion_deeper_than_the_number_of_cpus_finishes():
    @ray.remote
    def fib(n):
        return n if n < 2 else sum(ray.get([fib.remote(n - 1), fib.remote(n - 2)]))

    assert ray.get(fib.remote(6)) == 8


def test_a_returned_reference_outlives_the_task_that_created_it():
    @ray.remote
    def boxed():
        return [ray.put("inner")]

    (inner,) = ray.get(boxed.remote())
    overwrite_the_store()
    assert ray.get(inner) == "inner"


def test_an_exception_reaches_dependent_tasks_with_its_class_and_its_source_line():
    @ray.remote
    def read():
        return Path("/no/such/file").read_text()

    with pytest.raises(FileNotFoundError, match=r'return Path\("/no/such/file"\)') as caught:
        ray.get(echo.remote(read.remote()))
    assert isinstance(caught.value, exceptions.RayTaskError)
    assert caught.value.filename == "/no/such/file"


@pytest.mark.parametrize(
    ("fault", "retried", "raised", "attempts"),
    [
        ("exit", False, exceptions.WorkerCrashedError, 3),
        ("raise", False, KeyError, 1),
        ("raise", True, KeyError, 3),
        ("raise", [LookupError], KeyError, 3),
        ("raise", [OSError], KeyError, 1),
    ],
)
def test_retries_follow_the_options(tmp_path, fault, retried, raised, attempts):
    @ray.remote(max_retries=2, retry_exceptions=retried)
    def fail():
        with (tmp_path / "attempts").open("a") as file:
            file.write("x")
        if fault == "exit":
            os._exit(0)
        raise KeyError(fault)

    with pytest.raises(raised):
        ray.get(fail.remote())
    assert (tmp_path / "attempts").read_text() == "x" * attempts


def test_timeouts_expire_and_cancel_kills_the_worker(tmp_path):
    slow, fast = sleep_forever.remote(tmp_path / "pid"), echo.remote()
    assert ray.wait([slow, fast]) == ([fast], [slow])
    assert ray.wait([slow, fast], num_returns=2, timeout=0.01) == ([fast], [slow])
    with pytest.raises(exceptions.GetTimeoutError):
        ray.get(slow, timeout=0.01)
    wait_until((tmp_path / "pid").exists)
    ray.cancel(slow)
    with pytest.raises(exceptions.TaskCancelledError):
        ray.get(slow)
    assert has_exited(int((tmp_path / "pid").read_text()))


def test_polling_without_a_timeout_finds_a_failed_task():
    failed = ray.remote(lambda: len(0)).remote()
    wait_until(lambda: ray.wait([failed], timeout=0)[0])
    with pytest.raises(TypeError):
        ray.get(failed)


def test_threads_get_their_own_replies():
    with ThreadPoolExecutor(4) as pool:
        assert list(pool.map(lambda n: ray.get(echo.remote(n)), range(100))) == list(range(100))


def test_arrays_are_read_from_shared_memory_without_a_copy():
    @ray.remote
    def describe(array):
        return array.ctypes.data, array.flags.writeable

    array = np.arange(MB // 8)
    reference = ray.put(array)
    first, second = ray.get(reference), ray.get(reference)
    assert np.array_equal(first, array)
    assert np.shares_memory(first, second)
    with pytest.raises(ValueError, match="read-only"):
        first[0] = 1
    # Workers inherit their node's mapping, so all of them see the object at one address.
    ((_, is_writable),) = set(ray.get([describe.remote(reference) for _ in range(4)]))
    assert not is_writable


def test_an_array_stays_intact_after_its_reference_and_its_task_are_gone():
    part = ray.get(ray.put(np.ones(MB, np.uint8)))[10:]
    actor = Counter.remote()
    ray.get(actor.keep.remote(np.ones(MB, np.uint8)))
    overwrite_the_store()
    assert part.sum() == MB - 10
    assert ray.get(actor.total.remote()) == MB


def test_memory_is_reused_once_an_array_is_dropped():
    for number in range(3 * CAPACITY // MB):
        reference = ray.put(np.full(MB, number, np.uint8))
        assert np.shares_memory(ray.get(reference), ray.get(reference))  # it is not on disk


def test_objects_that_exceed_the_store_together_are_spilled():
    references = [ray.put(np.full(MB, n, np.uint8)) for n in range(2 * CAPACITY // MB)]
    assert [(a.min(), a.max()) for a in ray.get(references)] == [(n, n) for n in range(16)]
    assert ray.get(echo.remote(references[1])).sum() == MB


def test_an_object_larger_than_the_store_is_an_error():
    @ray.remote
    def make(size):
        return bytes(size)

    for attempt in (lambda: ray.put(bytes(CAPACITY)), lambda: ray.get(make.remote(CAPACITY))):
        with pytest.raises(exceptions.ObjectStoreFullError, match="raise object_store_memory"):
            attempt()


def test_an_infeasible_task_or_actor_is_an_error_that_names_the_resources():
    with pytest.raises(exceptions.TaskUnschedulableError, match=r"no node has .*'GPU': 1"):
        ray.get(echo.options(num_gpus=1).remote())
    with pytest.raises(exceptions.RayActorError, match=r"no node has .*'CPU': 3"):
        ray.get(Counter.options(num_cpus=3).remote().add.remote())


def test_a_queued_task_fails_if_an_actor_takes_its_resources():
    blocker = sleep_forever.remote()
    queued = echo.options(num_cpus=2).remote()
    actor = Counter.options(num_cpus=1).remote()
    pid = ray.get(actor.pid.remote())
    ray.cancel(blocker)
    with pytest.raises(exceptions.TaskUnschedulableError, match=r"'CPU': 2"):
        ray.get(queued)
    del actor
    wait_until(lambda: has_exited(pid))


@pytest.mark.parametrize(
    ("attempt", "message"),
    [
        (lambda: echo.options(runtime_env={}), "not support the option 'runtime_env' for tasks"),
        (lambda: echo.options(max_restarts=1), "not support the option 'max_restarts' for tasks"),
        (lambda: Counter.options(lifetime="detached"), "the option 'lifetime' for actors"),
        (lambda: ray.init(namespace="a"), "the option 'namespace' for ray.init"),
        (lambda: echo.options(num_returns="dynamic"), "num_returns must be an integer"),
        (lambda: echo.options(num_cpus=float("nan")), "num_cpus must be a finite number"),
        (lambda: ray.get(ray.put(1), timeout=-1), "timeout must be"),
        (lambda: ray.cancel(Counter.remote().add.remote()), "can only cancel tasks"),
        (lambda: ray.remote(lambda: (yield)).remote(), "not support streaming generators"),
    ],
)
def test_an_unsupported_option_is_an_error_that_names_it(attempt, message):
    with pytest.raises(ValueError, match=message):
        attempt()


def test_an_actor_restarts_from_its_constructor_up_to_its_limit():
    actor = Counter.options(max_restarts=1, max_task_retries=-1).remote()
    assert ray.get([actor.add.remote() for _ in range(3)]) == [1, 2, 3]
    os.kill(ray.get(actor.pid.remote()), signal.SIGKILL)
    assert ray.get(actor.add.remote()) == 1
    os.kill(ray.get(actor.pid.remote()), signal.SIGKILL)
    with pytest.raises(exceptions.RayActorError, match="killed by signal 9"):
        ray.get(actor.add.remote())


def test_an_actor_replays_only_the_calls_after_its_checkpoint(tmp_path):
    actor = Counter.options(max_restarts=1, checkpoint_every=5).remote(tmp_path / "journal")
    ray.get([actor.add.remote() for _ in range(12)])
    ray.kill(actor, no_restart=False)
    assert ray.get(actor.add.remote()) == 13
    assert (tmp_path / "journal").read_text().split() == list(map(str, [*range(1, 13), 11, 12, 13]))


def test_the_failure_of_a_constructor_reaches_the_calls():
    @ray.remote
    class Broken:
        def __init__(self):
            raise KeyError("no such model")

        def ping(self):
            pass

    with pytest.raises(exceptions.RayActorError, match="no such model"):
        ray.get(Broken.remote().ping.remote())


def test_a_named_actor_lives_until_it_is_killed():
    @ray.remote
    def add():
        return ray.get(ray.get_actor("counter").add.remote())

    Counter.options(name="counter").remote()
    assert [ray.get(add.remote()) for _ in range(2)] == [1, 2]
    with pytest.raises(ValueError, match="already exists"):
        Counter.options(name="counter").remote()
    actor = ray.get_actor("counter")
    ray.kill(actor)
    with pytest.raises(exceptions.RayActorError):
        ray.get(actor.add.remote())


def test_an_actor_is_stopped_when_its_last_handle_is_dropped():
    actor = Counter.remote()
    pid = ray.get(actor.pid.remote())
    assert not has_exited(pid)
    del actor
    wait_until(lambda: has_exited(pid))
