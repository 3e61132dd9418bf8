"""The time between SIGTERM and SIGKILL, on a system without /proc."""

import subprocess
import sys

from distlab.grade.solution import root

CANCEL = """
import sys
from pathlib import Path
from distlab.batch.protocol import State, Submit
from distlab.live.system import process_table, process_tree
from grading.lab3_scheduler.playground import command

def counted(group, survivors=process_tree.survivors):
    print("check", flush=True)
    return survivors(group)

process_table.has_proc = lambda: False
process_tree.survivors = counted
command.GRACE_SECONDS = 1
log = Path(sys.argv[1])
job = Submit(("sh", "-c", "(trap '' TERM; echo started; exec sleep 60) & wait"))
cancelled = lambda: command.Ending(State.CANCELLED) if log.read_text() else None
assert command.run_command(command.Command(job, {}, log, cancelled)).state is State.CANCELLED
"""


def test_the_exit_of_ps_does_not_cause_the_next_call_of_ps(tmp_path):
    output = subprocess.check_output([sys.executable, "-c", CANCEL, tmp_path / "log"], cwd=root())
    assert 1 <= output.count(b"check") <= 12
