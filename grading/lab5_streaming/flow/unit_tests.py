"""Unit tests of the partitioners, the channel queues and a task's routing (part 5A1)."""

from __future__ import annotations

from collections import Counter
from functools import partial
from random import Random

from hypothesis import strategies as st

from distlab.core import MS, Address
from distlab.core.effects import Sent
from distlab.grade.costs import entries_with_tables
from distlab.grade.laws import law
from distlab.grade.narrator import counted, listed
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, require
from grading.lab5_streaming.flow.fakes import Neighbours, three_outputs
from grading.lab5_streaming.flow.judges import SPARE
from labs.lab5_streaming.graph import Edge, Job, Vertex
from labs.lab5_streaming.stream import (
    MAX_PARALLELISM,
    Batch,
    EndOfInput,
    Records,
    Watermark,
    Written,
    key_group,
)

RANGES = {
    1: [(0, 127)],
    2: [(0, 63), (64, 127)],
    3: [(0, 42), (43, 85), (86, 127)],
    5: [(0, 25), (26, 51), (52, 76), (77, 102), (103, 127)],
}
"""The first and last key group of each subtask, by parallelism p. Subtask i starts at group ceil(128 i / p)."""

KEYS = 150_000
"""The number of distinct keys in the cache test, about twice as many as the reference solution caches."""
SAMPLE = 3000
"""The number of keys used to measure whether a partitioner has a cache, and how many entries it stores per key."""

SPREAD = {
    "rebalance": "It must use round-robin, so the counts may differ by at most one.",
    "shuffle": "It must choose at random, so each subtask must get more than half of an equal share.",
    "global": "It must send every record to subtask 0.",
    "key_by": "The records have 40 different keys, so every subtask must get some.",
    "partial_key": (
        "It must spread each key evenly over two subtasks, and all of these records have the same key."
    ),
}
"""The distribution rule of each partitioner, as quoted in failure messages."""


def batch(first: int, count: int, keys: int) -> Records:
    numbers = range(first, first + count)
    return Records(tuple(f"k{n % keys}" for n in numbers), tuple(numbers), tuple(numbers))


def owners(solution: Solution) -> None:
    """Check that ``owner_of`` divides the key groups into equal, contiguous ranges."""
    owner_of = solution.module("partitioners").owner_of
    for targets, ranges in RANGES.items():
        for owner, (first, last) in enumerate(ranges):
            for group in range(first, last + 1):
                if (found := owner_of(group, targets)) != owner:
                    raise Wrong(
                        f"owner_of({group}, {targets}) returned a subtask that does not own key group "
                        f"{group}. The 128 key groups (hash buckets) must be divided among the subtasks in "
                        "equal, contiguous ranges.",
                        f"subtask {owner}",
                        f"subtask {found}",
                    )
    for targets in range(1, MAX_PARALLELISM + 1):
        starts = [-(-i * MAX_PARALLELISM // targets) for i in range(targets + 1)]
        for owner in range(targets):
            for group in (starts[owner], starts[owner + 1] - 1):
                if owner_of(group, targets) != owner:
                    raise Wrong(
                        f"owner_of({group}, {targets}) did not return subtask {owner}, which owns key "
                        f"group (hash bucket) {group}."
                    )


def choices(solution: Solution) -> None:
    """Check that a key's candidates are its owner and another subtask, and that second candidates are spread evenly."""
    two_choices = solution.module("partitioners").two_choices
    for targets in (1, 2, 3, 8):
        others: Counter[int] = Counter()
        for n in range(400):
            first, other = two_choices(f"k{n}", targets)
            if first != key_group(f"k{n}") * targets // MAX_PARALLELISM:
                raise Wrong(
                    f"two_choices('k{n}', {targets}) returned subtask {first} as the first candidate for "
                    "the key. The first candidate must be the subtask that owns the key's group (hash "
                    "bucket)."
                )
            if (first == other) != (targets == 1) or not 0 <= other < targets:
                raise Wrong(
                    f"two_choices('k{n}', {targets}) returned subtasks {first} and {other} as the key's "
                    f"candidates. The second must be between 0 and {targets - 1}, and must differ from "
                    "the first unless there is only one subtask."
                )
            others[other] += 1
        if min(others[target] for target in range(targets)) < 400 // targets // 3:
            raise Wrong(
                f"For 400 different keys, two_choices() rarely or never picked one of the {targets} "
                "subtasks as the second candidate. Second candidates must be spread evenly.",
                f"at least {400 // targets // 3} keys for each subtask",
                f"{counted(min(others[t] for t in range(targets)), 'key')} for one subtask",
            )


def laws(solution: Solution) -> None:
    """Check that every partitioner delivers all records in order and distributes them according to its rule."""
    make = solution.module("partitioners").partitioner
    random = Random(5)
    for kind in ("forward", "key_by", "rebalance", "shuffle", "broadcast", "global", "partial_key"):
        for targets in (1,) if kind == "forward" else (1, 2, 3, 7):
            dealer = make(kind, 1, targets)
            got: Counter[int] = Counter()
            first = 0
            for count in (1, 5, 0, 2, 300, 1, 1):
                records = batch(first, count, 1 if kind == "partial_key" else 40)
                dealt = dealer.deal(records, random)
                where = (
                    f"When the {kind} partitioner divided a batch of {counted(count, 'record')} among "
                    f"{counted(targets, 'subtask')}"
                )
                copies = targets if kind == "broadcast" and count else 1
                everything = sorted(value for share in dealt.values() for value in share.values)
                if everything != sorted(copies * list(records.values)):
                    raise Wrong(
                        f"{where}, it lost or duplicated records.",
                        f"records {sorted(copies * list(records.values))}",
                        f"records {everything}",
                    )
                for target, share in dealt.items():
                    rows = list(zip(share.keys, share.times, share.values, strict=True))
                    there = list(zip(records.keys, records.times, records.values, strict=True))
                    if not 0 <= target < targets or rows != [r for r in there if r in set(rows)]:
                        raise Wrong(
                            f"{where}, it reordered or changed the records for subtask {target}."
                            if 0 <= target < targets
                            else f"{where}, it sent records to subtask {target}, which does not exist."
                        )
                    got[target] += len(share)
                first += count
            _check_spread(kind, targets, [got[t] for t in range(targets)])


def _check_spread(kind: str, targets: int, counts: list[int]) -> None:
    """Check the distribution of 310 records among the subtasks. For ``partial_key``, all records have the same key."""
    used = sum(count > 0 for count in counts)
    is_right = {
        "rebalance": max(counts) - min(counts) <= 1,
        "shuffle": min(counts) > 310 // targets // 2,
        "global": counts[0] == 310,
        "key_by": used == targets,
        "partial_key": used == min(2, targets) and max(counts) - min(c for c in counts if c) <= 1,
    }
    why = (
        f"The {kind} partitioner divided 310 records wrongly among {counted(targets, 'downstream subtask')}, "
        f"which received {listed([*map(str, counts)])} records. {SPREAD.get(kind)}"
    )
    require(is_right.get(kind, True), why)


def numbers_as_keys(solution: Solution) -> None:
    """Check that ``key_by`` hashes integer keys like any other key."""
    module = solution.module("partitioners")
    for targets in (2, 3):
        for key in (*range(-3, 12), 1 << 40):
            records = Records((key,), (0,), (0,))
            if (
                found := list(module.partitioner("key_by", 0, targets).deal(records, Random(1)))
            ) != [key_group(key) * targets // MAX_PARALLELISM]:
                raise Wrong(
                    f"The key_by partitioner sent the integer key {key!r} to a subtask that does not own it. "
                    f"An integer key must be hashed with key_group() like any other key. There are {targets} "
                    "downstream subtasks.",
                    f"subtask {key_group(key) * targets // MAX_PARALLELISM}",
                    f"subtask {listed([*map(str, found)]) or 'none'}",
                )


def key_by_law(solution: Solution) -> None:
    """Check on random batches that ``key_by`` sends each record, in order, to the owner of its key group."""
    make = solution.module("partitioners").partitioner
    any_key = st.integers(-5, 300) | st.text("abé7", max_size=3)

    @law(st.lists(any_key, min_size=1, max_size=12), st.integers(1, 9), examples=30)
    def holds(keys: list[int | str], targets: int) -> None:
        numbers = tuple(range(len(keys)))
        wanted: dict[int, list[int]] = {}
        for key, number in zip(keys, numbers, strict=True):
            wanted.setdefault(key_group(key) * targets // MAX_PARALLELISM, []).append(number)
        dealt = make("key_by", 0, targets).deal(Records(tuple(keys), numbers, numbers), Random(1))
        got = {target: list(share.values) for target, share in dealt.items() if share.values}
        why = (
            f"The key_by partitioner misrouted or reordered a batch of records with the keys {keys!r}, "
            "numbered from 0. Each record must go, in order, to the subtask that owns its key "
            f"({counted(targets, 'subtask')} in total)."
        )
        if got != wanted:
            raise Wrong(
                why, f"record numbers by subtask: {wanted}", f"record numbers by subtask: {got}"
            )

    holds()


def by_load(solution: Solution) -> None:
    """Check that ``partial_key`` measures a subtask's load over all keys, not only the current record's key."""
    module = solution.module("partitioners")
    dealer, random = module.partitioner("partial_key", 0, 4), Random(2)
    given: Counter[int] = Counter()
    for count in (1, 30, 9):
        keys = tuple(random.choice("abcdefgh") for _ in range(count))
        records = Records(keys, (0,) * count, tuple(range(count)))
        dealt = dealer.deal(records, random)
        owners = {value: target for target, share in dealt.items() for value in share.values}
        for number, key in enumerate(keys):
            first, other = module.two_choices(key, 4)
            target = owners[number]
            rival = other if target == first else first
            if given[target] > given[rival]:
                raise Wrong(
                    f"The partial_key partitioner sent a record with key {key!r} to subtask {target}, "
                    f"which had already received {counted(given[target], 'record')} from this sender. The "
                    f"key may also go to subtask {rival}, which had received only {given[rival]}. The "
                    "partitioner must choose the less loaded of the two.",
                    f"subtask {rival}",
                    f"subtask {target}",
                )
            given[target] += 1


def beginnings(solution: Solution) -> None:
    """Check that round-robin senders do not all start with the same target."""
    make = solution.module("partitioners").partitioner
    firsts = [next(iter(make("rebalance", n, 4).deal(batch(0, 1, 1), Random(n)))) for n in range(8)]
    if len(set(firsts)) == 1:
        raise Wrong(
            "Eight senders that use the round-robin (rebalance) partitioner all sent their first record "
            f"to subtask {firsts[0]} of 4. Senders must start at different subtasks to spread the load."
        )


def forgets_keys(solution: Solution) -> None:
    """Check that a partitioner's cache of key owners is bounded, because a stream can have more keys than fit in
    memory.
    """
    module = solution.module("partitioners")
    remembered = partial(solution.beside(entries_with_tables), module=module.__name__)
    for kind in ("key_by", "partial_key"):
        dealer = module.partitioner(kind, 0, 3)
        before = remembered(dealer)
        # Use keys that an earlier unit test cannot have left in a module-level cache.
        keys = tuple(range(KEYS + before, 2 * KEYS + before))
        first, rest = keys[:SAMPLE], keys[SAMPLE:]
        dealer.deal(Records(first, first, first), Random(3))
        for_each = (remembered(dealer) - before) / SAMPLE
        if for_each < 0.5:
            continue
        dealer.deal(Records(rest, rest, rest), Random(3))
        if (kept := remembered(dealer) - before) > 0.75 * for_each * KEYS:
            raise Wrong(
                f"The {kind} partitioner processed {KEYS:,} distinct keys and still caches most of them. "
                "Its cache must be bounded, or its memory use grows with every new key.",
                f"at most {int(0.75 * for_each * KEYS):,} cache entries",
                f"{kept:,} cache entries",
            )


def by_its_tag(solution: Solution) -> None:
    """Check that a task sends a record on every output with the record's tag, and on no other output."""
    solo = three_outputs(solution)
    for value, tag, expected in (("7", "", ["one-0", "two-0", "two-1"]), ("x", "bad", ["bad-0"])):
        effects = solo.deliver(Batch(Records(("k",), (1,), (value,)), edge=0), "from-0")
        if (
            found := sorted(
                e.to for e in effects if isinstance(e, Sent) and isinstance(e.message, Batch)
            )
        ) != expected:
            raise Wrong(
                f"A task did not send {f'a record tagged {tag!r}' if tag else 'an ordinary record'} to the "
                "right set of downstream tasks. The record must go to every output that is configured for "
                f"{f'the tag {tag!r}' if tag else 'ordinary records'}, and to no other output.",
                f"delivery to {listed(expected)}",
                f"delivery to {listed([*map(str, found)]) or 'no task'}",
            )


def ends_everywhere(solution: Solution) -> None:
    """Check that a task sends ``EndOfInput`` on every output, including side outputs."""
    effects = three_outputs(solution).deliver(EndOfInput(edge=0), "from-0")
    if (
        found := sorted(
            e.to for e in effects if isinstance(e, Sent) and isinstance(e.message, EndOfInput)
        )
    ) != ["bad-0", "one-0", "two-0", "two-1"]:
        raise Wrong(
            "When its input ended, a task did not send exactly one EndOfInput message to each downstream "
            "task. Every downstream task needs one to finish, including task bad-0, which receives only "
            "records tagged 'bad'.",
            "EndOfInput to bad-0, one-0, two-0 and two-1",
            f"EndOfInput to {listed([*map(str, found)]) or 'no task'}",
        )


def held_by_any(solution: Solution) -> None:
    """Check that a task stops accepting input when any one of its outputs is blocked."""
    most = 4 + SPARE * (
        1 + 4 + 1
    )  # 4 buffers, plus the allowance for 1 input, 4 outputs and the task
    for slow, value in (("one-0", "7"), ("two-1", "7"), ("bad-0", "x")):
        solo, came = three_outputs(solution), 0
        solo.slow = slow
        while came < solo.granted(0, "from-0"):
            came += 1
            solo.deliver(Batch(Records(("k",), (came,), (value,)), edge=0), "from-0")
            solo.advance(10 * MS)
            if (held := came - len(solo.said(Batch, to=slow))) > most:
                reason = (
                    f"Downstream task {slow} stopped granting credit (permission to send), but the task "
                    "that feeds it kept accepting input. A task must stop accepting input when any one "
                    "of its outputs is blocked."
                )
                raise Wrong(reason, f"at most {most} buffered batches", f"{held} buffered batches")
            if came > 2 * most:  # The task sends without credit, which the simulated runs detect.
                break


def every_channel_in_turn(solution: Solution) -> None:
    """Check that a sink reads its channels in turn, even if two channels come from the same task."""
    job = Job(
        (Vertex("from", "x:X", 2), Vertex("here", "operators:Sink", 1, {"pace": 50 * MS})),
        (Edge("from", "here", "global"), Edge("from", "here", "key_by")),
    )
    solo = Neighbours(solution.module("task").Task, job.deploy(2)[Address("here-0")], "here-0")
    for peer in ("from-0", "from-1"):
        solo.open_session(peer)
    came = {(edge, peer): 0 for edge in (0, 1) for peer in ("from-0", "from-1")}
    most, since = 2 * 2 * len(came), dict.fromkeys(came, 0)
    """For each channel, the number of batches that the sink had read when the channel began to wait."""
    for _ in range(2 * most):
        taken = [(one.edge, str(one.sender)) for one in solo.said(Written)]
        for channel, count in came.items():
            edge, peer = channel
            if count == taken.count(channel):
                since[channel] = len(taken)
            if len(taken) - since[channel] > most and channel not in taken[-most:]:
                raise Wrong(
                    "A slow sink kept reading from three of its four input channels while a batch was "
                    f"waiting on the fourth, from upstream task {peer} (input {edge}). The sink must read "
                    "its channels in turn.",
                    f"at most {most} other batches before the waiting one",
                    f"{len(taken) - since[channel]} other batches",
                )
            for _ in range(min(2, solo.granted(edge, peer) - count)):
                came[channel] += 1
                solo.deliver(Batch(batch(0, 1, 1), edge), peer)
        solo.advance(50 * MS)


def costs_nothing(solution: Solution) -> None:
    """Check that a watermark needs no credit and keeps its position in the output queue."""
    output = solution.module("channels").Output()
    output.grant(1)
    line = [Watermark(1), Watermark(2), Batch(batch(0, 1, 1)), Watermark(3)]
    for element in line:
        output.put(element)
    if (got := list(output.ready())) != line:
        raise Wrong(
            "An Output (the sending end of a channel) held back or reordered elements. It was given two "
            "watermarks (time markers), a batch and a third watermark, and had permission to send one "
            "batch. It must send all four in order, because watermarks need no permission.",
            "4 elements, in their original order",
            f"{counted(len(got), 'element')}{', changed or reordered' * (len(got) == 4)}",
        )


def makes_no_room(solution: Solution) -> None:
    """Check that an input grants no credit for a watermark, because a watermark uses no buffer."""
    end = solution.module("channels").Input(2)
    granted = end.grant()
    for time in range(5):
        end.put(Watermark(time))
        end.take()
        granted += end.grant()
    if granted > 2:
        raise Wrong(
            f"An Input (the receiving end of a channel) with 2 buffers granted its sender {granted} "
            "credits, although it had received only watermarks (time markers). A credit is permission to "
            "fill one free buffer. Watermarks use no buffer, so they must not earn new credit.",
            "2 credits in total",
            f"{granted} credits in total",
        )
