"""An adapter that presents the counters of any live cluster in Prometheus's text format."""

from __future__ import annotations

import contextlib
import json
import shutil
import socket
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

from distlab.live.supervision.status import Row

_METRICS: Final[dict[str, Callable[[Row], int]]] = {
    "up": lambda row: row.state == "up",
    "restarts_total": lambda row: max(row.incarnation, 0),
    "received_messages_total": lambda row: row.figures.messages_in,
    "sent_messages_total": lambda row: row.figures.messages_out,
    "received_bytes_total": lambda row: row.figures.bytes_in,
    "sent_bytes_total": lambda row: row.figures.bytes_out,
    "dropped_frames_total": lambda row: sum(row.figures.drops.values()),
    "running_jobs": lambda row: row.figures.jobs,
}
_ESCAPES: Final = str.maketrans({"\\": r"\\", '"': r"\"", "\n": r"\n"})


def exposition(rows: Sequence[Row]) -> bytes:
    """Return the body of a scrape. A node's traffic counts from its latest start."""
    lines = []
    for name, value in _METRICS.items():
        lines.append(f"# HELP distlab_{name} {name.replace('_', ' ')}, by node\n")
        lines.append(f"# TYPE distlab_{name} {'counter' if name.endswith('_total') else 'gauge'}\n")
        lines += [
            f'distlab_{name}{{node="{r.address.translate(_ESCAPES)}"}} {value(r):d}\n' for r in rows
        ]
    return "".join(lines).encode()


@contextlib.contextmanager
def prometheus(url: str, folder: Path, prepare: Callable[[], None]) -> Iterator[str]:
    """Let a Prometheus scrape ``url``, and yield its address or advice. ``prepare`` runs in its process."""
    target, config = urlsplit(url), folder / "prometheus.yml"
    job = {"job_name": "distlab", "scrape_interval": "1s", "metrics_path": target.path}
    config.write_text(
        json.dumps({"scrape_configs": [{**job, "static_configs": [{"targets": [target.netloc]}]}]}),
        encoding="utf-8",
    )
    if not shutil.which("prometheus"):
        yield "install the program prometheus to have these metrics scraped"
        return
    with socket.create_server((target.hostname, 0)) as free:
        host, port = free.getsockname()
    address = f"{host}:{port}"
    options = [f"--config.file={config}", f"--storage.tsdb.path={folder / 'prometheus'}"]
    command = ["prometheus", f"--web.listen-address={address}", *options]
    with (
        (folder / "prometheus.log").open("wb") as log,
        subprocess.Popen(command, stderr=log, preexec_fn=prepare) as server,  # noqa: PLW1509
    ):
        try:
            if _starts_listening(server, host, port):
                yield f"http://{address}"
            else:
                yield f"it did not start; see {log.name}"
        finally:
            server.kill()


def _starts_listening(server: subprocess.Popen[bytes], host: str, port: int) -> bool:
    deadline = time.monotonic() + 30
    while server.poll() is None and time.monotonic() < deadline:
        try:
            socket.create_connection((host, port), timeout=1).close()
        except OSError:
            time.sleep(0.05)
        else:
            return True
    return False
