"""The museum's bugs can be filtered by topic with the keyboard, even when the page is opened from disk."""

from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect

pytestmark = pytest.mark.system


def test_the_bug_filter_is_stored_in_the_url(site: Path, browser: Browser) -> None:
    page = browser.new_page()
    page.goto(f"{(site / 'museum' / 'index.html').as_uri()}?system=Kafka")
    shown = page.locator(".bugs li:visible")
    expect(page.locator("#find-bugs output")).to_contain_text(" of ")
    assert all(
        "Kafka" in each for each in shown.evaluate_all("all => all.map(x => x.dataset.system)")
    )
    page.get_by_label("Words").fill("watermark kip-101")
    page.keyboard.press("Tab")
    page.keyboard.type("2")
    expect(shown).to_have_count(1)
    page.reload()
    expect(shown).to_have_count(1)
    assert shown.inner_text().startswith("cuts-to-the-watermark")
    assert page.input_value("select[name=lab]") == "2"
    page.close()


def test_a_promise_in_the_kill_matrix_links_to_exactly_its_bugs(
    site: Path, browser: Browser
) -> None:
    page = browser.new_page()
    page.goto((site / "labs" / "kill-matrix.html").as_uri())
    link = page.get_by_role("link", name="ZK-S1", exact=True).first  # a prefix of ZK-S10
    count = int(link.evaluate("link => link.nextSibling.textContent.match(/[0-9]+/)[0]"))
    link.click()
    expect(page.locator("select[name=promise]")).to_have_value("ZK-S1")
    expect(page.locator(".bugs li:visible")).to_have_count(count)
    page.close()


def test_a_part_leads_with_its_classics_and_folds_the_rest(site: Path, browser: Browser) -> None:
    page = browser.new_page()
    page.goto((site / "museum" / "lab2.html").as_uri())
    shown = page.locator(".bugs li[data-part='2D1']:visible b")
    expect(shown).to_have_count(3)
    assert "stale-votes" in shown.all_inner_texts()
    page.get_by_text("more bugs of 2D1").click()
    assert "votes-not-voters" in shown.all_inner_texts()
    page.close()


def test_the_filter_tells_lab_10_from_lab_1(site: Path, browser: Browser) -> None:
    page = browser.new_page()
    page.goto(f"{(site / 'museum' / 'index.html').as_uri()}?lab=10")
    parts = page.locator(".bugs li:visible").evaluate_all("all => all.map(x => x.dataset.part)")
    assert {part[:2] for part in parts} == {"10"}
    page.close()


def test_no_page_shows_backticks(site: Path) -> None:
    assert [p.name for p in (site / "museum").rglob("*.html") if "`" in p.read_text()] == []
