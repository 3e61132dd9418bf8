"""A running cluster of lab 2, with kcat as its client."""

import subprocess

import pytest

from tests.cli.kept_log import PATIENCE, Project, until


class Log(Project):
    @property
    def address(self):
        with self.control() as control:
            return until(lambda: control.probe().probes.get("kafka"))["address"]

    def kcat(self, words, given=b""):
        command = ["kcat", "-q", "-b", self.address, "-m", str(PATIENCE), *words.split()]
        return subprocess.check_output(command, input=given, timeout=PATIENCE).splitlines()

    def kill_leader(self, topic):
        (row,) = (row for row in self.log("describe", topic).splitlines() if f"{topic}-0" in row)
        self.crash(row.split()[1], 2)


@pytest.fixture(name="log")
def running_log(tmp_path, monkeypatch):
    cluster = Log(tmp_path)
    cluster.options = ["--data", "data"]
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    try:
        cluster.start()
        yield cluster
    finally:
        print(cluster.stop())
