"""Other correct programs for part 14C."""

from distlab.grade.mutants import Variants

variants = Variants("C")

variants.edit(
    "eager-mirror",
    "mirror",
    "Asks for a snapshot at the start, and retries after 500 ms.",
    ("= 0.7", "= 0.5"),
    ("copy = Copy()", 'copy = Copy()\n    snapshots.send_multipart([b"", b"{}"])'),
)
variants.edit(
    "patient-mirror",
    "mirror",
    "Retries after a second.",
    ("= 0.7", "= 1.0"),
)
variants.edit(
    "periodic-mirror",
    "mirror",
    "Acts only every 450 ms, answers before it applies the new updates, and opens a socket for each snapshot.",
    (
        "ready = dict(poller.poll())",
        """time.sleep(0.45)
        while readers.poll(0):
            readers.recv()
            readers.send_json({"scores": dict(sorted(copy.scores.items())), "seq": copy.seq})
        ready = dict(poller.poll(0))""",
    ),
    ("if updates in ready:", "while updates.poll(0):"),
    (
        "snapshots.send_multipart(",
        """poller.unregister(snapshots)
            snapshots.close()
            snapshots = context.socket(zmq.DEALER)
            snapshots.connect(snapshots_endpoint)
            poller.register(snapshots, zmq.POLLIN)
            snapshots.send_multipart(""",
    ),
)
variants.edit(
    "suspicious-mirror",
    "mirror",
    "Subscribes again and asks for a snapshot whenever the board is silent for 600 ms.",
    ("= 0.7", "= 1.0"),
    (
        "ready = dict(poller.poll())",
        """if not poller.poll(600):
            poller.unregister(updates)
            updates.close(linger=0)
            updates = context.socket(zmq.SUB)
            updates.connect(updates_endpoint)
            updates.subscribe(b"{")
            poller.register(updates, zmq.POLLIN)
            snapshots.send_multipart([b"", b"{ }"])
        ready = dict(poller.poll(0))""",
    ),
)
