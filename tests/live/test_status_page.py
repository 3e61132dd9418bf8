"""A playground's status page in Chromium. The tests share one playground of lab 11."""

import re
from contextlib import closing
from functools import partial
from http.client import HTTPConnection
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from distlab.grade.live import Moment
from distlab.grade.playground import HOST
from distlab.grade.playground.status_page import StatusPage
from tests.cli.kept_log import PATIENCE, Project, until

pytestmark = pytest.mark.system

WAIT = PATIENCE * 1000


class Playground(Project):
    lab = "lab11_payments"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cluster = Playground(tmp_path_factory.mktemp("status"))
    cluster.environment["DISTLAB_HTTP_PORT"] = "0"
    try:
        cluster.start()
        found = (re.search(r"http://127.0.0.1:\d+/\w{24}/", line) for line in cluster.server.stdout)
        cluster.url = next(filter(None, found))[0]
        until(lambda: all(node.state == "up" for node in cluster.nodes().values()))
        yield cluster
    finally:
        shown = cluster.stop()
    assert "Traceback" not in shown


@pytest.fixture
def page(browser):
    with closing(browser.new_page()) as page:
        page.set_default_timeout(WAIT)
        yield page


def test_the_buttons_kill_and_pause_services_which_then_return(cluster, page):
    page.goto(cluster.url)
    expect(page.locator("#figures")).to_contain_text("ann 10,000,000", timeout=WAIT)
    before = cluster.nodes()
    page.get_by_role("button", name="Kill orders").click()
    page.get_by_role("button", name="Pause loyalty").click()
    # The history keeps both faults, so a slow test cannot miss them.
    for name, fault, restarts in (("orders", "down", "1"), ("loyalty", "paused", "0")):
        row = page.locator("tbody tr", has_text=name)
        expect(row.locator(f"path.{fault}")).to_have_attribute("d", re.compile("M"), timeout=WAIT)
        expect(row.locator(".restarts")).to_have_text(restarts, timeout=WAIT)
        expect(row.locator(".state")).to_have_text("up", timeout=WAIT)
    after = cluster.nodes()
    assert [name for name in before if before[name].pid != after[name].pid] == ["orders"]


def test_another_origin_can_do_nothing_even_with_the_token(cluster, page, tmp_path):
    (tmp_path / "index.html").write_text(
        f'<iframe src="{cluster.url}"></iframe><form method="post" action="{cluster.url}kill/bank"></form>'
    )
    before = cluster.nodes()["bank"]
    handler = partial(SimpleHTTPRequestHandler, directory=tmp_path)
    with ThreadingHTTPServer((HOST, 0), handler) as other:
        Thread(target=other.serve_forever, args=(0.05,), daemon=True).start()
        try:
            page.goto(f"http://{HOST}:{other.server_port}/")
        finally:
            other.shutdown()
    assert "Processes" not in page.frames[1].content()
    fetch = "([url, options]) => fetch(url, options).then(reply => reply.text(), () => '')"
    assert not page.evaluate(fetch, [f"{cluster.url}state", {}])
    page.evaluate(fetch, [f"{cluster.url}kill/bank", {"method": "POST", "mode": "no-cors"}])
    with page.expect_navigation() as submitted:
        page.evaluate("document.forms[0].submit()")
    assert submitted.value.status == 403
    assert cluster.nodes()["bank"] == before


@pytest.mark.parametrize(
    ("method", "path", "headers", "status"),
    [
        ("GET", "{}state", {}, 200),
        ("GET", "/state", {}, 403),
        ("GET", "/%C3%A9/state", {}, 403),
        ("GET", "{}state", {"Host": "localhost:9000"}, 200),
        ("GET", "/state", {"Host": "other.invalid", "X-Distlab-Page": "1"}, 403),
        ("GET", "{}", {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "document"}, 200),
        ("GET", "{}", {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "iframe"}, 403),
        ("GET", "{}state", {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "document"}, 403),
        ("POST", "{}", {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "document"}, 403),
        ("POST", "{}kill/x.js", {"Origin": "http://other.invalid"}, 403),
        ("GET", "{}../play.html", {}, 404),
        ("GET", "{}state", {"Sec-Fetch-Site": "same-site"}, 403),
        ("GET", "{}kill/bank", {}, 404),
        ("GET", "{}status_page.py", {}, 404),
        ("POST", "/kill/bank", {}, 403),
        ("POST", "{}kill/bank", {"Origin": "null"}, 403),
        ("POST", "{}kill/nobody", {}, 404),
        ("POST", "{}erase/bank", {}, 404),
    ],
)
def test_each_guard_works_alone(cluster, method, path, headers, status):
    url = urlsplit(cluster.url)
    with closing(HTTPConnection(HOST, url.port, timeout=PATIENCE)) as connection:
        connection.request(method, path.format(url.path), headers=headers)
        response = connection.getresponse()
    assert response.status == status
    assert "frame-ancestors 'none'" in response.headers["Content-Security-Policy"]


def test_text_stays_text_and_the_page_notices_the_end_of_the_run(page):
    markup = "<img src=x onerror=alert(1)>"
    without_nodes = SimpleNamespace(cluster=SimpleNamespace(members={}))
    with StatusPage(HOST, markup) as server, server.serving(without_nodes):
        server.show(Moment(1, (), [f"{markup}  {markup} 5"], ()))
        page.goto(server.url)
        expect(page.locator("h1, dt, dd")).to_have_text(
            [markup, markup, f"{markup} 5"], timeout=WAIT
        )
        assert page.locator("img").count() == 0
    expect(page.get_by_role("status")).to_contain_text("has stopped", timeout=WAIT)
