"""Known bugs of part A2."""

from __future__ import annotations

from collections import deque

from distlab.grade.mutants import Mutants
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.replica import Committed, Write
from labs.lab6_coordination.server import Server

mutant = Mutants("A2")


@mutant("ZK-S2")
class ReadsOvertake(Server):
    """Answers a read at once, ahead of its client's write: the client does not see what it has written."""

    def accept(self, request):
        if isinstance(request.operation, p.WriteOperation):
            super().accept(request)
            return
        result = self.read(request.session, request.operation)
        self.tell(request.session, p.Reply(request.session, request.xid, self.zxid, result))


@mutant("ZK-S2")
class ReadsAfterTheBatch(Server):
    """Answers waiting reads once all entries of a message are applied: a read sees the write that came after it."""

    results: dict[int, deque]

    def on_start(self):
        super().on_start()
        self.results = {}

    def execute(self, write):
        result = self.write(write.session, write.operation)
        if self.unanswered.get(write.session):
            self.results.setdefault(write.session, deque()).append((self.zxid, result))

    def on_committed(self, message: Committed, sender):
        super().on_committed(message, sender)
        results, self.results = self.results, {}
        for session, waiting in results.items():
            while waiting and self.unanswered.get(session):
                xid = self.unanswered[session].popleft().xid
                self.tell(session, p.Reply(session, xid, *waiting.popleft()))
                self._answer_reads(session)


@mutant("ZK-S2")
class AnswersTheOldConnection(Server):
    """Keeps the requests of a connection that is over: the next one gets their answers."""

    def forget_requests(self, session):
        pass


@mutant("ZK-S1")
class SyncIsLocal(Server):
    """Answers Sync without the log: the read after it is as old as before."""

    def accept(self, request):
        if isinstance(request.operation, p.Sync) and not self.unanswered.get(request.session):
            self.tell(request.session, p.Reply(request.session, request.xid, self.zxid, p.Result()))
        else:
            super().accept(request)


@mutant("ZK-S1")
class ProposesWaitingWritesAgain(Server):
    """Proposes all writes that wait whenever one more comes: each is executed several times."""

    def _propose_write(self, request, operation):
        for waiting in self.unanswered[request.session]:
            if isinstance(waiting.operation, p.WriteOperation):
                super()._propose_write(waiting, waiting.operation)


@mutant("ZK-S8")
class ExecutesItsOwnOnly(Server):
    """Executes a write only where its request waits: every server has another tree."""

    def execute(self, write):
        if self.unanswered.get(write.session):
            super().execute(write)


@mutant("ZK-L3")
class OneWriteAtATime(Server):
    """Proposes a write when all requests before it are answered: right, and a round trip for each."""

    def _propose_write(self, request, operation):
        if len(self.unanswered[request.session]) == 1:
            super()._propose_write(request, operation)

    def execute(self, write):
        super().execute(write)
        if requests := self.unanswered.get(write.session):
            super()._propose_write(requests[0], requests[0].operation)  # type: ignore[arg-type]


@mutant("ZK-L3")
class ReadsWaitForTheNextRequest(Server):
    """Does not look at the reads behind a write that it has answered."""

    def execute(self, write):
        if write.session in self.unanswered:
            self._answer_reads(write.session)
        result = self.write(write.session, write.operation)
        if self.unanswered.get(write.session):
            self._answer_oldest(write.session, result)


@mutant("ZK-C1")
class KeepsAllResults(Server):
    """Keeps the result of every write, for a repetition that this protocol never has."""

    results: dict

    def on_start(self):
        super().on_start()
        self.results = {}

    def write(self, session, operation):
        self.results[session, self.zxid] = result = super().write(session, operation)
        return result


@mutant("ZK-S2")
class SixtyFourReadsAStep(Server):
    """Answers 64 reads after a write, and the rest with the next entry: they see the write that came after them."""

    def _answer_reads(self, session):
        for _ in range(64):
            requests = self.unanswered[session]
            if requests and isinstance(requests[0].operation, p.ReadOperation):
                self._answer_oldest(session, self.read(session, requests[0].operation))


@mutant("ZK-S2")
class CachesUntilAWrite(Server):
    """Keeps the results of reads until it executes a write: a session's end changes the tree without one."""

    cached: dict[p.Lookup, p.Result]

    def on_start(self) -> None:
        super().on_start()
        self.cached = {}

    def execute(self, write: Write) -> None:
        self.cached = {}
        super().execute(write)

    def read(self, session: int, operation: p.ReadOperation) -> p.Result:
        result = super().read(session, operation)
        is_plain = isinstance(operation, p.Lookup) and not operation.watch
        return self.cached.setdefault(operation, result) if is_plain else result  # type: ignore[arg-type]
