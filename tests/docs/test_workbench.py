"""A part is written and graded in a browser, with nothing but the site's own files."""

from __future__ import annotations

import functools
import re
import shutil
import tarfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import urljoin

import pytest
from playwright.sync_api import Browser, Page

from tests.docs import tutorial
from tests.docs.conftest import ROOT

REFERENCE = ROOT / "solutions" / "lab0_rpc" / "reference"
PATIENCE = 300_000  # milliseconds; long because the machine may be busy
FREE = "document.getElementById('grade')?.disabled === false"

pytestmark = [
    pytest.mark.system,
    pytest.mark.skipif(shutil.which("npm") is None, reason="there is no npm here"),
]


class Quiet(SimpleHTTPRequestHandler):
    def log_message(self, *_: object) -> None:
        pass


@contextmanager
def first_visit(site: Path, browser: Browser) -> Iterator[Page]:
    """Open the home page, without saved work or cached files."""
    handler = functools.partial(Quiet, directory=site)
    with (
        ThreadingHTTPServer(("127.0.0.1", 0), handler) as server,
        browser.new_context(viewport={"width": 1400, "height": 900}) as context,
    ):
        threading.Thread(target=server.serve_forever, daemon=True).start()
        page = context.new_page()
        page.on("dialog", lambda dialog: dialog.accept())
        page.goto(f"http://127.0.0.1:{server.server_port}/index.html")
        yield page
        server.shutdown()


@pytest.fixture
def tab(site: Path, browser: Browser) -> Iterator[Page]:
    """The home page, for a test that navigates or needs unchanged files."""
    with first_visit(site, browser) as tab:
        yield tab


@pytest.fixture(scope="module")
def page(site: Path, browser: Browser) -> Iterator[Page]:
    """The workbench of part 0A. It is shared because Python starts slowly, so tests must stay on it."""
    with first_visit(site, browser) as tab:
        yield workbench(tab, 0, "A")


def workbench(page: Page, lab: int, part: str) -> Page:
    """Go from the home page to the workbench of a part, and wait until Python is ready."""
    page.click(f".labs a[href='labs/lab{lab}.html']")
    page.click(f"text=Write {lab}{part} in the browser")
    page.wait_for_function(FREE, timeout=PATIENCE)
    return page


def graded(page: Page, button: str = "#grade", **sources: str) -> str:
    """Open these files, press the button, and return what the page says."""
    files = [
        {"name": f"{name}.py", "mimeType": "text/x-python", "buffer": source.encode()}
        for name, source in sources.items()
    ]
    page.set_input_files("#open", files)
    page.wait_for_function(FREE, timeout=PATIENCE)
    page.click(button)
    page.wait_for_function(FREE, timeout=PATIENCE)
    return page.inner_text("#status")


def test_a_skeleton_leads_to_its_first_gap_and_given_files_can_only_be_read(tab: Page) -> None:
    page = workbench(tab, 0, "A")
    assert graded(page) == "0A: 0 of 15 points; 0 of 4 steps"
    assert "Write remainders in" in page.inner_text("#result")
    page.select_option("#given", "protocol.py")
    page.click(".cm-content")
    page.keyboard.type("scribble")
    assert "scribble" not in page.inner_text("#editor")
    page.click("#read-warmup")
    page.frame_locator("#handout").get_by_text("Question 1").wait_for()
    page.click("#read-handout")


def test_a_wrong_program_is_shown_with_its_line_and_its_run(page: Page) -> None:
    echo = (REFERENCE / "echo.py").read_text()
    careless = echo.replace("if frame is None:", "if False:")
    assert careless != echo
    said = graded(page, framing=(REFERENCE / "framing.py").read_text(), echo=careless)
    assert said.startswith("0A: 4 of 15 points;")
    lines = "th => { const r = new Range(); r.selectNodeContents(th); return r.getClientRects().length }"
    assert page.locator("#result .events th").first.evaluate(lines) == 1
    page.click("#result .frame a >> nth=0")
    line = page.evaluate("getSelection().focusNode.parentElement.closest('.cm-line').textContent")
    assert "frame.id" in line
    page.click("#result summary >> nth=0")
    assert "Hint 2 of 3" in page.inner_text("#result details >> nth=0")
    page.click("#result .picture >> nth=0")
    run = page.frame_locator("#run iframe")
    run.get_by_role("button", name="Decisive event").wait_for()
    page.click("#run button")
    replay = "#result >> text=Replay it >> nth=0"
    assert graded(page, replay) == "Replay: still broken"
    assert graded(page, replay, echo=echo) == "Replay: fixed"


def test_a_broken_promise_is_shown_with_what_was_printed_in_its_run_or_unit_test(
    page: Page,
) -> None:
    sources = {name: (REFERENCE / f"{name}.py").read_text() for name in ("framing", "echo")}
    deaf = sources["echo"].replace("if frame is None:", "print('<received>')\n        if True:")
    assert graded(page, **sources | {"echo": deaf}).endswith("2 of 4 steps")
    assert "FAIL" in page.inner_text("#result h3 >> nth=1")
    assert "echo: <received>" in page.inner_text("#result")
    wrong = (
        sources["framing"]
        + "\n\ndef crc32c(data):\n    print('asked for', len(data))\n    return 7\n"
    )
    graded(page, **sources | {"framing": wrong})
    assert re.search(r"your code printed:\s+asked for \d", page.inner_text("#result"))


def test_an_endless_loop_ends_at_its_line(page: Page) -> None:
    framing = (REFERENCE / "framing.py").read_text()
    endless = f"{framing}\n\ndef seal(frame: Frame) -> bytes:\n    while True:\n        pass\n"
    echo = (REFERENCE / "echo.py").read_text()
    assert graded(page, framing=endless, echo=echo) == "0A: 0 of 15 points; 1 of 4 steps"
    assert "did not return" in page.inner_text("#result")
    assert "in seal" in page.inner_text("#result")


def test_a_correct_program_gets_full_points_and_can_be_downloaded_for_submission(
    page: Page, tmp_path: Path
) -> None:
    sources = {name: (REFERENCE / f"{name}.py").read_text() for name in ("framing", "echo")}
    assert graded(page, **sources) == "0A: 15 of 15 points"
    assert "0A (15/15)" in page.inner_text("#part")
    with page.expect_download() as download:
        page.click("#save")
    file = tmp_path / download.value.suggested_filename
    download.value.save_as(file)
    with tarfile.open(file) as archive:
        packed = archive.extractfile("labs/lab0_rpc/echo.py")
        assert packed is not None
        assert packed.read().decode() == sources["echo"]
    page.evaluate("localStorage.clear()")
    page.set_input_files("#open", file)
    page.wait_for_function("document.getElementById('status').textContent == '2 files opened'")
    assert page.evaluate("localStorage['distlab / lab0_rpc/echo.py']") == sources["echo"]


def test_the_tutorial_can_be_completed_from_the_home_page(tab: Page) -> None:
    tab.click(".workbench a")
    tab.wait_for_function(FREE, timeout=PATIENCE)
    assert "Tutorial" in tab.frame_locator("#handout").locator("h1").inner_text()
    assert tab.locator("#save").is_hidden()
    expected = [
        ("T: 0 of 2 points", "Write this next"),
        ("T: 1 of 2 points", "Deposit(amount=50) never finished"),
        ("T: 1 of 2 points", "50 -> 100"),
        ("T: 2 of 2 points", "You have finished the tutorial"),
    ]
    for step, (status, text) in zip(tutorial.steps(), expected, strict=True):
        for name, code in step.files.items():
            tab.get_by_role("tab", name=name).click()
            tab.click(".cm-content")
            tab.keyboard.press("Control+a")
            tab.keyboard.insert_text(code)
        assert graded(tab) == status
        assert text in tab.inner_text("#result").replace("→", "->")
    tab.click("text=Continue with 0B")
    assert tab.locator("#save").is_visible()
    tab.click("header >> text=distlab")
    tab.wait_for_selector(".labs")


def test_the_next_visit_needs_no_network(page: Page) -> None:
    page.wait_for_function("navigator.serviceWorker.controller !== null")
    page.context.set_offline(True)
    page.reload()
    page.wait_for_function(FREE, timeout=PATIENCE)
    assert page.inner_text("#status") == "Ready"
    assert "Part 0A" in page.frame_locator("#handout").locator("body").inner_text()
    assert graded(page).startswith("0A: ")
    page.context.set_offline(False)


def test_the_playground_shows_a_write_that_a_bug_loses(tab: Page) -> None:
    tab.set_default_timeout(PATIENCE)
    tab.click("text=Break a running Raft cluster")
    tab.wait_for_selector("main:not([inert])")
    tab.select_option("#program", "mutant:entries-not-synced")
    assert not tab.is_visible("#speed")
    tab.click("text=All controls")
    tab.select_option("#speed", "1")
    tab.click("#call button")
    tab.wait_for_selector("#history >> text=Ok")
    tab.click("#run")
    assert tab.locator("#promises .holds").count() == 6
    for number in range(1, 6):
        tab.get_by_label(f"Crash s{number}", exact=True).click()
    tab.click("#heal")
    tab.click("#run")
    tab.wait_for_selector("#promises .broken")
    tab.goto(urljoin(tab.url, "/labs/lab4.html"))
    tab.click("text=Block a two-phase commit")
    tab.get_by_label("Crash rm1", exact=True).click()
    tab.wait_for_selector(".node.down")


def test_every_linked_scene_opens_in_the_playground(site: Path, tab: Page) -> None:
    pages = "".join(file.read_text() for file in site.rglob("*.html"))
    scenes = set(re.findall(r"playground.html\?part=(\w+)&(?:amp;)?scene=(\w+)", pages))
    assert len(scenes) >= 22
    for part, scene in sorted(scenes):
        tab.goto(urljoin(tab.url, f"/workbench/playground.html?part={part}&scene={scene}"))
        outcome = (
            tab.locator("main:not([inert]) .node").or_(tab.get_by_text("cannot be shown")).first
        )
        assert "cannot be shown" not in outcome.inner_text(timeout=PATIENCE), scene


OVERLAPPING = """labels => labels.flatMap((one, place) => labels.slice(0, place).filter(other => {
  const [a, b] = [one.getBoundingClientRect(), other.getBoundingClientRect()];
  return Math.min(a.right, b.right) > Math.max(a.left, b.left) &&
    Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 2;
}).map(other => `${one.textContent}, ${other.textContent}`))"""


@pytest.mark.parametrize("width", [400, 1300])
def test_each_scene_shows_its_task_and_a_legible_picture_without_python(site, tab, browser, width):
    page = browser.new_page(viewport={"width": width, "height": 850}, service_workers="block")
    page.route("**/parts.json", lambda _: None)  # the request stays pending, so Python gets no call
    page.route("**/python.js", lambda route: route.fulfill(content_type="text/javascript", body=""))
    previews = sorted(site.glob("workbench/lab*-*.json"))
    assert len(previews) >= 22
    for file in previews:
        part, scene = file.stem.removeprefix("lab").split("-")
        page.goto(urljoin(tab.url, f"/workbench/playground.html?part={part}&scene={scene}"))
        page.wait_for_selector("main[inert] .node")
        assert page.is_visible("#advice")
        assert page.is_visible("#loading")
        assert page.locator("#diagram text").evaluate_all(OVERLAPPING) == [], scene
        assert page.locator(":is(button, select, input):visible").count() <= 30, scene
    page.unroute_all(behavior="ignoreErrors")
    page.close()


def test_a_scene_shows_the_progress_of_its_download(tab, browser):
    page = browser.new_page()
    page.add_init_script("""window.statuses = [];
        new MutationObserver(() => statuses.push(document.getElementById("status")?.textContent))
          .observe(document, { childList: true, subtree: true })""")
    page.goto(urljoin(tab.url, "/workbench/playground.html"))
    page.wait_for_selector("main:not([inert])", timeout=PATIENCE)
    progress = re.findall(r"Downloading Python: (\d+) of (\d+) MB", str(page.evaluate("statuses")))
    assert len(set(progress)) > 1
    assert all(int(received) <= int(total) for received, total in progress)
    page.wait_for_selector("#loading", state="hidden", timeout=PATIENCE)
    page.close()


def test_a_part_of_lab_10_is_graded_next_to_its_section_of_the_handout(tab: Page) -> None:
    page = workbench(tab, 10, "B")
    assert any(frame.url.endswith("labs/lab10.html#b-crdts") for frame in page.frames)
    crdts = (ROOT / "solutions/lab10_leaderless/reference/crdts.py").read_text()
    assert graded(page, crdts=crdts) == "10B: 20 of 20 points"


def test_a_part_of_lab_9_is_graded_on_top_of_our_earlier_parts(tab: Page) -> None:
    page = workbench(tab, 9, "B")
    merges = (ROOT / "solutions/lab9_store/reference/merges.py").read_text()
    assert graded(page, merges=merges) == "9B: 35 of 35 points"


def test_a_capstone_is_graded_on_our_solution_of_an_earlier_lab(tab: Page) -> None:
    page = workbench(tab, 11, "A")
    orders = (ROOT / "solutions/lab11_payments/reference/orders.py").read_text()
    assert graded(page, orders=orders) == "11A: 30 of 30 points"


def test_the_editor_follows_the_color_scheme(page: Page) -> None:
    colors = set()
    for scheme in ("dark", "light"):
        page.emulate_media(color_scheme=scheme)
        colors.add(page.locator(".cm-content").evaluate("editor => getComputedStyle(editor).color"))
    assert len(colors) == 2
