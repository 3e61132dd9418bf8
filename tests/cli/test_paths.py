"""Every path option expands ``~`` to the home directory, even without a shell."""

import os
from pathlib import Path

import click
import pytest

from distlab.cli.paths import Typed
from distlab.cli.program import COMMANDS, program
from distlab.cli.state_folder import write
from distlab.course.teaching.warmup_cache import recordings
from distlab.grader.reports.exports import WRITERS
from tests.cli.test_commands import Toy, planted


@pytest.fixture
def toy(tmp_path: Path) -> Toy:
    """Create a project with a separate home directory."""
    toy = planted(tmp_path)
    (tmp_path / "home").mkdir()
    toy.environment["HOME"] = str(tmp_path / "home")
    return toy


@pytest.mark.system
@pytest.mark.parametrize("option", ["--out", "--output"])
def test_tilde_is_expanded_without_a_shell(toy: Toy, option: str) -> None:
    done = toy.run("submit", f"{option}=~/a  b$c#d'é.tar.gz")
    assert done.returncode == 0, done.stderr
    assert [file.name for file in (toy.root.parent / "home").iterdir()] == ["a  b$c#d'é.tar.gz"]
    assert not (toy.root / "~").exists()


@pytest.mark.system
def test_an_export_path_expands_tilde(toy: Toy) -> None:
    toy.run("grade", "--runs", "1", "--export", "csv:~/points.csv")
    assert (toy.root.parent / "home/points.csv").exists()
    assert "that is a folder" in toy.run("grade", "--export", "csv:~").stderr


@pytest.mark.system
@pytest.mark.parametrize(
    ("path", "said"),
    [("~nobody-here/x", "there is no user 'nobody-here'"), ("results/", "results/ is a folder")],
)
def test_an_invalid_path_is_reported_and_creates_nothing(toy: Toy, path: str, said: str) -> None:
    before = set(toy.root.iterdir())
    done = toy.run("submit", "--out", path)
    assert (done.returncode, said in done.stderr) == (2, True), done.stderr
    assert set(toy.root.iterdir()) == before


@pytest.mark.system
def test_a_name_may_begin_with_a_tilde(toy: Toy) -> None:
    assert toy.run("submit", "--out", "./~x.tar.gz").returncode == 0
    assert (toy.root / "~x.tar.gz").exists()


def test_every_path_option_expands_tilde() -> None:
    context = click.Context(program)
    commands = [program.get_command(context, name) for name in COMMANDS]
    paths = [
        parameter.type
        for command in commands
        if command is not None
        for parameter in command.params
        if isinstance(parameter.type, click.Path)
    ]
    assert len(paths) > 10
    assert all(isinstance(path, Typed) for path in paths)


# -- where results go -------------------------------------------------------------------------------------------------


@pytest.mark.system
def test_a_result_never_overwrites_a_work_file(toy: Toy) -> None:
    work, notes = toy.root / "labs/lab9_toy/keeper.py", toy.root / "notes.txt"
    before = work.read_text()
    notes.write_text("mine")
    for file, said in ((work, "part of your work"), (notes, "has other content")):
        commands = [["submit", f"--out={file}"], ["gradescope", f"--out={file}"]]
        commands += [["grade", f"--export={kind}:{file}"] for kind in WRITERS]
        for command in commands if file == notes else commands[:1]:
            done = toy.run(*command)
            assert (done.returncode, said in done.stderr) == (2, True), (command, done.stderr)
    assert (work.read_text(), notes.read_text()) == (before, "mine")


@pytest.mark.system
def test_a_result_overwrites_an_earlier_result(toy: Toy) -> None:
    exports = [f"--export={kind}:{toy.root / kind}" for kind in WRITERS]
    for _ in range(2):
        assert toy.run("grade", "--runs", "1", *exports).returncode == 0
        assert toy.run("submit", "--out", "a.tar.gz").returncode == 0


@pytest.mark.system
@pytest.mark.parametrize("kind", ["text", "shiviz", "perfetto", "jsonl"])
def test_a_trace_overwrites_only_an_earlier_trace(toy: Toy, kind: str) -> None:
    run = toy.root / "recorded.jsonl"
    run.write_bytes(recordings(Path(__file__).parents[2], "lab0_rpc")["between-two-writes"])
    command = ["trace", f"--input={run}", f"--format={kind}", "--out=run"]
    assert [toy.run(*command).returncode for _ in range(2)] == [0, 0]
    (toy.root / "run").write_text("mine")
    assert toy.run(*command).returncode == 2
    assert (toy.root / "run").read_text() == "mine"


def test_devices_and_symlinks_are_not_replaced(tmp_path: Path) -> None:
    """A process that runs as root could otherwise replace /dev/null with a file."""
    pipe, link, target = tmp_path / "pipe", tmp_path / "link", tmp_path / "target"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    write(pipe, "to a device")
    assert os.read(reader, 100) == b"to a device"
    os.close(reader)
    assert pipe.is_fifo()
    link.symlink_to(target)
    write(link, "through a link")
    assert link.is_symlink()
    assert target.read_text() == "through a link"
