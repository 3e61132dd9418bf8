"""The directory of the coordinator's log: its identity, the databases that may still need it, and its replacement."""

from __future__ import annotations

import os
import shutil
from contextlib import suppress
from pathlib import Path
from typing import Final

from distlab.grade.live import NotFit
from distlab.live import INVENTORIES, FolderStore, Inventory
from distlab.sql.protocol import COORDINATOR

IDENTITY: Final = "log-identity"


class LogFolder:
    def __init__(self, data: Path) -> None:
        self.path = data / COORDINATOR
        self.replacement_request = self.path / "replace-this-log"
        self._unsettled = self.path / "unsettled-databases"
        self._retired = data / "retired-logs"

    @property
    def remedy(self) -> str:
        return f"To start a new log, and end any transactions in doubt by hand, delete {os.path.relpath(self.path)}"

    def identity(self) -> str:
        """Return the identity of the log. Deleting the directory gives the next log a new one."""
        file = self.path / IDENTITY
        inventory = Inventory(self.path.parent / INVENTORIES, COORDINATOR, self.path / "disk")
        if not file.exists():
            if inventory.files():
                raise NotFit(f"{file} is missing: restore it. {self.remedy}")
            shutil.rmtree(inventory.folder, ignore_errors=True)
        FolderStore(self.path).put_if_absent(IDENTITY, os.urandom(8).hex().encode())
        identity = file.read_bytes().strip()
        if not identity.isalnum():
            raise NotFit(f"{file} is damaged: restore it")
        return identity.decode()

    def unsettled(self) -> set[str]:
        """Return the descriptions of the databases that may still have transactions in doubt."""
        return _lines(self._unsettled)

    def store_unsettled(self, databases: set[str]) -> None:
        draft = self._unsettled.with_suffix(".new")
        with suppress(
            OSError
        ):  # the directory has been deleted, or the log cannot be written either
            draft.write_text("\n".join(sorted(databases)), "utf-8")
            draft.replace(self._unsettled)

    def retired(self) -> set[str]:
        """Return the logs that were replaced with nothing in doubt. What a client prepares later has aborted."""
        return _lines(self._retired)

    def replace(self) -> None:
        """Delete the log. The cluster must be stopped, and nothing may be in doubt."""
        identity = self.identity()
        old = self.path.with_name("_old-log")
        shutil.rmtree(old, ignore_errors=True)
        self.path.rename(old)  # an interruption must not leave the identity without its log
        with self._retired.open("a") as file:
            file.write(f"{identity}\n")
        shutil.rmtree(old)


def _lines(file: Path) -> set[str]:
    return set(file.read_text("utf-8", "replace").splitlines()) if file.exists() else set()
