"""In the scheduler benchmark, every scheduling policy runs the same tasks and is plotted."""

import json
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

ROOT = Path(__file__).parents[2]


@pytest.mark.system
def test_every_scheduler_runs_all_tasks_and_is_plotted(tmp_path: Path) -> None:
    figures, picture = tmp_path / "figures.json", tmp_path / "day.svg"
    size = ["--jobs", "400", "--machines", "2"]
    command = [
        sys.executable,
        "-m",
        "benchmarks.scheduler.day",
        *size,
        "--json",
        figures,
        "--svg",
        picture,
    ]
    subprocess.run(command, cwd=ROOT, capture_output=True, check=True)
    results = json.loads(figures.read_text())
    assert [result["way"] for result in results] == ["requests", "with reservations", "offers"]
    assert len({(result["jobs"], result["containers"]) for result in results}) == 1
    words = " ".join(ElementTree.fromstring(picture.read_text()).itertext())
    for result in results:
        assert result["containers"] > result["jobs"] > 300
        assert len(result["looks"]) == 288
        assert all(0 <= look["used"] <= 1 for look in result["looks"])
        assert any(look["waiting"] for look in result["looks"]), "it gets narrow"
        assert result["way"] in words
        assert all(queue in words for queue in result["waits"])
