"""Other correct programs for part 14B."""

from distlab.grade.mutants import Variants

variants = Variants("B")

variants.edit(
    "hasty-broker",
    "broker",
    "Suspects a worker after 1 second, and prefers the newest worker.",
    ("= 1.5", "= 1.0"),
    ("zip(idle,", "zip(idle[::-1],"),
)
variants.edit(
    "patient-broker",
    "broker",
    "Suspects a worker after 2 seconds, and reads its sockets in batches.",
    ("= 1.5", "= 2.0"),
    (
        "ready = dict(poller.poll())",
        "if not poller.poll(0):\n"
        "            poller.poll()\n"
        "            time.sleep(0.05)\n"
        "        ready = dict(poller.poll())",
    ),
)
variants.edit(
    "periodic-broker",
    "broker",
    "Acts only every 450 ms, takes its workers from a set, and assigns the newest job first.",
    ("= 1.5", "= 1.8"),
    ("zip(idle, waiting,", "zip(set(idle), waiting[::-1],"),
    ("ready = dict(poller.poll())", "time.sleep(0.45)"),
    ("if workers in ready:", "while workers.poll(0):"),
    ("if clients in ready:", "while clients.poll(0):"),
)
variants.edit(
    "distrustful-broker",
    "broker",
    "Discards the result of a worker that was ever silent during its job, and tries silent workers if all are silent.",
    ("= 1.5", "= 1.0"),
    ("self.limit = limit", "self.limit = limit\n        self.suspects = set()"),
    (
        "self.heard_at[worker] = time.monotonic()",
        """if worker in self.job_of and time.monotonic() - self.heard_at[worker] >= SILENCE:
            self.suspects.add(worker)
        self.heard_at[worker] = time.monotonic()""",
    ),
    (
        "if request :=",
        """if worker in self.suspects:
                self.suspects.remove(worker)
            elif request :=""",
    ),
    ("for worker in alive if", "for worker in alive or self.heard_at if"),
    ("for worker in alive}", "for worker in set(alive) - self.suspects}"),
)
