"""After a kill, a power failure or a cut link, a program observes in the simulator what it observes on Linux."""

import gc
import os
import subprocess
import sys
import warnings

import pytest

from distlab.cli.clusters.members import as_cluster
from distlab.core import SECOND
from distlab.faults import At, Crash, Partition, Pause, Survival
from distlab.grade.project.layout import root
from distlab.hosted import program
from distlab.sim.nodes import ProgramError
from tests.hosted.endings import peer, real
from tests.hosted.endings.cases import CASES, TABLE, outcomes
from tests.hosted.running import simulated
from tests.sizes import size

pytestmark = pytest.mark.filterwarnings("ignore:unclosed <StreamWriter:ResourceWarning")

LINUX = outcomes(TABLE.read_text())
DIFFERENCES = {
    # A write to a peer that has closed provokes a reset, even if that peer cannot answer.
    "plain server:closed power@2 later": "pong EOF ok EOF BrokenPipeError silence",
    "asyncio/plain server:closed power@2 later": "pong EOF ok EOF BrokenPipeError silence",
    # The reset after a kill waits for the end of a partition. Linux sends it only once.
    "plain server:unread cut@2-4,kill@3 later": (
        "ConnectionResetError EOF BrokenPipeError EOF BrokenPipeError ConnectionRefusedError"
    ),
    "asyncio/plain server:unread cut@2-4,kill@3 later": (
        5 * "ConnectionResetError " + "ConnectionRefusedError"
    ),
}
"""The simulated outcomes that differ from Linux's, as docs/programs.md says."""
FAULTS = {
    "kill": lambda duration: Crash("b", duration, Survival.ALL),
    "power": lambda duration: Crash("b", duration, Survival.NOTHING),
    "cut": lambda duration: Partition((("a",), ("b",)), duration),
    "pause": lambda duration: Pause("b", duration),
}


@pytest.fixture(scope="module", autouse=True)
def collect_open_streams():
    """The programs never close their streams, which warn when they are collected, perhaps in another file's test."""
    yield
    with warnings.catch_warnings(action="ignore", category=ResourceWarning):
        gc.collect()


def simulated_outcome(case, seed):
    members = {
        "a": program(peer.__file__, *case.survivor),
        "b": program(peer.__file__, *case.victim),
    }
    faults = [
        (At(start * SECOND), FAULTS[kind](((end or 99) - start) * SECOND))
        for kind, start, end in case.faults
    ]
    run = simulated(as_cluster(members), *faults, seed=seed)
    for second in range(4, 30):
        if run.probes()["a"].has_exited:
            break
        run.run(second * SECOND)
    return " ".join(run.probes()["a"].output)


@pytest.mark.skipif(sys.platform != "linux", reason="uses Linux's socket options")
@pytest.mark.parametrize("name", CASES)
def test_the_simulated_outcomes_are_the_real_ones(name):
    try:
        found = {simulated_outcome(CASES[name], seed) for seed in range(size(1, 20))}
    except ProgramError as error:
        found = {str(error)}
    if found != ({DIFFERENCES[name]} if name in DIFFERENCES else LINUX[name]):
        pytest.fail(
            f"{name}: Linux {sorted(LINUX[name])}, simulated {sorted(found)}", pytrace=False
        )


@pytest.mark.system
def test_the_table_has_the_outcomes_of_this_kernel(monkeypatch):
    monkeypatch.setenv("PATH", f"{os.environ['PATH']}:/usr/sbin")
    needs = "ip link add type veth; ip link add type bridge"
    code, output = subprocess.getstatusoutput(f"{real.UNSHARE} sh -ec '{needs}'")
    if code:
        pytest.skip(f"cannot make network namespaces with a bridge: {output}")
    command = [sys.executable, "-m", real.__name__]
    measured = outcomes(subprocess.check_output(command, text=True, cwd=root()))
    assert measured.keys() == LINUX.keys()
    assert {name: found for name, found in measured.items() if found - LINUX[name]} == {}
