"""``distlab.ray`` handles errors, names and resources as Ray does."""

import asyncio
import dataclasses
import json
import subprocess
import sys
import threading
import time
import traceback
from xml.etree import ElementTree

import pytest

import distlab.ray as ray
from distlab.grade.solution import root

pytestmark = [pytest.mark.system, pytest.mark.timeout(300)]


@pytest.fixture(scope="module", autouse=True)
def cluster():
    options = {"num_cpus": 2, "resources": {"disk": 2}, "include_dashboard": False}
    with ray.init(solution="reference", **options):
        yield
    assert not ray.is_initialized()


@ray.remote
def call(function):
    return function()


@ray.remote
class Store:
    def __init__(self, journal=None):
        if journal:
            with journal.open("a") as file:
                file.write("started\n")

    def get(self, key, *, default=None):
        return default

    @staticmethod
    def double(number):
        return 2 * number


def wait_until(condition):
    while not condition():
        time.sleep(0.01)


@pytest.mark.parametrize("is_known", [False, True])
def test_get_raises_without_waiting_for_the_other_tasks(is_known):
    slow, failed = call.remote(lambda: time.sleep(1e6)), call.remote(lambda: 1 / 0)
    while is_known and not ray.wait([failed], timeout=0)[0]:
        pass
    with pytest.raises(ZeroDivisionError):
        ray.get([slow, ray.put(1), failed])
    ray.cancel(slow)


def own_errors():
    class StatusError(Exception):
        def __init__(self, status, *, url):
            super().__init__(f"status {status}")
            self.status, self.url, self.lock, self.itself = status, url, threading.Lock(), [self]

    @dataclasses.dataclass(slots=True)
    class SlottedError(Exception):
        code: int

    return StatusError(404, url="/a"), SlottedError(7)


def raised_by(function):
    try:
        function()
    except Exception as error:
        return error


@pytest.mark.parametrize(
    ("make", "fields"),
    [
        (lambda: own_errors()[0], ["status", "url"]),
        (lambda: own_errors()[1], ["code"]),
        (lambda: raised_by(lambda: ElementTree.fromstring("<a><b></a>")), ["msg", "position"]),
        (lambda: raised_by(b"\xff".decode), ["reason", "start", "object"]),
        (lambda: raised_by(lambda: json.loads("{")), ["pos", "doc"]),
        (lambda: raised_by(lambda: __import__("absent")), ["name", "msg"]),
        (lambda: OSError(2, "missing"), ["errno", "filename"]),
        (lambda: subprocess.CalledProcessError(1, "ls", output="text"), ["returncode", "output"]),
        (lambda: ExceptionGroup("several", [own_errors()[0]]), ["message"]),
        (lambda: StopIteration(5), ["value"]),
        (lambda: MemoryError("full"), ["args"]),
        (lambda: asyncio.CancelledError("stopped"), ["args"]),
    ],
)
def test_an_exception_keeps_its_class_message_and_fields(make, fields):
    def fail():
        raise make()

    with pytest.raises(ray.exceptions.RayTaskError) as caught:
        ray.get(call.remote(fail))
    error, original = caught.value, make()
    assert type(original).__name__ == type(error.cause).__name__
    assert isinstance(error, type(error.cause))
    assert str(error.cause) == str(original)
    assert [getattr(error, f) for f in fields] == [getattr(original, f) for f in fields]
    assert "raise make()" in "".join(traceback.format_exception(error))


def test_wrong_arguments_raise_in_the_caller():
    store = Store.options(name="checked").remote()
    for attempt in (
        call.remote,
        lambda: Store.remote(1, 2),
        lambda: store.get.remote("key", "default"),
        lambda: store.get.options(name="named").remote(),
        ray.get_actor("checked").double.remote,
    ):
        with pytest.raises(TypeError, match=r"\.remote\(\): "):
            attempt()
    assert ray.get([store.get.remote("key", default=1), store.double.remote(2)]) == [1, 4]
    assert ray.get(ray.remote(max).remote(1, 2)) == 2


def test_only_one_of_several_actors_gets_a_name_and_starts(tmp_path):
    @ray.remote(num_cpus=0)
    def create():
        try:
            return ray.get(Store.options(name="one").remote(tmp_path / "journal").double.remote(1))
        except ValueError:
            return 0

    assert sum(ray.get([create.remote() for _ in range(6)])) == 2
    assert (tmp_path / "journal").read_text() == "started\n"


@pytest.mark.parametrize("no_restart", [True, False])
def test_kill_frees_a_name_before_it_returns(no_restart):
    for _ in range(5):
        store = Store.options(name="reused").remote()
        ray.get(store.double.remote(1))
        ray.kill(store, no_restart=no_restart)
        with pytest.raises(ValueError, match="no live actor"):
            ray.get_actor("reused")


def test_an_actor_with_a_custom_resource_holds_a_cpu():
    total = {"CPU": 2.0, "disk": 2.0}
    assert ray.cluster_resources() == total
    wait_until(lambda: ray.available_resources() == total)
    stores = [Store.options(resources={"disk": 1}, num_cpus=cpus).remote() for cpus in (None, 0)]
    ray.get([store.double.remote(1) for store in stores])
    assert ray.available_resources() == {"CPU": 1.0}
    for store in stores:
        ray.kill(store)
    wait_until(lambda: ray.available_resources() == total)


def test_the_timeline_has_each_execution(tmp_path):
    ray.get([call.options(name="my-task").remote(list), Store.remote().double.remote(1)])
    ray.timeline(tmp_path / "timeline.json")
    events = json.loads((tmp_path / "timeline.json").read_text())
    assert {"my-task", "double"} <= {event["name"] for event in events}
    assert all(event["ph"] == "X" and event["dur"] >= 0 for event in events)
    assert ray.timeline()[0] == events[0]


PROGRAM = """
import contextlib, sys, ray

def fail(text):
    raise RuntimeError(text)

for log_to_driver in (True, False):
    with ray.init(log_to_driver=log_to_driver):
        ray.get(ray.remote(print).remote(f"log_to_driver={log_to_driver}"))
        if log_to_driver:
            ignored = ray.remote(fail).remote("never fetched")
            ray.wait([ray.remote(id).remote(ignored)])
            with contextlib.suppress(RuntimeError):
                ray.get(ray.remote(id).remote(ray.remote(fail).remote("was fetched")))
            with contextlib.suppress(ray.exceptions.WorkerCrashedError):
                ray.get(ray.remote(max_retries=0)(sys.exit).remote("cannot continue"))
"""


def test_unfetched_errors_and_exit_messages_are_printed(tmp_path):
    (tmp_path / "program.py").write_text(PROGRAM)
    command = [
        sys.executable,
        "-m",
        "distlab.ray",
        "--solution",
        "reference",
        tmp_path / "program.py",
    ]
    done = subprocess.run(command, cwd=root(), capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (0, "log_to_driver=True\n"), done.stderr
    assert (
        done.stderr.count("Unhandled error")
        == done.stderr.count("RuntimeError: never fetched")
        == 1
    )
    assert "cannot continue" in done.stderr
