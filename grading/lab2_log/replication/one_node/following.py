"""The rules for a follower among models, whose logs the rules know."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.lab import Run
from distlab.grade.rules import Breach, Rules, rule
from distlab.grade.scenario import ONE_NODE
from distlab.trace import Event
from grading.lab2_log.replication.cluster import IN_TIME
from grading.lab2_log.replication.facts import views
from grading.lab2_log.replication.one_node.cluster import follows
from grading.lab2_log.replication.one_node.histories import end_of, history
from grading.lab2_log.replication.one_node.peers import NODE
from grading.lab2_log.shared.healing import faults_end
from labs.lab2_log.brokers import Fetch


class _Following(Rules):
    nodes = NODE

    def __init__(self, run: Run, node: str) -> None:
        super().__init__(run, node)
        self.logs = history(run.scenario.shape[ONE_NODE])
        self.final = self.logs[run.probes[Address("controller")].leader_epoch]
        self.kept = 0
        """The offset below which the follower must keep its records."""
        self.proof: Event | None = None

    @classmethod
    def apply_to(cls, run: Run) -> bool:
        return follows(run.scenario) and "controller" in run.probes

    def loss(self, fetch: Fetch, what: str, confirmed: int) -> Breach | None:
        if fetch.offset < self.kept:
            return Breach(
                f"no longer had {what} that its earlier fetch had confirmed",
                self.proof,
                expected=f"a fetch at offset {self.kept} or higher",
                got=f"a fetch at offset {fetch.offset}",
            )
        if confirmed > self.kept:
            self.kept = confirmed
            self.proof = self.event
        return None

    @rule("RL-L1", "every running replica must be in sync (caught up with the leader)", at_end=True)
    def catches_up(self, _: None) -> Breach | None:
        view = views(self.run).get(self.node)
        if view is None or self.run.time < faults_end(self.run, self.run.well_from) + IN_TIME:
            return None
        end = end_of(self.final.batches)
        if view.end != end or view.high_watermark < self.final.high_watermark:
            return Breach(
                "had not caught up with its leader 1.5 s after the last fault",
                *self.sent(Fetch)[-1:],
                expected=f"log end offset {end}, high watermark {self.final.high_watermark}",
                got=f"log end offset {view.end}, high watermark {view.high_watermark}",
            )
        return None


class FollowerRulesB(_Following):
    @rule(
        "RL-S10",
        "A follower must sync the batches that it has appended before it sends its next fetch.",
        sends=Fetch,
    )
    def keeps_what_it_confirmed(self, fetch: Fetch) -> Breach | None:
        return self.loss(fetch, "records", fetch.offset) if fetch.leader_epoch == 0 else None


class FollowerRulesC(_Following):
    @rule("RL-S1", "A follower must not truncate committed records.", sends=Fetch)
    def keeps_committed_records(self, fetch: Fetch) -> Breach | None:
        if fetch.leader_epoch not in range(len(self.logs)):
            return None
        log = self.logs[fetch.leader_epoch]
        is_prefix = (fetch.last_epoch, fetch.offset) in {(b.epoch, b.end) for b in log.batches}
        confirmed = min(fetch.offset, log.committed) if is_prefix else 0
        return self.loss(fetch, "committed records", confirmed)

    @rule(
        "RL-S6",
        "When a follower learns of a new epoch, it reconciles its log with the leader's",
        at_end=True,
    )
    def has_the_leaders_log(self, _: None) -> Breach | None:
        view = views(self.run).get(self.node)
        if view is None or self.run.time < faults_end(self.run, self.run.well_from) + IN_TIME:
            return None
        wanted = [(span.base, span.epoch) for span in self.final.batches]
        stored = [(batch.base_offset, batch.epoch) for batch in view.batches]
        if stored != wanted:
            return Breach(
                "ended with other batches than its leader's",
                *self.sent(Fetch)[-1:],
                expected=f"batches (offset, epoch) {wanted}",
                got=f"batches (offset, epoch) {stored}",
            )
        return None
