"""Released addresses keep working. Each line of ``released_addresses.txt`` has a page and its anchors."""

import re
from pathlib import Path

import pytest

from tools.redirects import anchors, moved_pages, moved_sections, redirects

DOCS = Path(__file__).parents[2] / "docs"


def test_every_released_page_and_anchor_exists_or_is_redirected():
    moved, lost = moved_pages(DOCS), []
    released = Path(__file__).with_name("released_addresses.txt").read_text().splitlines()
    wanted = list(moved.values())
    for page, *sections in map(str.split, released):
        if page not in moved:
            wanted += {f"{page}#{each}" for each in sections} - moved.keys()
    for page, section in (each.split("#") for each in wanted):
        assert (DOCS / page).exists(), f"add {page} to docs/moved.toml"
        if section not in anchors((DOCS / page).read_text()):
            lost.append(f"{page}#{section}")
    assert not lost, f'keep these as <a id="..."></a>: {sorted(lost)}'


def test_a_section_is_forwarded_only_if_it_has_left_for_a_page_that_exists(tmp_path):
    (tmp_path / "old.md").write_text("## Kept")
    (tmp_path / "new.md").touch()
    (tmp_path / "moved.toml").write_text(
        '"old.md#a" = "new.md#b"\n"old.md#kept" = "new.md#c"\n"old.md#d" = "unreleased.md#d"'
    )
    links = re.findall(r'id="(.*?)".*?href="(.*?)"', moved_sections(tmp_path, "old.md"))
    assert links == [("a", "new.html#b")]
    assert not list(redirects(tmp_path, tmp_path))


def test_a_redirect_is_relative_and_needs_its_target(tmp_path):
    (tmp_path / "new.md").write_text("# It's `new`\n## A {#b}\n## B\n```\n# code\n```\n")
    (tmp_path / "moved.toml").write_text('"a/old.md" = "new.md#b"\n"other.md" = "unreleased.md"')
    [(path, page)] = redirects(tmp_path, tmp_path)
    assert path == Path("a/old.html")
    assert 'href="../new.html#b"' in page
    assert '["b", "b_1", "its-new"]' in page
    (tmp_path / "moved.toml").write_text('old.md = "new.md"')
    with pytest.raises(ValueError, match="write the entry 'old' as"):
        moved_pages(tmp_path)
