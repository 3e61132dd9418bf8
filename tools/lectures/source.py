"""Splits a lecture into sections and slides, and fills in the tasks that it names."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from distlab.course.assignments.loading import load_lab
from distlab.course.teaching.route import handout_of
from distlab.grade.project.layout import NoSuchThing, lab_argument, lab_names, root
from distlab.grade.project.released import selected_parts

_FENCE = r"^```(?s:.*?)^```$"
_TASK = re.compile(r"^<!-- task (\w+) (\w[\w ]*) -->$", re.MULTILINE)


@dataclass(frozen=True)
class Slide:
    """Both fields are Markdown, and ``body`` begins with the heading."""

    body: str
    notes: str
    minutes: int = 0

    @property
    def title(self) -> str:
        return self.body.partition("\n")[0].lstrip("# ").partition(" {#")[0]


@dataclass(frozen=True)
class Section:
    heading: str
    passages: list[tuple[str, str]]
    """The keyword of each passage in lowercase, and its Markdown."""

    def text_of(self, *kinds: str) -> str:
        return "\n\n".join(text for kind, text in self.passages if kind in kinds).strip()


def is_lecture(page: str, markdown: str) -> bool:
    """Return whether the page gets slides. A course's other pages in that directory stay ordinary pages."""
    folder, _, name = page.rpartition("/")
    return folder == "lectures" and name != "index.md" and markdown.lstrip().startswith("# ")


def has_chapter(markdown: str) -> bool:
    """Return whether the lecture has text of its own for its page. Otherwise, only ``Notes:`` is a keyword."""
    return len(_split_before("^Text:", markdown)) > 1


def sections_of(markdown: str) -> Iterator[Section]:
    heading_start, keyword = (r"^##? ", r"^(?i:notes?):")
    if has_chapter(markdown):
        heading_start, keyword = (r"^#{1,3} ", r"^(?:Slide|Text|Answer|Notes|Minutes):")
    for text in _split_before(heading_start, markdown.lstrip())[1:]:
        heading, _, rest = text.partition("\n")
        first, *others = _split_before(keyword, rest)
        passages = [("slide", first.strip())]
        for passage in others:
            kind, _, words = passage.partition(":")
            passages.append(("notes" if kind.lower() == "note" else kind.lower(), words.strip()))
        yield Section(heading, passages)


def slides_of(markdown: str) -> list[Slide]:
    """Return a slide for each section that has something to show. Raises ``ValueError`` for invalid minutes."""
    slides: list[Slide] = []
    is_chapter = has_chapter(markdown)
    for section in sections_of(markdown):
        body = section.text_of("slide")
        if is_chapter and slides and not body:
            continue
        minutes = section.text_of("minutes") or "0"
        if not minutes.isdecimal():
            raise ValueError(f"write one whole number after `Minutes:` in {section.heading!r}")
        notes = [section.text_of("notes"), section.text_of("answer", "text")]
        if int(minutes):
            start = sum(slide.minutes for slide in slides)
            notes.insert(0, f"**Minute {start} to {start + int(minutes)}**")
        heading = re.sub("^###", "##", section.heading)
        slides.append(
            Slide(f"{heading}\n\n{body}".strip(), "\n\n".join(filter(None, notes)), int(minutes))
        )
    return slides


def _split_before(pattern: str, text: str) -> list[str]:
    """Split the text before each match that is outside a fenced block."""
    matches = re.finditer(f"{_FENCE}|({pattern})", text, re.MULTILINE)
    starts = [0, *(match.start() for match in matches if match[1])]
    return [text[start:end] for start, end in zip(starts, [*starts[1:], len(text)], strict=True)]


def lectures_by_part(folder: Path) -> dict[str, tuple[str, str]]:
    """Return the title and the file name of the lecture that prepares for each part, such as ``2D1``."""
    found = {}
    for file in sorted(folder.glob("*.md")):
        markdown = file.read_text("utf-8-sig")
        for lab, codes in _TASK.findall(markdown):
            for code in codes.upper().split():
                found[f"{lab_argument(lab)}{code}"] = slides_of(markdown)[0].title, file.name
    return found


def with_tasks(markdown: str) -> str:
    """Replace each ``<!-- task LAB PART ... -->`` by links to those parts, and the command that grades the first."""

    def task(mark: re.Match[str]) -> str:
        selection = selected_parts(root())
        if selection is not None and mark[1] not in lab_names():
            return ""
        lab = load_lab(mark[1])
        codes, known = mark[2].upper().split(), [part.code for part in lab.parts]
        if unknown := [code for code in codes if code not in known]:
            raise NoSuchThing("part", unknown[0], known)
        parts = [lab.part(code) for code in codes]
        parts = [p for p in parts if selection is None or lab.name_of(p) in selection]
        if not parts:
            return ""
        links = "\n".join(
            f"- [{lab.name_of(p)}: {p.title}](../{p.page or handout_of(lab.number, p)})"
            for p in parts
        )
        return f"{links}\n\n`make grade LAB={lab_argument(lab.name)} PART={parts[0].code.lower()}`"

    return _TASK.sub(task, markdown)
