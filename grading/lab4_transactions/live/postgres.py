"""A PostgreSQL server for as long as this process lives, where PostgreSQL is installed.

Databases of the machine are not touched: data, socket and log are in a temporary folder, and no port is opened.
PostgreSQL refuses to run as root, so where we are root it runs as ``nobody``.

In a live run the server is a member of the cluster (:class:`Server`), so that a plan can kill it as it kills all else.
``kill -9`` ends its first process, and the others follow. The next life recovers from its own log.
"""

from __future__ import annotations

import atexit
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
"""Part of the socket's name. Nothing listens on the network."""

PATIENCE = 10.0
"""Seconds until a server that starts must answer."""

CONNECTIONS = 200
"""Largest number of clients, and of prepared transactions."""


class NoServer(EnvironmentFault):
    """No server could be started; the text says why."""


def make() -> Path:
    """Make the folder of a new server with one database, ``postgres``. It is deleted when this process ends."""
    initdb = _program("initdb")
    folder = Path(tempfile.mkdtemp(prefix="distlab-pg-", dir="/tmp"))  # a socket's path is short
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    if os.geteuid() == 0:
        nobody = pwd.getpwnam("nobody")
        os.chown(folder, nobody.pw_uid, nobody.pw_gid)
    command = [initdb, "-D", str(folder / "data"), "-U", "postgres", "-A", "trust"]
    made = subprocess.run(
        [*command, "--no-locale", "-E", "UTF8", "--no-sync"],  # no power failure to survive
        capture_output=True,
        text=True,
        check=False,
        **_as_nobody(folder),
    )
    if made.returncode:
        raise NoServer(f"initdb failed: {made.stderr.strip().splitlines()[-1:]}")
    return folder


def start(folder: Path) -> subprocess.Popen[bytes]:
    """Start the server of that folder, and wait until it answers. It dies with this process."""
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


def stop(server: subprocess.Popen[bytes]) -> None:
    """End the server at once. What it has committed is in its log."""
    server.send_signal(signal.SIGQUIT)
    try:
        server.wait(PATIENCE)
    except subprocess.TimeoutExpired:
        server.kill()


def place(folder: Path) -> str:
    """Address of the server for clients: ``FOLDER:PORT``."""
    return f"{folder}:{PORT}"


def create(folder: Path, database: str) -> None:
    """Create an empty database on the server of that folder."""
    command = [*_client(_program("psql"), folder), "-q", "postgres"]
    subprocess.run([*command, "-c", f"CREATE DATABASE {database}"], check=True)


class ServerConfig(Config, frozen=True):
    folder: str


class Server(Node):
    """A PostgreSQL server as a member of the cluster: each life of the node starts it anew."""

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
