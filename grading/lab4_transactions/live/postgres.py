"""Runs a private PostgreSQL server until this process exits. PostgreSQL must be installed.

Existing databases are not affected: the data, socket and log are in a temporary directory, and no TCP port is
opened. PostgreSQL refuses to run as root, so under root it runs as the user ``nobody``.

In a live run, the server is a cluster member (:class:`Server`), so a fault plan can kill it like any other node.
``kill -9`` ends its main process, and its other processes then exit. After a restart, it recovers from its own
log.
"""

from __future__ import annotations

import atexit
import contextlib
import os
import pwd
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

from distlab.core import Config, EnvironmentFault, Node
from distlab.live import tie_to_parent

PORT = 54321
"""The port number, which only forms part of the Unix socket's name."""

PATIENCE = 10.0
"""The time, in seconds, within which a starting server must accept connections."""

CONNECTIONS = 200
"""The maximum number of clients, and also of prepared transactions."""


class NoServer(EnvironmentFault):
    """Raised if no server could be started. The message gives the reason."""


def make() -> Path:
    """Create and return the directory of a new server with one database, ``postgres``. It is deleted at exit."""
    initdb = _program("initdb")
    folder = Path(
        tempfile.mkdtemp(prefix="distlab-pg-", dir="/tmp")
    )  # a Unix socket's path must be short
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    if os.geteuid() == 0:
        nobody = pwd.getpwnam("nobody")
        os.chown(folder, nobody.pw_uid, nobody.pw_gid)
    command = [initdb, "-D", str(folder / "data"), "-U", "postgres", "-A", "trust"]
    made = subprocess.run(
        [
            *command,
            "--no-locale",
            "-E",
            "UTF8",
            "--no-sync",
        ],  # the data need not survive a power failure
        capture_output=True,
        text=True,
        check=False,
        **_as_nobody(folder),
    )
    if made.returncode:
        raise NoServer(f"initdb failed: {made.stderr.strip().splitlines()[-1:]}")
    return folder


def start(folder: Path) -> subprocess.Popen[bytes]:
    """Start the server in this directory and wait until it accepts connections. It stops when this process exits."""
    settings = {
        "listen_addresses": "",
        "unix_socket_directories": str(folder),
        "port": PORT,
        "max_connections": CONNECTIONS,
        "max_prepared_transactions": CONNECTIONS,
    }
    arguments = [part for name, value in settings.items() for part in ("-c", f"{name}={value}")]
    command = [_program("postgres"), "-D", str(folder / "data"), *arguments]
    psql, me = _program("psql"), os.getpid()
    deadline = time.monotonic() + PATIENCE
    while time.monotonic() < deadline:
        _unlock_after_zombie(folder)
        with (folder / "log").open("w") as log:
            server = subprocess.Popen(
                command,
                stdout=log,
                stderr=log,
                preexec_fn=lambda: tie_to_parent(me),  # noqa: PLW1509 - no thread of ours holds a lock
                **_as_nobody(folder),
            )
        while server.poll() is None and time.monotonic() < deadline:
            if _answers(psql, folder):
                return server
            time.sleep(0.05)
        time.sleep(0.1)  # processes of a killed server may still be running: try again
    server.kill()
    raise NoServer(
        f"the server did not accept connections in time: {(folder / 'log').read_text()[-200:]}"
    )


def _unlock_after_zombie(folder: Path) -> None:
    """In a container without an init process, a killed server stays a zombie, which PostgreSQL takes to be running."""
    for lock in (folder / "data" / "postmaster.pid", folder / f".s.PGSQL.{PORT}.lock"):
        with contextlib.suppress(OSError, IndexError):
            if "State:\tZ" in Path("/proc", lock.read_text().split()[0], "status").read_text():
                lock.unlink()


def stop(server: subprocess.Popen[bytes]) -> None:
    """Stop the server immediately. Committed transactions remain in its log."""
    server.send_signal(signal.SIGQUIT)
    try:
        server.wait(PATIENCE)
    except subprocess.TimeoutExpired:
        server.kill()


def place(folder: Path) -> str:
    """Return the address at which clients reach the server, as ``DIRECTORY:PORT``."""
    return f"{folder}:{PORT}"


def create(folder: Path, database: str) -> None:
    """Create an empty database on the server in this directory."""
    command = [*_client(_program("psql"), folder), "-q", "postgres"]
    subprocess.run([*command, "-c", f"CREATE DATABASE {database}"], check=True)


class ServerConfig(Config, frozen=True):
    folder: str


class Server(Node):
    """A cluster member that starts the PostgreSQL server each time the node starts."""

    config: ServerConfig

    def on_start(self) -> None:
        start(Path(self.config.folder))


def _as_nobody(folder: Path) -> dict[str, Any]:
    if os.geteuid() != 0:
        return {"cwd": folder}
    nobody = pwd.getpwnam("nobody")
    return {"cwd": folder, "user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}


def _program(name: str) -> str:
    found = shutil.which(name) or next(
        (str(file) for file in sorted(Path("/usr/lib/postgresql").glob(f"*/bin/{name}"))), None
    )
    if found is None:
        raise NoServer(f"the program {name} was not found (Debian: apt install postgresql)")
    return found


def _client(psql: str, folder: Path) -> list[str]:
    return [psql, "-h", str(folder), "-p", str(PORT), "-U", "postgres", "-X"]


def _answers(psql: str, folder: Path) -> bool:
    command = [*_client(psql, folder), "-q", "-c", "SELECT 1", "postgres"]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0
