"""The nodes of ``make live LAB=4 KEEP=1``, and the checks of the databases at its start and its end."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator, Mapping
from contextlib import closing, suppress
from functools import partial
from importlib.util import find_spec
from pathlib import Path
from typing import Any, Final

from distlab.core import MS, SECOND, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.live import NotFit
from distlab.grade.playground import Playground, install_command
from distlab.grade.solution import Solution
from distlab.live import INVENTORIES, Copies, FolderStore, Inventory, Pacing
from distlab.sql import Aborted
from distlab.sql.errors import transient
from distlab.sql.protocol import COORDINATOR, TELLER, DatabaseInfo
from grading.lab4_transactions.playground.coordinator import (
    IDENTITY,
    KeptCoordinator,
    KeptCoordinatorConfig,
)
from grading.lab4_transactions.playground.participant import SqlParticipant, SqlParticipantConfig
from grading.lab4_transactions.playground.settings import SQLITE, Settings
from grading.lab4_transactions.playground.teller import SqlTeller, SqlTellerConfig

_UNSETTLED: Final = "unsettled-databases"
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
    current = set()
    for name in settings.databases:
        try:
            description, *warnings = _checked(settings, name, data, log)
            about += [description, *warnings]
            current.add(description)
        except Aborted as error:
            raise NotFit(f"database {name} cannot be used: {_cause(error)}") from None
    unsettled = _unsettled(data)
    about += _warnings(unsettled - current)
    _store_unsettled(data, unsettled | current)
    about.append("in another terminal: .venv/bin/distlab sql")
    risk = f"a bug in the coordinator could commit half of a transaction in {', '.join(users_own)}"
    remedy = _new_log(data / COORDINATOR)
    return Playground(
        about=about,
        cluster=_cluster(settings, data, log),
        table=_table,
        data=data,
        pacing=Pacing(detectors=(COORDINATOR,)),
        parts=("A",),
        risk=risk if users_own else "",
        epilogue=partial(_remaining, settings, data, log, current),
        copies=[Copies([COORDINATOR], remedy=remedy)],
    )


def _log_identity(folder: Path) -> str:
    """Return the identity of the log in this folder. Deleting the folder gives the next log a new one."""
    inventory = Inventory(folder.parent / INVENTORIES, folder.name, folder / "disk")
    if not (folder / IDENTITY).exists():
        if inventory.files():
            raise NotFit(f"{folder / IDENTITY} is missing: restore it. {_new_log(folder)}")
        shutil.rmtree(inventory.folder, ignore_errors=True)
    FolderStore(folder).put_if_absent(IDENTITY, os.urandom(8).hex().encode())
    identity = (folder / IDENTITY).read_bytes().strip()
    if not identity.isalnum():
        raise NotFit(f"{folder / IDENTITY} is damaged: restore it")
    return identity.decode()


def _new_log(folder: Path) -> str:
    return f"To start a new log, and end any transactions in doubt by hand, delete {os.path.relpath(folder)}"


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


def _unsettled(data: Path) -> set[str]:
    """Return the descriptions of the databases that have not been seen without doubts since their last use."""
    file = data / COORDINATOR / _UNSETTLED
    return set(file.read_text("utf-8", "replace").splitlines()) if file.exists() else set()


def _store_unsettled(data: Path, databases: set[str]) -> None:
    with suppress(OSError):  # the file only serves a warning
        (data / COORDINATOR / _UNSETTLED).write_text("\n".join(sorted(databases)), "utf-8")


def _warnings(absent: set[str]) -> list[str]:
    return [
        f"another configuration may have left transactions in doubt in {one}"
        for one in sorted(absent)
    ]


def _remaining(settings: Settings, data: Path, log: str, current: set[str]) -> list[str]:
    lines = []
    unsettled = _unsettled(data)
    for name in settings.databases:
        try:
            with closing(settings.open(name, data)) as database:
                # The check also empties SQLite's WAL, so that its file can be copied or replaced.
                description = f"{name}: {database.check()}"
                ours = [
                    one for one in database.prepared() if (one.log, one.database) == (log, name)
                ]
        except Aborted as error:
            lines.append(
                f"{name} may have transactions in doubt, but cannot be asked: {_cause(error)}"
            )
            continue
        lines += [
            f"{name}: {one.branch[:6]} remains in doubt. {database.manual_steps(one)}"
            for one in ours
        ]
        if not ours:
            unsettled.discard(description)
    _store_unsettled(data, unsettled)
    lines += _warnings(unsettled - current)
    if not lines:
        return ["no transaction is in doubt"]
    return [
        *lines,
        "They keep their locks. To resolve them, start the cluster as it was when it prepared them. "
        "Do it by hand only if that fails, and give a transaction the same outcome in every database.",
    ]


def _cause(error: Aborted) -> str:
    return str(error).removesuffix(transient(""))


def _cluster(settings: Settings, data: Path, log: str) -> Cluster:
    names = tuple(map(Address, settings.databases))
    patience = int(settings.commit_timeout * SECOND)
    # Each node of an earlier run has left a directory.
    ever = {*names, *(Address(entry.name) for entry in data.glob("[a-z]*") if entry.is_dir())}
    participants = tuple(sorted(ever - {COORDINATOR, TELLER}))
    coordinator = KeptCoordinatorConfig(
        participants, _RETRY, patience // 3, folder=str(data / COORDINATOR), running=names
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
