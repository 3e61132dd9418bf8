"""Lab 8's playground shows a metastable failure and its cures, as the steps on its page describe."""

from pathlib import Path

import pytest
from playwright.sync_api import Browser


@pytest.mark.system
def test_a_stall_keeps_the_service_down_until_it_is_cured(site: Path, browser: Browser) -> None:
    page = browser.new_page(reduced_motion="reduce")  # the model then starts paused
    page.route("**/search/**", lambda route: route.abort())
    page.goto((site / "labs/lab8-experiments.html").as_uri())

    def successes_after(*controls: str) -> int:
        for name in (*controls, "skip", "skip"):
            page.dispatch_event(f"#overload [name={name}]", "click")
        return int(page.inner_text("#overload [name=successes]").rstrip("%"))

    assert successes_after() == 100
    assert successes_after("stall") == 0
    assert successes_after("deadlines") == 100
    assert successes_after("deadlines", "budget", "restart", "stall") == 100
    page.fill("#overload [name=load]", "95")
    assert successes_after("stall") == 0
    assert successes_after("shedding") > 85
    page.close()
