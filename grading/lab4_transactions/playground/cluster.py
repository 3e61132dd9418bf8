"""The nodes of ``make live LAB=4 KEEP=1``, and the checks of the databases at its start and its end."""

from __future__ import annotations

from collections.abc import Mapping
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
from distlab.live import Copies, Pacing
from distlab.sql import Aborted
from distlab.sql.errors import transient
from distlab.sql.protocol import COORDINATOR, TELLER, DatabaseInfo
from grading.lab4_transactions.playground.coordinator import (
    KeptCoordinator,
    KeptCoordinatorConfig,
)
from grading.lab4_transactions.playground.database import Database, PreparedName
from grading.lab4_transactions.playground.front import SqlParticipant
from grading.lab4_transactions.playground.log_folder import LogFolder
from grading.lab4_transactions.playground.participant import SqlParticipantConfig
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
    folder = LogFolder(data)
    log = folder.identity()
    about = ["two-phase commit for your SQL, until Ctrl-C"]
    retired = folder.retired() - {log}
    current = set()
    is_log_needed = False
    for name in settings.databases:
        try:
            with closing(settings.open(name, data)) as database:
                description = f"{name}: {database.check()}"
                found = [one for one in database.prepared() if one.log not in retired]
                foreign = [p for p in found if p.log != log or p.database not in settings.databases]
                about += [
                    description,
                    *(_foreign(settings, name, database, one) for one in foreign),
                ]
        except Aborted as error:
            raise NotFit(f"database {name} cannot be used: {_cause(error)}") from None
        current.add(description)
        is_log_needed |= any(one.log == log for one in found)
    absent = folder.unsettled() - current
    about += _warnings(absent)
    if folder.replacement_request.exists():
        if is_log_needed or absent:
            about.append(
                "the coordinator keeps its log for now, because a transaction may be in doubt"
            )
        else:
            folder.replace()
            log = folder.identity()
            about.append("the coordinator has a new log")
    folder.store_unsettled(absent | current)
    about.append("in another terminal: .venv/bin/distlab sql")
    risk = f"a bug in the coordinator could commit half of a transaction in {', '.join(users_own)}"
    return Playground(
        about=about,
        cluster=_cluster(settings, data, log),
        table=_table,
        data=data,
        pacing=Pacing(detectors=(COORDINATOR,)),
        parts=("A",),
        risk=risk if users_own else "",
        epilogue=partial(_remaining, settings, data, log, current),
        copies=[Copies([COORDINATOR], remedy=folder.remedy)],
    )


def _foreign(settings: Settings, name: str, database: Database, prepared: PreparedName) -> str:
    text = (
        f"transaction {prepared.branch[:6]} is in doubt, but only the solution, data and configuration that "
        f"prepared it can resolve it. {database.manual_steps(prepared)}"
    )
    if settings.databases[name] == SQLITE:  # it locks the whole database
        raise Aborted(text)
    return f"{name}: {text}"


def _warnings(absent: set[str]) -> list[str]:
    return [
        f"another configuration may have left transactions in doubt in {one}"
        for one in sorted(absent)
    ]


def _remaining(settings: Settings, data: Path, log: str, current: set[str]) -> list[str]:
    lines = []
    unsettled = LogFolder(data).unsettled()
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
    LogFolder(data).store_unsettled(unsettled)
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
    teller = SqlTellerConfig((COORDINATOR,), _RETRY, patience, databases=names, data=str(data))
    retired = tuple(LogFolder(data).retired() - {log})
    members: dict[str, Member] = {
        COORDINATOR: Member(KeptCoordinator, coordinator, "coordinator"),
        TELLER: Member(SqlTeller, teller, "application"),
    }
    for name in names:
        members[name] = Member(
            SqlParticipant, SqlParticipantConfig(settings, str(data), log, retired), "participant"
        )
    return Cluster(members)


def _table(probes: Mapping[Address, Any]) -> list[str]:
    lines = []
    for name, probe in sorted(probes.items()):
        if isinstance(probe, DatabaseInfo):
            lines += probe.lines(name)[:4]
    return lines
