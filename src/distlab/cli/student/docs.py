"""``distlab docs``: finds a free loopback port, and replaces this process by the server of the handouts."""

from __future__ import annotations

import errno
import os
import socket
import sys
from pathlib import Path

import click

from distlab.cli.extras import require_extra
from distlab.cli.program import NotReady, usage
from distlab.cli.state_folder import require_project

HOST = "127.0.0.1"
DEFAULT_PORT = 8000
PORTS_TRIED = 20

EXHIBITS = "2"
"""The bugs of each lab that the museum draws besides the classics. Drawing all would take many minutes."""

REQUIREMENTS = {
    "mkdocs": "mkdocs>=1.6,<2",
    "material": "mkdocs-material>=9.7",
    "mkdocstrings": "mkdocstrings>=1",
    "mkdocstrings_handlers": "mkdocstrings-python>=2",
}
"""For each module, the requirement in the ``docs`` extra that provides it."""


@click.command()
@click.option("--port", default="", help=f"default: {DEFAULT_PORT}, or the next free port")
@click.option("--workbench", is_flag=True, help="with the in-browser editor; needs npm")
def docs(port: str, workbench: bool) -> None:
    """Serve the handouts to this machine's browser, until Ctrl-C."""
    project = require_project()
    if not (project / "mkdocs.yml").is_file():
        raise NotReady(f"there is no mkdocs.yml in {project}: `distlab update` restores it")
    require_extra("serving the handouts", "docs", REQUIREMENTS)
    number = _checked_port(port) if port else _first_free_port()
    if not port and number != DEFAULT_PORT:
        click.echo(f"Port {DEFAULT_PORT} is in use.")
    click.echo(f"Building the pages for http://{HOST}:{number}/ (Ctrl-C stops the server)")
    environment = {**os.environ, "NO_MKDOCS_2_WARNING": "1", "DISTLAB_EXHIBITS": EXHIBITS}
    environment["DISTLAB_ROOT"] = str(project)
    if workbench:
        environment["DISTLAB_WORKBENCH"] = "1"
    os.chdir(project)
    # -P: a student's random.py in the project must not hide Python's.
    command = [sys.executable, "-P", *_server(project), "--dev-addr", f"{HOST}:{number}"]
    os.execve(command[0], command, environment)


def _server(project: Path) -> list[str]:
    """Return Python's arguments for the server. If a course's ``mkdocs.yml`` names the hook, MkDocs generates the
    pages.
    """
    if "tools/site_hooks.py" in (project / "mkdocs.yml").read_text("utf-8", "replace"):
        return ["-m", "mkdocs", "serve", "--quiet"]
    start = (
        f"import sys; sys.path.append({str(project)!r}); "
        "from distlab.project_packages import reserve; reserve('tools'); "
        "from tools.build_site import main; main()"
    )
    return ["-c", start, "serve"]


def _checked_port(text: str) -> int:
    if not (text.isdecimal() and 0 < int(text) < 1 << 16):
        usage(
            f"{text!r} is not a port: give a number from 1024 to 65535, as in make docs PORT=8001"
        )
    if reason := _why_unavailable(int(text)):
        raise NotReady(f"port {text} {reason}: try make docs PORT={_first_free_port()}")
    return int(text)


def _first_free_port() -> int:
    ports = range(DEFAULT_PORT, DEFAULT_PORT + PORTS_TRIED)
    for port in ports:
        if not _why_unavailable(port):
            return port
    raise NotReady(f"ports {ports[0]} to {ports[-1]} are in use: try make docs PORT=9000")


def _why_unavailable(port: int) -> str:
    """Return why a server cannot listen on the port, or an empty string if it can."""
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # as the server does
        try:
            probe.bind((HOST, port))
        except OSError as error:
            return {
                errno.EADDRINUSE: "is in use",
                errno.EACCES: "needs administrator rights",
            }.get(error.errno or 0, f"is not available ({error.strerror})")
    return ""
