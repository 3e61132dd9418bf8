"""``distlab play`` in Chromium."""

import base64
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import zlib
from random import Random
from urllib.parse import urljoin

import pytest

from distlab.grade.solution import load_definition, root, tutorial_and_lab_names
from distlab.grader.failures.counterexample import load

pytestmark = pytest.mark.system

ACTIONS = ["#nodes .moves button", "#messages button", "#timers button", "#faults button"]
ACTIONS += ["#call button", "#step", "#step", "#step", "#back", "#heal:enabled"]
ACTIONS += ["#members button"]
ILLEGIBLE = """async () => {
    const { state } = await import("./state.js");
    const isWhole = (part) => {
        const box = part.getBoundingClientRect();
        const holders = [part.parentElement, part.closest("#cluster")].map((e) => e.getBoundingClientRect());
        return box.width > 0 && box.right <= innerWidth && box.bottom <= innerHeight && holders.every(
            (outer) => !outer.width || (box.right <= outer.right + 1 && box.bottom <= outer.bottom + 1));
    };
    const missing = state.view.nodes.map((node) => node.key).filter((key) => {
        const found = document.querySelector(`#nodes [aria-label="${key}"]`);
        return !found || !isWhole(found.closest("#group") ?? found);
    });
    const rows = [...document.querySelectorAll(".fields > *, .latest > *, .node button")];
    const clipped = rows.filter((row) => row.offsetParent && (!isWhole(row) || row.scrollWidth > row.clientWidth + 1));
    return [...missing, ...clipped.map((row) => row.textContent)];
}"""


@pytest.fixture
def play(browser, tmp_path):
    for name in ("grading", "solutions"):
        (tmp_path / name).symlink_to(root() / name)
    shutil.copytree(root() / "solutions/lab0_rpc/reference", tmp_path / "labs/lab0_rpc")

    @contextlib.contextmanager
    def opened(*options):
        command = [sys.executable, "-m", "distlab", "play", *options]
        env = os.environ | {"DISTLAB_ROOT": str(tmp_path)}
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=env) as server:
            try:
                with browser.new_page(viewport={"width": 1280, "height": 720}) as page:
                    page.set_default_timeout(180_000)
                    page.goto(next(line.split()[1] for line in server.stdout if "http:" in line))
                    settled(page)
                    yield page
            finally:
                server.send_signal(signal.SIGTERM)

    return opened


def settled(page, selector="none", share=0):
    """Click one of the selected buttons, if there are any, and wait for the page. Return whether there was one."""
    script = """async ([selector, share]) => {
        const found = [...document.querySelectorAll(selector)].filter((each) => each.offsetParent);
        found[Math.floor(share * found.length)]?.click();
        while (document.querySelector("main").ariaBusy === "true") await new Promise((go) => setTimeout(go, 5));
        return found.length > 0;
    }"""
    return page.evaluate(script, [selector, share])


@pytest.mark.timeout(3600)
def test_a_run_of_random_actions_is_legible_and_replays_to_the_same_digest(play, tmp_path):
    labs = map(load_definition, tutorial_and_lab_names())
    parts = [(lab.name, part.code) for lab in labs for part in lab.parts if part.cluster]
    with play("--part", "0a") as page:
        for lab, part in parts:
            link = zlib.compress(json.dumps({"subject": {"lab": lab, "part": part}}).encode())
            page.goto(urljoin(page.url, f"?{lab}{part}#{base64.b64encode(link).decode()}"))
            settled(page)
            assert f"{part}: " in page.title()
            random, taken = Random(lab + part), 0
            while taken < 20:
                if settled(page, random.choice(ACTIONS), random.random()):
                    taken += 1
                    problem = page.text_content("#problem")
                    assert not problem or problem.startswith("crashed"), (lab, part)
            for button in ("#heal", "#finish", "#save"):
                assert page.evaluate(ILLEGIBLE) == [], (lab, part)
                settled(page, button)
            name = page.text_content("#commands").rpartition("=")[2].rstrip(".")
            saved = load(f"{tmp_path}/.distlab/runs/{name}.json")  # has the grader's own digest
            assert str(saved.digest) == page.get_attribute("main", "data-digest"), (lab, part)


def test_a_phone_shows_the_leader_and_keys_work_from_any_control(play):
    with play("--lab", "2", "--scene", "raft") as page:
        page.set_viewport_size({"width": 390, "height": 844})
        for control in ["#program", "#seek"] * 2:
            time = page.inner_text("#time")
            page.press(control, "ArrowRight")
            settled(page)
            assert page.inner_text("#time") != time
        assert page.input_value("#program") == "reference"
        for button in ("#call button", "#interesting", "#interesting", "#interesting"):
            settled(page, button)
        assert page.evaluate(ILLEGIBLE) == []
        assert settled(page, ".node.leader h2 button")
        assert page.locator("#tree .entry").count()


def test_a_shared_run_is_replayed_on_new_code_whose_errors_are_shown_as_text(play, tmp_path):
    with play("--part", "0a") as page:
        for key in ("e", "ArrowLeft"):
            page.keyboard.press(key)
        settled(page, "#save")
        link, time = page.input_value("#link").partition("=")[2], page.inner_text("#time")
        assert time != "0 ms"
        assert page.request.post(page.url, headers={"Origin": "null"}).status == 403
    with play("--link", link) as page:
        assert page.inner_text("#time") == time
        file = tmp_path / "labs/lab0_rpc/echo.py"
        broken = "raise ValueError('<b>x</b>')\n        if frame is None:"
        file.write_text(file.read_text().replace("if frame is None:", broken))
        page.locator("#problem", has_text="ValueError: <b>x</b>").wait_for()
