"""``make live LAB=11 KEEP=1``, as HTTP clients use it. The tests share one playground."""

import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import HTTPConnection

import pytest

from distlab.grade.solution import load_lab
from tests.cli.kept_log import HttpProject, until
from tests.live.helpers import eventually, processes

SERVICES = ("loyalty", "gateway", "bank", "front", "orders", "dispatcher", "accounts")


class Playground(HttpProject):
    lab = "lab11_payments"

    def once(self, path, body=None, key=None, **headers):
        """Return the status and the body of the response, which is decoded if it is JSON."""
        headers |= {} if key is None else {"Idempotency-Key": key}
        data = json.dumps(body) if isinstance(body, dict) else body
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request("GET" if body is None else "POST", path, data, headers)
            response = connection.getresponse()
            is_json = response.headers.get_content_type() == "application/json"
            return response.status, (json.loads if is_json else bytes.decode)(response.read())

    def request(self, *arguments):
        return until(lambda: (one := self.once(*arguments))[0] not in (429, 504) and one)

    def curl(self, path, body, key):
        """Repeat the request with its key until it has an outcome."""
        command = [
            "curl", "-q", "-s", "--noproxy", "*", "-m", "60", "-w", "%{http_code}", "-d", json.dumps(body),
            "-H", f"Idempotency-Key: {key}", f"http://127.0.0.1:{self.port}{path}",
        ]  # fmt: skip

        def attempt():
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            text, status = done.stdout[:-3], int(done.stdout[-3:])
            return not done.returncode and status not in (429, 504) and (status, json.loads(text))

        return until(attempt)

    def drained(self):
        return until(lambda: not (state := self.request("/accounts")[1])["backlog"] and state)


@pytest.fixture(scope="module")
def service(tmp_path_factory):
    playground = Playground(tmp_path_factory.mktemp("lab11"))
    try:
        playground.start()
        yield playground
        pids = {node.pid for node in playground.nodes().values() if node.pid}
    finally:
        shown = playground.stop()
    assert "stopped: every process has ended" in shown
    assert "Traceback" not in shown
    assert eventually(lambda: not any(map(processes, pids)))


def payment(order="o", price=100, seller="toys", **fields):
    return {"buyer": "ann", "items": [{"order": order, "seller": seller, "price": price}], **fields}


def items(*prices):
    return [{"order": f"o{n}", "seller": "toys", "price": price} for n, price in enumerate(prices)]


@pytest.mark.system
@pytest.mark.skipif(not shutil.which("curl"), reason="curl is not installed")
def test_every_acknowledged_payment_takes_effect_once_although_all_services_are_killed(service):
    before, outcomes, numbers, stop = service.drained(), {}, itertools.count(1), threading.Event()

    def pay(number):
        body = payment(f"peak-{number}", number, card="" if number % 4 else "plain")
        return service.curl("/payments", body, f"peak-{number}")

    def client():
        while not stop.is_set():
            number = next(numbers)
            outcomes[number] = pay(number)

    with ThreadPoolExecutor(8) as pool:
        clients = [pool.submit(client) for _ in range(8)]
        try:
            for name in SERVICES:
                wanted = len(outcomes) + 20
                until(lambda: len(outcomes) >= wanted)  # noqa: B023
                service.crash(name, 0.2)
            until(lambda: all(n.life > 1 and n.state == "up" for n in service.nodes().values()))
        finally:
            stop.set()
        for each in clients:
            each.result()
        assert dict(zip(outcomes, pool.map(pay, outcomes), strict=True)) == outcomes

    paid = [number for number, (status, _) in outcomes.items() if status == 200]
    by_card = [number for number in paid if number % 4 == 0]
    assert 0 < len(by_card) < len(paid)
    after = service.drained()
    moved = {name: after["balances"][name] - old for name, old in before["balances"].items()}
    expected = {"ann": sum(by_card) - sum(paid), "bank": -sum(by_card), "escrow": sum(paid)}
    assert moved == dict.fromkeys(moved, 0) | expected
    assert (after["total"], after["frozen"]) == (after["opening_total"], {})
    points = before["points"].get("ann", 0) + sum(paid)
    until(lambda: service.request("/accounts")[1]["points"].get("ann") == points)
    statement = service.request("/statement.csv")[1]
    assert sorted(map(int, re.findall(r"peak-(\d+)", statement))) == sorted(by_card)
    assert service.request("/reconciliations?window=0", statement)[1]["differences"] == []


@pytest.mark.system
def test_an_order_is_paid_refunded_paid_out_and_reconciled(service):
    steps = [
        ("/refunds", {"order": "a", "amount": 1}, 409, "not paid"),
        ("/payments", payment("a", 5_000, buyer="ben"), 402, "insufficient funds"),
        ("/payments", payment("a", buyer="ben", card="declining"), 402, "did not execute"),
        ("/payments", payment("a", 10**12, buyer="ben", card="slow"), 200, f"[{10**12}]"),
        ("/payments", payment("a"), 409, "already paid"),
        ("/refunds", {"order": "a", "amount": 10**12 - 70}, 200, f"[{10**12 - 70}]"),
        ("/refunds", {"order": "a", "amount": 71}, 409, "exceed"),
        ("/payouts", {"order": "a"}, 200, "[70]"),
        ("/payouts", {"order": "a"}, 409, "no money"),
        ("/payments", payment(items=items(2, 4), discount=3, buyer="ben"), 200, "[1, 2]"),
    ]
    for number, (path, body, status, text) in enumerate(steps):
        response = service.request(path, body, f"={number}")
        assert (response[0], text in str(response[1])) == (status, True), response
    assert service.request("/payouts", {"order": "a"}, "=3")[0] == 422
    assert service.drained()["balances"]["toys"] == 70
    rows = service.request("/statement.csv")[1].splitlines(keepends=True)
    edited = "".join(row for row in rows if '"\'=5"' not in row)
    assert service.request("/reconciliations?window=0", edited)[1]["differences"] == [
        {"key": "=5", "cause": "missing at the bank", "excess": 10**12 - 70}
    ]
    carried = service.request("/reconciliations?window=9999", edited)[1]
    assert (carried["differences"], [x["key"] for x in carried["open_journal"]]) == ([], ["=5"])


@pytest.mark.system
@pytest.mark.parametrize(
    ("path", "body", "status", "advice"),
    [
        *(("/payments", payment(price=x), 400, "price") for x in (0, -1, 1.5, "1", True, 10**12 + 1, 10**99)),
        *(("/refunds", {"order": "o", "amount": x}, 400, "whole cents") for x in (0, -1, 1.0, "1", True, None)),
        ("/payments", payment(discount=-1), 400, "discount"),
        ("/payments", payment(discount=100), 400, "at most 99"),
        ("/payments", payment(items=items(2, 4), discount=4), 400, "'o0' less than one cent"),
        ("/payments", payment(items=items(10**12, 1)), 400, "add up to at most"),
        ("/payments", payment(items=items(1) * 2), 400, "each order once"),
        ("/payments", payment(items=[]), 400, "length >= 1"),
        ("/payments", payment(buyer="bank"), 400, "'bank' is reserved"),
        ("/payments", payment(seller="escrow"), 400, "'escrow' is reserved"),
        ("/payments", payment(seller="nobody"), 400, "does not exist"),
        ("/payments", payment(discont=5), 400, "unknown field `discont`"),
        ("/payments", "[" * 16_000, 400, "Send JSON"),
        ("/payments", '{"items":' + "[" * 16_000, 400, "Send JSON"),
        ("/payments", " " * 17_000, 413, "16384 bytes"),
        ("/payouts", b'{"order": "\xff"}', 400, "UTF-8"),
        ("/payouts", {"order": "\ud800"}, 400, "Send JSON"),
        ("/payouts", "", 400, "Send JSON"),
        ("/payouts", None, 405, "Use POST"),
        ("/", None, 404, "POST /payments"),
        ("/reconciliations", "a,b", 400, "headings"),
        ("/reconciliations?window=-1", "time,key,amount", 400, "window"),
    ],
    ids=itertools.count(),
)  # fmt: skip
def test_a_bad_request_gets_advice(service, path, body, status, advice):
    response = service.once(path, body, "unused")
    assert (response[0], advice in response[1]["error"]) == (status, True), response


@pytest.mark.system
def test_a_quoted_key_is_the_same_key(service):
    key, body = "k" * 255, {"order": "never paid"}
    assert service.request("/payouts", body, key)[0] == 409
    assert service.request("/payouts", {"order": "another"}, f'"{key}"')[0] == 422


@pytest.mark.system
@pytest.mark.parametrize("key", [None, "", '""', "k" * 256, "a b", "é"])
def test_a_request_needs_a_valid_key(service, key):
    status, body = service.once("/payments", payment(), key)
    assert (status, "Idempotency-Key" in body["error"]) == (400, True)


@pytest.mark.system
@pytest.mark.parametrize("name", ["Origin", "Host"])
def test_another_site_cannot_pay(service, name):
    assert service.once("/payments", payment(), "foreign", **{name: "other.example"})[0] == 403


@pytest.mark.system
def test_requests_without_an_outcome_are_limited_and_may_be_repeated(service):
    body, errors = payment("stuck", buyer="ben"), {}

    def client():
        while errors.keys() != {429, 504} and not stop.is_set():
            status, response = service.once("/payments", body, "stuck")
            errors[status] = response.get("error")
            stop.wait(1)

    before, pid, stop = service.drained(), service.nodes()["orders"].pid, threading.Event()
    os.kill(pid, signal.SIGSTOP)
    with ThreadPoolExecutor(230) as pool:
        try:
            for _ in range(230):
                pool.submit(client)
            until(lambda: errors.keys() == {429, 504})
        finally:
            stop.set()
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)
    assert all("same Idempotency-Key" in errors[status] for status in (429, 504))
    assert service.request("/payments", body, "stuck") == (200, {"key": "stuck", "amounts": [100]})
    assert service.drained()["balances"]["ben"] == before["balances"]["ben"] - 100


def test_the_table_shows_the_balances_and_the_backlog_of_the_services_that_are_up():
    load_lab("11")
    from grading.lab11_payments.playground.state_view import Balances, table

    balances = Balances({"ann": 1_000, "bank": -5}, {"ann": 30}, 1_025, backlog=2, decided=1)
    lines = ["balances  ann 1,000  bank -5", "backlog   2  frozen 30  total 1,025"]
    assert table({"accounts": balances, "front": None}) == lines
