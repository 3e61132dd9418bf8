"""The commands that show the cluster's state, and that stop and restart its coordinator."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Iterator

import click
import msgspec

from distlab.core.errors import DistlabError
from distlab.core.values import Ok
from distlab.grade.project.kept_cluster import connect_to
from distlab.sql.errors import Unavailable
from distlab.sql.protocol import (
    COORDINATOR,
    LAB,
    TELLER,
    DatabaseInfo,
    HaltAtDecision,
    HaltPoint,
    RequestNewLog,
)

_PATIENCE_SECONDS = 2


def status() -> list[str]:
    with connect_to(LAB) as control:
        probed = control.probe()
    lines = []
    for node in probed.nodes:
        if node.name not in (COORDINATOR, TELLER) and (probe := probed.probes.get(node.name)):
            lines += msgspec.convert(probe, DatabaseInfo).lines(node.name)
        elif node.name != TELLER or node.state != "up":
            lines.append(f"{node.name}: {node.state}")
    return lines


def halt(when: HaltPoint) -> str:
    with connect_to(LAB) as control:
        if not isinstance(control.ask(COORDINATOR, HaltAtDecision(when)), Ok):
            raise Unavailable("the coordinator is down already: \\recover starts it")
    return f"the coordinator will stop {when} it logs the next commit"


def recover() -> str:
    with connect_to(LAB) as control:
        states = {node.name: node.state for node in control.probe().nodes}
        if states[COORDINATOR] == "failed":
            raise Unavailable(
                "the coordinator has failed: see the cluster's terminal, and restart it there"
            )
        if states[COORDINATOR] == "up":
            return "the coordinator is running"
        control.crash(COORDINATOR, 0)
        deadline = time.monotonic() + _PATIENCE_SECONDS
        while COORDINATOR not in control.probe().probes and time.monotonic() < deadline:
            time.sleep(0.05)
    return "the coordinator restarts"


def request_new_log() -> str:
    with connect_to(LAB) as control:
        outcome = control.ask(TELLER, RequestNewLog())
    if not isinstance(outcome, Ok):
        raise Unavailable(outcome.reason)
    return "restart the cluster: it will replace the coordinator's log, unless a transaction is in doubt"


@contextlib.contextmanager
def explaining_delay() -> Iterator[None]:
    """Print the status once if the block takes long."""

    def explain() -> None:
        with contextlib.suppress(DistlabError):
            click.echo("\n  ".join(["waiting:", *status()]), err=True)

    timer = threading.Timer(_PATIENCE_SECONDS, explain)
    timer.start()
    try:
        yield
    finally:
        timer.cancel()
