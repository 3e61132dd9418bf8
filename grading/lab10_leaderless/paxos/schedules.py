"""The schedules of part 10F. Times are in milliseconds. By default, the nodes are r1, r2 and r3.

Students may define the messages, so a schedule cannot aim at one. To interrupt a proposer at every stage, it starts
operations on several keys 1 ms apart, and then injects one fault. An operation must succeed only if it is alone
on its key, so a schedule that tests progress waits for the timeout before it uses the key again.
"""

from __future__ import annotations

from distlab.core import MS
from distlab.faults import Noise
from distlab.grade.scenario import Call
from distlab.grade.schedules import (
    call,
    clog,
    crash,
    cut,
    from_steps,
    named,
    partition,
    power_failure,
)

KEYS = [f"k{number}" for number in range(8)]


def read(at: float, node: str, key: str = "x") -> Call:
    return call(at, node, "Read", key=key)


def write(at: float, node: str, value: str, key: str = "x") -> Call:
    return call(at, node, "Write", key=key, value=value)


def cas(at: float, node: str, old: str | None, new: str, key: str = "x") -> Call:
    return call(at, node, "Cas", key=key, old=old, new=new)


def staggered(end: int, node: str, new: str) -> list[Call]:
    """Set each of ``KEYS`` if it has no value, one per millisecond until ``end``."""
    return [cas(end - len(KEYS) + n, node, None, new, key) for n, key in enumerate(KEYS)]


def cas_all(at: int, node: str, old: str | None, new: str) -> list[Call]:
    return [cas(at, node, old, new, key) for key in KEYS]


def read_all(at: int, node: str) -> list[Call]:
    return [read(at, node, key) for key in KEYS]


schedule = named(from_steps)

SCHEDULES = (
    schedule(
        "no faults",
        "A compare-and-set returns the value that it found, whether or not it matches.",
        cas(5, "r1", None, "a"),
        cas(150, "r2", None, "b"),
        read(300, "r3"),
        write(450, "r1", ""),
        cas(600, "r2", "", "c"),
        read(750, "r3"),
        read(750, "r1", "y"),
    ),
    schedule(
        "two proposers compete",
        "At most one of two compare-and-set operations with the same old value may find it.",
        *staggered(20, "r1", "a"),
        *cas_all(16, "r3", None, "b"),
        *read_all(300, "r2"),
    ),
    schedule(
        "concurrent operations at one proposer",
        "Two operations must never share a ballot.",
        *staggered(20, "r1", "a"),
        *cas_all(16, "r1", None, "b"),
        *read_all(300, "r2"),
        noise=Noise(seed=1, delay=(1 * MS, 5 * MS)),
    ),
    schedule(
        "a replica misses several operations",
        "Its proposer must overtake their ballots, and build on the value with the highest one.",
        write(5, "r3", "a"),
        partition(50, "r1 r2 | r3", 350),
        write(60, "r1", "b"),
        write(170, "r2", "c"),
        write(280, "r1", "d"),
        *power_failure(390, "r2"),
        partition(400, "r1 | r2 r3", 300),
        cas(420, "r3", "a", "e"),
        read(2_500, "r1"),
    ),
    schedule(
        "all replicas lose power",
        "An accepted value must be on the disk before it is acknowledged.",
        *staggered(30, "r1", "a"),
        *power_failure(31, "r1", "r2", "r3"),
        *cas_all(100, "r2", None, "b"),
        *power_failure(250, "r1", "r2", "r3"),
        *read_all(300, "r3"),
    ),
    schedule(
        "an accept arrives after a higher ballot",
        "An acceptor must keep its promise.",
        *staggered(20, "r1", "a"),
        clog(20, "r1", "r2", 150),
        partition(0, "r1 | r3", 400),
        *cas_all(30, "r3", None, "b"),
        *read_all(500, "r2"),
    ),
    schedule(
        "an acceptor restarts between a promise and an accept",
        "A promise must survive a crash.",
        partition(0, "r1 | r3", 400),
        *staggered(20, "r1", "a"),
        clog(20, "r1", "r2", 60),
        *staggered(50, "r3", "b"),
        clog(50, "r3", "r2", 100),
        *power_failure(60, "r2"),
        *read_all(500, "r2"),
    ),
    schedule(
        "an acceptor restarts after it promises the next round",
        "A promise must survive a crash, however ties between ballots are broken.",
        *staggered(20, "r1", "a"),
        partition(20, "r1 | r3", 400),  # r3 has seen r1's ballots, so its own need not win a tie
        clog(20, "r1", "r2", 60),
        *staggered(50, "r3", "b"),
        clog(50, "r3", "r2", 100),
        *power_failure(60, "r2"),
        *read_all(500, "r2"),
    ),
    schedule(
        "a value reaches only one acceptor",
        "A read or a failed comparison that returns this value must first have it accepted by a majority.",
        *staggered(100, "r1", "a"),
        cut(100, "r1", "r2", 30),
        cut(100, "r1", "r3", 30),
        *power_failure(120, "r1"),
        partition(140, "r1 r2 | r3", 160),
        *cas_all(150, "r2", "z", "b"),
        *power_failure(285, "r2"),
        partition(300, "r1 | r2 r3", 200),
        *read_all(310, "r3"),
    ),
    schedule(
        "a read finds a value on one acceptor",
        "A later read with another majority must return that value too.",
        *staggered(100, "r1", "a"),
        cut(100, "r1", "r2", 30),
        cut(100, "r1", "r3", 30),
        *power_failure(120, "r1"),
        partition(140, "r1 r2 | r3", 160),
        *read_all(150, "r2"),
        *power_failure(285, "r2"),
        partition(300, "r1 | r2 r3", 200),
        *read_all(310, "r3"),
    ),
    schedule(
        "another proposer adopts an interrupted value",
        "The first proposer must neither report a failure nor apply its operation again.",
        *staggered(20, "r1", "a"),
        cut(20, "r2", "r1", 200),
        partition(0, "r1 | r3", 220),
        *read_all(50, "r3"),
        *read_all(500, "r2"),
    ),
    schedule(
        "an accept times out, and takes effect later",
        "The outcome of an unfinished accept phase is unknown.",
        *staggered(20, "r1", "a"),
        partition(20, "r1 | r2 r3", 500),
        partition(520, "r1 r2 | r3", 200),
        *read_all(530, "r1"),
        timeout=400,
    ),
    schedule(
        "a proposer restarts",
        "It must not reuse a ballot, nor count replies to its earlier incarnation.",
        *staggered(20, "r1", "a"),
        clog(20, "r2", "r1", 60),
        clog(20, "r3", "r1", 60),
        *power_failure(30, "r1"),
        *cas_all(50, "r1", None, "b"),
        *read_all(300, "r3"),
    ),
    schedule(
        "every message is duplicated",
        "Two replies from one acceptor count once, and half of the acceptors are not a majority.",
        partition(0, "r1 r2 | r3 r4", 150),
        cas(5, "r1", None, "a"),
        cas(5, "r3", None, "b"),
        write(10, "r2", "c", "y"),
        read(500, "r4"),
        noise=Noise(duplicate=1.0),
        nodes=4,
    ),
    schedule(
        "replies are lost until a partition heals",
        "The proposer must resend its request in both phases, and the acceptors must reply again.",
        *staggered(20, "r1", "a"),
        cut(20, "r2", "r1", 200),
        cut(20, "r3", "r1", 200),
        *read_all(2_100, "r2"),
    ),
    schedule(
        "two of five replicas are down",
        "A proposer must not wait for more than a majority.",
        crash(0, "r1", 4_500),
        crash(0, "r4", 4_500),
        write(5, "r2", "a"),
        cas(5, "r5", None, "b", "y"),
        read(5, "r3", "z"),
        read(2_100, "r3"),
        nodes=5,
    ),
)
