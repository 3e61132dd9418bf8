"""Unit tests for the tree. They run scripted and random writes, and compare every step with a correct tree.

Each promise compares only its own fields of a result, and avoids the kinds of writes that other promises test.
One bug therefore fails only one promise.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import accumulate, pairwise
from random import Random
from typing import Any

from hypothesis import strategies as st

from distlab.grade.lab import UnitTest
from distlab.grade.laws import law
from distlab.grade.runs.recorded import NotRecorded, recorded
from distlab.grade.smaller import without_chunks
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, next_input, unit_test
from grading.lab6_coordination.tree.facts import (
    EMPTY,
    CorrectTree,
    Known,
    action_of,
    contrast,
    looked_up,
    owned_in,
)
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.protocol import Create, Delete, SetData

SESSIONS = (7, 8)
PATHS = ("/", "/a", "/a", "/ab", "/B", "/a/a", "/a/b", "/a/b/c")
"""The paths for random writes. They include a shared prefix, a capital letter, and one name at two depths."""

Write = tuple[p.Update, int, int]
"""A write: its operation, its session and its zxid."""
View = Callable[[p.Result], dict[str, Any]]
"""A function that selects the fields of a result that one promise checks."""


def _shape(result: p.Result) -> dict[str, Any]:
    stat = result.stat and {"children": result.stat.children, "owner": result.stat.owner}
    fields = {"error": result.error, "path": result.path, "data": result.data, "stat": stat}
    return {**fields, "children": result.children}


def _names(result: p.Result) -> dict[str, Any]:
    return {"error": result.error, "path": result.path, "children": sorted(result.children)}


def _numbers(result: p.Result) -> dict[str, Any]:
    names = ("czxid", "mzxid", "pzxid", "version", "cversion")
    numbers = {name: getattr(result.stat, name) for name in names} if result.stat else {}
    return {"error": result.error, **numbers}


def _request(operation: object, write: Write | None) -> str:
    if write is None:
        return f"A request to {action_of(operation)}"
    return f"Session {write[1]}'s request to {action_of(operation)} (log position {write[2]})"


def _mistake(wanted: p.Result, got: p.Result) -> str:
    if wanted.error == got.error:
        return "returned a result that differs from what the writes so far must produce"
    if not got.error:
        return "succeeded, but it must be rejected"
    return "failed with the wrong error" if wanted.error else "was rejected, but it must succeed"


def _told(steps: Sequence[tuple[Write, p.Result]]) -> list[str]:
    """Describe the earlier writes and whether each one had to fail, for a failure message."""
    return [
        f"at log position {zxid}, session {session} {'fails' if result.error else 'asks'} to {action_of(operation)}"
        for (operation, session, zxid), result in steps
    ]


@recorded("lab6_coordination", "tree")
def _expected(writes: tuple[Write, ...]) -> list[tuple[p.Result, dict[str, Known]]]:
    """Return the correct result of each write, and the snapshot of the tree after it."""
    tree = CorrectTree()
    return [(tree.write(*write), dict(tree.nodes)) for write in writes]


def _compare(solution: Solution, view: View, writes: Sequence[Write]) -> None:
    """Execute the writes, reading after each one, and raise ``Wrong`` at the first incorrect result."""
    tree, nodes, steps = solution.module("tree").Tree(), EMPTY, list[tuple[Write, p.Result]]()

    def check(operation: object, got: Any, wanted: p.Result, write: Write | None = None) -> None:
        if not isinstance(got, p.Result):
            why = f"{_request(operation, write)} did not return a Result object."
            raise Wrong(why, "a Result object", repr(got), steps=_told(steps))
        ours, theirs = view(wanted), view(got)
        if any(ours[key] != theirs.get(key) for key in ours):
            why = f"{_request(operation, write)} {_mistake(wanted, got)}."
            raise Wrong(why, *contrast(ours, theirs), steps=_told(steps))

    def look_at(*paths: str) -> None:
        for read in (kind(path) for path in paths for kind in (p.GetData, p.GetChildren, p.Exists)):
            check(read, tree.read(read), looked_up(nodes, read))
        for session in SESSIONS if view is _shape else ():
            owned, got = owned_in(nodes, session), tree.owned_by(session)
            if got != owned:
                raise Wrong(
                    f"The paths that owned_by({session}) returned are wrong. It must return the sorted "
                    f"paths of the data items that exist and are tied to session {session} (its "
                    "ephemeral znodes).",
                    f"the paths {owned}",
                    f"the paths {got!r}",
                    steps=_told(steps),
                )

    for write, expected in zip(writes, _expected(tuple(writes)), strict=True):
        operation, (wanted, nodes) = write[0], expected
        check(operation, tree.write(*write), wanted, write)
        steps.append((write, wanted))
        path = wanted.path or p.ROOT + operation.path.strip("/")
        look_at(path, p.split(path)[0])
    look_at(*nodes, *PATHS)


def _story(name: str, view: View, *operations: p.Update) -> UnitTest:
    """Return a unit test for a fixed sequence of writes. Consecutive deletions share a zxid, as when a session ends."""
    are_one = [False, *(type(a) is type(b) is Delete for a, b in pairwise(operations))]
    zxids = accumulate(0 if is_same else 10 for is_same in are_one)
    writes = [(one, SESSIONS[0], zxid) for one, zxid in zip(operations, zxids, strict=True)]
    return unit_test(name, lambda solution: _compare(solution, view, writes), "tree")


def _walks(view: View, versions: Sequence[int] = (p.ANY,), sequential: float = 0) -> UnitTest:
    def walk(random: Random) -> Iterator[Write]:
        """Yield 60 random writes. Each sequence has its own paths and operation mix, so some repeat one case often."""
        paths = random.sample(PATHS, random.choice([1, 2, len(PATHS)]))
        ephemeral, weights = random.choice([0, 0.25, 0.9]), [random.randint(1, 4) for _ in range(3)]
        zxid = 0
        for n in range(60):
            path, version = random.choice(paths), random.choice(versions)
            if is_numbered := random.random() < sequential:
                path = p.join(p.split(path)[0], random.choice(["", "n-", "m-"]))
            data = random.choice(["", f"{n}"])
            create = Create(path, data, random.random() < ephemeral, is_numbered)
            if is_numbered:
                path += f"{random.randrange(3):0{p.DIGITS}}"
            changes: list[p.Update] = [create, Delete(path, version), SetData(path, data, version)]
            (operation,) = random.choices(changes, weights)
            is_same_entry = zxid and isinstance(operation, Delete) and random.random() < 0.3
            zxid += not is_same_entry
            yield operation, random.choice(SESSIONS), zxid

    def failure(solution: Solution, writes: Sequence[Write]) -> Wrong | None:
        try:
            _compare(solution, view, writes)
        except Wrong as wrong:
            return wrong
        except NotRecorded:
            pass  # Without the reference solution, a failure cannot be minimized.
        return None

    def check(solution: Solution) -> None:
        for seed in range(24):
            writes: Sequence[Write] = [*walk(Random(seed))]
            try:
                _compare(solution, view, writes)
            except Wrong as wrong:
                while fewer := next(
                    (w for w in without_chunks(writes) if failure(solution, w)), None
                ):
                    writes = fewer
                next_input()
                raise failure(solution, writes) or wrong from None

    return unit_test("long random sequences of writes", check, "tree")


def _any_writes(view: View, versions: Sequence[int] = (p.ANY,)) -> UnitTest:
    """Return a property-based test that the tree is correct after any sequence of writes."""
    paths, data = st.sampled_from(PATHS), st.sampled_from(["", "1", "2"])
    operations = st.one_of(
        st.builds(Create, paths, data, st.booleans()),
        st.builds(Delete, paths, st.sampled_from(versions)),
        st.builds(SetData, paths, data, st.sampled_from(versions)),
    )

    def check(solution: Solution) -> None:
        @law(st.lists(st.tuples(operations, st.sampled_from(SESSIONS)), max_size=25), examples=30)
        def holds(writes: list[tuple[p.Update, int]]) -> None:
            _compare(solution, view, [(*write, zxid) for zxid, write in enumerate(writes, 1)])

        holds()

    return unit_test("short generated sequences of writes", check, "tree")


def _next(path: str) -> Create:
    return Create(path, sequential=True)


NODES = (
    _story(
        "create, update and delete a znode",
        _shape,
        Create("/a", "1"),
        SetData("/a", "2"),
        Delete("/a"),
        Delete("/a"),
    ),
    _story(
        "a znode requires a parent",
        _shape,
        Create("/a/b"),
        Create("/a"),
        Create("/a/b"),
        Create("/a"),
        Delete("/a"),
    ),
    _story(
        "operations on the root",
        _shape,
        Delete("/"),
        Create("/"),
        SetData("/", "1"),
        Create("/a"),
        Delete("/"),
    ),
    _story(
        "ephemeral znodes",
        _shape,
        *(Create(path, ephemeral=True) for path in ("/b", "/a", "/a/x")),
        Delete("/a"),
        Create("/a"),
    ),
    _story(
        "children are sorted as strings",
        _shape,
        *(
            Create(f"/{name}")
            for name in ("b", "a10", "a9", "B", "é", "a 1", "z-0000000001", "y-0000000002")
        ),
    ),
    _walks(_shape),
    _any_writes(_shape),
)

VERSIONS = (
    _story(
        "compare-and-set",
        _numbers,
        Create("/a"),
        *(SetData("/a", "x", version) for version in (0, 0, 2, 1, p.ANY)),
        *(Delete("/a", version) for version in (0, 3)),
    ),
    _story(
        "a parent's Stat tracks changes to its children",
        _numbers,
        *(Create(path) for path in ("/a", "/a/b", "/a/b/c")),
        SetData("/a/b", "x"),
        Delete("/a/b", 0),
        Delete("/a/b/c"),
    ),
    _story(
        "a re-created znode has a fresh Stat",
        _numbers,
        Create("/a"),
        SetData("/a", "x"),
        Delete("/a"),
        Create("/a"),
    ),
    _story(
        "one log entry deletes two znodes",
        _numbers,
        *(kind(path) for kind in (Create, Delete) for path in ("/a", "/b")),
    ),
    _story(
        "a znode is updated 300 times",
        _numbers,
        Create("/a"),
        *(SetData("/a", "x", n) for n in range(300)),
    ),
    _walks(_numbers, versions=(p.ANY, 0, 0, 1, 2)),
    _any_writes(_numbers, versions=(p.ANY, 0, 1, 2)),
)

SEQUENTIAL = (
    _story(
        "sequence numbers are not reused after a delete",
        _names,
        Create("/q"),
        *[_next("/q/n-")] * 2,
        Delete("/q/n-0000000001"),
        _next("/q/n-"),
    ),
    _story(
        "all children count toward the sequence number",
        _names,
        Create("/q"),
        Create("/q/x"),
        _next("/q/m-"),
        _next("/q/"),
        _next("/"),
    ),
    _story(
        "the sequential name already exists",
        _names,
        Create("/n-0000000001"),
        _next("/n-"),
        Create("/x/y"),
        _next("/m-"),
    ),
    _story(
        "a re-created parent restarts its sequence numbers",
        _names,
        Create("/q"),
        Create("/q/x"),
        Delete("/q/x"),
        Delete("/q"),
        Create("/q"),
        _next("/q/"),
    ),
    _story("sequence numbers with two digits", _names, *[_next("/n-")] * 12, *[_next("/m-")] * 2),
    _walks(_names, sequential=0.4),
)
