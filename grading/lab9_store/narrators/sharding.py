"""The narrator of part 9C."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from distlab.trace import Event, Kind
from grading.lab9_store.narrators.store import StoreNarrator
from grading.lab9_store.simulation import facts
from grading.lab9_store.simulation.cluster import group_of
from grading.lab9_store.simulation.judges import final_layout
from labs.lab9_store.entries import Adopt, Phase, Write
from labs.lab9_store.observed import ServerView
from labs.lab9_store.protocol import Chunk, Pull, Reply, Request
from labs.lab9_store.rows import partition_of


class Sharding(StoreNarrator):
    def columns(self, probe: ServerView) -> Mapping[str, str]:
        return self.phases(probe)

    def _answer(self) -> Event | None:
        """Return the server's reply with which the last operation of the evidence ended."""
        for event in reversed(self.evidence):
            if event.kind == Kind.RETURN and (arrival := self.events.get(event.cause)):
                return self.events.get(arrival.cause) if isinstance(arrival.what, Reply) else None
        return None

    def proof(self) -> Iterable[Event]:
        return [*super().proof(), *filter(None, [self._answer()])]

    def _phase_at(self, node: str, partition: int, until: int) -> str:
        changes = (c for c in self.seen("changed a phase", node) if c.id < until)
        phases = [c.fields["phase"] for c in changes if c.fields["partition"] == partition]
        return phases[-1] if phases else Phase.ABSENT

    def _bad_chunk(self) -> str:
        """Describe a chunk that a group installed for another epoch than that of its last ``Adopt``."""
        epochs: dict[tuple[str, int], int] = {}
        for event, entry in facts.commits(self.run).values():
            if isinstance(entry, Adopt):
                epochs[event.node, entry.partition] = entry.epoch
            elif isinstance(entry, Chunk) and event.id <= self.until:
                epoch = epochs.get((event.node, entry.partition), 0)
                if entry.epoch < epoch:
                    return f"{event.node} committed a chunk of epoch {entry.epoch} during the move of epoch {epoch}."
        return ""

    def _cause(self) -> tuple[str, list[str]]:
        """Return a sentence about the cause, which may be empty, and the suspected methods."""
        if self.promise == "OB-S5":
            return self._cause_of_wrong_result()
        if self.promise == "OB-S6":
            groups = sorted(
                {group_of(event.node) for event in self.evidence if event.node[0] == "g"}
            )
            if len(groups) > 1:
                return "The partition moved in between, and its sessions must move with it.", [
                    "apply_chunk",
                    "apply_write",
                ]
            return "", ["apply_write"]
        if self.promise == "OB-S7":
            return self._cause_of_two_owners()
        if self.promise == "OB-C3":
            is_leaving = any(
                phase == Phase.LEAVING
                for v in facts.views(self.run).values()
                for phase, _ in v.phases
            )
            return "", ["apply_discard", *["advance_moves"] * is_leaving]
        if all(each.is_settled for each in final_layout(self.run).assignments):
            return "", ["on_request", "apply_write"]
        return "", ["on_pull" if self._unanswered_pulls() else "advance_moves"]

    def _cause_of_wrong_result(self) -> tuple[str, list[str]]:
        answer = self._answer()
        asked = [
            ask.what for ask, reply in facts.exchanges(self.run) if answer and reply.id == answer.id
        ]
        if answer and asked and isinstance(asked[0], Request) and asked[0].verb == "get":
            phase = self._phase_at(answer.node, partition_of(asked[0].row.key), answer.id)
            if phase != Phase.SERVING:
                return f"{answer.node} answered the read while its partition was '{phase}'.", [
                    "serve_read"
                ]
            if isinstance(self.events[answer.cause].what, Request):
                return (
                    f"{answer.node} answered the read without confirming that it was still the leader.",
                    ["on_request"],
                )
        if node := self._served_early():
            return f"{node} began to serve the partition before it had the last chunk.", [
                "apply_chunk"
            ]
        writes = [(write.request.session, write.request.seq) for write in self.committed(Write)]
        moves = ["apply_chunk"] * bool(self.committed(Chunk))
        return self._bad_chunk(), moves + ["apply_write"] * (
            not moves or len({*writes}) < len(writes)
        )

    def _served_early(self) -> str:
        """Return a server that set a partition to 'serving' while it applied a chunk other than the last one."""
        for change in self.seen("changed a phase"):
            _, entry = facts.commits(self.run).get(
                (group_of(change.node), change.fields["index"]), (None, None)
            )
            is_partial = isinstance(entry, Chunk) and entry.metadata is None
            if is_partial and change.fields["phase"] == Phase.SERVING:
                return change.node
        return ""

    def _cause_of_two_owners(self) -> tuple[str, list[str]]:
        last = self.cited()[-1]
        if not last.fields["is_applying"]:
            handlers: dict[type, str] = {Chunk: "on_chunk", Pull: "on_pull"}
            cause = self.events[self.events[last.id].cause]
            return "", [handlers.get(type(cause.what), "advance_moves")]
        if self.cited("stored a row"):
            return "", ["apply_chunk" if last.fields["is_moved"] else "apply_write"]
        if self.cited("dropped its rows"):
            return "", ["advance_moves", "on_pull"]
        entry = facts.commits(self.run)[group_of(last.node), last.fields["index"]][1]
        if isinstance(entry, Adopt):
            sentence = f"{group_of(last.node)} adopted the partition in epoch {entry.epoch}, which had already ended."
            return sentence, ["apply_adopt", "apply_discard"]
        if (
            last.fields["epoch"] > self.cited()[0].fields["epoch"]
            and entry.epoch == last.fields["epoch"]
        ):
            return "The old owner sent its rows before it had frozen the partition.", ["on_pull"]
        return "A delayed chunk of an earlier move may have been installed.", ["apply_chunk"]

    def why(self) -> str:
        return self._cause()[0]

    def suspected_methods(self) -> Iterable[str]:
        return self._cause()[1]

    def _unanswered_pulls(self) -> list[Event]:
        """Return the last request for rows, if it reached an old owner that had frozen the partition."""
        pulls = self.find(Kind.DELIVER, Pull)[-1:]
        return [
            pull
            for pull in pulls
            if self.run.time - pull.time < self.run.time // 4
            and self._phase_at(pull.node, pull.what.partition, pull.id) == Phase.LEAVING
        ]

    def blocked(self) -> Iterable[str]:
        for number, assignment in enumerate(final_layout(self.run).assignments):
            if assignment.is_settled:
                continue
            move = {"partition": number, "epoch": assignment.epoch}
            pulls, chunks = (
                self.find(Kind.SEND, kind, until=None, node="", peer="", **move)
                for kind in (Pull, Chunk)
            )
            asked, sent = (
                f"at {found[-1].time // 1000} ms" if found else "never" for found in (pulls, chunks)
            )
            yield (
                f"Partition {number} is moving from {assignment.source or 'no group'} to {assignment.owner} in epoch "
                f"{assignment.epoch}. Last Pull sent: {asked}. Last Chunk sent: {sent}."
            )
