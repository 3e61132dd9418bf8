"""The workbench keeps a student's work, separates courses on one origin, and never mixes two releases."""

from __future__ import annotations

import functools
import os
import re
import shutil
import threading
import zipfile
from collections.abc import Iterator
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect

from tools import workbench

PATIENCE = 300_000  # milliseconds
READY = "document.getElementById('status')?.textContent == 'Ready'"
LEGACY = {"distlab:lab0_rpc/framing.py": "# old work", "distlab-points:0A": "4"}
RELEASED = {"distlab /a/ lab0_rpc/framing.py": "# old work", "distlab /a/ points:0A": "4"}
"""The same work in course ``a``, under the keys that releases 0.3.0 and 0.4.0 use."""

pytestmark = pytest.mark.skipif(shutil.which("npm") is None, reason="there is no npm here")


class Caching(SimpleHTTPRequestHandler):
    """Lets browsers cache every file for an hour, as static hosts do."""

    def end_headers(self) -> None:
        self.send_header("Cache-Control", "max-age=3600")
        super().end_headers()

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def page(browser: Browser, tmp_path: Path) -> Iterator[Page]:
    """A new browser profile, and a server with the courses ``a`` and ``b``. Python is left out, for speed."""
    for course in "ab":
        shutil.copytree(workbench.made(), tmp_path / course, ignore=lambda *_: ["pyodide"])
        folder = tmp_path / course / "workbench"
        (folder / "parts.json").write_text(parts())
        (folder / "python.js").write_text("onmessage = ({ data }) => postMessage({ id: data.id })")
        workbench.write_service_worker(tmp_path / course)
    handler = functools.partial(Caching, directory=tmp_path)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        context = browser.new_context(base_url=f"http://127.0.0.1:{server.server_port}")
        context.set_default_timeout(PATIENCE)
        yield context.new_page()
        context.close()
        server.shutdown()


@functools.cache
def parts() -> str:
    return workbench.parts(with_own_work=False)


def visit(page: Page, course: str) -> str:
    """Open a course's workbench; returns the text in the editor."""
    page.goto(f"/{course}/workbench/index.html?part=0A")
    page.wait_for_function(READY)
    return page.inner_text(".cm-content")


def write(page: Page, text: str) -> None:
    page.click(".cm-content")
    page.keyboard.press("Control+a")
    page.keyboard.insert_text(text)


def save_legacy_work(page: Page) -> None:
    page.goto("/")
    page.evaluate("entries => Object.assign(localStorage, entries) && null", LEGACY)


def publish(site: Path, release: str) -> None:
    """Publish a release whose graders contain ``release``."""
    for name in ("packages.zip", "lab0_rpc.zip", "lab1_mapreduce.zip"):
        with zipfile.ZipFile(site / "workbench" / name, "w") as archive:
            archive.writestr(f"release-{release}", "")
    modified = (site / "offline.js").stat().st_mtime + 10  # HTTP dates count whole seconds
    workbench.write_service_worker(site)
    os.utime(site / "offline.js", (modified, modified))


def release_of(page: Page, file: str) -> str:
    script = "file => fetch(file).then(r => r.text()).then(t => t.match(/release-(\\d)/)[1], () => 'refused')"
    return str(page.evaluate(script, file))


@pytest.mark.system
def test_two_courses_keep_their_own_work_and_both_work_offline(page: Page, tmp_path: Path) -> None:
    publish(tmp_path / "b", "2")
    visit(page, "a")
    write(page, "# course a")
    assert "# course a" not in visit(page, "b")
    write(page, "# course b")
    page.context.set_offline(True)
    assert [visit(page, "a"), visit(page, "b")] == ["# course a", "# course b"]


@pytest.mark.system
def test_legacy_work_is_copied_to_the_first_course_and_offered_to_the_next(page: Page) -> None:
    save_legacy_work(page)
    assert visit(page, "a") == "# old work"
    assert "0A (4/15)" in page.inner_text("#part")
    assert RELEASED.items() <= page.evaluate("({...localStorage})").items()
    page.once("dialog", lambda dialog: dialog.accept())
    page.click("#reset")
    assert "# old work" not in visit(page, "a")
    assert "# old work" not in visit(page, "b")
    page.click("#legacy-copy")
    assert page.inner_text(".cm-content") == visit(page, "b") == "# old work"
    assert page.is_hidden("#legacy")
    assert LEGACY.items() <= page.evaluate("({...localStorage})").items()


@pytest.mark.system
def test_legacy_work_survives_a_migration_into_full_storage(page: Page) -> None:
    save_legacy_work(page)
    page.evaluate("""() => {
        for (let size = 1 << 23; size; size >>= 1)
            try { localStorage.filler = (localStorage.filler ?? "") + "x".repeat(size) } catch {}
    }""")
    page.on("dialog", lambda dialog: dialog.accept())
    assert visit(page, "a") == "# old work"
    assert page.is_visible("#not-saved")
    page.evaluate("localStorage.removeItem('filler')")
    assert visit(page, "a") == "# old work"
    assert page.is_hidden("#not-saved")


@pytest.mark.system
@pytest.mark.parametrize("is_granted", [True, False])
def test_a_warning_is_shown_unless_storage_is_persistent(page: Page, is_granted: bool) -> None:
    page.add_init_script(f"navigator.storage.persist = async () => {str(is_granted).lower()}")
    visit(page, "a")
    expect(page.locator("#not-persistent")).to_be_visible(visible=not is_granted)


@pytest.mark.system
def test_the_editor_works_and_warns_where_storage_is_blocked(page: Page) -> None:
    page.add_init_script(
        "Object.defineProperty(window, 'localStorage', { get() { throw new DOMException('', 'SecurityError') } })"
    )
    visit(page, "a")
    assert page.is_visible("#not-saved")
    write(page, "# in memory")
    page.click("#files >> text=echo.py")
    page.click("#files >> text=framing.py")
    assert page.inner_text(".cm-content") == "# in memory"


@pytest.mark.system
def test_a_new_release_replaces_every_grader_and_keeps_the_work(page: Page, tmp_path: Path) -> None:
    publish(tmp_path / "a", "1")
    visit(page, "a")
    write(page, "# my work")
    assert release_of(page, "packages.zip") == release_of(page, "lab0_rpc.zip") == "1"
    publish(tmp_path / "a", "2")
    assert release_of(page, "lab1_mapreduce.zip") == "refused"  # this page still runs release 1
    with page.expect_event("load"):  # the new service worker reloads open pages
        page.evaluate("void navigator.serviceWorker.ready.then(worker => worker.update())")
    page.wait_for_function(READY)
    assert page.inner_text(".cm-content") == "# my work"
    files = ("packages.zip", "lab0_rpc.zip", "lab1_mapreduce.zip")
    assert {release_of(page, file) for file in files} == {"2"}
    assert len(page.evaluate("caches.keys()")) == 1


def test_every_python_package_has_one_version_and_hashes() -> None:
    lines = workbench.locked_requirements().splitlines()
    assert [line.partition("==")[0] for line in lines] == list(workbench.PACKAGES)
    assert all(re.fullmatch(r"\w+==[\w.]+( +--hash=sha256:\w{64})+ *", line) for line in lines)
    assert "://" not in (workbench.HERE / "package-lock.json").read_text()
