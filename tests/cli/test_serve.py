"""``distlab serve`` outside a course, with the examples of docs/running.md."""

import contextlib
import os
import re
import signal
import subprocess
import sys

import pytest

from distlab.cli.program import FAILED, INTERRUPTED, SETUP, USAGE
from tests.command_line import COMMAND
from tests.live.helpers import processes
from tests.live.json_client import PAGE, call, connected

pytestmark = pytest.mark.system

TEXT = PAGE.read_text()
FILES = dict(re.findall(r'```python title="(.+?)"\n(.*?)```', TEXT, re.DOTALL))
GUESTS = FILES["guests.py"]
DISTLAB = [COMMAND[0], "-P", *COMMAND[1:]]  # like the installed script


@pytest.fixture(autouse=True)
def outside_a_course(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("DISTLAB_ROOT", raising=False)


def read_until(server, pattern):
    return next(found for line in server.stdout if (found := re.search(pattern, line)))[0]


@contextlib.contextmanager
def serving(*arguments):
    command = [*DISTLAB, "serve", *arguments]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            with connected(read_until(server, r"ipc://\S+")) as socket:
                yield server, socket
        finally:
            server.send_signal(signal.SIGINT)
            server.communicate()
    assert server.returncode == INTERRUPTED


def refusal(file, code):
    done = subprocess.run([*DISTLAB, "serve", file], capture_output=True, text=True, timeout=50)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def python(*arguments):
    return subprocess.check_output([sys.executable, *arguments], text=True)


def test_the_pages_example_survives_a_kill_and_a_restart(tmp_path):
    for name, source in FILES.items():
        (tmp_path / name).write_text(source)
    arguments = re.search(r"\$ distlab serve (.*)", TEXT)[1].split()
    client, output = re.search(r"\$ python (.*)\n(.*\n)", TEXT).groups()
    with serving(*arguments) as (server, socket):
        assert python(*client.split()) == output
        nodes = call(socket, "", "describe")["value"]
        os.kill(nodes["book"]["pid"], signal.SIGKILL)
        assert "['Ada', 'Bo']" in python("invite.py", "Bo")
        assert read_until(server, "book .*killed from outside")
        assert "already" in refusal("guests.py", SETUP)
    assert not processes(nodes["desk"]["pid"])
    with serving(*arguments):
        assert "['Ada', 'Bo', 'Cy']" in python("invite.py", "Cy")


def test_the_pages_example_passes_in_the_simulator(tmp_path):
    (tmp_path / "guests.py").write_text(GUESTS)
    (tmp_path / "simulate.py").write_text("""
from distlab.core import Ok
from distlab.testing import check_protocol
from guests import Invite, cluster

def lists_only_grow(run):
    lists = sorted((e.outcome.value for e in run.history if isinstance(e.outcome, Ok)), key=len)
    assert all(each == lists[-1][: len(each)] for each in lists)

calls = [("desk", Invite(name)) for name in "abcd"]
print(check_protocol(cluster, lambda random: calls, lists_only_grow, runs=30).succeeded)
""")
    assert int(python("simulate.py")) > 0


def test_an_exception_in_a_package_shows_the_users_line(tmp_path):
    (tmp_path / "app").mkdir()
    (tmp_path / "app/__init__.py").touch()
    (tmp_path / "app/nodes.py").write_text(GUESTS.replace("invite.name", "invite.nmae"))
    (tmp_path / "app/main.py").write_text("from .nodes import cluster")
    with serving("app/main.py") as (server, socket):
        assert call(socket, "desk", "Invite", name="Ada")["outcome"] == "Info"
        assert read_until(server, r"app/nodes.py:\d+ in on_invite")
        assert call(socket, "desk", "Invite", name="Ada")["outcome"] == "Fail"


CONFIGURED = """
from distlab.core import Config, Node
from distlab.core.cluster import Member
class Size(Config):
    n: int
class Sized(Node):
    config: Size
    def probe(self):
        return object()
cluster = dict(a={})
"""
UNUSABLE = {
    "empty.py": ("", USAGE, "cluster = {"),
    "syntax.py": ("\ndef (", USAGE, "line 2"),
    "instance.py": (GUESTS.replace(": Desk,", ": Desk(),"), USAGE, "addresses to classes"),
    "queue.py": (GUESTS, USAGE, "another module called queue"),
    "guests.v2.py": (GUESTS, USAGE, "give it a name"),
    "no_config.py": (CONFIGURED.format("Sized"), USAGE, "Member(Sized, Size(...))"),
    "bad_config.py": (CONFIGURED.format("Member(Sized, Size('1'))"), USAGE, "Expected `int`"),
    "bad_probe.py": (CONFIGURED.format("Member(Sized, Size(1))"), FAILED, "handling probe()"),
    "once.py": (GUESTS + "open('once', 'x').close()", FAILED, "FileExistsError"),
}


@pytest.mark.parametrize("name", UNUSABLE)
def test_an_unusable_file_is_explained(tmp_path, name):
    source, code, advice = UNUSABLE[name]
    (tmp_path / name).write_text(source)
    said = refusal(name, code)
    assert advice in said
    assert "ipc://" not in said
    assert "src/distlab" not in said


def test_ctrl_c_during_a_finalizer_is_not_lost(tmp_path):
    (tmp_path / "slow.py").write_text(
        "import signal, time, weakref\n"
        "weakref.finalize(set(), signal.raise_signal, signal.SIGINT)\n"
        "time.sleep(20)\n"
    )
    assert "Traceback" not in refusal("slow.py", INTERRUPTED)
