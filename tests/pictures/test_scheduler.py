"""The picture of lab 3 agrees with the run."""

import json
import subprocess

import pytest

from tests.cli.kept_log import Project, until
from tests.command_line import COMMAND
from tests.pictures.pages import MARKUP, opened, picture, picture_when, press, seek

pytestmark = pytest.mark.system


def test_an_overcommitted_node_is_drawn(browser, tmp_path):
    arguments = "--lab", "3", "--scene", "revival", "--solution", "mutant:back-from-the-dead"
    with opened(browser, tmp_path, "play", *arguments) as (page, _):
        assert picture(page)["Vcores"]["node-1"]["labels"] == ["1 of 1"]
        press(page, "Isolate node-1")
        seek(page, 300_000)
        shown = picture(page)
        assert shown["Vcores"]["node-1"]["labels"] == ["1 of 1", "not registered"]
        assert shown["Applications"]["app-1"]["cells"][-1].endswith("<1024 MiB, 1 vcores>")
        press(page, "Rejoin node-1")
        seek(page, 450_000)
        node = picture(page)["Memory (MiB)"]["node-1"]
        assert node["labels"] == ["1,024 over capacity"]
        assert [bar["tone"] == "bad" for bar in node["bars"]] == [False, True]


def test_a_killed_node_fills_again(browser, tmp_path):
    environment = Project(tmp_path).environment
    (tmp_path / "cluster.toml").write_text("nodes = 2\ncpus = 1\n")

    def jobs(*arguments):
        command = [*COMMAND, "jobs", *arguments]
        return subprocess.run(command, env=environment, capture_output=True, check=False).stdout

    def is_full(shown):
        _, _, running, waiting = shown["Applications"][f"job-1 {MARKUP}"]["cells"]
        return running == "2" and waiting.startswith("998 ")

    arguments = "--lab", "3", "--keep", "--solution", "reference", "--config", "cluster.toml"
    with opened(browser, tmp_path, "live", *arguments) as (page, _):
        until(lambda: jobs("submit", "--array", "1-1000", "--name", MARKUP, "sleep", "600"))
        picture_when(page, is_full)
        press(page, "Kill node-1")
        shown = picture_when(page, lambda now: now["Vcores"]["node-1"]["labels"][0] == "0 of 1")
        assert [bar for bar in shown["Vcores"]["node-1"]["bars"] if bar["detail"][0] == "#"] == []
        shown = picture_when(page, is_full)
        queue = json.loads(jobs("queues", "--json"))["queues"][0]
        assert shown["Queues"][queue["name"]]["labels"][-1] == f"{queue['pending']} waiting"
