"""The examples of the page on programs, and the memory that many runs leave behind."""

import gc
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from distlab.cli.clusters.members import as_cluster
from distlab.core import MS, SECOND
from distlab.faults import At, Crash
from distlab.hosted import program
from tests.hosted.running import simulated
from tests.sizes import size

EXAMPLES = Path(__file__).parents[2] / "docs/examples/programs"


@pytest.mark.system
def test_the_examples_pass(tmp_path):
    shutil.copytree(EXAMPLES, tmp_path, dirs_exist_ok=True)
    environment = os.environ | {"DISTLAB_ROOT": str(tmp_path)}
    subprocess.run(
        [sys.executable, "-m", "pytest", "-q"], cwd=tmp_path, env=environment, check=True
    )


@pytest.mark.parametrize("runs", [size(100, 5_000)])
def test_runs_with_crashes_do_not_grow_the_memory(runs):
    nodes = {name: program(EXAMPLES / "counter.py", name) for name in ("serve", "add")}
    nodes |= {name: program(EXAMPLES / "stock.py", name) for name in ("bank", "shop", "buy")}
    cluster = as_cluster(nodes)
    crashes = [(At(5 * MS), Crash(name, 50 * MS)) for name in ("serve", "add", "buy")]

    def blocks_after(count):
        for seed in range(count):
            simulated(cluster, *crashes, seed=seed, until=SECOND)
        for _ in range(3):  # a process is freed when the next one starts
            gc.collect()
            simulated(cluster)
        return sys.getallocatedblocks()

    before = blocks_after(runs)
    assert blocks_after(runs) - before < 2_000  # one run allocates more than that
