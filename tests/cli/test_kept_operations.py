"""Each lab's kept cluster does its work for a plain ZeroMQ client."""

import base64
import os
import signal

import pytest

from tests.cli.kept_log import Project, until
from tests.live.json_client import run_documented_request

pytestmark = pytest.mark.system


@pytest.fixture
def start(tmp_path):
    started = []

    def start(lab):
        project = type("Kept", (Project,), {"lab": lab})(tmp_path)
        project.environment |= {"DISTLAB_HTTP_PORT": "0", "DISTLAB_REDIS_PORT": "0"}
        started.append(project)
        project.start()
        return project

    yield start
    (project,) = started
    try:
        assert "failed" not in {node.state for node in project.nodes().values()}
    finally:
        print(project.stop())


def kill_from_a_shell(project, name):
    os.kill(project.nodes()[name].pid, signal.SIGKILL)
    until(lambda: (node := project.nodes()[name]).life == 2 and node.state == "up")


def test_the_log(start):
    log = start("lab2_log")
    run_documented_request(log)
    kill_from_a_shell(log, "p1")
    assert log.call("p1", "Send", value="a")["outcome"] == "Refused"
    assert log.call("p1", "TakeProducer", partitions=[])["outcome"] == "Fail"
    assert log.call("p1", "Write", token=0, lines=[["k", "a"]])["outcome"] == "Fail"
    group = {"group": "g", "topics": ["visits"], "reset": "earliest", "max_poll_interval": 10**8}
    assert "roundrobin" in log.call("m1", "Subscribe", assignor="x", **group)["reason"]
    token = log.call("p1", "TakeProducer", partitions=["visits-0"])["value"]
    assert log.call("p1", "Write", token=token, lines=[[None, "é"]])["value"] == [[0, 0]]
    *_, (record,) = log.call("gateway", "Take", partition="visits-0", offset=0)["value"]
    assert base64.b64decode(record[-1]).decode() == "é"


def test_the_coordination_service(start):
    service = start("lab6_coordination")
    assert run_documented_request(service)["path"] == "/motto"
    assert service.call("client", "SetData", path="/motto", data="你好")["outcome"] == "Ok"
    kill_from_a_shell(service, "s1")
    result = until(lambda: service.call("client", "GetData", path="/motto").get("value"))
    assert result["data"] == "你好"
    assert service.call("client", "Create", path="/motto")["reason"] == "NODE_EXISTS"
    assert "/a/b" in service.call("client", "SetData", path="extended", data="x")["reason"]
    assert "at most" in service.call("client", "Create", path="/a", data="x" * 2**21)["reason"]
    assert "watch" in service.call("client", "Exists", path="/", watch=True)["reason"]


def test_the_search_service(start):
    service = start("lab8_tail")
    assert "results" in run_documented_request(service)
    assert service.call("gateway", "Find", q="")["outcome"] == "Fail"


def test_the_store(start):
    store = start("lab9_store")
    assert run_documented_request(store) == "OK"
    kill_from_a_shell(store, "m1")
    assert store.call("m2", "Redis", command=["incr", 7])["value"] == 1
    reply = store.call("m1", "Redis", command=["mget", "motto", 7, "none"])
    assert reply["value"] == ["hello", "1", None]
    for command in [], ["post"], ["multi"], ["get"], ["incr", "motto"], ["set", "a", "x" * 2**21]:
        assert store.call("m1", "Redis", command=command)["outcome"] == "Fail"


def test_the_payments(start):
    shop = start("lab11_payments")
    before = run_documented_request(shop)["balances"]["ann"]
    items = [{"order": "o1", "seller": "toys", "price": 5}]
    for _ in range(2):
        assert shop.call("front", "Pay", key="p", buyer="ann", items=items)["outcome"] == "Ok"
    assert shop.call("front", "Refund", key="r", order="o1", amount=-1)["outcome"] == "Fail"
    assert shop.call("front", "Refund", key="r", order="o1", amount=2)["outcome"] == "Ok"
    until(lambda: run_documented_request(shop)["balances"]["ann"] == before - 3)
    assert shop.call("front", "PayOut", key="o", order="o1")["outcome"] == "Ok"


def test_the_pipeline(start):
    pipeline = start("lab12_pipeline")
    assert run_documented_request(pipeline) == []
    assert pipeline.call("table", "ListTotals", start=2**64 - 1)["value"] == []
