"""A test harness for one coordinator, in which the test acts as the members and as the group log.

``Coordinator.gather`` forms a stable group. The methods ``join``, ``sync``, ``beat`` and ``commit`` send a
member's requests.
"""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, require
from labs.lab2_log.group_log import Append, Appended, Entry, Lead, Load, Loaded
from labs.lab2_log.groups import (
    REBALANCE_IN_PROGRESS,
    Assigned,
    CoordinatorConfig,
    Heartbeat,
    HeartbeatAnswer,
    Joined,
    JoinGroup,
    OffsetCommit,
    OffsetCommitted,
    OffsetFetch,
    OffsetsFetched,
    Position,
    Synced,
    SyncGroup,
    TopicPartition,
)

P0, P1 = TopicPartition("orders", 0), TopicPartition("orders", 1)


SOON = 20 * MS
"""The extra time allowed for a coordinator that acts on a periodic timer instead of immediately."""


def replies(errors: list[str]) -> str:
    """Describe the error codes of some replies, for use in a failure message."""
    return (
        ", ".join(f"the error {error}" if error else "a reply without an error" for error in errors)
        or "no reply"
    )


def offset_words(offset: int | None) -> str:
    return "no committed offset" if offset is None else f"committed offset {offset}"


def expect_offset(got: int | None, wanted: int | None, why: str) -> None:
    require(got == wanted, why, offset_words(wanted), offset_words(got))


class Coordinator(Bench):
    """The coordinator under test, together with a mock group log."""

    def __init__(
        self,
        solution: Solution,
        records: list[Entry] | None = None,
        *,
        is_quiet: bool = False,
        config: CoordinatorConfig | None = None,
    ) -> None:
        self.entries: list[Entry] = list(records or ())
        self.is_quiet = is_quiet
        """Whether the mock log currently ignores all requests."""
        self.ids: dict[str, int] = {}
        program = solution.module("coordinator").Coordinator
        super().__init__(program, config or CoordinatorConfig(), "k1")
        self.deliver(Lead(1, "k1"), "log")

    def reply(self, to: str, message: Message) -> Message | None:
        match message:
            case Load(epoch, at) if not self.is_quiet:
                return Loaded(epoch, at, tuple(self.entries[at:]), len(self.entries))
            case Append(epoch, at, records) if not self.is_quiet:
                if at == len(self.entries):
                    self.entries += records
                return Appended(epoch, at)
        return None

    def tell(self, member: str, message: Message) -> None:
        self.deliver(message, member.partition("-")[0])

    def id(self, member: str) -> int:
        self.ids[member] = self.ids.get(member, 0) + 1
        return self.ids[member]

    def sent_to(self, member: str, kind: type[Message], number: int = -1) -> list[Any]:
        """Return the messages of type ``kind`` that were sent to ``member``, optionally only those with the ID
        ``number``.
        """
        said = self.said(kind, to=member.partition("-")[0])
        return [message for message in said if number in (-1, getattr(message, "id", -1))]

    def ask(self, member: str, question: Any, kind: type[Message]) -> list[Any]:
        """Send a request as ``member``, and return the first replies that arrive within ``SOON``."""
        before, until = len(self.sent_to(member, kind, question.id)), self.time + SOON
        self.tell(member, question)
        while (
            not (answers := self.sent_to(member, kind, question.id)[before:]) and self.time < until
        ):
            self.advance(MS)
        return answers

    # -- members ----------------------------------------------------------------------------------------------------

    def join(self, member: str, **more: Any) -> JoinGroup:
        fields: dict[str, Any] = {
            "session_timeout": 200 * MS,
            "rebalance_timeout": 400 * MS,
            "assignor": "range",
            "topics": ("orders",),
        } | more
        message = JoinGroup(self.id(member), "g", member, **fields)
        self.tell(member, message)
        return message

    def joined(self, member: str) -> Joined:
        answers = self.sent_to(member, Joined)
        require(
            answers,
            f"The coordinator did not reply to a JoinGroup request from consumer {member}.",
        )
        last: Joined = answers[-1]
        return last

    def sync(self, member: str, generation: int, shares: dict[str, Any] | None = None) -> SyncGroup:
        assignment = tuple(Assigned(m, tuple(parts)) for m, parts in (shares or {}).items())
        message = SyncGroup(self.id(member), "g", generation, member, assignment)
        self.tell(member, message)
        return message

    def beat(self, member: str, generation: int) -> str:
        beat = Heartbeat(self.id(member), "g", generation, member)
        answers = self.ask(member, beat, HeartbeatAnswer)
        require(
            answers,
            f"The coordinator did not reply to a heartbeat from consumer {member}.",
        )
        error: str = answers[-1].error
        return error

    def commit(
        self, member: str, generation: int, offset: int, number: int = 0, part: Any = P0
    ) -> list[OffsetCommitted]:
        position = (Position(part, offset),)
        commit = OffsetCommit(number or self.id(member), "g", generation, member, position)
        return self.ask(member, commit, OffsetCommitted)

    def committed(self, part: Any = P0, who: str = "tool") -> int | None:
        answers = self.ask(who, OffsetFetch(self.id(who), "g", (part,)), OffsetsFetched)
        require(
            answers,
            "The coordinator did not reply to a request for a committed offset (OffsetFetch).",
        )
        require(
            not answers[-1].error,
            "The coordinator had loaded its log, but it replied to a request for a committed offset "
            "(OffsetFetch) with an error.",
            "a reply with the offset",
            replies([answers[-1].error]),
        )
        offset: int | None = answers[-1].positions[0].offset
        return offset

    def gather(self, *members: str) -> int:
        """Form a stable group with exactly these members, and return its generation."""
        for member in members:
            self.join(member)
        self.advance(60 * MS)
        answer = self.joined(members[0])
        parts = [P0, P1]
        shares = {m: parts[n :: len(members)] for n, m in enumerate(members)}
        for member in sorted(members, key=lambda m: m != answer.leader):
            self.sync(member, answer.generation, shares if member == answer.leader else None)
        self.advance(SOON)
        for member in members:
            got = [s for s in self.sent_to(member, Synced) if not s.error]
            require(
                got,
                f"Consumer {member} did not receive its partitions after the group's leader had sent the "
                "assignment to the coordinator.",
            )
        return answer.generation

    def goes_on_alone(self, name: str, old: int) -> int:
        """Let all members but ``name`` time out, assign every partition to ``name``, and return the new generation."""
        for _ in range(12):
            self.advance(40 * MS)
            if self.beat(name, old) == REBALANCE_IN_PROGRESS:
                break
        else:
            raise Wrong(
                "A consumer's session timed out, but the coordinator did not start a rebalance. Its "
                "heartbeat replies must tell the remaining consumer to rejoin.",
                f"the error {REBALANCE_IN_PROGRESS} (rejoin now)",
                "no such error",
            )
        self.join(name)
        self.advance(SOON)
        answer = self.joined(name)
        require(
            answer.generation > old,
            "The only remaining member rejoined, but the coordinator did not start a new generation.",
            f"a generation above {old}",
            f"generation {answer.generation}",
        )
        self.sync(name, answer.generation, {name: [P0, P1]})
        self.advance(SOON)
        return answer.generation

    def restarted(self, solution: Solution) -> Coordinator:
        """Return a new coordinator that starts from this coordinator's log, as after a failover."""
        return Coordinator(solution, self.entries)
