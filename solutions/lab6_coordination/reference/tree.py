"""The data tree: nodes, versions, compare-and-set (part A1).

Every server has a tree, and applies the same writes to it in the same order. So a result may depend on the operation,
its session, its zxid and the tree, and on nothing else: no clock, no chance, no order of a set.

A write that fails changes nothing. Where several errors fit, the first of this table is the answer:

===========  ===========================================================================
``Create``   NO_NODE (the parent), NODE_EXISTS, NO_CHILDREN_FOR_EPHEMERALS
``Delete``   BAD_ARGUMENTS (the root), NO_NODE, BAD_VERSION, NOT_EMPTY
``SetData``  NO_NODE, BAD_VERSION
===========  ===========================================================================
"""

from __future__ import annotations

from dataclasses import dataclass, field

from labs.lab6_coordination.protocol import (
    ANY,
    BAD_ARGUMENTS,
    BAD_VERSION,
    DIGITS,
    NO_CHILDREN_FOR_EPHEMERALS,
    NO_NODE,
    NODE_EXISTS,
    NOT_EMPTY,
    ROOT,
    Create,
    Delete,
    Exists,
    GetData,
    Lookup,
    Result,
    SetData,
    Stat,
    Update,
    split,
)


# BEGIN SOLUTION 6A1: what you keep of a node
@dataclass
class Znode:
    """A node of the tree; :class:`Stat` explains the numbers."""

    data: str = ""
    owner: int = 0
    czxid: int = 0
    mzxid: int = 0
    pzxid: int = 0
    version: int = 0
    cversion: int = 0
    created: int = 0
    """Number of children that it has ever had: the next sequential child's number."""
    children: set[str] = field(default_factory=set)

    def stat(self) -> Stat:
        zxids = self.czxid, self.mzxid, self.pzxid
        return Stat(*zxids, self.version, self.cversion, len(self.children), self.owner)


# END SOLUTION


@dataclass
class Tree:
    """``Tree()`` has the root and nothing else. The root's data is empty, and all its numbers are 0."""

    # BEGIN SOLUTION 6A1: the tree's state, as fields with defaults
    nodes: dict[str, Znode] = field(default_factory=lambda: {ROOT: Znode()})
    ephemerals: dict[int, set[str]] = field(default_factory=dict)
    """Session -> paths of its nodes, so that a session's end does not search the tree."""
    # END SOLUTION

    def read(self, operation: Lookup) -> Result:
        """The result of a read. Watches are not the tree's business."""
        # BEGIN SOLUTION 6A1: answer a read
        node = self.nodes.get(operation.path)
        if node is None:
            return Result(NO_NODE)
        if isinstance(operation, Exists):
            return Result(stat=node.stat())
        if isinstance(operation, GetData):
            return Result(data=node.data, stat=node.stat())
        return Result(children=tuple(sorted(node.children)), stat=node.stat())
        # END SOLUTION

    def write(self, operation: Update, session: int, zxid: int) -> Result:
        """Execute a write of that session, as entry ``zxid`` of the log. One entry may delete several nodes."""
        # BEGIN SOLUTION 6A1: execute a write, or refuse it
        match operation:
            case Create():
                return self._create(operation, session, zxid)
            case Delete():
                return self._delete(operation, zxid)
            case SetData():
                return self._set_data(operation, zxid)
        # END SOLUTION

    def owned_by(self, session: int) -> list[str]:
        """The paths of a session's ephemeral nodes, sorted."""
        # BEGIN SOLUTION 6A1: list a session's nodes
        return sorted(self.ephemerals.get(session, ()))
        # END SOLUTION

    # BEGIN SOLUTION 6A1: your own helpers
    def _create(self, create: Create, session: int, zxid: int) -> Result:
        parent = self.nodes.get(split(create.path)[0])
        if parent is None:
            return Result(NO_NODE)
        path = create.path + (self._number(parent) if create.sequential else "")
        if path in self.nodes:
            return Result(NODE_EXISTS)
        if parent.owner:
            return Result(NO_CHILDREN_FOR_EPHEMERALS)
        owner = session if create.ephemeral else 0
        node = self.nodes[path] = Znode(create.data, owner, zxid, zxid, zxid)
        if owner:
            self.ephemerals.setdefault(owner, set()).add(path)
        parent.children.add(split(path)[1])
        parent.created += 1
        self._count_change(parent, zxid)
        return Result(path=path, stat=node.stat())

    def _delete(self, delete: Delete, zxid: int) -> Result:
        if delete.path == ROOT:
            return Result(BAD_ARGUMENTS)
        if error := self._refusal(delete.path, delete.version):
            return Result(error)
        if self.nodes[delete.path].children:
            return Result(NOT_EMPTY)
        if owner := self.nodes.pop(delete.path).owner:
            self._disown(owner, delete.path)
        parent, name = split(delete.path)
        self.nodes[parent].children.remove(name)
        self._count_change(self.nodes[parent], zxid)
        return Result()

    def _set_data(self, change: SetData, zxid: int) -> Result:
        if error := self._refusal(change.path, change.version):
            return Result(error)
        node = self.nodes[change.path]
        node.data, node.mzxid = change.data, zxid
        node.version += 1
        return Result(stat=node.stat())

    def _refusal(self, path: str, version: int) -> str:
        """The error of a write that expects this version of the node; empty if it may go on."""
        if path not in self.nodes:
            return NO_NODE
        return "" if version in (ANY, self.nodes[path].version) else BAD_VERSION

    def _number(self, parent: Znode) -> str:
        return f"{parent.created:0{DIGITS}}"

    def _count_change(self, parent: Znode, zxid: int) -> None:
        parent.cversion += 1
        parent.pzxid = zxid

    def _disown(self, session: int, path: str) -> None:
        self.ephemerals[session].remove(path)
        if not self.ephemerals[session]:
            del self.ephemerals[session]

    # END SOLUTION
