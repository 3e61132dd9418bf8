"""Known bugs of part 13A's script, a Raft with threads. The races come first."""

from distlab.grade.mutants import Mutants

mutants = Mutants("A")


def _bug(name: str, story: str, *pairs: tuple[str, str], breaks: str = "DP-S1") -> None:
    mutants.edit(f"script-{name}", "kv", story, *pairs, breaks=breaks)


_bug(
    "counts-late-votes",
    "After a call, a candidate checks its role but not its term, so a vote from an earlier election counts.",
    ('self.is_still("candidate", request["term"])', 'self.role == "candidate"'),
)
_bug(
    "matches-the-grown-log",
    "After a call, the leader takes the follower to have its whole log, which has grown during the call.",
    ("self.note_match(name, start)", "self.note_match(name, len(self.log))"),
)
_bug(
    "votes-in-two-steps",
    "A server decides on a vote and records it in two critical sections, so two candidates can both get it.",
    (
        "        if granted:\n",
        "        self.lock.release()\n        self.lock.acquire()\n        if granted:\n",
    ),
)
_bug(
    "proposes-when-deposed",
    "A server checks that it leads before it takes the lock, so it can add an entry in its successor's term.",
    (
        '            with self.lock:\n                if self.role == "leader":\n',
        '            leads = self.role == "leader"\n            with self.lock:\n                if leads:\n',
    ),
)
_bug(
    "syncs-after-the-lock",
    "The leader syncs a new entry only after it has released the lock, so another thread can commit it before.",
    (
        "        os.fsync(self.file.fileno())\n",
        '        "id" in str(record) or os.fsync(self.file)\n',
    ),
    ("    def serve_peer(", "            os.fsync(self.journal.file)\n\n    def serve_peer("),
    ("self.save(start)\n", "self.save(start); os.fsync(self.journal.file)\n"),
)
_bug(
    "checks-the-term-early",
    "A follower compares a request's term before it takes the lock, so a deposed leader can overwrite its log.",
    (
        "request := receive(stream):\n",
        'request := receive(stream):\n                request["is_stale"] = request["term"] < self.term\n',
    ),
    ('if request["term"] < self.term:\n', 'if request["is_stale"]:\n'),
)
_bug(
    "leads-in-a-second-step",
    "A candidate releases the lock between its last vote and taking over, so it can lead in its rival's term.",
    (
        "    def lead(self) -> None:\n",
        "    def lead(self) -> None:\n        self.lock.release()\n        self.lock.acquire()\n",
    ),
)
_bug(
    "acknowledges-before-the-sync",
    "A follower syncs new entries after it has released the lock, so another thread can acknowledge them before.",
    ("record: Json) -> None:", "record: Json, sync: bool) -> None:"),
    (
        "        os.fsync(self.file.fileno())\n",
        "        if sync:\n            os.fsync(self.file)\n",
    ),
    ("def save(self, start: int)", "def save(self, start: int, sync: bool = True)"),
    ('{"entries": self.log[start:]})', '{"entries": self.log[start:]}, sync)'),
    ("self.save(start)\n", 'self.save(start, sync=False)\n            request["is_new"] = True\n'),
    (
        "                send(stream, reply)\n",
        '                if "is_new" in request:\n'
        "                    os.fsync(self.journal.file)\n"
        "                send(stream, reply)\n",
    ),
)
_bug(
    "counts-replies-of-an-earlier-term",
    "After a call, a leader checks its role but not its term, so a reply about entries that it has lost counts.",
    (
        '                    if not self.is_still("leader", term):\n',
        '                    if self.role != "leader":\n',
    ),
)
_bug(
    "enters-a-term-in-two-steps",
    "A server compares terms and adopts the later one in two critical sections, so it can erase a vote.",
    (
        "        if term > self.term:\n",
        "        if term > self.term:\n            self.lock.release()\n            self.lock.acquire()\n",
    ),
)
_bug(
    "always-truncates",
    "A follower cuts its log at the end of each request, even of one that its successor has overtaken.",
    ("if self.log[start:end] != entries:", "if self.log[start:] != entries:"),
)
_bug(
    "calls-with-the-lock",
    "The leader holds its lock during a call, so one unreachable follower stops all of its threads.",
    (
        "                reply = peer.call(request)\n",
        "                with self.lock:\n                    reply = peer.call(request)\n",
    ),
    breaks="DP-L2",
)
_bug(
    "never-syncs",
    "A server flushes its journal but never syncs it, so a power failure loses acknowledged entries.",
    ("        os.fsync(self.file.fileno())\n", ""),
)
_bug(
    "never-flushes",
    "A server syncs its journal while the record is still in Python's buffer.",
    ("        self.file.flush()\n", ""),
)
_bug(
    "forgets-its-vote",
    "A server does not recover its vote, so it can vote again in the same term after a restart.",
    ('            self.voted_for = record["voted_for"]\n', ""),
)
_bug(
    "keeps-a-torn-record",
    "A server appends after a torn record, so its next recovery loses all later records.",
    ("        self.file.truncate(size)\n", ""),
)
_bug(
    "reads-locally",
    "The leader answers reads from its own state, although another leader may have replaced it.",
    (
        '        if request["id"] not in self.clients:\n',
        '        if request["value"] is None and self.committed == len(self.log):\n'
        '            self.tell(client, {"id": request["id"], "values": self.lists.get(request["key"], [])})\n'
        '        elif request["id"] not in self.clients:\n',
    ),
)
_bug(
    "commits-old-entries",
    "A leader commits an earlier term's entry by counting its copies, as in Figure 8 of the Raft paper.",
    ("if self.term_before(replicated) == self.term:", "if replicated > self.committed:"),
    ("        self.propose({})", ""),
)
