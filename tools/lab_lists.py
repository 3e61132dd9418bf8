"""Rewrites the lists of labs in the README, the navigation and the indexes, from each lab's ``listing.toml``.

It also writes the hours and the tracks (:mod:`tools.route_pages`), and the failure models
(:mod:`tools.failure_tables`) and steps (:mod:`tools.step_pages`) of the handouts, and the groups of files in editors.
"""

import re
from collections import defaultdict
from collections.abc import Iterator

import msgspec

from distlab.course.selection.editors import SETTINGS, with_nested_files
from distlab.course.teaching.route import Effort, handout_of
from distlab.grade.lab import Lab
from distlab.grade.solution import lab_names, load_definition, root
from tools import failure_tables, step_pages
from tools.route_pages import RoutePages

_SIDEBAR = r'(?: {6}- "\d| {10}- labs/lab)'


class Page(msgspec.Struct, forbid_unknown_fields=True):
    """A page in ``docs/labs``. A handout also has a title, and says what its parts build."""

    file: str
    title: str = ""
    builds: str = ""


class Listing(msgspec.Struct, forbid_unknown_fields=True):
    summary: str
    outcome: str
    pages: list[Page]
    parts: dict[str, Effort] = {}
    topic: str = ""
    solution: str = ""
    """Listings of earlier releases have these two keys, which are ignored."""


def _entries(lab: Lab, route: RoutePages) -> Iterator[tuple[str, str, str]]:
    """Yield each line that lists the lab: its file, a pattern for the start of all lines of that list, and its text."""
    name, number = lab.name, lab.number
    about = msgspec.toml.decode(
        (root() / "grading" / name / "listing.toml").read_bytes(), type=Listing
    )
    first = about.pages[0]
    end = "." if name == lab_names()[-1] else ","
    yield "README.md", r"\[\d+ ", f"[{first.title}](solutions/{name}/README.md){end}"
    hours = route.hours(map(lab.name_of, lab.parts))
    size = f"{hours} hours, " * bool(hours) + f"<!-- size: {number} -->"
    card = f"- [{first.title}](labs/{first.file}) {about.summary} *{size}*"
    yield "docs/index.md", r"- \[\d", card
    yield "docs/instructors/choosing.md", r"\| Lab \d", f"| Lab {number} | {about.outcome} |"
    yield "docs/museum/index.md", r"\[\d+\]\(lab", f"[{number}](lab{number}.md){end}"
    yield "mkdocs.yml", " {10}- museum/lab", f"          - museum/lab{number}.md"
    yield "mkdocs.yml", _SIDEBAR, f'      - "{first.title}":'
    for page in about.pages:
        yield "mkdocs.yml", _SIDEBAR, f"          - labs/{page.file}"
        if parts := [p for p in lab.parts if handout_of(lab.number, p) == f"labs/{page.file}"]:
            hours, points = route.hours(map(lab.name_of, parts)), sum(p.points for p in parts)
            row = f"| [{page.title}]({page.file}) | {page.builds} | {hours or ''} | {points} |"
            yield "docs/labs/index.md", r"\| \[\d", row
    if not lab.is_capstone:
        yield "mkdocs.yml", _SIDEBAR, f"          - labs/lab{number}-warmup.md"


def updated() -> dict[str, str]:
    """Return the text of each file that lists the labs."""
    route = RoutePages()
    lists = defaultdict[tuple[str, str], str](str)
    for name in lab_names():
        for file, start, line in _entries(load_definition(name), route):
            lists[file, start] += f"{line}\n"
    texts = {file: (root() / file).read_text() for file, _ in lists}
    for (file, start), lines in lists.items():
        before, after = re.split(f"(?m)(?:^{start}.*\n)+", texts[file])
        texts[file] = before + lines + after
    route.update(texts)
    failure_tables.update(texts)
    step_pages.update(texts)
    texts[SETTINGS] = with_nested_files(
        (root() / SETTINGS).read_text("utf-8"), map(load_definition, lab_names())
    )
    return texts


def main() -> None:
    try:
        texts = updated()
    except (FileNotFoundError, IsADirectoryError) as error:
        raise SystemExit(
            f"there is no file {error.filename}: each lab needs a listing.toml, "
            "and each part needs the handout in docs/labs that Part.page names"
        ) from None
    for path, text in texts.items():
        (root() / path).write_text(text)


if __name__ == "__main__":
    main()
