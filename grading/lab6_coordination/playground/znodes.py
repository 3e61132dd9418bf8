"""Adds ACLs, null data, containers and ``Multi`` to the student's tree.

The student's tree stores every znode and executes every change. This module stores only the attributes that the
tree does not have. They depend only on the log, so they are the same on all servers.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

from distlab.core import StudentError
from grading.lab6_coordination.playground import acl
from grading.lab6_coordination.playground import extended as x
from grading.lab6_coordination.playground.dry_run import DryRun
from labs.lab6_coordination import protocol as p

MAX_LISTING: Final = 4 << 20
"""The maximum total length of the names in one result, in characters. Such a result fits in one message."""


@dataclass(slots=True)
class _Attributes:
    acl: x.Acl = x.OPEN_ACL
    aversion: int = 0
    length: int = 0
    """The length of the data, or -1 if the data is null."""


_DEFAULTS: Final = _Attributes()


class Znodes:
    """``read`` reads the student's tree. ``write`` changes it on behalf of a session, and fires the watches."""

    def __init__(
        self, read: Callable[[p.Lookup], p.Result], write: Callable[[int, p.Update], p.Result]
    ) -> None:
        self._read, self._write = read, write
        self._attributes = {p.ROOT: _Attributes()}
        self._containers: set[str] = set()

    def __len__(self) -> int:
        return len(self._attributes)

    def replicated_state(self) -> tuple[dict[str, _Attributes], set[str]]:
        return self._attributes, self._containers

    def restore(self, state: tuple[dict[str, _Attributes], set[str]]) -> None:
        self._attributes, self._containers = state

    def permits(self, path: str, identities: Sequence[str], wanted: int) -> bool:
        """Return whether the znode's ACL grants one of the permissions. A missing znode has no restrictions."""
        entries = self._acl_of(path)
        return entries is x.OPEN_ACL or acl.permits(entries, identities, wanted)

    def extend(self, path: str, result: p.Result) -> p.Result:
        """Add the attributes of the znode to the result of an operation on it."""
        if result.error:
            return result
        if result.children and sum(map(len, result.children)) > MAX_LISTING:
            return p.Result(x.TOO_LARGE)
        node = self._attributes.get(path, _DEFAULTS)
        return x.Result(
            "", result.path, result.data, result.children, result.stat, node.length, node.aversion
        )

    # -- writes -----------------------------------------------------------------------------------------

    def update(self, session: int, identities: Sequence[str], update: p.Update) -> p.Result:
        """Execute a client's write, if the ACLs permit it."""
        if isinstance(update, p.SetData):
            path, wanted = update.path, acl.WRITE
        else:
            path = p.split(update.path)[0]
            wanted = acl.CREATE if isinstance(update, p.Create) else acl.DELETE
        if not self.permits(path, identities, wanted):
            return p.Result(x.NO_AUTH)
        return self.update_unchecked(session, update)

    def update_unchecked(self, session: int, update: p.Update) -> p.Result:
        """Execute a write regardless of ACLs, as the deletion of an ephemeral znode or a container requires."""
        result = self._write(session, update)
        if result.error:
            return result
        path = result.path or update.path
        if isinstance(update, p.Delete):
            self._attributes.pop(path, None)
            self._containers.discard(path)
        else:
            self._attributes.setdefault(path, _Attributes()).length = len(update.data)
        return self.extend(path, result)

    def step(self, session: int, identities: Sequence[str], step: x.Step) -> p.Result:
        """Execute one extended write, which may be part of a ``Multi``."""
        if isinstance(step, x.Check):
            return p.Result(DryRun(self._stat_of, self._acl_of, identities).attempt(step))
        entries = acl.resolve(step.acl, identities) if isinstance(step, x.Create) else x.OPEN_ACL
        if not entries:
            return p.Result(x.INVALID_ACL)
        result = self.update(session, identities, x.basic(step))
        if result.error or isinstance(step, x.Delete):
            return result
        path = result.path or step.path
        if step.data is None:
            self._attributes[path].length = -1
        if isinstance(step, x.Create):
            self._attributes[path].acl = entries
            if step.container:
                self._containers.add(path)
        return self.extend(path, result)

    def multi(self, session: int, identities: Sequence[str], steps: Sequence[x.Step]) -> x.Result:
        """Execute all steps or none. They are part of one log entry, so no read can occur between them."""
        dry_run = DryRun(self._stat_of, self._acl_of, identities)
        for index, step in enumerate(steps):
            if error := dry_run.attempt(step):
                errors = [""] * index + [error] + [x.NOT_ATTEMPTED] * (len(steps) - index - 1)
                return x.Result(results=tuple(map(x.Result, errors)))
        results = []
        for step in steps:
            result = self.step(session, identities, step)
            if result.error:
                raise StudentError(
                    f"your tree returned {result.error} for a valid {type(step).__name__} of"
                    f" {step.path!r} in a multi request. Run the tests of part 6A1."
                )
            results.append(result if isinstance(result, x.Result) else x.Result())
        return x.Result(results=tuple(results))

    def set_acl(self, identities: Sequence[str], change: x.SetAcl) -> p.Result:
        if not (entries := acl.resolve(change.acl, identities)):
            return p.Result(x.INVALID_ACL)
        if (node := self._attributes.get(change.path)) is None:
            return p.Result(p.NO_NODE)
        if not acl.permits(node.acl, identities, acl.ADMIN):
            return p.Result(x.NO_AUTH)
        if change.version not in (p.ANY, node.aversion):
            return p.Result(p.BAD_VERSION)
        node.acl = entries
        node.aversion += 1
        return self.extend(change.path, self._read(p.Exists(change.path)))

    # -- reads ------------------------------------------------------------------------------------------

    def get_acl(self, identities: Sequence[str], path: str) -> p.Result:
        if (node := self._attributes.get(path)) is None:
            return p.Result(p.NO_NODE)
        if not acl.permits(node.acl, identities, acl.READ | acl.ADMIN):
            return p.Result(x.NO_AUTH)
        is_admin = acl.permits(node.acl, identities, acl.ADMIN)
        shown = node.acl if is_admin else acl.without_hashes(node.acl)
        return x.Result(
            stat=self._stat_of(path), length=node.length, aversion=node.aversion, acl=shown
        )

    def count_descendants(self, identities: Sequence[str], path: str) -> p.Result:
        if path not in self._attributes:
            return p.Result(p.NO_NODE)
        if not self.permits(path, identities, acl.READ):
            return p.Result(x.NO_AUTH)
        prefix = p.join(path, "")
        return x.Result(count=sum(o.startswith(prefix) and o != path for o in self._attributes))

    # -- containers -------------------------------------------------------------------------------------

    def empty_containers(self) -> dict[str, int]:
        """Return the ``pzxid`` of each container that has had children and now has none."""
        return {
            path: stat.pzxid
            for path in self._containers
            if (stat := self._stat_of(path)) and stat.cversion and not stat.children
        }

    def delete_containers(self, pzxids: dict[str, int]) -> None:
        for path, pzxid in pzxids.items():
            if path in self._containers and (stat := self._stat_of(path)) and stat.pzxid == pzxid:
                self.update_unchecked(0, p.Delete(path))

    def _stat_of(self, path: str) -> p.Stat | None:
        return self._read(p.Exists(path)).stat

    def _acl_of(self, path: str) -> x.Acl:
        return self._attributes.get(path, _DEFAULTS).acl
