"""Right coordinators and members of another build: others lead, numbers differ, more is said, less taken at a time."""

from __future__ import annotations

from distlab.core import MS, Address, Message, Ticket
from distlab.grade.mutants import Variants
from labs.lab2_log.coordinator import Coordinator, Group, GroupMember
from labs.lab2_log.groups import (
    FindCoordinator,
    Heartbeat,
    JoinGroup,
    OffsetCommit,
    OffsetFetch,
    Poll,
)
from labs.lab2_log.member import IN, AutoCommit, Beat, Member
from labs.lab2_log.places import to_commit

coordinator, member = Variants("G2"), Variants("G3")


@coordinator()
class TheNewestLeads(Coordinator):
    """Makes the last member that has joined the leader, in each generation anew."""

    def complete(self, group: Group) -> None:
        group.leader = next(reversed(group.members), "")
        super().complete(group)


@coordinator()
class CountsInTens(Coordinator):
    """The next generation is ten further."""

    def complete(self, group: Group) -> None:
        group.generation += 9
        super().complete(group)


@coordinator()
class SaysItTwice(Coordinator):
    """Answers each JoinGroup twice, in case the first answer is lost."""

    def answer_join(self, group: Group, member: GroupMember) -> None:
        super().answer_join(group, member)
        super().answer_join(group, member)


@coordinator()
class GrantsALittle(Coordinator):
    """A member may be silent for 40 ms longer than it asked for."""

    def on_join_group(self, ask: JoinGroup, sender: Address) -> None:
        super().on_join_group(ask, sender)
        group = self.groups.get(ask.group)
        if group is not None and ask.member in group.members:
            group.members[ask.member].session_timeout = ask.session_timeout + 40 * MS


@member()
class CommitsWhileItJoins(Member):
    """Commits what is processed also between its JoinGroup and the answer: the coordinator takes it, or says no."""

    def on_auto_commit(self, timer: AutoCommit) -> None:
        super().on_auto_commit(timer)
        positions = to_commit(self.places)
        is_joining = self.phase != IN and self.is_asking(JoinGroup)
        if positions and self.coordinator and is_joining and not self.is_asking(OffsetCommit):
            name, generation = self.config.group, self.generation
            self.ask(OffsetCommit(self.next_id(), name, generation, self.name, positions))


@member()
class HandsOutOne(Member):
    """Gives the program one record at a time, whatever it could take."""

    def on_poll(self, poll: Poll, ticket: Ticket) -> None:
        super().on_poll(Poll(1, poll.wait), ticket)


@member()
class CommitsAtEachPoll(Member):
    """With auto-commit, commits whenever the program polls, and does not wait for the timer."""

    def on_poll(self, poll: Poll, ticket: Ticket) -> None:
        super().on_poll(poll, ticket)
        if self.config.auto_commit:
            self.commit()


@member()
class CountsFromAThousand(Member):
    """Its first question has the number 1,001, and each second number is left out."""

    def next_id(self) -> int:
        self.numbers = max(self.numbers, 999) + 2
        return self.numbers


@member()
class AsksTwice(Member):
    """Asks where its group's coordinator is, and what is committed, in two messages each time."""

    def ask(self, message: Message, to: str = "") -> None:
        super().ask(message, to)
        if isinstance(message, FindCoordinator | OffsetFetch):
            self.send(Address(to or self.coordinator), message)


@member()
class BeatsTwice(Member):
    """Sends two heartbeats, the second in the same words."""

    def on_beat(self, timer: Beat) -> None:
        super().on_beat(timer)
        if self.beat is not None and self.coordinator:
            beat = Heartbeat(self.beat, self.config.group, self.generation, self.name)
            self.send(Address(self.coordinator), beat)
