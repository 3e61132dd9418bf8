"""Keeps a cluster running in the terminal until Ctrl-C."""

from __future__ import annotations

import os
from pathlib import Path

from distlab.cli.clusters.screens import Head, painter, stopped_text
from distlab.cli.program import FAILED, INTERRUPTED, NotReady
from distlab.cli.terminal.screen import Screen, styled
from distlab.grade.playground import Playground, serve
from distlab.grade.playground.status_page import StatusPage
from distlab.live import ProgramError
from distlab.live.hosts.fleet import Fleet
from distlab.live.storage.disk_checks import LostData


def keep_running(
    playground: Playground,
    head: Head,
    folder: Path,
    page: StatusPage | None = None,
    fleet: Fleet | None = None,
) -> int:
    """Run the cluster, and return the exit code. ``head`` is shown once its addresses accept connections."""
    screen = Screen()

    def announce(endpoint: str) -> None:
        socket = [
            f"JSON requests over ZeroMQ: {endpoint}",
            f"  this address is also in {os.path.relpath(folder / 'endpoint')}",
        ]
        screen.show(Head(head.title, head.solution, [*head.about, *socket]))

    try:
        with painter(screen) as paint:
            paint.shows_reports = True
            paint.shows_pids = True
            serve(playground, folder, paint, page, fleet, announce)
    except LostData as error:
        raise NotReady(str(error)) from None
    except ProgramError as error:
        screen.say(f"the cluster cannot start, because {error.failure.address} has failed:", "bad")
        screen.lines(styled(f"  {line}") for line in error.failure.report.splitlines())
        return FAILED
    except KeyboardInterrupt:
        screen.say(f"{stopped_text(fleet)}. Kept until the next run: {os.path.relpath(folder)}")
        return INTERRUPTED
    finally:
        screen.lines(map(styled, playground.epilogue()))
