"""A program earns the same points with and without the sandbox, whether it is correct, wrong or crashes."""

from pathlib import Path
from shutil import copytree

import pytest

from distlab.grader.processes.runner import Request, grade
from distlab.grader.reports.result import PartResult

PROJECT = Path(__file__).parents[2]
REFERENCE = PROJECT / "solutions/lab0_rpc/reference"


@pytest.mark.system
@pytest.mark.parametrize(
    ("part", "module", "line", "instead", "earned"),
    [
        ("a", "echo", "", "", 15),
        ("a", "echo", "pop(frame.id, None)", "pop(frame.id)", 9),
        ("a", "framing", "crc32c(", "len(", 0),
        ("b", "server", 'self.disk.sync("ledger", "/")', "pass", 6),
        ("b", "server", "self.session_of(entry.call)", '{}["w1"]', 2),
    ],
    ids=["right", "crashes when an answer comes twice", "no checksum", "no sync", "never restarts"],
)
def test_a_program_earns_the_same_points_with_and_without_the_sandbox(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    part: str,
    module: str,
    line: str,
    instead: str,
    earned: int,
) -> None:
    copytree(REFERENCE, tmp_path / "labs/lab0_rpc")
    (tmp_path / "grading").symlink_to(PROJECT / "grading")
    file = tmp_path / f"labs/lab0_rpc/{module}.py"
    assert line in file.read_text()
    file.write_text(file.read_text().replace(line, instead))
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))

    def graded(isolation: str) -> PartResult:
        request = Request(labs=("lab0_rpc",), part=part, runs=60, isolation=isolation)
        return grade(request).labs[0].parts[0]

    plain, sandboxed = graded("plain"), graded("sealed")
    assert plain.earned == earned
    assert outcome(plain) == outcome(sandboxed)


def outcome(result: PartResult) -> object:
    """Return the outcome without messages, which a unit test may word differently."""
    promises = [(promise.code, promise.state, promise.runs) for promise in result.promises]
    return promises, result.runs, result.digest, result.troubles
