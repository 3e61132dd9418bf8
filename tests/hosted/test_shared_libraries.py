"""An installed library that the test does not name reaches neither the machine nor real locks and clocks."""

import sys

import pytest

from distlab.sim.nodes import ProgramError
from distlab.testing import ProtocolFailure, check_protocol
from tests.hosted.running import cluster_of, output_of


@pytest.fixture
def install(tmp_path_factory, monkeypatch):
    folder = tmp_path_factory.mktemp("installed")
    monkeypatch.syspath_prepend(folder)
    (folder / "library").mkdir()
    yield lambda text, name="__init__": (folder / f"library/{name}.py").write_text(text)
    sys.modules.pop("library", None)


@pytest.mark.parametrize(
    "text",
    [
        "with open(PATH, 'w') as file: file.write('x')\nresult = open(PATH).read()",
        "import os\ntry: os.mkdir(PATH)\nexcept BaseException: pass\nresult = 'x' * os.path.isdir(PATH)",
        "import socket\nlink = socket.create_server(('localhost', 0))\nresult = 'x' * (link.fileno() > 2**20)",
        "import threading\nthreading.Timer(9, print).start()\nresult = 'x' * (threading.active_count() - 1)",
    ],
)
def test_what_an_import_does_is_simulated_in_every_run(tmp_path, install, text):
    install(text.replace("PATH", repr(str(tmp_path / "made"))))
    cluster = cluster_of(tmp_path, a="import library\nprint(library.result)")
    assert [output_of(cluster), output_of(cluster)] == [["x"], ["x"]]
    assert not (tmp_path / "made").exists()
    assert "library" not in sys.modules


def test_the_effect_of_a_shared_packages_module_is_refused(tmp_path, install):
    install("")
    install(f"open({str(tmp_path / 'made')!r}, 'w')", "log")
    with pytest.raises(ProgramError, match=r'packages=\["library"\]'):
        output_of(cluster_of(tmp_path, a="import library.log"))
    assert not (tmp_path / "made").exists()


def test_a_librarys_global_lock_and_imported_functions_are_simulated(tmp_path, install):
    install(
        "from threading import Lock\nfrom time import sleep, monotonic\nlock = Lock()\n"
        "def work():\n    assert lock.acquire(timeout=2)\n    sleep(1)\n"
        "    print(round(monotonic()))\n    lock.release()"
    )
    script = (
        "import library, threading\nthreading.Thread(target=library.work).start()\nlibrary.work()"
    )
    cluster = cluster_of(tmp_path, a=script)
    assert [output_of(cluster), output_of(cluster)] == [["1001", "1002"]] * 2
    assert type(sys.modules["library"].lock).__module__ == "_thread"


@pytest.mark.parametrize(
    "imports",
    [
        "import library",
        "from b import library",
        "library = __import__('importlib').import_module('library')",
    ],
)
def test_a_report_of_runs_that_differ_names_the_shared_library(
    tmp_path, monkeypatch, install, imports
):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    install("import itertools\ntickets = itertools.count()")
    (tmp_path / "b.py").write_text("import library")
    send = "socket.socket(type=socket.SOCK_DGRAM).sendto(b'%d' % next(library.tickets), ('a', 1))"
    cluster = cluster_of(tmp_path, a=f"import socket\n{imports}\n{send}")
    with pytest.raises(ProtocolFailure) as failure:
        check_protocol(cluster, check=lambda run: True, faults=[], runs=1, walks=False)
    report = " ".join(str(failure.value).split())
    assert "packages=['library']" in report
    assert "outside the node" not in report


def test_the_random_bytes_that_urllib_has_kept_repeat(tmp_path):
    cluster = cluster_of(
        tmp_path, a="import urllib.request as r\nprint(r.HTTPDigestAuthHandler().get_cnonce(''))"
    )
    assert output_of(cluster) == output_of(cluster)


def test_a_librarys_thread_local_data_keeps_its_initial_values(tmp_path, install):
    install("import threading\nstate = threading.local()\nstate.depth = 0")
    script = "import library\nlibrary.state.depth += 1\nprint(library.state.depth)"
    cluster = cluster_of(tmp_path, a=script)
    assert [output_of(cluster), output_of(cluster)] == [["1"], ["1"]]
