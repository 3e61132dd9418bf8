"""Known bugs of part 14B."""

from distlab.grade.mutants import Mutants

mutants = Mutants("B")

mutants.edit(
    "answers-the-oldest-client",
    "broker",
    "Assumes that jobs finish in order, and so uses the wrong envelope.",
    ('pop(message["job"], None)', 'pop(next(iter(self.requests), ""), None)'),
    breaks="SK-S3",
)
mutants.edit(
    "refuses-without-a-delimiter",
    "broker",
    "Omits the empty frame from a refusal, which the client's socket then discards.",
    ('self.reply(request, {"error"', 'self.reply(request[::2], {"error"'),
    breaks="SK-S3",
)
mutants.edit(
    "takes-a-heartbeat-for-idleness",
    "broker",
    "Gives a worker another job after each heartbeat.",
    (
        'if message["type"] == "done":\n            self.job_of.pop(worker, None)',
        'self.job_of.pop(worker, None)\n        if message["type"] == "done":',
    ),
    breaks="SK-S4",
)
mutants.edit(
    "forgets-a-silent-worker",
    "broker",
    "Takes a worker that returns from a pause for a new, idle one.",
    (
        "idle = [",
        "self.job_of = {w: job for w, job in self.job_of.items() if w in alive}\n        idle = [",
    ),
    breaks="SK-S4",
)
mutants.edit(
    "unbounded-queue",
    "broker",
    "Accepts every job.",
    ("len(self.requests) >= self.limit", "False"),
    breaks="SK-C1",
)
mutants.edit(
    "counts-only-waiting-jobs",
    "broker",
    "Leaves the running jobs out of its limit.",
    ("len(self.requests) >=", "len(self.requests) - len(self.job_of) >="),
    breaks="SK-C1",
)
mutants.edit(
    "loses-a-dead-workers-job",
    "broker",
    "Sends nothing more to a dead worker, but still waits for its result.",
    ("{self.job_of.get(worker) for worker in alive}", "set(self.job_of.values())"),
    breaks="SK-L2",
)
mutants.edit(
    "runs-one-job-at-a-time",
    "broker",
    "Waits for each result before it assigns the next job.",
    ("for job in self.requests if", "for job in list(self.requests)[:1] if"),
    breaks="SK-L2",
)
mutants.edit(
    "frees-a-place-twice",
    "broker",
    "Counts its jobs down for each result, even for the second result of one job.",
    ("self.limit = limit", "self.limit = limit\n        self.load = 0"),
    ("len(self.requests) >=", "self.load >="),
    ("] = request", "] = request\n            self.load += 1"),
    ("pop(worker, None)", "pop(worker, None)\n            self.load = max(0, self.load - 1)"),
    breaks="SK-C1",
)
mutants.edit(
    "moves-a-job-at-each-silence",
    "broker",
    "Moves a job again when its former worker falls silent for a second time.",
    ("self.limit = limit", "self.limit = limit\n        self.alive = []"),
    (
        "waiting = [",
        "running -= {self.job_of.get(w) for w in self.alive if w not in alive}\n"
        "        self.alive = alive\n"
        "        waiting = [",
    ),
    breaks="SK-S4",
)
mutants.edit(
    "takes-sending-for-hearing",
    "broker",
    "Restarts a worker's timeout when it sends a job, and so notices a silence too late.",
    ("SILENCE = 1.5", "SILENCE = 2"),
    (
        "self.job_of[worker] = job",
        "self.job_of[worker] = job\n            self.heard_at[worker] = now",
    ),
    breaks="SK-L2",
)
