"""Correct assignors, coordinators and members that differ from the reference solution. The grader must accept them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from zlib import crc32

from msgspec import structs

from distlab.core import MS, Address, Message, Node, Ticket, Timer
from distlab.grade.mutants import Variants
from labs.lab2_log.assignors import (
    Assignment,
    assign,
    cooperative,
    find_balancing_move,
    newest_claims,
    sticky,
    subscribed_partitions,
)
from labs.lab2_log.coordinator import PREPARING, Coordinator, Group, GroupMember
from labs.lab2_log.group_log import Appended, AskLog, Entry, GroupLog, OffsetRecord
from labs.lab2_log.groups import (
    FindCoordinator,
    Heartbeat,
    JoinGroup,
    OffsetCommit,
    OffsetFetch,
    Owned,
    Poll,
    Record,
    Subscription,
    TopicPartition,
)
from labs.lab2_log.member import IN, AskAgain, AutoCommit, Beat, Member
from labs.lab2_log.places import Places, hand_out, to_commit

assignor, coordinator, member = Variants("G1"), Variants("G2"), Variants("G3")

Sizes = Mapping[str, int]


def as_it_is(members: list[Subscription], sizes: Sizes) -> tuple[Assignment, list[TopicPartition]]:
    """Return each member's valid claims, and the partitions that have no owner."""
    owners = {part: who[0] for part, who in newest_claims(members, sizes).items() if len(who) == 1}
    shares = {m.member: [part for part in m.owned if owners.get(part) == m.member] for m in members}
    return shares, [part for part in subscribed_partitions(members, sizes) if part not in owners]


def evened(shares: Assignment, members: list[Subscription]) -> Assignment:
    """Move partitions between members until ``shares`` is balanced, and return it."""
    while (move := find_balancing_move(shares, {m.member: m.topics for m in members})) is not None:
        giver, taker, part = move
        shares[giver].remove(part)
        shares[taker].append(part)
    return shares


@assignor(replaces="assignors:sticky")
def gives_its_lowest(members: list[Subscription], sizes: Sizes) -> Assignment:
    """Takes an overloaded member's lowest partitions instead of its highest. The number of moves is the same."""
    return sticky([structs.replace(m, owned=m.owned[::-1]) for m in members], sizes)


@assignor(replaces="assignors:sticky")
def ties_by_hash(members: list[Subscription], sizes: Sizes) -> Assignment:
    """Uses a hash instead of the members' names to break ties between equally loaded members."""
    shares, free = as_it_is(members, sizes)
    for part in free:
        able = [m.member for m in members if part.topic in m.topics]
        bids = [(len(shares[name]), crc32(f"{part} {name}".encode()), name) for name in able]
        shares[min(bids)[-1]].append(part)
    return evened(shares, members)


@assignor(replaces="assignors:sticky")
def scarce_topics_first(members: list[Subscription], sizes: Sizes) -> Assignment:
    """Assigns the partitions with the fewest subscribers first, and breaks ties by partition number."""
    shares, free = as_it_is(members, sizes)
    able = {topic: [m.member for m in members if topic in m.topics] for topic in sizes}
    for part in sorted(free, key=lambda part: (len(able[part.topic]), part.number)):
        shares[min(able[part.topic], key=lambda name: len(shares[name]))].append(part)
    return evened(shares, members)


@assignor(replaces="assignors:sticky")
def members_pick(members: list[Subscription], sizes: Sizes) -> Assignment:
    """Lets the member with the fewest partitions repeatedly pick the last unassigned partition of its topics."""
    shares, free = as_it_is(members, sizes)
    while free:
        able = [m for m in members if any(part.topic in m.topics for part in free)]
        poorest = min(able, key=lambda m: len(shares[m.member]))
        part = max(part for part in free if part.topic in poorest.topics)
        free.remove(part)
        shares[poorest.member].append(part)
    return evened(shares, members)


@assignor(replaces="assignors:sticky")
def by_quota(members: list[Subscription], sizes: Sizes) -> Assignment:
    """Computes each member's quota first if all subscriptions are equal, and then trims or fills each assignment to
    it.
    """
    if len({frozenset(m.topics) for m in members}) != 1:
        return sticky(members, sizes)
    shares, free = as_it_is(members, sizes)
    least, larger = divmod(len(subscribed_partitions(members, sizes)), len(members))
    richest_first = sorted(shares, key=lambda name: -len(shares[name]))
    quota = {name: least + (n < larger) for n, name in enumerate(richest_first)}
    free += [part for name, parts in shares.items() for part in parts[quota[name] :]]
    for name, parts in shares.items():
        shares[name] = parts[: quota[name]] + [free.pop() for _ in range(quota[name] - len(parts))]
    return shares


@assignor(replaces="assignors:find_balancing_move")
def spreads_each_topic(
    shares: Assignment, topics: Mapping[str, tuple[str, ...]]
) -> tuple[str, str, TopicPartition] | None:
    """Chooses a partition to move from the topic of which the receiving member has the fewest partitions."""
    if (move := find_balancing_move(shares, topics)) is None:
        return None
    giver, taker, _ = move
    has = [part.topic for part in shares[taker]]
    able = [part for part in reversed(shares[giver]) if part.topic in topics[taker]]
    return giver, taker, min(able, key=lambda part: has.count(part.topic))


@assignor(replaces="assignors:cooperative")
def waits_for_every_owner(members: list[Subscription], sizes: Sizes) -> Assignment:
    """Also withholds a partition whose owner has unsubscribed from the topic, because that owner may still be
    reading it.
    """
    owners = newest_claims([structs.replace(m, topics=tuple(sizes)) for m in members], sizes)
    return {
        name: [part for part in parts if owners.get(part, [name]) == [name]]
        for name, parts in cooperative(members, sizes).items()
    }


@assignor(replaces="assignors:assign")
def answers_as_it_was_asked(
    name: str, members: Iterable[Subscription], sizes: Sizes
) -> dict[str, Owned]:
    """Lists the result in the order in which the members were given. The assignment itself is unchanged."""
    listed = list(members)
    shares = assign(name, listed, sizes)
    return {m.member: shares[m.member] for m in listed}


@coordinator()
class TheNewestLeads(Coordinator):
    """Makes the newest member the leader in every generation."""

    def complete_join(self, group: Group) -> None:
        group.leader = next(reversed(group.members), "")
        super().complete_join(group)


@coordinator()
class CountsInTens(Coordinator):
    """Increases the generation number in steps of ten."""

    def complete_join(self, group: Group) -> None:
        group.generation += 9
        super().complete_join(group)


@coordinator()
class AnswersJoinsTwice(Coordinator):
    """Replies to each JoinGroup twice, in case the first reply is lost."""

    def send_joined(self, group: Group, member: GroupMember) -> None:
        super().send_joined(group, member)
        super().send_joined(group, member)


@coordinator()
class GrantsALittle(Coordinator):
    """Adds the allowed error of 100 ms to every member's session timeout."""

    def on_join_group(self, ask: JoinGroup, sender: Address) -> None:
        super().on_join_group(ask, sender)
        group = self.groups.get(ask.group)
        if group is not None and ask.member in group.members:
            group.members[ask.member].session_timeout = ask.session_timeout + 100 * MS


class Late(Timer, frozen=True):
    """The timer that fires when a member's rebalance timeout expires."""

    group: str
    member: str
    generation: int


@coordinator()
class ADeadlineForEach(Coordinator):
    """Removes a member that does not rejoin after its own rebalance timeout, instead of after the group's longest."""

    def prepare_rebalance(self, group: Group) -> None:
        if group.state != PREPARING:
            for name, each in group.members.items():
                self.set_timer(Late(group.name, name, group.generation), each.rebalance_timeout)
        super().prepare_rebalance(group)

    def on_late(self, late: Late) -> None:
        group = self.groups.get(late.group, Group(late.group))
        is_waiting = (group.state, group.generation) == (PREPARING, late.generation)
        known = group.members.get(late.member)
        if is_waiting and known is not None and not known.awaits_join:
            self.remove(group, late.member)


@coordinator()
class FetchesWaitForCommits(Coordinator):
    """Delays replies to OffsetFetch while a commit is being written, until the log's next reply."""

    fetches: list[tuple[OffsetFetch, Address]]

    def on_start(self) -> None:
        super().on_start()
        self.fetches = []

    def on_offset_fetch(self, ask: OffsetFetch, sender: Address) -> None:
        if ask.group in self.groups and self.groups[ask.group].unanswered:
            self.fetches.append((ask, sender))
        else:
            super().on_offset_fetch(ask, sender)

    def on_appended(self, answer: Appended, sender: Address) -> None:
        super().on_appended(answer, sender)
        fetches, self.fetches = self.fetches, []
        for ask, asker in fetches:
            super().on_offset_fetch(ask, asker)


class GatheringLog(GroupLog):
    """A group log client that delays a write so that later records can share it."""

    def write(self, node: Node, *records: Entry) -> None:
        if not self.waiting:
            node.set_timer(AskLog(), 5 * MS)
        self.waiting += records


@coordinator()
class GathersWrites(Coordinator):
    """Collects log records for 5 ms and appends them together, which delays its replies."""

    def on_start(self) -> None:
        super().on_start()
        self.journal = GatheringLog(self.journal.life)


class SplittingLog(GroupLog):
    """A group log client that writes a separate record for each partition of a commit."""

    def write(self, node: Node, *records: Entry) -> None:
        pieces: list[Entry] = []
        for record in records:
            if isinstance(record, OffsetRecord):
                pieces += [structs.replace(record, positions=(one,)) for one in record.positions]
            else:
                pieces.append(record)
        super().write(node, *pieces)


@coordinator()
class ARecordForEachPartition(Coordinator):
    """Writes a commit as one record for each partition, all in one append."""

    def on_start(self) -> None:
        super().on_start()
        self.journal = SplittingLog(self.journal.life)


@member()
class CommitsWhileItJoins(Member):
    """Also commits processed records while it waits for Joined. It ignores the reply, which may be a rejection."""

    def on_auto_commit(self, timer: AutoCommit) -> None:
        super().on_auto_commit(timer)
        positions = to_commit(self.places)
        is_joining = self.phase != IN and self.is_pending(JoinGroup)
        if positions and self.coordinator and is_joining and not self.is_pending(OffsetCommit):
            name, generation = self.config.group, self.generation
            commit = OffsetCommit(self.next_id(), name, generation, self.name, positions)
            self.send(Address(self.coordinator), commit)


@member()
class HandsOutOne(Member):
    """Returns at most one record per poll."""

    def on_poll(self, poll: Poll, ticket: Ticket) -> None:
        super().on_poll(Poll(1, poll.wait), ticket)


@member()
class CommitsAtEachPoll(Member):
    """Auto-commits at every poll instead of waiting for the timer."""

    def on_poll(self, poll: Poll, ticket: Ticket) -> None:
        super().on_poll(poll, ticket)
        if self.config.auto_commit:
            self.commit()


@member()
class ReusesRequestIds(Member):
    """Numbers its requests from 1 in every incarnation, which the handout allows."""

    def next_id(self) -> int:
        self.last_request_id = self.last_request_id % (1 << 24) + 1
        return self.last_request_id


@member()
class CountsFromAThousand(Member):
    """Starts its request IDs at 1,001 and increases them in steps of two."""

    def next_id(self) -> int:
        self.last_request_id = max(self.last_request_id % (1 << 24), 999) + 2
        return self.last_request_id


@member()
class AsksTwice(Member):
    """Sends each FindCoordinator and OffsetFetch request twice."""

    def send_request(self, message: Message, to: str = "") -> None:
        super().send_request(message, to)
        if isinstance(message, FindCoordinator | OffsetFetch):
            self.send(Address(to or self.coordinator), message)


@member()
class BeatsTwice(Member):
    """Sends each heartbeat twice, with the same request ID."""

    def on_beat(self, timer: Beat) -> None:
        missed = self.missed_heartbeats
        super().on_beat(timer)
        if self.missed_heartbeats > missed:
            beat = Heartbeat(self.last_request_id, self.config.group, self.generation, self.name)
            self.send(Address(self.coordinator), beat)


@member()
class DropsLateAnswers(Member):
    """Ignores replies to all but its latest heartbeat and FindCoordinator, so a slow network can get it removed."""

    def on_beat(self, timer: Beat) -> None:
        missed = self.missed_heartbeats
        super().on_beat(timer)
        if self.missed_heartbeats > missed:
            self.min_heartbeat_id = self.last_request_id

    def on_ask_again(self, timer: AskAgain) -> None:
        question = self.pending.get(timer.id)
        if question is not None and isinstance(question.message, FindCoordinator):
            self.remove_request(timer.id)
            self.advance()
        else:
            super().on_ask_again(timer)


@member()
class FetchesWhenPolled(Member):
    """Fetches records only while a poll is waiting, and never prefetches."""

    def fetch(self) -> None:
        if self.poll_ticket is not None:
            super().fetch()


@member(replaces="places:hand_out")
def mixes_partitions(places: Places, allowed: Owned, most: int) -> tuple[Record, ...]:
    """Interleaves the partitions in a poll's result, while keeping the order within each partition."""
    turns = sorted(allowed, key=lambda part: (-len(places[part].fetched), part)) * most
    taken: tuple[Record, ...] = ()
    for part in turns:
        if len(taken) < most:
            taken += hand_out(places, (part,), 1)
    return taken
