"""A known bug loses points on top of a correct variant, unless the variant makes it harmless."""

import subprocess
import sys
from pathlib import Path

import pytest

from tools.bug_pairs import Pair


def lines_about(pair: Pair) -> list[str]:
    """Run the tool in its own process, because it loads a solution. It fails if it finds no such pair."""
    options = [pair.lab, "--part", pair.part, "--only", str(pair)]
    done = subprocess.run(
        [sys.executable, "-m", "tools.bug_pairs", *options],
        cwd=Path(__file__).resolve().parents[2],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return [line for line in done.stdout.splitlines() if line.startswith(str(pair))]


@pytest.mark.nightly
@pytest.mark.parametrize(
    "pair",
    [
        Pair("2", "A", "vouches-for-a-gap", "syncs-each-batch"),
        Pair("2", "B", "committed-isr-only", "follows-at-leisure"),
        Pair("3", "C", "nobody-is-safe", "queues-take-turns"),
        Pair("9", "B", "overwrites-manifest-in-place", "syncs-each-partition"),
        Pair("9", "C", "ignores-cursor", "discards-late"),
        Pair("9", "F1", "accepts-old-survey", "drains-disjoint-machines-together"),
        Pair("9", "F1", "accepts-old-survey", "waits-after-restart"),
    ],
    ids=str,
)
def test_a_bug_loses_points_on_top_of_a_variant(pair: Pair) -> None:
    assert lines_about(pair) == []


@pytest.mark.nightly
def test_a_harmless_pair_gets_full_points() -> None:
    pair = Pair("9", "E", "retries-damaged-merge-forever", "scrubs-rarely")
    assert lines_about(pair) == [f"{pair}  # harmless"]
