"""The grader and the sandboxed process share a CPU for the duration of a run."""

import os
import subprocess
import sys

import pytest

from distlab.grader.sandbox.affinity import draw_near, on_this_processor
from distlab.grader.sandbox.confine import hindrance

pytestmark = pytest.mark.skipif(bool(hindrance()), reason=hindrance())


@pytest.mark.system
def test_grader_and_sandbox_share_a_cpu_only_during_the_run() -> None:
    allowed = os.sched_getaffinity(0)
    with subprocess.Popen([sys.executable, "-c", "input()"], stdin=subprocess.PIPE) as other:
        with on_this_processor():
            draw_near(other.pid)
            ours, theirs = os.sched_getaffinity(0), os.sched_getaffinity(other.pid)
        other.communicate(b"\n")
    assert len(ours) == 1
    assert theirs == ours <= allowed
    assert os.sched_getaffinity(0) == allowed
