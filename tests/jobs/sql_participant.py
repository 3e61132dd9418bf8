"""Runs one SQL participant on a real SQLite database. The test decides when the results of its threads arrive."""

# ruff: noqa: E402

import select
from concurrent.futures import ThreadPoolExecutor

import pytest

from distlab.core import effects as fx
from distlab.core.solo import Solo
from distlab.live.process.mailbox import Mailbox
from distlab.sql.protocol import COORDINATOR, RunSql
from tests.jobs.kept_labs import load_reference
from tests.jobs.sql_databases import INSERT, NAME, TXN, lose_sessions
from tests.labs.solutions import sent

load_reference("4")

from grading.lab4_transactions.playground.front import SqlParticipant
from grading.lab4_transactions.playground.participant import (
    Scan,
    SqlParticipantConfig,
)
from grading.lab4_transactions.playground.settings import Settings
from grading.lab4_transactions.playground.teller import steps_for
from labs.lab4_transactions.twophase import Prepare, Work

WORK = Work(TXN, steps_for("db1", "b1", 1))
PREPARE = Prepare(TXN, 0)


class UnreadableAtStart(Settings):
    """Moves the prepared transactions from ``db1`` to ``moved``, so that the first scan fails."""

    def open(self, name, data):
        database = super().open(name, data)
        (data / name).rename(data / "moved")
        return database


class Participant(Solo):
    def __init__(self, data, settings):
        self.mailbox = Mailbox()
        super().__init__(SqlParticipant, SqlParticipantConfig(settings, str(data), NAME.log), "db1")

    def settle(self):
        """Wait for the node's threads and handle their results, until no work is left. Return the effects."""
        before = len(self.effects)
        while True:
            self.node.threads.shutdown()
            self.node.threads = ThreadPoolExecutor(1)
            if not select.select([self.mailbox], [], [], 0)[0]:
                return self.effects[before:]
            for work in self.mailbox.take():
                work()

    def outcome(self, operation):
        ticket, effects = self.call(operation)
        effects += self.settle()
        (done,) = [e for e in effects if isinstance(e, fx.Done) and e.ticket == ticket]
        return done.outcome

    def replies(self, message, to=COORDINATOR):
        return sent(self.deliver(message, to) + self.settle(), to=to)

    def scan(self):
        self.fire(Scan())
        self.settle()

    def reach(self, stage):
        """Bring the branch b1, which inserts item 1, to the stage with this name."""
        steps = {
            "RUNNING": lambda: self.call(RunSql("b1", 1, INSERT)),
            "IDLE": self.settle,
            "SEALED": lambda: self.deliver(WORK, COORDINATOR),
            "PREPARING": lambda: self.deliver(PREPARE, COORDINATOR),
            "IN_DOUBT": self.settle,
        }
        for name, step in steps.items():
            step()
            if name == stage:
                break
        assert self.stages[-1] == stage
        return self

    @property
    def stages(self):
        return [branch.stage.name for branch in self.node.branches.values()]

    def close(self):
        self.node.threads.shutdown()
        lose_sessions(self.node.database)
        self.mailbox.close()


@pytest.fixture
def start(database, tmp_path, request):
    def start_participant(settings=Settings, **options):
        participant = Participant(tmp_path, settings(**options))
        request.addfinalizer(participant.close)
        return participant

    return start_participant
