"""Ordinary Python behaves as in a real process, repeats exactly, and leaks nothing."""

import subprocess
import sys

import pytest

from tests.hosted.running import cluster_of, output_of, simulated
from tests.interpreter import run_python

DIFFERS_IN_REAL_PROCESSES = """
import _thread, asyncio, collections, copy, dataclasses, datetime, enum, logging, os, pickle, platform
import resource, sys, threading, timeit, uuid, weakref, zmq

print(uuid.uuid1(), uuid.uuid1(), uuid.getnode(), getattr(uuid, "uuid7", int)(), getattr(uuid, "uuid6", int)())
print(threading.get_ident(), threading.get_native_id(), threading.enumerate(), _thread.get_ident())
print(os.times(), os.getppid(), platform.node(), timeit.timeit(number=1), resource.getrusage(0))
assert datetime.date.today().year == datetime.datetime.today().year == datetime.datetime.now().year
logging.basicConfig(stream=sys.stdout, format="%(asctime)s %(relativeCreated)d %(thread)d %(process)d")
logging.warning("")

class Own:
    def method(self): pass

@dataclasses.dataclass(frozen=True)
class Frozen:
    name: str

Color = enum.Enum("Color", list("abcdefgh"))
print(Own(), zmq.Context().socket(zmq.REQ), id(Own()), id([]), hash(Own()))
for make in (
    str, str.encode, Frozen, Color.__getitem__, lambda name: (name, None), lambda name: lambda: name,
    lambda name: Own(), lambda name: Own().method, lambda name: object(), lambda name: asyncio.Event(),
    lambda name: asyncio.Queue(), lambda name: threading.Lock(), lambda name: frozenset(name),
):
    names = {make(name): name for name in "abcdefgh"}
    groups = collections.defaultdict(set)
    groups[0].update(names)
    keys = names.keys()
    for members in (
        set(names), {*names}, {each for each in names}, frozenset(names), set[object](names), groups[0],
        names.keys() - [], keys - set(), names.keys() & names.keys(), set() | set(names), copy.copy(set(names)),
    ):
        print("".join(names[each] for each in members), end=" ")
    print(names[set(names).pop()])
print(set("abcdefgh"), pickle.loads(pickle.dumps(set("abcdefgh"))))
events = [asyncio.Event() for _ in range(8)]
print([events.index(each) for each in weakref.WeakSet(events)])
"""

SERVER = """
import asyncio, os, sys
async def serve(reader, writer):
    try:
        async for line in reader:
            print(line, flush=True)
            {in_handler}
    finally:
        writer.close()
async def main():
    global writer
    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
    writer.write(b"hello\\n")
    await reader.readline()
    {in_main}
asyncio.run(main())
"""
ECHO = "writer.write(line)"

SAME_AS_REAL = {
    "server returns": SERVER.format(in_handler=ECHO, in_main="pass"),
    "server closes": SERVER.format(in_handler=ECHO, in_main="server.close()"),
    "server exits": SERVER.format(in_handler=ECHO, in_main="sys.exit()"),
    "handler exits": SERVER.format(in_handler="sys.exit(0)", in_main="pass"),
    "handler is canceled": SERVER.format(
        in_handler="asyncio.current_task().cancel()", in_main="await asyncio.sleep(0.01)"
    ),
    "optional imports": """
        import contextlib, importlib
        for name in ("uvloop", "gevent.monkey", "zmq.green", "zmq.gone"):
            with contextlib.suppress(ModuleNotFoundError):
                importlib.import_module(name)
        try:
            import zmq.gone
        except ImportError as error:
            print(error.name)
    """,
    "receiving into a buffer": """
        import zmq
        context = zmq.Context()
        pull, push = context.socket(zmq.PULL), context.socket(zmq.PUSH)
        push.connect(f"tcp://127.0.0.1:{pull.bind_to_random_port('tcp://127.0.0.1')}")
        for size, limit in ((2, 0), (5, 0), (5, 1)):
            push.send(b"abc")
            print(pull.recv_into(buffer := bytearray(size), nbytes=limit), buffer)
    """,
    "wrapped output": """
        import io, sys
        sys.stdout = io.TextIOWrapper(sys.stdout.buffer)
        print(sys.__stdout__.name, sys.stdout.isatty())
    """,
    "sets as types": """
        import collections.abc, copy, json, msgspec, typing
        class Tags(set, collections.abc.MutableSet):
            def __init__(self): self.label = "tags"
        class Record(msgspec.Struct):
            tags: set = set()
        Record().tags.add(1)
        kinds = (list, set)
        for each in ({"a"}, msgspec.json.decode(b"[]", type=set)):
            set.add(each, "b")
            print(sorted(each), isinstance(each, kinds), type(each) in kinds, Record())
        tags = Tags()
        tags.add("a")
        print(tags, tags | tags, set(), frozenset("a"), {3, 1, 2}, type({1}) is set, copy.deepcopy({"a"}))
        decoded = msgspec.json.decode(msgspec.json.encode({"a"}), type=set[str])
        print(isinstance(decoded, set), set.union(decoded, "a"), msgspec.convert({"tags": [1]}, Record))
        match decoded:
            case set(members): print(members, typing.get_args(set[int] | None))
        for mistake in (lambda: json.dumps({1}), set().pop, lambda: [tags.add(1) for _ in tags], lambda: {1} | [2]):
            try: mistake()
            except Exception as error: print(repr(error))
    """,
    "variables with built-in names": """
        def show(id, set, hash=2):
            print(f"{id=}", set, hash)
        show(1, [])
        print(id(show) == id(show) != id(print), hash(7))
    """,
}

SETTINGS = {
    "sys.getrecursionlimit()": "sys.setrecursionlimit(40)",
    "sys.get_int_max_str_digits()": "sys.set_int_max_str_digits(0)",
    "gc.get_threshold()[0]": "gc.set_threshold(5)",
    "socket.getdefaulttimeout()": "socket.setdefaulttimeout(2)",
    "decimal.getcontext().prec": "decimal.getcontext().prec = 3",
    "logging.getLevelName(7)": "logging.addLevelName(7, 'TRACE')",
    "logging.Formatter.default_time_format": "logging.Formatter.default_time_format = '%S'",
    "json.dumps('a')": "json.dumps = repr",
    "hasattr(sys, 'tracebacklimit')": "sys.tracebacklimit = 0",
    "hasattr(json, 'one')": "setattr(json, 'one', 1)",
    "hasattr(json, 'two')": "alias = json; alias.two = 2",
    "hasattr(json, 'load')": "del json.load",
    "threading.current_thread().name": "threading.current_thread().name = 'server'",
}
IMPORTS = "import decimal, gc, json, logging, socket, sys, threading, time"


@pytest.mark.system
def test_a_run_is_the_same_in_every_process(tmp_path):
    cluster = cluster_of(tmp_path, a=DIFFERS_IN_REAL_PROCESSES)
    code = (
        "from tests.hosted.running import *\n"
        f"print(*output_of(as_cluster(dict(a=program({str(tmp_path / 'a.py')!r})))), sep='\\n')"
    )
    elsewhere = run_python("-c", code, PYTHONHASHSEED="99").stdout.splitlines()
    assert output_of(cluster) == output_of(cluster) == elsewhere


def test_the_seeds_try_every_order_of_a_set(tmp_path):
    cluster = cluster_of(tmp_path, a="print(*{'a', 'b', 'c'})")
    assert len({output_of(cluster, seed=seed)[0] for seed in range(40)}) == 6


@pytest.mark.system
@pytest.mark.parametrize("name", SAME_AS_REAL)
def test_a_program_prints_what_it_prints_in_a_real_process(tmp_path, name):
    cluster = cluster_of(tmp_path, a=SAME_AS_REAL[name])
    command = [sys.executable, tmp_path / "a.py"]
    real = subprocess.run(command, capture_output=True, text=True, check=True)
    state = simulated(cluster).probes()["a"]
    assert (state.output, state.has_exited) == (real.stdout.splitlines(), True)


@pytest.mark.parametrize(("read", "change"), SETTINGS.items())
def test_a_setting_belongs_to_one_process(tmp_path, read, change):
    scope = {}
    exec(IMPORTS, scope)
    outside = eval(read, scope)
    cluster = cluster_of(
        tmp_path,
        a=f"{IMPORTS}\nprint({read})\n{change}\ntime.sleep(1)\nprint({read})",
        b=f"{IMPORTS}\ntime.sleep(0.5)\nprint({read})",
    )
    probes = simulated(cluster).probes()
    before, after = probes["a"].output
    assert probes["b"].output == [before] != [after]
    assert output_of(cluster) == [before, after]
    assert eval(read, scope) == outside


def test_a_program_can_raise_its_recursion_limit(tmp_path):
    script = """
        import sys, time
        def descend(depth):
            return descend(depth - 1) if depth else time.sleep(0.1)
        sys.setrecursionlimit(5100)
        print(descend(5000))
    """
    assert output_of(cluster_of(tmp_path, a=script, b=script)) == ["None"]
