"""Adapts the commands in messages and pages to the kind of project that the reader works in.

Texts are written for a project with a Makefile: ``make grade LAB=0``. In a course directory from ``distlab
init``, and outside any project, the same command is ``distlab grade --lab 0``.
"""

from __future__ import annotations

import re
import shlex
import sys
from importlib.util import find_spec

from distlab.grade.project.layout import is_in_project, root, root_of_own_tests

COURSE_FILE = ".course.json"
"""The file that marks a course directory created by ``distlab init``."""

_COMMAND = re.compile(
    r"\bmake (?=(?:demo|course|grade|watch|replay|show|trace|hint|warmup|quiz|own|live|combine|plot|drill"
    r"|doctor|restore|submit|update|docs|play)\b)"
)
_VENV = re.compile(r", with \.venv/bin/ in front|(?<![^\s`(])\.venv/bin/")
_FLAG = re.compile(
    r"(?<![^\s`(])(KEEP|YES|CRASH|CHECK|FOLLOW|METRICS|FRESH|SANDBOX|WORKBENCH|DETAILS)=1\b"
)
_OPTION = re.compile(
    r"(?<![^\s`(])(ASSIGNMENT|PLAN|START|TIMEZONE|LAB|PART|PROMISE|SEED|SEARCH|SOLUTION|PRIOR|ID|STEP|DEBUG|INPUT|OUT"
    r"|FORMAT|BESIDE|PORT|ROSTER|LATE|COLUMN|RUNS|MINUTES|EARLIER|HOSTS|SCENE|LINK|FUNCTION|JOB|PARALLELISM"
    r"|ARGS|REDUCES|SKIP|DATA|CONFIG|QUEUE|REMOTE|MINIMIZE)=([^\s`:]?)"
)


def is_course_directory() -> bool:
    """Return whether the project was created by ``distlab init``."""
    return (root() / COURSE_FILE).is_file()


def adapt_commands(text: str) -> str:
    """Return ``text``, with ``distlab`` commands instead of ``make`` commands if the project has no Makefile."""
    is_inside = is_in_project() and root_of_own_tests() == root()
    return text if is_inside and not is_course_directory() else without_make(text)


def without_make(text: str) -> str:
    """Return ``text`` with each ``make`` command and variable replaced by the ``distlab`` command and option."""
    text = _COMMAND.sub("distlab ", text).replace("make help", "distlab --help")
    text = _VENV.sub("", text).replace("distlab restore FILE=", "distlab restore ")
    text = _FLAG.sub(lambda found: f"--{found[1].lower()}", text)
    return _OPTION.sub(lambda found: f"--{found[1].lower()} {found[2]}".rstrip(), text)


def install_command(*arguments: str) -> str:
    """Return the command that installs packages into this environment. One that uv has created may have no pip."""
    installer = (
        [sys.executable, "-m", "pip", "install"]
        if find_spec("pip")
        else ["uv", "pip", "install", "--python", sys.executable]
    )
    return shlex.join([*installer, *arguments])
