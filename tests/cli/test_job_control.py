"""Suspends and resumes a program that reads keys. A minimal shell does this, because bash resets modes itself."""

import subprocess
import sys

import pytest

SHELL = """
import fcntl, os, signal, termios, time
from distlab.cli.terminal.keys import Keys

keyboard, terminal = os.openpty()
fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
os.dup2(terminal, 0)
original = termios.tcgetattr(0)
reader, writer = os.pipe()
job = os.fork()
if not job:
    os.close(keyboard)
    os.setpgid(0, 0)
    signal.alarm(20)
    for number in (signal.SIGTSTP, signal.SIGTTIN, signal.SIGTTOU):
        signal.signal(number, signal.SIG_DFL)
    with Keys() as keys:
        while keys.wait(0.01) != "q":
            os.write(writer, b".")
    os._exit(0)
signal.alarm(20)
signal.signal(signal.SIGTTOU, signal.SIG_IGN)
signal.signal(signal.SIGHUP, signal.SIG_IGN)

def wait_for_progress():
    for _ in range(3):
        os.read(reader, 4096)

def fg():
    os.tcsetpgrp(0, job)

def resume():
    os.kill(job, signal.SIGCONT)

def suspend():
    wait_for_progress()
    os.write(keyboard, b"\\x1a")
    assert os.WIFSTOPPED(os.waitpid(job, os.WUNTRACED)[1])
    os.tcsetpgrp(0, os.getpgrp())
    assert termios.tcgetattr(0) == original

def use_shell():
    os.write(keyboard, b"ls\\n")
    wait_for_progress()
    assert termios.tcgetattr(0) == original
    assert os.read(0, 16) == b"ls\\n"

os.setpgid(job, job)
{steps}
wait_for_progress()
os.write(keyboard, b"q")
assert os.waitpid(job, os.WUNTRACED)[1] == 0
assert termios.tcgetattr(0) == original
"""


@pytest.mark.system
@pytest.mark.parametrize(
    "steps",
    [
        "fg(); resume(); suspend(); fg(); resume(); suspend(); fg(); resume()",
        "fg(); resume(); suspend(); resume(); use_shell(); fg()",
        "use_shell(); fg()",
    ],
    ids=["suspended twice", "moved to the background", "started in the background"],
)
def test_the_job_has_the_terminal_only_in_the_foreground(steps: str) -> None:
    command = [sys.executable, "-c", SHELL.format(steps=steps)]
    subprocess.run(command, start_new_session=True, check=True, timeout=60)
