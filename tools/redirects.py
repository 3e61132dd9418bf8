"""Redirect pages for the old addresses in ``docs/moved.toml``. They need no server, so they also work offline."""

import json
import posixpath
import re
import tomllib
from collections.abc import Iterator
from html import escape
from pathlib import Path

MOVED = "moved.toml"
_PAGE = """<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="robots" content="noindex"><title>This page has moved</title>
<p>This page has <a href="{address}">moved</a>.</p>
<script>
const target = new URL(document.links[0].href);
if ({anchors}.includes(location.hash.slice(1))) target.hash = location.hash;
location.replace(target);
</script></html>
"""
_FOLLOW = """<script>
for (const event of ["DOMContentLoaded", "hashchange"]) addEventListener(event, () => {
  const link = document.getElementById(location.hash.slice(1));
  if (link?.className === "moved") location.replace(link.href);
});
</script>
"""


def anchors(markdown: str) -> set[str]:
    """Return the anchors of a page's headings, as MkDocs names them, and those of its ``<a id>`` elements."""
    text = re.sub(r"(?ms)^ *```.*?^ *```$", "", markdown)
    found = set(re.findall(r'(?:\{:? *#|<a id=")([\w.-]+)', text))
    for title in re.findall(r"(?m)^#+ (?!.*\{:? *#)(.*)", text):
        words = re.sub(r"\]\(.*?\)|[^\w\s-]", "", title, flags=re.ASCII)
        slug = anchor = re.sub(r"[-\s]+", "-", words.strip().lower())
        repeats = 0
        while anchor in found:
            repeats += 1
            anchor = f"{slug}_{repeats}"
        found.add(anchor)
    return found


def moved_pages(pages: Path) -> dict[str, str]:
    """Map each old page or section to ``page.md#anchor``. Raises ``ValueError`` if the file is invalid."""
    file = pages / MOVED
    moved = tomllib.loads(file.read_text("utf-8-sig")) if file.exists() else {}
    for old, new in moved.items():
        if not (re.fullmatch(r"\w[\w/-]*\.md(#[\w.-]+)?", old) and isinstance(new, str)):
            raise ValueError(f'write the entry {old!r} as "old.md" = "new.md#anchor"')
    return moved


def redirects(source: Path, pages: Path) -> Iterator[tuple[Path, str]]:
    """Yield the path and HTML of each redirect in ``source`` whose target is among the generated ``pages``."""
    for old, new in moved_pages(source).items():
        target = pages / new.partition("#")[0]
        if "#" not in old and target.is_file() and not (pages / old).exists():
            known = json.dumps(sorted(anchors(target.read_text("utf-8"))))
            page = _PAGE.format(address=_address(old, new), anchors=known)
            yield Path(old).with_suffix(".html"), page


def moved_sections(source: Path, page: str) -> str:
    """Return the HTML to append to a page, which forwards the anchors of sections that are now on other pages."""
    # A course that has edited the page may still have the section there.
    present = anchors((source / page).read_text("utf-8-sig"))
    links = []
    for old, new in moved_pages(source).items():
        file, _, anchor = old.partition("#")
        if file != page or not anchor or not (source / new.partition("#")[0]).is_file():
            continue
        if anchor not in present:
            links.append(f'<a id="{anchor}" class="moved" href="{_address(old, new)}" hidden></a>')
    return f"\n\n{''.join(links)}\n\n{_FOLLOW}" if links else ""


def _address(old: str, new: str) -> str:
    return escape(posixpath.relpath(new.replace(".md", ".html"), Path(old).parent))
