"""The site works on a phone, in both color schemes and by keyboard. The home page's run violates its promise."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page

from tools.workbench import NODE

pytestmark = pytest.mark.system

AXE = NODE / "node_modules/axe-core/axe.min.js"
RULES = ["color-contrast", "link-in-text-block", "scrollable-region-focusable", "aria-dialog-name"]


@pytest.fixture(scope="module")
def phone(site: Path, browser: Browser) -> Iterator[Page]:
    """Open a 400 x 850 window with color transitions and search disabled."""
    size = {"width": 400, "height": 850}
    context = browser.new_context(viewport=size, reduced_motion="reduce")  # type: ignore[arg-type]
    context.route("**/search/**", lambda route: route.abort())
    page = context.new_page()
    yield page
    context.close()


def test_the_run_on_the_home_page_is_stepped_to_its_broken_promise(site: Path, phone: Page) -> None:
    phone.goto((site / "index.html").as_uri())
    broken = phone.locator(".steps .broken")
    assert broken.is_visible()
    phone.press(".steps button >> text=Play", "Home")
    said = [phone.inner_text(".steps ol")]
    phone.click(".steps button >> text=Next")
    while not broken.is_visible():
        said.append(phone.inner_text(".steps ol"))
        phone.keyboard.press("ArrowRight")
    assert said[0] == "The user asks the client: Add account=a amount=1."
    assert "The front sends Answer to the client, and it is dropped." in said
    assert (
        phone.inner_text(".steps ol")
        == "The front sends Call to the server again. balances = {'a': 2}"
    )
    assert (
        broken.inner_text()
        == "Broken Account 'a' has the wrong final balance: the change of +1 was applied twice."
    )
    phone.click(".steps button >> text=Previous")
    assert phone.inner_text(".steps ol") == said[-1]
    assert not broken.is_visible()


def test_the_run_plays_until_it_is_paused(site: Path, browser: Browser) -> None:
    page = browser.new_page()
    page.clock.install()
    page.goto((site / "index.html").as_uri())
    seen = set()
    for _ in range(8):
        page.clock.run_for(1000)
        seen.add(page.inner_text(".steps ol"))
    assert len(seen) > 2
    page.click(".steps button >> text=Pause")
    paused = page.inner_text(".steps ol")
    page.clock.run_for(5000)
    assert page.inner_text(".steps ol") == paused
    assert page.locator(".md-tabs__item").count() == 6
    page.close()


def test_without_a_script_the_run_is_a_still_picture(site: Path, browser: Browser) -> None:
    page = browser.new_page(java_script_enabled=False)
    page.goto((site / "index.html").as_uri())
    assert page.locator(".steps svg .decisive").is_visible()
    assert page.locator(".steps .broken").is_visible()
    page.close()


def test_no_page_is_wider_than_a_phone(site: Path, phone: Page) -> None:
    """The test loads each page's content into one browser page, which is ten times faster than navigating."""
    phone.goto((site / "start.html").as_uri())
    phone.evaluate("document.querySelector('.md-content').id = 'text'")
    wide = []
    for file in sorted(
        (*site.glob("*.html"), *site.glob("[!mw]*/*.html"), *site.glob("museum/*.html"))
    ):
        found = re.search(
            r"<article class=.md-.*</article>", file.read_text(encoding="utf-8"), re.DOTALL
        )
        if found:
            width = phone.evaluate(
                "(text) => { document.getElementById('text').innerHTML = text; return document.body.scrollWidth }",
                found[0],
            )
            wide += [file.name] if width > 400 else []
    assert wide == []


@pytest.mark.skipif(shutil.which("npm") is None, reason="axe-core comes with npm")
@pytest.mark.parametrize("name", ["index", "start", "labs/index", "labs/lab0"])
def test_a_page_can_be_read_in_both_schemes_and_scrolled_by_keyboard(
    site: Path, phone: Page, name: str
) -> None:
    phone.goto((site / f"{name}.html").as_uri())
    phone.add_style_tag(content="* { transition: none !important }")
    phone.add_script_tag(path=AXE)
    faults = []
    for scheme in ("default", "slate"):
        phone.evaluate("(scheme) => { document.body.dataset.mdColorScheme = scheme }", scheme)
        found = phone.evaluate("(rules) => axe.run({ runOnly: rules })", RULES)
        assert "color-contrast" in {rule["id"] for rule in found["passes"]}
        faults += [
            (scheme, rule["id"], place["html"])
            for rule in found["violations"]
            for place in rule["nodes"]
        ]
    assert faults == []
