"""Debuggers work while student code runs under a CPU limit, with its output captured."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.system

PROGRAM = """
import contextlib, io, sys, time, types
from distlab.grade.limits import debugging
from distlab.grade.limits.cpu_limit import Stuck, processor_time

def exceeds_limit(start=lambda: None):
    try:
        with processor_time(0.1), contextlib.redirect_stdout(io.StringIO()):
            start()
            print("captured")
            until = time.process_time() + 0.5 * slowness()
            while time.process_time() < until:
                sum(range(10_000))
    except Stuck:
        return True
    return False

from distlab.grade.limits.machine_speed import slowness
"""


def run(code, typed=""):
    command = [sys.executable, "-c", PROGRAM + code]
    done = subprocess.run(command, input=typed, capture_output=True, text=True, check=True)
    return done.stdout


@pytest.mark.parametrize("start", ["breakpoint()", "pdb.set_trace()"])
def test_a_prompt_uses_the_real_streams_and_suspends_the_limit_until_the_block_ends(start):
    code = f"""
import pdb
with debugging.allowed():
    print("before:", exceeds_limit())
    print("during:", exceeds_limit(lambda: {start}))
print("after:", exceeds_limit())
"""
    output = run(code, "print(6 * 7)\nc\n")
    assert "(Pdb) 42" in output
    assert "captured" not in output
    for expected in ("before: True", "during: False", "after: True"):
        assert expected in output


def test_there_is_no_limit_under_an_editors_debugger():
    code = """
sys.modules["pydevd"] = types.ModuleType("pydevd")
with debugging.allowed():
    print(exceeds_limit())
"""
    assert run(code) == "False\n"
