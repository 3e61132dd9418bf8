"""Exams of ``decisions.apply`` and ``insync.wanted_isr``: tables of what a controller decides, and a leader wants."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec import structs

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, expect
from labs.lab2_log.brokers import AlterPartition, PartitionState
from labs.lab2_log.metadata import (
    Alter,
    BrokerState,
    Cluster,
    Command,
    Fence,
    Prefer,
    Register,
    Rules,
)
from labs.lab2_log.replicas import Progress

ALL3 = ("b1", "b2", "b3")
P = "orders-0"


def moved_on(story: str, old: PartitionState, new: PartitionState) -> None:
    """Versions and epochs rise with what they count."""
    plain = structs.replace(new, version=old.version, leader_epoch=old.leader_epoch)
    if plain != old and new.version <= old.version:
        raise Wrong(
            f"decisions.apply changed the partition state without increasing its version ({story}).",
            f"more than {old.version}",
            new.version,
        )
    if new.leader != old.leader and new.leader_epoch <= old.leader_epoch:
        raise Wrong(
            f"decisions.apply changed the leader without increasing the leader epoch ({story}).",
            f"more than {old.leader_epoch}",
            new.leader_epoch,
        )


# -- tables: what a controller decides -------------------------------------------------------------


def led_by(leader: str, isr: str, elr: str = "") -> PartitionState:
    """Of epoch 5 and version 9. ``led_by("1", "12", "3")``: b1 leads, b1 and b2 are in the ISR, b3 in the ELR."""
    named = f"b{leader}" if leader else ""
    return PartitionState(P, ALL3, named, 5, _named(isr), 9, _named(elr))


def _named(digits: str) -> tuple[str, ...]:
    return tuple(f"b{digit}" for digit in digits)


def cluster(state: PartitionState, fenced: str = "") -> Cluster:
    """Each broker in life 10 and once in life 9."""
    brokers = {b: BrokerState(10, b[1] in fenced, (9,)) for b in ALL3}
    return Cluster(brokers, {P: state})


def ask(isr: str, sender: str = "b1", epoch: int = 5, version: int = 9) -> Alter:
    return Alter(sender, AlterPartition(1, P, epoch, _named(isr), version))


Row = tuple[str, str, str, tuple[Command, ...], Rules, str]
"""(story, before, who is fenced, commands, rules, after).

``"1/12/3"``: b1 leads, b1 and b2 are in the ISR, b3 is in the ELR.
"""
TWO, ONE = Rules(2), Rules(1)
LAX = Rules(2, unclean=True)


def silent(b: int, life: int = 10) -> Fence:
    return Fence(f"b{b}", life)


def back(b: int, life: int = 10) -> Register:
    """A repeated registration, from the current incarnation of the broker or delayed from an earlier one."""
    return Register(f"b{b}", life)


def killed(b: int, previous: int = 0) -> Register:
    """It is back in a new life, and was killed in the one before."""
    return Register(f"b{b}", 11, previous)


def ended(b: int) -> Register:
    """It is back in a new life, and the one before ended cleanly."""
    return Register(f"b{b}", 11, 10)


ELECTIONS: tuple[Row, ...] = (
    ("the leader is fenced", "1/123/", "", (silent(1),), TWO, "2/23/"),
    (
        "the leader is fenced, and replica order decides its successor",
        "3/123/",
        "",
        (silent(3),),
        TWO,
        "1/12/",
    ),
    (
        "the leader is fenced, and the next replica is not in the ISR",
        "1/13/",
        "",
        (silent(1),),
        ONE,
        "3/3/",
    ),
    ("the follower in an ISR of two is fenced", "1/12/", "", (silent(2),), TWO, "1/1/2"),
    ("the leader of an ISR of two is fenced", "1/12/", "", (silent(1),), TWO, "2/2/1"),
    ("the last live replica is fenced", "1/1/", "23", (silent(1),), TWO, "//1"),
    (
        "the last ISR member is declared dead (fenced) while other replicas are alive",
        "1/1/",
        "",
        (silent(1),),
        ONE,
        "//1",
    ),
    (
        "the last ISR member is fenced while an ELR member is alive",
        "1/1/3",
        "",
        (silent(1),),
        TWO,
        "3/3/1",
    ),
    ("an ELR member returns", "//23", "123", (back(3),), TWO, "3/3/2"),
    ("a replica outside the ELR returns", "//23", "123", (back(1),), TWO, "//23"),
    ("an ELR member restarts after a clean shutdown", "//2", "123", (ended(2),), TWO, "2/2/"),
    ("an ELR member restarts after a crash", "//2", "123", (killed(2),), TWO, "//"),
    (
        "an ELR member reports the clean shutdown of an older incarnation",
        "//2",
        "123",
        (killed(2, 9),),
        TWO,
        "//",
    ),
    ("a follower restarts after a crash", "1/123/", "", (killed(2),), TWO, "1/13/"),
    ("a follower restarts after a clean shutdown", "1/123/", "", (ended(2),), TWO, "1/123/"),
    (
        "the follower in an ISR of two restarts after a crash",
        "1/12/",
        "",
        (killed(2),),
        TWO,
        "1/1/",
    ),
    (
        "the leader restarts after a crash, before it is fenced",
        "1/123/",
        "",
        (killed(1),),
        TWO,
        "2/23/",
    ),
    (
        "the last ISR member restarts after a crash, as in KIP-966",
        "3/3/",
        "12",
        (killed(3),),
        ONE,
        "//",
    ),
    ("the last ISR member restarts after a clean shutdown", "3/3/", "12", (ended(3),), ONE, "3/3/"),
    (
        "a heartbeat that a broker sent before its last restart arrives late",
        "1/123/",
        "",
        (back(1, 9),),
        TWO,
        "1/123/",
    ),
    (
        "a heartbeat that a broker sent two restarts ago arrives late",
        "1/123/",
        "",
        (ended(2), back(2, 9)),
        TWO,
        "1/123/",
    ),
    (
        "a broker's run from before its last restart is declared dead",
        "1/123/",
        "",
        (silent(1, 9),),
        TWO,
        "1/123/",
    ),
    (
        "a follower is fenced and returns without a restart",
        "1/123/",
        "",
        (silent(3), back(3)),
        TWO,
        "1/12/",
    ),
    (
        "no ISR or ELR member is alive, and unclean elections are allowed",
        "//2",
        "123",
        (killed(3),),
        LAX,
        "3/3/",
    ),
    (
        "an ELR member is alive, and unclean elections are allowed",
        "1/1/2",
        "",
        (silent(1),),
        LAX,
        "2/2/1",
    ),
    ("the preferred leader is requested", "3/123/", "", (Prefer(P),), TWO, "1/123/"),
    (
        "the preferred leader is requested, but the first replica is fenced",
        "3/23/",
        "1",
        (Prefer(P),),
        TWO,
        "2/23/",
    ),
    ("the preferred replica is already the leader", "1/123/", "", (Prefer(P),), TWO, "1/123/"),
    ("the ISR grows back to min_insync", "1/1/23", "", (ask("12"),), TWO, "1/12/"),
    ("the ISR grows but stays below min_insync", "1/1/23", "", (ask("12"),), Rules(3), "1/12/3"),
    ("two followers leave the ISR together", "1/123/", "", (ask("1"),), TWO, "1/1/23"),
    (
        "two followers leave the ISR one after the other",
        "1/123/",
        "",
        (ask("12"), ask("1", version=10)),
        TWO,
        "1/1/2",
    ),
)


def elections(solution: Solution) -> None:
    decisions = solution.module("decisions")
    for story, before, fenced, commands, rules, wanted in ELECTIONS:
        start = after = cluster(led_by(*before.split("/")), fenced)
        for command in commands:
            after = decisions.apply(after, command, rules)
        old, new = led_by(*before.split("/")), after.partitions[P]
        if start != cluster(old, fenced):
            raise Wrong(
                f"decisions.apply modified the Cluster that was passed to it, instead of a copy ({story}).",
                "an unchanged argument",
                start,
            )
        got = f"{new.leader[1:]}/{_digits(new.isr)}/{_digits(new.elr)}"
        if got != wanted:
            told = ", then ".join(map(repr, commands))
            raise Wrong(
                f"decisions.apply had to produce [{_told(wanted)}], but produced [{_told(got)}]. The "
                f"case: {story}. The initial state was [{_told(before)}] with "
                f"min_insync={rules.min_insync}. (The ISR is the set of in-sync replicas; the ELR is the "
                f"set of other replicas that may be elected.) The input was {told}.",
                _told(wanted),
                _told(got),
            )
        moved_on(story, old, new)
        is_same = (
            new.leader == old.leader
            and story != "the last ISR member restarts after a clean shutdown"
        )
        if is_same and new.leader_epoch != old.leader_epoch:
            raise Wrong(
                f"decisions.apply changed the leader epoch although the leader stayed the same ({story}).",
                "the same epoch",
                new.leader_epoch,
            )
        unclean = (
            new.leader_epoch
            if story == "no ISR or ELR member is alive, and unclean elections are allowed"
            else old.unclean
        )
        expect(
            new.unclean,
            unclean,
            f"decisions.apply left `unclean` at {new.unclean}, but it must be {unclean}. That field holds "
            "the epoch of the latest unclean election (one whose winner may lack committed records), or "
            f"-1 if there was none. The case: {story}.",
        )


def _digits(names: Iterable[str]) -> str:
    return "".join(name[1:] for name in names)


def _told(what: str) -> str:
    leader, isr, elr = what.split("/")
    leads = f"leader b{leader}" if leader else "no leader"
    return (
        f"{leads}; ISR {', '.join(_named(isr)) or 'empty'}; ELR {', '.join(_named(elr)) or 'empty'}"
    )


def a_new_epoch(solution: Solution) -> None:
    """A leader that is back in another life, cleanly, leads in another epoch: it knows nothing of its followers."""
    decisions = solution.module("decisions")
    before = cluster(led_by("1", "123"))
    new = decisions.apply(before, Register("b1", 11, 10), TWO).partitions[P]
    if new.leader_epoch <= 5:
        raise Wrong(
            "decisions.apply did not start a new leader epoch when the leader restarted after a clean "
            "shutdown.",
            "an epoch greater than 5",
            new.leader_epoch,
        )


ISR_CHANGES: tuple[tuple[str, Cluster, Alter, bool, str], ...] = (
    ("from the leader, with the current epoch and version", cluster(led_by("1", "123")), ask("12"), True, "12"),
    ("with an older version", cluster(led_by("1", "12")), ask("123", version=8), False, "12"),
    ("with a version that does not exist yet", cluster(led_by("1", "12")), ask("123", version=10), False, "12"),
    ("with an older leader epoch", cluster(led_by("1", "12")), ask("123", epoch=4), False, "12"),
    ("from a former leader", cluster(led_by("2", "12")), ask("123"), False, "12"),
    ("that includes a fenced broker", cluster(led_by("1", "12"), "3"), ask("123"), True, "12"),
)  # fmt: skip


def compare_and_set(solution: Solution) -> None:
    decisions = solution.module("decisions")
    for story, before, request, is_granted, isr in ISR_CHANGES:
        new = decisions.apply(before, request, TWO).partitions[P]
        if _digits(new.isr) != isr:
            raise Wrong(
                f"The controller received a request to change the in-sync replicas (ISR) {story}. After "
                f"it, the ISR had to be [{', '.join(_named(isr))}], but decisions.apply returned "
                f"[{', '.join(new.isr)}]. {request.broker} had sent {request.request!r}.",
                f"ISR {', '.join(_named(isr))}",
                f"ISR {', '.join(new.isr)}",
            )
        if not is_granted and new != before.partitions[P]:
            raise Wrong(
                f"decisions.apply accepted an AlterPartition {story}. It must reject that request and "
                "leave the partition state unchanged.",
                before.partitions[P],
                new,
            )
        if is_granted and new.version <= 9:
            raise Wrong(
                "decisions.apply did not increase the version when it accepted an AlterPartition "
                f"{story}. A duplicate of the request would be accepted too.",
                "10",
                new.version,
            )
    stranger = Alter("b1", AlterPartition(1, "no such partition", 5, ALL3, 9))
    before = cluster(led_by("1", "12"))
    if decisions.apply(before, stranger, TWO) != before:
        raise Wrong(
            "decisions.apply changed the cluster state for an AlterPartition that names an unknown partition.",
            "no change",
            "a changed cluster state",
        )


# -- tables: what a leader wants -------------------------------------------------------------------


def in_time(solution: Solution) -> None:
    """A follower that keeps up stays, whatever it lacks; one that has not been caught up for too long goes."""
    insync = solution.module("insync")
    now, lag = 1_000 * MS, 300 * MS
    state = led_by("1", "123")
    for story, b2, wanted in (
        (
            "is 10,000 records behind, but it had all of the leader's records only 2 ms ago",
            Progress(0, now - 2 * MS, 10_000, now),
            "123",
        ),
        ("was last caught up exactly lag_time ago", Progress(5, now - lag, 9, now), "123"),
        (
            "has been one record behind for longer than lag_time",
            Progress(9, now - lag - 1, 10, now),
            "13",
        ),
        (
            "has not fetched for longer than lag_time",
            Progress(10, now - lag - 1, 10, now - lag - 1),
            "13",
        ),
    ):
        progress = {"b2": b2, "b3": Progress(10, now, 10, now)}
        got = insync.wanted_isr(state, progress, 10, now, lag)
        if _digits(got) != wanted:
            raise Wrong(
                f"b2 is one of the in-sync replicas (ISR) and {story}. wanted_isr had to "
                f"{'keep' if '2' in wanted else 'remove'} b2 and return [{', '.join(_named(wanted))}], "
                f"but it returned [{', '.join(got)}].",
                f"ISR {', '.join(_named(wanted))}",
                f"ISR {', '.join(got)}",
            )


def caught_up(solution: Solution) -> None:
    """A newcomer has reached what is committed, and what the leader began with, and is there."""
    insync = solution.module("insync")
    now, lag = 1_000 * MS, 300 * MS
    state = led_by("1", "13")
    for story, end, fetched, wanted in (
        ("has just reached the offset required to join", 10, now, "123"),
        ("is past the offset required to join", 12, now, "123"),
        ("is one record short of the offset required to join", 9, now, "13"),
        ("has not fetched in this epoch", -1, 0, "13"),
        (
            "has reached the required offset but has not fetched for longer than lag_time",
            10,
            now - lag - 1,
            "13",
        ),
    ):
        progress = {"b2": Progress(end, fetched, end, fetched), "b3": Progress(12, now, 12, now)}
        got = insync.wanted_isr(state, progress, 10, now, lag)
        if _digits(got) != wanted:
            raise Wrong(
                f"b2 is not one of the in-sync replicas (ISR), and it {story}. wanted_isr had to "
                f"{'add b2' if '2' in wanted else 'leave b2 out'} and return "
                f"[{', '.join(_named(wanted))}], but it returned [{', '.join(got)}].",
                f"ISR {', '.join(_named(wanted))}",
                f"ISR {', '.join(got)}",
            )
