"""Flips bits in the graded runs of part E. You do not need to read this file.

It is here because it must run in the same process as your code. A flip sets the top bit of the last byte of a key or a
value, so ``b"fig"`` becomes ``b"fi\\xe7"``.
"""

from __future__ import annotations

import importlib
from collections.abc import Callable
from functools import partial
from typing import Any, Literal, get_args

from msgspec.structs import force_setattr, replace

from distlab.core import MS, Address, Job, Message, Node, Ok, Operation, Ticket, Timer
from distlab.core.effects import Sent
from distlab.core.solo import Solo
from labs.lab9_store import blocks
from labs.lab9_store.caller import Caller
from labs.lab9_store.entries import Adopt, Lead, Write, rows_in
from labs.lab9_store.observed import Observed, ServerView
from labs.lab9_store.protocol import (
    DAMAGED,
    START,
    Chunk,
    Commit,
    Group,
    Prepare,
    ReadAt,
    Reply,
    Request,
    Result,
    StoreConfig,
    Verb,
)
from labs.lab9_store.replica import Behind, Committed, Propose
from labs.lab9_store.rows import Corruption, Row, new_row, partition_of
from labs.lab9_store.storage import Manifest, MergeJob

Field = Literal["key", "value"]


class DamageMessage(Operation, frozen=True):
    """Damage the next message of this class that the node sends or, for ``Committed``, receives."""

    message: str
    field: Field = "value"


class DamageRequest(Operation, frozen=True):
    """Damage the next request in the client's memory, so that every retry is damaged too."""

    field: Field = "value"


class DamageMemtable(Operation, frozen=True):
    """Damage the key's newest row in the active memtable, if there is one."""

    key: str
    field: Field = "value"


class DamageTable(Operation, frozen=True):
    """Damage a table of the key's partition, at ``percent`` of its size."""

    key: str
    percent: int = 10
    age: int = 0
    """The number of newer tables to skip. The oldest table is never skipped."""


class Audit(Timer, frozen=True):
    """Fires when a server should have noticed the damage of the operation with this ticket."""

    ticket: int


def _flipped(data: bytes) -> bytes:
    return data[:-1] + bytes([data[-1] | 0x80])


def damaged(value: Any, field: Field) -> Any:
    """Return a copy of a message, an entry or a row with one flipped bit, or None if it has no such field."""
    match value:
        case Row() if data := getattr(value, field):
            return replace(value, **{field: _flipped(data)})
        case Request() | ReadAt() if row := damaged(value.row, field):
            return replace(value, row=row)
        case Write() if request := damaged(value.request, field):
            return replace(value, request=request)
        case Reply() if value.result.value:
            return replace(value, result=replace(value.result, value=_flipped(value.result.value)))
        case Commit() | Prepare() | Chunk() if rows := damaged(value.rows, field):
            return replace(value, rows=rows)
        case Committed() if entries := damaged(value.entries, field):
            return replace(value, entries=entries)
        case (*others, Row(value=None) as tombstone) if field == "value":
            rows = damaged(tuple(others), field)
            return rows and (*rows, tombstone)
        case tuple() if value and (last := damaged(value[-1], field)):
            return (*value[:-1], last)
    return None


class DamagesMessages(Node):
    _armed: dict[str, Field]

    def on_start(self) -> None:
        self._armed = {}
        super().on_start()

    def on_damage_message(self, damage: DamageMessage, ticket: Ticket) -> None:
        self._armed[damage.message] = damage.field
        self.finish(ticket, Ok())

    def send(self, to: Address, message: Message) -> None:
        super().send(to, self.perhaps_damaged(message, type(message).__name__))

    def perhaps_damaged(self, message: Any, name: str) -> Any:
        if name not in self._armed or not (changed := damaged(message, self._armed[name])):
            return message
        self.log.info("store", "flipped a bit", place=name, field=self._armed.pop(name))
        return changed


class DamagedCaller(DamagesMessages, Caller):
    def on_damage_request(self, damage: DamageRequest, ticket: Ticket) -> None:
        self._armed["held request"] = damage.field
        self.finish(ticket, Ok())

    def _start(self, token: int, call: Any) -> None:
        super()._start(token, self.perhaps_damaged(call, "held request"))


class DamagedServer(DamagesMessages, Observed):
    def probe(self) -> ServerView:
        return replace(super().probe(), damage=self._audit())

    def on_committed(self, message: Committed) -> None:
        is_new = message.after <= self.applied < message.after + len(message.entries)
        super().on_committed(self.perhaps_damaged(message, "Committed") if is_new else message)

    def store_row(self, partition: int, row: Row) -> None:
        super().store_row(partition, replace(row))  # damage must not reach the recorded message

    def on_damage_memtable(self, damage: DamageMemtable, ticket: Ticket) -> None:
        frozen = [row for task in self.merging.tasks for row in task.rows] if self.merging else []
        rows = () if self.is_suspended else self.memtable_rows()
        row = next((row for row in rows if row.key == damage.key.encode()), None)
        if row is not None and row not in frozen and (data := getattr(row, damage.field)):
            force_setattr(row, damage.field, _flipped(data))
            self._note_damage(ticket, "memtable", field=damage.field, key=damage.key)
        self.finish(ticket, Ok())

    def on_damage_table(self, damage: DamageTable, ticket: Ticket) -> None:
        number = partition_of(damage.key.encode())
        paths = [
            p for each in self.manifest.tablets if each.partition == number for p in each.paths
        ]
        if paths and not self.is_suspended:
            data = bytearray(self.disk.read(path := paths[max(0, len(paths) - 1 - damage.age)]))
            data[(len(data) - 1) * damage.percent // 100] ^= 0x80
            self.disk.truncate(path, 0)
            self.disk.append(path, bytes(data))
            self.disk.sync(path)
            self._note_damage(ticket, "table", path=path)
        self.finish(ticket, Ok())

    def _note_damage(self, ticket: int, place: str, **fields: str) -> None:
        self.observe("flipped a bit", place=place, **fields)
        self.set_timer(Audit(ticket), 2 * self.config.scrub_period)

    def on_audit(self) -> None:
        if not self.is_suspended and (damage := self._audit()):
            self.observe("has not noticed damage", damage=damage)

    def on_behind(self, behind: Behind) -> None:
        if self.applied < behind.index:
            self.observe("fell behind")
        super().on_behind(behind)

    def start_copy(self) -> None:
        if not self.is_suspended:
            self.observe("started a copy")
        super().start_copy()

    def install_copy(self, manifest: Manifest) -> None:
        self.observe("installed a copy", damage=self._audit_tables(manifest))
        super().install_copy(manifest)

    def run_job(self, job: Job) -> None:
        for task in job.tasks if isinstance(job, MergeJob) else ():
            for row in task.rows:
                if not row.is_intact():
                    self.observe("merged a damaged row", key=row.key, value=row.value)
        super().run_job(job)

    def _audit(self) -> str:
        """Describe any damage in the memtables or tables."""
        rows = () if self.is_suspended else self.memtable_rows()
        row = next((row for row in rows if not row.is_intact()), None)
        return f"a memtable has the damaged {row}" if row else self._audit_tables(self.manifest)

    def _audit_tables(self, manifest: Manifest) -> str:
        try:
            for path in manifest.paths():
                for block in blocks.read_footer(self.disk, path).index:
                    if not all(map(Row.is_intact, blocks.read_block(self.disk, path, block))):
                        return f"{path} has a damaged row"
        except Corruption as error:
            return str(error)
        return ""


# -- unit tests ---------------------------------------------------------------------------------------

KEYS = (b"{apple}-a", b"{apple}-b", b"{apple}-c")


def _leader() -> Solo:
    """Return a leader that serves ``KEYS``, and for which one row is enough to start a merge."""
    group = Group("g1", (Address("g1a"), Address("g1b")))
    config = StoreConfig((group,), "g1", (Address("log"),), memtable_limit=1)
    solo = Solo(importlib.import_module("labs.lab9_store.server").Server, config, "g1a")
    node: Any = solo.node
    entries = Adopt(6, 1, ""), Lead(solo.address, node.incarnation, Address("log"))
    solo.deliver(Committed(0, entries, 2), "log")
    return solo


def _raises(action: Callable[[], object]) -> bool:
    try:
        action()
    except Corruption:
        return True
    return False


def unnoticed(value: bytes | None, position: int, field: Field) -> list[str]:
    """Damage one of three rows that have this value, and return the checks that do not notice it."""
    rows = tuple(new_row(key, 10, value) for key in KEYS)
    solo, client = _leader(), Address("c1")
    node: Any = solo.node
    for row in rows:
        node.store_row(6, row)
    force_setattr(bad := rows[position], field, _flipped(getattr(bad, field)))
    writer = blocks.TableWriter(solo.disk, "damaged")
    for row in rows:
        writer.add_block([row])
    writer.finish(blocks.build_bloom(KEYS))
    integrity = importlib.import_module("labs.lab9_store.integrity")
    noticed = {
        "read_row": _raises(lambda: node.read_row(6, KEYS[position], 10)),
        "rows_of": _raises(lambda: list(node.rows_of(6))),
        "start_merge": _raises(node.merge_if_needed),
        "find_damage": integrity.find_damage(solo.disk, "damaged") is not None,
    }
    solo, verbs = _leader(), get_args(Verb)
    node = solo.node
    calls = [Commit("c1", 0, 5, rows), *(Request(verb, 0, verb, bad) for verb in verbs)]
    entries = (
        Write(Request("c2", 1, "put", bad), client, 10),
        ReadAt("c2", 2, client, bad),
        Prepare(5, 6, 6, rows, client),
        Chunk(6, 2, START, rows, START, None),
    )
    for call in calls:
        solo.deliver(call, client)
    node.propose(*entries)
    solo.advance(20 * MS)
    sent = [effect.message for effect in solo.effects if isinstance(effect, Sent)]
    proposed = [entry for each in sent if isinstance(each, Propose) for entry in each.entries]
    noticed["propose"] = all(row.is_intact() for entry in proposed for row in rows_in(entry))
    noticed["on_commit"] = Reply("c1", 0, DAMAGED) in sent
    noticed["on_request"] = all(Reply(verb, 0, DAMAGED) in sent for verb in verbs)
    noticed["apply"] = all(_raises(partial(node.apply, entry)) for entry in entries)
    return [check for check, has_noticed in noticed.items() if not has_noticed]


def accepted(results: list[tuple[bytes, bytes | None, int]]) -> list[bool]:
    """Return whether a client accepts each key's value with this checksum."""
    program = importlib.import_module("labs.lab9_store.integrity").CheckedClient
    client: Any = Solo(program, StoreConfig(())).node
    return [bool(client.accepts_result(key, Result(10, v, c))) for key, v, c in results]
