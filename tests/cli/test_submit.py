"""``distlab submit`` packs the files that were graded, and immediately reports files that graders would reject."""

import tarfile

import pytest

from distlab.course.classroom.submissions import read
from tests.cli.test_commands import Toy
from tests.cli.test_paths import toy

pytestmark = pytest.mark.system

__all__ = ["toy"]


def test_a_symlinked_file_is_submitted(toy: Toy) -> None:
    lab = toy.root / "labs/lab9_toy"
    (lab / "keeper.py").rename(toy.root / "keeper.py")
    (lab / "keeper.py").symlink_to(toy.root / "keeper.py")
    assert toy.run("submit").returncode == 0
    assert "lab9_toy/keeper.py" in read(toy.root / "submission.tar.gz").files


def test_submit_lists_the_files_that_graders_will_ignore(toy: Toy) -> None:
    (toy.root / "labs/lab9_toy/größe.py").write_text("")
    said = " ".join(toy.run("submit").stdout.split())
    assert "graders will leave out" in said
    assert "its name is not plain" in said
    assert "rename it to mine.tar.gz" in toy.run("submit", "--out", "mine").stdout


def test_caches_and_temporary_files_are_not_submitted(toy: Toy) -> None:
    litter = (
        ".pytest_cache/v/cache/nodeids .mypy_cache/3.11/cache.db .hypothesis/examples/a .DS_Store Thumbs.db "
        "keeper.py~ #keeper.py# .keeper.py.swp keeper.py.orig env/pyvenv.cfg env/lib/a.py x.egg-info/a.txt"
    )
    for name in ("notes.md", *litter.split()):
        file = toy.root / "labs/lab9_toy" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(bytes(6 << 20 if name.endswith("cache.db") else 1))
    assert toy.run("submit").returncode == 0
    with tarfile.open(toy.root / "submission.tar.gz") as archive:
        names = {name.removeprefix("labs/lab9_toy/") for name in archive.getnames()}
    assert names.isdisjoint(litter.split())
    assert {"keeper.py", "notes.md"} <= names
