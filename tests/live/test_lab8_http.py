"""``make live LAB=8 KEEP=1``, as HTTP clients use it. The tests share one playground."""

import json
import re
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from urllib.parse import quote, urlencode

import pytest

from tests.cli.kept_log import ROOT, HttpProject, until
from tests.live.helpers import eventually, processes

pytestmark = pytest.mark.system


class Playground(HttpProject):
    lab = "lab8_tail"

    def request(self, path, body=None, headers=None):
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request("GET" if body is None else "POST", path, body, headers or {})
            response = connection.getresponse()
            response.text = response.read().decode()
            return response

    def get(self, path):
        return json.loads(self.request(path).text)

    def switch(self, **values):
        assert self.request("/switches", urlencode(values)).status == 200

    def counters(self, node):
        return self.get("/state")["counters"][node]

    def connect(self, data):
        client = socket.create_connection(("127.0.0.1", self.port), timeout=60)
        client.sendall(data.replace(b"HOST", b"Host: " + self.host.encode()))
        return client

    def many(self, path, count):
        with ThreadPoolExecutor(40) as pool:
            return list(pool.map(self.request, [path] * count))


def status_of(client):
    with client, client.makefile("rb") as response:
        return int(response.readline().split()[1])


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    playground = Playground(tmp_path_factory.mktemp("lab8"))
    try:
        playground.start()
        playground.defaults = {
            name: ("on" if value else "off") if isinstance(value, bool) else value
            for name, value in playground.get("/state")["switches"].items()
        }
        yield playground
        pids = {node.pid for node in playground.nodes().values() if node.pid}
    finally:
        shown = playground.stop()
    assert "stopped: every process has ended" in shown
    assert "Traceback" not in shown
    assert eventually(lambda: not any(map(processes, pids)))


@pytest.fixture
def service(running):
    running.switch(**running.defaults)
    return running


@pytest.fixture(scope="module")
def slow_clients(running):
    """Clients that stop in the middle of a request. They stay connected while the other tests run."""
    with ExitStack() as stack:
        head = b"POST /switches HTTP/1.1\r\nHOST\r\n"
        parts = [head, head + b"Content-Length: 20\r\n\r\ncache=off"] * 10
        yield [stack.enter_context(running.connect(part)) for part in parts]


def test_a_page_has_the_users_text_for_every_shard(service, slow_clients):
    text = "<script>é\r\nX-Tainted: true"
    response = service.request(f"/search?q={quote(text)}&timeout=10000")
    assert json.loads(response.text)["results"] == [f"{text}/{shard}" for shard in range(10)]
    assert response.getheader("Content-Type") == "application/json"
    assert response.getheader("X-Tainted") is None


@pytest.mark.parametrize(("cache", "queries"), [("on", 10), ("off", 20)])
def test_the_cache_saves_the_queries_of_a_repeated_search(service, cache, queries):
    service.switch(cache=cache)
    before = service.counters("root")["queries"]
    for _ in range(2):
        assert not service.get("/search?q=again&timeout=10000")["tainted"]
    assert service.counters("root")["queries"] - before == queries


def test_a_slow_leaf_taints_a_page_unless_another_replica_is_used(service):
    service.switch(slow_leaf=3, slow_ms=10_000, hedging="off", cache="off")
    response = service.request("/search?q=slow&timeout=200")
    assert response.getheader("X-Tainted") == "true"
    assert "2" in response.getheader("X-Missing-Shards").split(",")
    for switches in ({"hedging": "on"}, {"hedging": "off", "tied": "on"}):
        service.switch(**switches)
        assert not service.get("/search?q=slow&timeout=10000")["tainted"]
    service.crash("leaf3", 0)  # ends the slow query
    until(lambda: (leaf := service.nodes()["leaf3"]).life > 1 and leaf.state == "up")


@pytest.mark.parametrize("priorities", ["on", "off"])
def test_searches_complete_next_to_batch_work(service, priorities):
    before = service.counters("gateway")["batch_done"]
    service.switch(batch="on", priorities=priorities, cache="off")
    until(lambda: service.counters("gateway")["batch_done"] > before)
    assert not service.get("/search?q=batch&timeout=10000")["tainted"]


def test_only_overload_control_sheds_requests_during_a_stall(service):
    service.request("/stall", "ms=0")
    until(
        lambda: (
            service.request("/db").status == 200 and not service.counters("naive")["naive_queue"]
        )
    )
    assert service.request("/stall", "ms=60000").status == 200
    shed = [one for one in service.many("/db", 40) if one.status == 503]
    assert shed
    assert all(one.getheader("Retry-After") for one in shed)
    service.switch(overload_control="off")
    assert {one.status for one in service.many("/db", 40)} == {504}
    assert service.counters("naive")["naive_queue"] == 80  # each request was retried


def test_robinhood_moves_memory_to_the_slow_backend_and_requests_outlive_it(service):
    assert len(service.get("/product?key=7")["misses"]) == 4
    assert service.get("/product?key=7")["misses"] == []
    service.switch(slow_backend="ads", slow_ms=40)
    until(lambda: service.many("/product", 100) and service.counters("caches")["ads"] > 200_000)
    service.crash("controller", 3_600)
    until(lambda: not service.nodes()["controller"].pid)
    service.switch(robinhood="off")
    assert service.counters("caches")["ads"] == 200_000
    service.switch(robinhood="on")
    assert {one.status for one in service.many("/product", 100)} == {200}
    assert service.counters("caches")["ads"] == 200_000


@pytest.mark.parametrize(
    "headers",
    [
        {"Origin": "http://other.example"},
        {"Origin": "null"},
        {"Host": "other.example"},
        {"Sec-Fetch-Site": "cross-site"},
    ],
    ids=str,
)
def test_another_site_cannot_set_a_switch(service, headers):
    assert service.request("/switches", "hedging=off", headers).status == 403
    assert service.get("/state")["switches"]["hedging"]


@pytest.mark.parametrize(
    ("path", "body", "status", "advice"),
    [
        ("/", None, 404, "GET /search"),
        ("/switches?hedging=off", None, 405, "Use POST"),
        ("/search", None, 400, "1 to 256 characters"),
        ("/search?q=" + "x" * 257, None, 400, "1 to 256 characters"),
        ("/search?q=%ff", None, 400, "UTF-8"),
        ("/search?q=a&timeout=-1", None, 400, "from 1 to 10000"),
        ("/product?key=400", None, 400, "from 0 to 399"),
        ("/stall", "ms=soon", 400, "from 0 to 60000"),
        ("/switches", "hedging=off&<b>=1", 400, "There are hedging, cache"),
        ("/switches", "hedging=off&cache=maybe", 400, "on or off"),
        ("/switches", "hedging=off&slow_leaf=11", 400, "<= 10"),
        ("/switches", "slow_backend=maps", 400, "ads, prices"),
        ("/switches", "hedging=off&" * 100, 413, "1024 bytes"),
        ("/search?q=" + "x" * 5_000, None, 414, "4096 bytes"),
    ],
    ids=lambda value: str(value)[:25],
)
def test_a_bad_request_gets_advice_and_changes_nothing(service, path, body, status, advice):
    response = service.request(path, body)
    assert (response.status, response.headers.get_content_type()) == (status, "text/plain")
    assert advice in response.text
    assert service.get("/state")["switches"]["hedging"]


@pytest.mark.parametrize(
    ("data", "status"),
    [
        (b"\x16\x03\x01 not HTTP\r\n\r\n", 400),
        (b"GET /search?q=\xff HTTP/1.1\r\nHOST\r\n\r\n", 400),
        (b"POST /stall HTTP/1.1\r\nHOST\r\nContent-Length: -1\r\n\r\n", 400),
        (b"POST /stall HTTP/1.1\r\nHOST\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", 400),
        (b"POST /stall HTTP/1.1\r\nHOST\r\nContent-Length: 9999999999\r\n\r\n", 413),
        (b"POST /stall HTTP/1.1\r\nHOST\r\nTransfer-Encoding: chunked\r\n\r\nfff\r\n" + b"x" * 2_000, 413),
        (b"GET /state HTTP/1.1\r\nHOST\r\nX: " + b"x" * 9_000, 431),
        (b"GET /state HTTP/1.1\r\nHOST\r\n" + b"X: x\r\n" * 70 + b"\r\n", 431),
    ],
    ids=range(8),
)  # fmt: skip
def test_a_malformed_or_oversized_request_is_refused(service, data, status):
    assert status_of(service.connect(data)) == status


def test_a_client_that_expects_100_continue_gets_it_before_the_body(service):
    head = b"POST /switches HTTP/1.1\r\nHOST\r\nExpect: %s\r\nContent-Length: %d\r\n\r\n"
    cases = [(b"100-Continue", 4), (b"100-continue", 5_000), (b"magic", 4)]
    assert [status_of(service.connect(head % case)) for case in cases] == [100, 413, 417]


def test_slow_clients_time_out(service, slow_clients):
    assert set(map(status_of, slow_clients)) == {408}
    assert "Traceback" not in (service.run / "nodes" / "gateway" / "log").read_text()


def test_the_load_generator_sends_every_planned_request(service):
    service.request("/stall", "ms=60000")
    service.switch(overload_control="off")
    module = "grading.lab8_tail.playground.load"
    command = [sys.executable, "-m", module, f"http://{service.host}/db", "--seconds=1"]
    output = subprocess.check_output(command, cwd=ROOT, text=True)
    assert re.search(r"all +50 +0 .* 504: 50", output)
