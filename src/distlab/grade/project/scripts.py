"""Tells a script from a module of nodes, for a part that accepts both. The file is only read, and never runs."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

SCRIPT = "script"
"""The name of our solution that is a script, and of its directory."""

_IMPORT = re.compile(
    r"(?:^|[;:])[ \t]*(?:from[ \t]+([\w.]+)[ \t]+import\b|import[ \t]+([\w., \t]+))", re.MULTILINE
)
_IMPORT_BY_NAME = re.compile(r"""(?:import_module|__import__)\(\s*f?["']([\w.]+)""")
_PROSE = re.compile(r"#[^\n]*|\"\"\".*?\"\"\"|'''.*?'''|\"[^\"\n]*\"|'[^'\n]*'", re.DOTALL)
_WAYS_TO_A_NODE = frozenset(("distlab", "labs"))
_RELATIVE = ""


def is_our_script(solution: str) -> bool:
    """Return whether this is the name of our script, or of a known bug in it, such as ``mutant:script-never-syncs``."""
    return solution == SCRIPT or solution.partition(":")[2].startswith(f"{SCRIPT}-")


def is_script(file: Path) -> bool:
    """Return whether the file has imports, of which none leads to distlab, not even through the files next to it."""
    found = set(_imported_by(file)) - {"__future__"}
    if not found or _RELATIVE in found:
        return False
    waiting = list(found)
    while waiting and found.isdisjoint(_WAYS_TO_A_NODE):
        place = file.parent / waiting.pop()[:200]  # a longer name is no file's
        for helper in (place.with_suffix(".py"), *place.glob("**/*.py")):
            new = set(_imported_by(helper)) - found - {_RELATIVE}
            found |= new
            waiting += new
    return found.isdisjoint(_WAYS_TO_A_NODE)


def _imported_by(file: Path) -> Iterator[str]:
    """Yield the top-level names. The text is not parsed, so that a syntax error cannot change the answer."""
    try:
        text = file.read_text("utf-8-sig", errors="replace")
    except OSError:
        return
    yield from (name.partition(".")[0] for name in _IMPORT_BY_NAME.findall(text))
    for source, modules in _IMPORT.findall(_PROSE.sub("", text.replace("\\\n", " "))):
        for clause in (source or modules).split(","):
            yield from (name.partition(".")[0] for name in clause.split()[:1])
