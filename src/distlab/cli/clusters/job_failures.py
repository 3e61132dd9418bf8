"""Explains why a user's job has ended early, and chooses the exit code."""

from __future__ import annotations

import os
import re
from pathlib import Path

import distlab
from distlab.cli.program import FAILED, SETUP, USAGE
from distlab.cli.terminal.screen import Screen, styled
from distlab.grade.lab import Lab
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import root
from distlab.jobs import JobFailed, UnusableJob
from distlab.jobs.errors import FULL_DISK, LIBRARIES, described
from distlab.live import Failure, ProgramError


def is_about_a_full_disk(error: Exception) -> bool:
    """The cause may have crossed processes as text. An error in the user's own line may be about another disk."""
    text = error.failure.reason if isinstance(error, ProgramError) else str(error)
    return ", line " not in text and any(os.strerror(code) in text for code in FULL_DISK)


def report_full_disk(screen: Screen, out: Path, resumes: bool) -> int:
    advice = "Free some space, and repeat the command to continue from the last checkpoint"
    if not resumes:
        advice = "It also needs room there for its decompressed input and its shuffle: free some, or choose another OUT"
    report(screen, "", f"the job has stopped, because the disk of {out} is full.\n{advice}")
    return SETUP


def report_failure(screen: Screen, lab: Lab, failure: Failure) -> int:
    if failure.error in (JobFailed.__name__, UnusableJob.__name__):
        return report(screen, failure.error, failure.reason.partition(": ")[2])
    if failure.reason.startswith("its process ended"):
        lines = [f"{failure.address} has failed: {failure.reason}", *_crash_site(failure)]
        lines.append("A function of the job, or a library that it calls, has ended the process.")
        return report(screen, JobFailed.__name__, "\n".join(lines))
    lines = [f"{failure.address} has failed: {failure.reason}", *_lab_frames(failure.report)]
    lines.append(
        f"If you wrote that part of the runtime, make grade LAB={lab.number} may show the bug."
    )
    return report(screen, JobFailed.__name__, "\n".join(lines))


def _crash_site(failure: Failure) -> list[str]:
    """Return the innermost of the user's lines in the stack that ``faulthandler`` has printed."""
    if "signal" in failure.reason:
        for file, line in re.findall(r'File "(.+)", line (\d+) in ', failure.report):
            if not file.startswith((*LIBRARIES, *distlab.__path__, str(root() / "grading"))):
                return described((file, int(line)))
    return []


def _lab_frames(text: str) -> list[str]:
    """Return the last few frames of a node's report, without those of the code that connects the lab's parts."""
    lines = text.splitlines()[2:]
    frames = zip(lines[::2], lines[1::2], strict=False)
    return [f"{place}\n{code}" for place, code in frames if "grading/" not in place][-4:]


def report(screen: Screen, kind: str, text: str) -> int:
    # File names and exceptions may hold control characters.
    text = re.sub(r"[\x00-\x09\x0b-\x1f\x7f-\x9f]", lambda found: ascii(found[0])[1:-1], text)
    first, *more = adapt_commands(text).splitlines()
    screen.lines([styled(first, "bad"), *map(styled, more)])
    return FAILED if kind == JobFailed.__name__ else USAGE
