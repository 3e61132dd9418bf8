"""The databases and timeouts of the cluster, as the file that ``CONFIG`` names describes them."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Annotated, Final

from msgspec import Meta, Struct, field

from distlab.sql.protocol import COORDINATOR, TELLER
from grading.lab4_transactions.playground.database import Database
from grading.lab4_transactions.playground.sqlite import Sqlite

SQLITE: Final = "sqlite"


class Settings(Struct, forbid_unknown_fields=True):
    """Under [databases], write name = "sqlite" or name = "postgresql://...". Any timeouts come before that line."""

    databases: Annotated[dict[str, str], Meta(min_length=1, max_length=8)] = field(
        default_factory=lambda: {"db1": SQLITE, "db2": SQLITE}
    )
    lock_timeout: Annotated[float, Meta(gt=0, le=60)] = 5
    idle_timeout: Annotated[float, Meta(gt=0, le=86_400)] = 300
    commit_timeout: Annotated[float, Meta(gt=0, le=100)] = 100
    """The control socket gives up on any operation after 120 s."""

    def __post_init__(self) -> None:
        for name, url in self.databases.items():
            if not re.fullmatch("[a-z][a-z0-9_]{0,29}", name) or name in (COORDINATOR, TELLER):
                raise ValueError(
                    f"a name has up to 30 lowercase letters, digits and _, but is not {COORDINATOR} or {TELLER}"
                )
            if url != SQLITE and not url.startswith(("postgresql://", "postgres://")):
                raise ValueError(f"{name} is neither {SQLITE} nor a PostgreSQL URL")

    def __repr__(self) -> str:
        return f"Settings({', '.join(self.databases)})"  # a URL may have a password

    def open(self, name: str, data: Path) -> Database:
        if self.databases[name] == SQLITE:
            return Sqlite(data, name)
        from grading.lab4_transactions.playground.postgres import Postgres  # psycopg is optional

        return Postgres(self.databases[name])
