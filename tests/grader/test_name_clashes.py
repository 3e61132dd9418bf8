"""If points are lost and a student's helper has the same name as one of ours, the report mentions the clash."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from distlab.grade.solution import load_lab, root
from distlab.grader.lints.name_clashes import name_clashes
from distlab.grader.processes.runner import Request, grade

ENTER = '''
    def apply_entry(self, span: Span) -> None:
        """Be at work for that span."""
        self.context = span
'''


def project(folder: Path, monkeypatch: pytest.MonkeyPatch, lab: str, **classes: str) -> None:
    """A project whose ``labs/`` has our solution of that lab, with more in the last class of some modules."""
    here = root()
    shutil.copytree(here / "labs", folder / "labs")
    (folder / "grading").symlink_to(here / "grading")
    for file in (here / "solutions" / lab / "reference").glob("*.py"):
        more = classes.get(file.stem, "")
        (folder / "labs" / lab / file.name).write_text(file.read_text() + more)
    monkeypatch.setenv("DISTLAB_ROOT", str(folder))


CASES = (
    ("lab0_rpc", "C", "tracing", ENTER, "Tracing.apply_entry: our version of Server"),
    (
        "lab0_rpc",
        "C",
        "tracing",
        "\n    incarnation: int\n",
        "Tracing.incarnation: our version of Client",
    ),
    ("lab0_rpc", "D", "clocks", "\n    sessions: int\n", "Clocked.sessions: our version of Server"),
    (
        "lab2_log",
        "E",
        "controller",
        "\n    peers: int\n",
        "Controller.peers: our version of Server",
    ),
    (
        "lab5_streaming",
        "B1",
        "timed",
        "\n    last_read_channel: int\n",
        "TimedTask.last_read_channel: our version of Task",
    ),
    (
        "lab7_tasks",
        "A",
        "local",
        "\n    served: int\n",
        "LocalScheduler.served: our version of NodeLoop",
    ),
)


@pytest.mark.parametrize(("name", "code", "module", "more", "told"), CASES)
def test_a_name_clash_is_reported(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    name: str,
    code: str,
    module: str,
    more: str,
    told: str,
) -> None:
    project(tmp_path, monkeypatch, name, **{module: more})
    lab = load_lab(name)
    (found,) = name_clashes(lab, lab.part(code), "reference")
    assert f"{module}.py:" in str(found)
    assert told in str(found)


@pytest.mark.parametrize("name", ["lab0_rpc", "lab2_log", "lab5_streaming"])
def test_an_intended_override_is_not_a_clash(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    project(tmp_path, monkeypatch, name)
    lab = load_lab(name)
    assert {
        part.code: found for part in lab.parts if (found := name_clashes(lab, part, "reference"))
    } == {}


@pytest.mark.system
def test_the_report_shows_the_clash_with_the_failure(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    project(tmp_path, monkeypatch, "lab0_rpc", tracing=ENTER)
    (lab,) = grade(Request(labs=("lab0_rpc",), part="C", runs=1)).labs
    (part,) = lab.parts
    assert part.earned < part.points
    assert any("Tracing.apply_entry: our version of Server" in warning for warning in part.warnings)


@pytest.mark.system
@pytest.mark.parametrize("isolation", ["plain", "sealed"])
@pytest.mark.parametrize("name", ["probe", "send", "disk"])
def test_the_report_names_a_helper_that_hides_a_member_of_node(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, isolation: str
) -> None:
    project(tmp_path, monkeypatch, "lab0_rpc", server=f"\n    def {name}(self, key): ...\n")
    (lab,) = grade(Request(labs=("lab0_rpc",), part="B", runs=1, isolation=isolation)).labs
    assert f"Server.{name}: every node has '{name}' already" in str(lab.parts[0])


@pytest.mark.system
@pytest.mark.parametrize("isolation", ["plain", "sealed"])
@pytest.mark.parametrize(
    "member",
    ["@property\n    def state(self): return 'ready'", "def state(self, key): ...", "state: str"],
    ids=["property", "method", "field"],
)
def test_a_node_with_its_own_state_keeps_its_points(tmp_path, monkeypatch, member, isolation):
    project(tmp_path, monkeypatch, "lab0_rpc", server=f"\n    {member}\n")
    (lab,) = grade(Request(labs=("lab0_rpc",), part="B", runs=1, isolation=isolation)).labs
    (part,) = lab.parts
    assert not [promise.broken for promise in part.promises if promise.broken]
    assert not part.warnings
