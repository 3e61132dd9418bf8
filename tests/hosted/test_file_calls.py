"""Simulated files behave like real ones, and leave the real ones alone."""

import gc
import os
import subprocess
import sys

import pytest

from distlab.cli.clusters.members import as_cluster
from distlab.core import MS, SECOND
from distlab.faults import At, Crash, Survival
from distlab.hosted import program
from distlab.testing import check_protocol
from tests.hosted import file_calls
from tests.hosted.running import cluster_of, output_of, simulated

KILL = (At(2 * SECOND), Crash("a", MS, Survival.ALL))


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    folder = tmp_path / "project"
    (folder / "old").mkdir(parents=True)
    (folder / "real").write_text("real")
    (folder / "old/x").write_text("x")
    monkeypatch.chdir(folder)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    return file_calls.contents()


@pytest.mark.filterwarnings("ignore::ResourceWarning")
@pytest.mark.parametrize("seed", range(int(os.environ.get("DISTLAB_FILE_SEEDS", "20"))))
def test_random_calls_agree_with_real_files(seed, project, capsys):
    cluster = as_cluster({"a": program(file_calls.main, seed)})
    lines = output_of(cluster)
    assert output_of(cluster, KILL) == lines[-1:]
    assert file_calls.contents() == project
    if sys.platform == "linux":  # the model has its error numbers
        capsys.readouterr()
        file_calls.main(seed)
        assert lines == capsys.readouterr().out.splitlines()


LIBRARIES = """
    import fcntl, gzip, io, json, logging.handlers, os, pickle, shelve, shutil, tempfile
    from pathlib import Path
    log = logging.getLogger()
    log.addHandler(logging.handlers.RotatingFileHandler("log", maxBytes=9, backupCount=2))
    for n in range(5):
        log.error("line %d", n)
    print([path.read_text() for path in sorted(Path().glob("log*"))])
    json.dump([1], open("j", "w"))
    with gzip.open("p", "wb") as packed:
        pickle.dump([2], packed)
    print(json.load(io.FileIO("j")), pickle.loads(gzip.decompress(Path("p").read_bytes())))
    with shelve.open("shelf") as shelf:
        shelf["k"] = 1
        shelf["k"] += 1
    print(dict(shelve.open("shelf")))
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile() as unnamed:
        shutil.copytree("old", folder + "/new")
        shutil.unpack_archive(shutil.make_archive("all", "zip", folder), "zip")
        shutil.move(folder + "/new", "moved")
        print(unnamed.write(b"ab"), unnamed.seek(1), unnamed.read(), list(os.walk("zip")))
    with tempfile.NamedTemporaryFile(dir=".") as named:
        fcntl.flock(named, fcntl.LOCK_EX)
        try:
            fcntl.flock(open(named.name), fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            print(oct(os.stat(named.name).st_mode), fcntl.fcntl(named, fcntl.F_GETFD))
    print(os.path.exists(named.name), os.path.exists(folder), os.listdir("moved"), flush=True)
    print("nothing", file=open(os.devnull, "w"))
    os.write(1, b"end")
"""


@pytest.mark.system
def test_libraries_agree_with_real_files(tmp_path, project):
    lines = output_of(cluster_of(tmp_path, a=LIBRARIES))
    assert file_calls.contents() == project
    assert lines == subprocess.check_output([sys.executable, "../a.py"], text=True).splitlines()


def test_the_finalizers_of_a_killed_process_do_nothing(tmp_path, project):
    script = """
        import os, shelve, tempfile, time
        shelf = shelve.open("shelf", writeback=True)
        shelf["k"] = []
        kept = tempfile.NamedTemporaryFile(dir="."), tempfile.TemporaryDirectory(dir=".")
        with open("real", "a") as file, tempfile.TemporaryDirectory():
            file.write("more")
            print(open("real").read())
            time.sleep(9)
    """
    for _ in range(2):
        assert output_of(cluster_of(tmp_path, a=script), KILL) == ["real"]
        gc.collect()
    assert file_calls.contents() == project


def test_a_run_repeats_in_another_directory(tmp_path, monkeypatch):
    script = """
        import os, tempfile
        os.mkdir("data")
        for path in ("data/x", "../y", __file__ + ".state", os.path.abspath("z")):
            open(path, "w").write("text")
        print(tempfile.mkstemp(), os.stat("z").st_mtime)
    """
    cluster = cluster_of(tmp_path, a=script)
    first = simulated(cluster)
    monkeypatch.chdir(tmp_path)
    second = simulated(cluster)
    assert first.devices["a"].contents() == second.devices["a"].contents()
    assert first.probes() == second.probes()


@pytest.mark.parametrize(
    "call",
    [
        "mmap.mmap(os.open('real', os.O_RDWR), 0)",
        "sqlite3.connect('db')",
        "os.symlink('real', 'link')",
        "os.rename('old', 'new')",
        "os.fstat({fd})",
        "os.write({fd}, b'x')",
        "os.fstatvfs({fd})",
        "open('big', 'w').truncate(1 << 27)",
        "data = bytes(1 << 18)\nfor _ in range(1100): open('again', 'wb').write(data)",
    ],
)
def test_other_calls_are_refused(tmp_path, project, call):
    with (tmp_path / "project/real").open("a") as file:
        script = f"import mmap, os, sqlite3\n{call.format(fd=file.fileno())}"
        with pytest.raises(Exception, match="is not simulated"):
            simulated(cluster_of(tmp_path, a=script))
    assert file_calls.contents() == project


@pytest.mark.system
def test_live_members_have_private_files_that_survive_a_restart(tmp_path, project):
    (tmp_path / "a.py").write_text(
        "import pathlib, sys\n"
        "for name in ('real', pathlib.Path('old').resolve() / 'x', 'new'):\n"
        "    open(name, 'a').write(sys.argv[1])\n"
        "    print(open(name).read())\n"
        "open('../a.py')"
    )

    def check(run):
        for name in "ab":
            lines = run.probes[name].output  # a slow machine may not have printed them all
            assert lines == [f"real{name}", f"x{name}", name][: len(lines)]

    nodes = {name: program(tmp_path / "a.py", name) for name in "ab"}
    check_protocol(nodes, check=check, faults=[], live=True)
    start = (
        "from distlab.hosted.files.private import *\n"
        "PrivateDirectory(Path('../private')).enter()\nexec(open('../a.py').read())"
    )
    for name in "12":
        output = subprocess.check_output([sys.executable, "-c", start, name], text=True)
    assert output.split() == ["real12", "x12", "12"]
    assert file_calls.contents() == project
