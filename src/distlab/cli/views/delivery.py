"""Prints what the installation of a release did with the files that the user had edited."""

from __future__ import annotations

import re

from distlab.cli.state_folder import shown
from distlab.cli.terminal.screen import Screen, plural, styled, wrapped
from distlab.course.publish.backups import UPDATES
from distlab.course.updates.delivery import Delivery
from distlab.course.updates.edited_files import EditedFile

SHOWN = 24
"""The maximum number of lines of a difference that are printed."""

_INDENT = " " * 12
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


def say_delivery(screen: Screen, delivery: Delivery) -> None:
    """Print the files that were kept or merged, and the changes that the user must make by hand."""
    if same := delivery.changed_by_user:
        screen.say(f"  kept      {', '.join(same)}: changed by you, unchanged in the release")
    for file in sorted(delivery.changed_by_both, key=lambda file: file.merged is None):
        _say_edited(screen, file)
    if delivery.backups:
        files = plural(delivery.backups, "file")
        screen.say(f"  saved     the previous versions of {files} in {UPDATES}/labs/", "dim")


def _say_edited(screen: Screen, file: EditedFile) -> None:
    if file.merged is not None:
        screen.say(f"  merged    {file.path}")
        _detail(screen, f"backup: {shown(file.backup)}")
        return
    reason = "you have changed it" if file.is_edited else "your other files need this version"
    screen.say(f"  kept      {file.path}: {reason}", "odd")
    if file.new is None:
        _detail(screen, "The new release no longer has this file.")
        return
    if file.original is not None:
        text = f"The update could not be merged, because {file.conflict}."
        _detail(screen, f"{text} Make its changes by hand:", "")
    elif file.diff:
        _detail(
            screen, "Compare your version (-) with the new one (+), and copy what you need:", ""
        )
    if lines := file.diff[2:]:
        styles = {"+": "good", "-": "bad"}
        screen.lines(
            styled(_INDENT + _CONTROL.sub("?", line), styles.get(line[:1], "dim"))
            for line in lines[:SHOWN]
        )
        if len(lines) > SHOWN:
            _detail(screen, f"... and {plural(len(lines) - SHOWN, 'more line')}")
        _detail(screen, f"full diff: {shown(file.diff_file)}")
    _detail(screen, f"new version: {shown(file.copy)}")


def _detail(screen: Screen, text: str, style: str = "dim") -> None:
    screen.lines(styled(line, style) for line in wrapped(text, screen.width, _INDENT))
