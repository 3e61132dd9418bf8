"""The status page and the lines about hosts, which judged runs and kept clusters share."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path

from distlab.grade.lab import Lab
from distlab.grade.playground import HOST
from distlab.grade.playground.metrics import prometheus
from distlab.grade.playground.status_page import StatusPage
from distlab.grader.sandbox.confine import die_with_parent
from distlab.live.hosts.fleet import Fleet

CONNECTING = "  connecting to the hosts, and copying the code"


def placement(fleet: Fleet | None) -> Iterator[str]:
    if fleet:
        for host in fleet.hosts:
            yield f"on {host.name}: {', '.join(fleet.nodes_on(host)) or 'no node'}"


@contextlib.contextmanager
def status_page(
    lab: Lab, folder: Path, is_wanted: bool, metrics: bool
) -> Iterator[tuple[StatusPage | None, list[str]]]:
    """Yield the run's status page, which also serves its metrics, and the lines that give the addresses."""
    with contextlib.ExitStack() as stack:
        page, lines = None, []
        if is_wanted or metrics:
            page = stack.enter_context(StatusPage(HOST, f"Lab {lab.number}: {lab.title}"))
            lines.append(f"status page: {page.url}")
        if page and metrics:
            server = stack.enter_context(prometheus(f"{page.url}metrics", folder, die_with_parent))
            lines += [f"metrics: {page.url}metrics", f"Prometheus: {server}"]
        yield page, lines
