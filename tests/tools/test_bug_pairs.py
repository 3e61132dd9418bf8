"""A known bug loses points on top of a correct variant, unless the variant makes it harmless."""

import subprocess
import sys
from pathlib import Path

import pytest

from tools.bug_pairs import KEPT, Pair, keep

PAIRS = [Pair(*line.split()) for line in KEPT.read_text().splitlines()]


def lines_about(pair: Pair) -> list[str]:
    """Run the tool in its own process, because it loads a solution. It fails if it finds no such pair."""
    options = [pair.lab, "--part", pair.part, "--only", str(pair), "--seed=1"]
    done = subprocess.run(
        [sys.executable, "-m", "tools.bug_pairs", *options],
        cwd=Path(__file__).resolve().parents[2],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return [line for line in done.stdout.splitlines() if line.startswith(str(pair))]


@pytest.mark.system
@pytest.mark.parametrize("pair", PAIRS, ids=str)
def test_a_bug_loses_points_on_top_of_a_variant(pair: Pair) -> None:
    assert lines_about(pair) == []


@pytest.mark.system
def test_a_harmless_pair_gets_full_points() -> None:
    pair = Pair("9", "E", "retries-damaged-merge-forever", "scrubs-rarely")
    assert lines_about(pair) == [f"{pair}  # harmless"]


def test_a_finding_is_stored_once(tmp_path):
    file = tmp_path / "pairs.txt"
    file.write_text("1 A old one")
    for _ in range(2):
        keep(Pair("2", "B", "bug", "variant"), file)
    assert file.read_text() == "1 A old one\n2 B bug variant\n"
