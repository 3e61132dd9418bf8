"""The nodes of ``make live LAB=4 KEEP=1``, and the checks of the databases at its start and its end."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import closing
from functools import partial
from importlib.util import find_spec
from pathlib import Path
from typing import Any, Final

from distlab.core import MS, SECOND, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.live import NotFit
from distlab.grade.playground import Playground, install_command
from distlab.grade.solution import Solution
from distlab.live import FolderStore
from distlab.sql import Aborted
from distlab.sql.protocol import COORDINATOR, TELLER, DatabaseInfo
from grading.lab4_transactions.playground.coordinator import (
    IDENTITY,
    KeptCoordinator,
    KeptCoordinatorConfig,
)
from grading.lab4_transactions.playground.participant import SqlParticipant, SqlParticipantConfig
from grading.lab4_transactions.playground.settings import SQLITE, Settings
from grading.lab4_transactions.playground.teller import SqlTeller, SqlTellerConfig

_RETRY: Final = 200 * MS


def playground(solution: Solution, data: Path, settings: Settings | None = None) -> Playground:
    settings = settings or Settings()
    users_own = [name for name, url in settings.databases.items() if url != SQLITE]
    if users_own and not find_spec("psycopg"):
        raise NotFit(
            f"PostgreSQL needs the [postgres] extra. Run: {install_command('psycopg[binary]>=3.2')}"
        )
    data.chmod(0o700)
    log = _log_identity(data / COORDINATOR)
    about = ["two-phase commit for your SQL, until Ctrl-C"]
    for name in settings.databases:
        try:
            about += _checked(settings, name, data, log)
        except Aborted as error:
            raise NotFit(f"database {name} cannot be used: {error}") from None
    about.append("in another terminal: .venv/bin/distlab sql")
    risk = f"a bug in the coordinator could commit half of a transaction in {', '.join(users_own)}"
    return Playground(
        about=about,
        cluster=_cluster(settings, data, log),
        table=_table,
        data=data,
        parts=("A",),
        risk=risk if users_own else "",
        epilogue=partial(_remaining, settings, data, log),
    )


def _log_identity(folder: Path) -> str:
    """Return the identity of the log in this folder. Deleting the folder gives the next log a new one."""
    FolderStore(folder).put_if_absent(IDENTITY, os.urandom(8).hex().encode())
    identity = (folder / IDENTITY).read_bytes().strip()
    if not identity.isalnum():
        raise NotFit(f"{folder / IDENTITY} is damaged: restore it")
    return identity.decode()


def _checked(settings: Settings, name: str, data: Path, log: str) -> Iterator[str]:
    with closing(settings.open(name, data)) as database:
        yield f"{name}: {database.check()}"
        found = database.prepared()
    for prepared in found:
        if prepared.log != log or prepared.database not in settings.databases:
            text = (
                f"transaction {prepared.branch[:6]} is in doubt, but only the solution, data and configuration that "
                f"prepared it can resolve it. {database.manual_steps(prepared)}"
            )
            if settings.databases[name] == SQLITE:  # it locks the whole database
                raise Aborted(text)
            yield f"{name}: {text}"


def _remaining(settings: Settings, data: Path, log: str) -> list[str]:
    lines = []
    for name in settings.databases:
        try:
            with closing(settings.open(name, data)) as database:
                database.check()  # this also empties SQLite's WAL, so that its file can be copied or replaced
                found = database.prepared()
            for prepared in found:
                if (prepared.log, prepared.database) == (log, name):
                    steps = database.manual_steps(prepared)
                    lines.append(f"{name}: {prepared.branch[:6]} remains in doubt. {steps}")
        except Aborted as error:
            lines.append(f"{name} may have transactions in doubt, but cannot be asked: {error}")
    if not lines:
        return ["no transaction is in doubt"]
    return [
        *lines,
        "They keep their locks. To resolve them, start the cluster again with the same command. "
        "Do it by hand only if that fails, and give a transaction the same outcome in every database.",
    ]


def _cluster(settings: Settings, data: Path, log: str) -> Cluster:
    names = tuple(map(Address, settings.databases))
    patience = int(settings.commit_timeout * SECOND)
    coordinator = KeptCoordinatorConfig(
        names, _RETRY, patience // 3, folder=str(data / COORDINATOR)
    )
    teller = SqlTellerConfig((COORDINATOR,), _RETRY, patience, databases=names)
    members: dict[str, Member] = {
        COORDINATOR: Member(KeptCoordinator, coordinator, "coordinator"),
        TELLER: Member(SqlTeller, teller, "application"),
    }
    for name in names:
        members[name] = Member(
            SqlParticipant, SqlParticipantConfig(settings, str(data), log), "participant"
        )
    return Cluster(members)


def _table(probes: Mapping[Address, Any]) -> list[str]:
    lines = []
    for name, probe in sorted(probes.items()):
        if isinstance(probe, DatabaseInfo):
            lines += probe.lines(name)[:4]
    return lines
