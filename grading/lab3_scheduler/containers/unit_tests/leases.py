"""Unit tests of the pure functions in ``leases.py`` and ``binding.py``."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from typing import Any

from hypothesis import strategies as st
from msgspec import structs

from distlab.core import MS
from distlab.core.codec import encode
from distlab.grade.laws import law
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab3_scheduler.containers.cluster import KEY
from grading.lab3_scheduler.containers.judges import words
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.scheduling import ANY, Ask, Resources

SMALL = Resources(1024, 1)
LEASE = p.Lease((1 << 40) | 7, "app-1", 1, "node-1", 3, SMALL, "", 500 * MS, 1)
TASK = p.Task("t1")


# -- Leases ------------------------------------------------------------------------------------------------------


def hmac_sha256(key: bytes, text: bytes) -> bytes:
    """Compute HMAC-SHA-256 as RFC 2104 defines it: H(K xor opad, H(K xor ipad, text)), with K padded to 64 bytes."""
    padded = key.ljust(64, b"\0")
    inner = hashlib.sha256(bytes(b ^ 0x36 for b in padded) + text).digest()
    return hashlib.sha256(bytes(b ^ 0x5C for b in padded) + inner).digest()


def signature(solution: Solution) -> None:
    """A lease's signature must be the HMAC-SHA-256 of the encoded lease."""
    got = solution.module("leases").sign(KEY, LEASE)
    expected = p.SignedLease(LEASE, hmac_sha256(KEY, encode(LEASE)))
    require(
        got == expected,
        "leases.sign(key, lease) returned the wrong result. "
        "It must return SignedLease(lease, mac), where mac is the HMAC-SHA-256 of encode(lease).",
        f"the same lease with mac {expected.mac.hex()}",
        f"mac {mac.hex()}" if isinstance(mac := getattr(got, "mac", None), bytes) else got,
    )


def faults(solution: Solution) -> None:
    """``leases.validate`` must reject forged, misdirected and expired leases, and report the first check that fails."""
    validate = solution.module("leases").validate
    good = p.SignedLease(LEASE, hmac_sha256(KEY, encode(LEASE)))
    other: dict[str, Any] = {
        "container": LEASE.container + 1,
        "app": "app-2",
        "attempt": 2,
        "node": "node-2",
        "life": 4,
        "resources": Resources(8192, 8),
        "label": "gpu",
        "expiry": LEASE.expiry * 10,
        "epoch": 2,
    }
    forged = {
        name: structs.replace(good, lease=structs.replace(LEASE, **{name: value}))
        for name, value in other.items()
    }
    cases = [("a valid lease", good, "node-1", 3, 1, 0, "")]
    cases += [
        (
            f"a lease whose {name!r} field was changed after signing",
            lease,
            "node-2" if name == "node" else "node-1",
            3,
            1,
            0,
            p.BAD_SIGNATURE,
        )
        for name, lease in forged.items()
    ]
    cases += [
        (
            "a lease with an empty signature",
            p.SignedLease(LEASE, b""),
            "node-1",
            3,
            1,
            0,
            p.BAD_SIGNATURE,
        ),
        (
            "a lease with a truncated signature",
            p.SignedLease(LEASE, good.mac[:16]),
            "node-1",
            3,
            1,
            0,
            p.BAD_SIGNATURE,
        ),
        ("a lease for another node", good, "node-2", 3, 1, 0, p.WRONG_NODE),
        ("a lease issued before the node's latest restart", good, "node-1", 4, 1, 0, p.OLD_LIFE),
        (
            "a lease for a future incarnation of the node (each restart begins a new incarnation)",
            good,
            "node-1",
            2,
            1,
            0,
            p.OLD_LIFE,
        ),
        (
            "a lease from a ResourceManager that has since been replaced",
            good,
            "node-1",
            3,
            2,
            0,
            p.OLD_EPOCH,
        ),
        (
            "a lease from a newer ResourceManager than the one that the node knows",
            good,
            "node-1",
            3,
            0,
            0,
            "",
        ),
        ("a lease just before its expiry time", good, "node-1", 3, 1, LEASE.expiry - 1, ""),
        ("a lease exactly at its expiry time", good, "node-1", 3, 1, LEASE.expiry, p.EXPIRED),
        (
            "a forged lease that also fails every other check",
            forged["app"],
            "node-2",
            4,
            2,
            LEASE.expiry,
            p.BAD_SIGNATURE,
        ),
        (
            "an expired lease for another node and incarnation, from a replaced ResourceManager",
            good,
            "node-2",
            4,
            2,
            LEASE.expiry,
            p.WRONG_NODE,
        ),
        (
            "an expired lease for another incarnation, from a replaced ResourceManager",
            good,
            "node-1",
            4,
            2,
            LEASE.expiry,
            p.OLD_LIFE,
        ),
        (
            "an expired lease from a replaced ResourceManager",
            good,
            "node-1",
            3,
            2,
            LEASE.expiry,
            p.OLD_EPOCH,
        ),
    ]
    for name, signed, node, life, epoch, time, expected in cases:
        got = validate(signed, KEY, node, life, epoch, time)
        require(
            got == expected,
            f"leases.validate() returned the wrong result when it was given {name}. It must "
            + (
                f"reject this lease with the error {expected}."
                if expected
                else "accept this lease by returning an empty string."
            ),
            words.error(expected),
            words.error(got),
        )


# -- Late binding ------------------------------------------------------------------------------------------------


def sizes_and_labels(solution: Solution) -> None:
    """``binding.choose`` must pick only a task that has exactly the lease's size and label."""
    choose = solution.module("binding").choose
    small, large = Resources(1024, 1), Resources(2048, 2)
    cases = [
        (
            "the only waiting task is larger than the container",
            [p.Task("a", capability=large)],
            None,
        ),
        (
            "the only waiting task is smaller than the container",
            [p.Task("a", capability=Resources(512, 1))],
            None,
        ),
        (
            "the only waiting task needs more CPU cores than the container has",
            [p.Task("a", capability=Resources(1024, 2))],
            None,
        ),
        (
            "the only waiting task has a different label than the container",
            [p.Task("a", label="gpu")],
            None,
        ),
        ("no task is waiting", [], None),
        (
            "only the last of three tasks matches the container's size and label",
            [p.Task("a", capability=large), p.Task("b", label="gpu"), p.Task("c")],
            "c",
        ),
        (
            "the most urgent task is larger than the container",
            [p.Task("a", capability=large, priority=-1), p.Task("b")],
            "b",
        ),
    ]
    check_choices(choose, structs.replace(LEASE, resources=small), cases)


def whose_data_is_there(solution: Solution) -> None:
    """``binding.choose`` must rank tasks by priority, then by preferred node, and then by their order in the list."""
    choose = solution.module("binding").choose
    here, there = "node-1", "node-2"
    cases = [
        (
            "tasks 'a' and 'b' wait in that order and neither prefers the container's node",
            [p.Task("a"), p.Task("b")],
            "a",
        ),
        (
            "the data of task 'b' is on the container's node and task 'a' has no preference",
            [p.Task("a"), p.Task("b", prefers=here)],
            "b",
        ),
        (
            "task 'a' waits first but prefers another node and task 'b' has no preference",
            [p.Task("a", prefers=there), p.Task("b")],
            "a",
        ),
        (
            "tasks 'a' and 'b' wait in that order and both prefer the container's node",
            [p.Task("a", prefers=here), p.Task("b", prefers=here)],
            "a",
        ),
        (
            "task 'a' prefers the container's node but task 'b' is more urgent",
            [p.Task("a", prefers=here, priority=2), p.Task("b", prefers=there)],
            "b",
        ),
        (
            "tasks 'a' and 'b' are equally urgent and only 'b' prefers the container's node",
            [p.Task("a", prefers=there, priority=1), p.Task("b", prefers=here, priority=1)],
            "b",
        ),
    ]
    check_choices(choose, LEASE, cases)


def waiting_tasks(*sizes: Resources) -> st.SearchStrategy[list[p.Task]]:
    """Generate tasks with these sizes, whose names are in no particular order."""
    task = st.builds(
        p.Task,
        st.sampled_from(("a", "b", "c", "t2", "t10")),
        capability=st.sampled_from(sizes),
        prefers=st.sampled_from((ANY, "node-1", "node-2")),
        priority=st.sampled_from((0, 2, 10)),
    )
    return st.lists(task, min_size=2, unique_by=lambda each: each.name)


def any_waiting_tasks(solution: Solution) -> None:
    """``binding.choose`` must follow the ranking for arbitrary tasks of the lease's size."""
    choose = solution.module("binding").choose

    @law(waiting_tasks(SMALL))
    def holds(waiting: list[p.Task]) -> None:
        urgent = [t for t in waiting if all(t.priority <= other.priority for other in waiting)]
        best = [t for t in urgent if t.prefers == LEASE.node] or urgent
        tasks = ", ".join(
            f"{t.name!r} (priority {t.priority}, prefers {t.prefers})" for t in waiting
        )
        told = f"the container is on {LEASE.node}, and these tasks wait in this order: {tasks}"
        check_choices(choose, LEASE, [(told, waiting, best[0].name)])

    holds()


def check_choices(
    choose: Any, lease: p.Lease, cases: Sequence[tuple[str, list[p.Task], str | None]]
) -> None:
    for name, waiting, expected in cases:
        got = choose(list(waiting), lease)
        require(
            (got.name if got is not None else None) == expected,
            f"binding.choose() picked the wrong waiting task for a granted container. In this test, {name}.",
            _task(expected),
            _task(got and got.name),
        )


def _task(name: str | None) -> str:
    return f"task {name!r}" if name else "no task (None)"


def alike_ones_are_counted(solution: Solution) -> None:
    """``binding.asks_for`` must merge tasks with the same requirements into one request."""
    large = Resources(2048, 2)
    waiting = [
        p.Task("a"),
        p.Task("b", steps=99),
        p.Task("c", capability=large),
        p.Task("d", prefers="node-2"),
        p.Task("e", label="gpu"),
        p.Task("f", priority=1),
        p.Task("g", prefers="node-2"),
    ]
    expected = {
        Ask(SMALL, 2),
        Ask(large, 1),
        Ask(SMALL, 2, location="node-2"),
        Ask(SMALL, 1, label="gpu"),
        Ask(SMALL, 1, priority=1, location=ANY),
    }
    got = solution.module("binding").asks_for(waiting)
    missing = sorted(expected - set(got), key=repr)
    require(
        set(got) == expected and len(got) == len(expected),
        (
            "binding.asks_for() returned the wrong requests for seven tasks. "
            "It must merge tasks with the same size, label, priority and preferred node. "
        )
        + (
            f"Its result lacks the request for {words.request(missing[0])}."
            if missing
            else "Its result has extra requests."
        ),
        "5 requests, none missing",
        f"{words.counted(len(got), 'request')}, {len(missing) or 'none'} missing",
    )
