"""The lab 2 handout explains every error code that a client or node can receive."""

import re
from pathlib import Path

from distlab.cli.log_tool.log_cluster import WORDS

ROOT = Path(__file__).resolve().parents[2]
GIVEN = ROOT / "grading" / "lab2_log" / "given"
SHARED = ROOT / "grading" / "lab2_log" / "shared"


def codes(file: Path) -> set[str]:
    """Return the module's constants whose name and value are both uppercase."""
    found = re.findall(r'^[A-Z_]+ = "([A-Z_]{8,})"$', file.read_text(), re.MULTILINE)
    return set(found)


def test_the_table_of_the_handout_has_every_code() -> None:
    said = set(WORDS)
    for name in ("brokers", "producing", "groups"):
        said |= codes(GIVEN / f"{name}.py")
    for name in ("requests", "topics"):
        said |= codes(SHARED / f"{name}.py")
    page = (ROOT / "docs" / "labs" / "lab2-clients.md").read_text()
    table = page.split("{#what-errors-say}")[1].split("\n## ")[0]
    rows = [line.split("|")[1] for line in table.splitlines() if line.startswith("| `")]
    explained = {code for cell in rows for code in re.findall(r"`([A-Z_]+)`", cell)}
    assert len(said) > 25
    assert said == explained
