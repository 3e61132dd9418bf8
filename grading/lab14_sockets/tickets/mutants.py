"""Known bugs of part 14A."""

from distlab.grade.mutants import Mutants

mutants = Mutants("A")

mutants.edit(
    "fills-every-copy",
    "office",
    "Sells new seats for each copy of an order.",
    ('if order["id"] not in filled:', "if True:"),
    breaks="SK-S1",
)
mutants.edit(
    "remembers-one-order",
    "office",
    "Recognizes a retry only if no other order came in between.",
    ('filled[order["id"]] = next_seat', 'filled = {order["id"]: next_seat}'),
    breaks="SK-S1",
)
mutants.edit(
    "takes-a-late-reply",
    "kiosk",
    "Takes a second reply to the previous order for the reply to this one.",
    ('if reply["id"] == order["id"]:', "if reply:"),
    breaks="SK-S2",
)
mutants.edit(
    "retries-with-a-new-id",
    "kiosk",
    "Gives each retry a new ID, so the office fills it again.",
    ("office.send_multipart(", 'order["id"] = uuid.uuid4().hex\n        office.send_multipart('),
    breaks="SK-S2",
)
mutants.edit(
    "starts-over-after-ten-seconds",
    "kiosk",
    "Connects again for each attempt, and takes a new ID after 10 seconds without a reply.",
    ("import uuid", "import sys\nimport uuid"),
    (
        "while True:\n        office",
        """for attempt in range(1, 10**9):
        if attempt % 34 == 0:
            order["id"] = uuid.uuid4().hex
        if attempt > 1:
            office.close(linger=0)
        office = zmq.Context.instance().socket(zmq.DEALER)
        office.connect(sys.argv[2])
        office""",
    ),
    breaks="SK-S2",
)
mutants.edit(
    "counts-from-zero-again",
    "kiosk",
    "Numbers its orders, and so reuses their IDs after a restart.",
    ("RETRY_MS = 300", "RETRY_MS = 300\nnumbers = iter(range(10**9))"),
    ("uuid.uuid4().hex", 'f"{endpoint}/{next(numbers)}"'),
    breaks="SK-S2",
)
mutants.edit(
    "stuck-req-socket",
    "kiosk",
    "Waits on a REQ socket for a reply that was lost.",
    ("zmq.DEALER", "zmq.REQ"),
    ('[b"", json', "[json"),
    ("poll(RETRY_MS)", "poll()"),
    breaks="SK-L1",
)
mutants.edit(
    "backs-off-without-limit",
    "kiosk",
    "Waits ten times as long after each attempt, and sleeps through the recovery.",
    ("while True:\n        office", "for attempt in range(99):\n        office"),
    ("poll(RETRY_MS)", "poll(RETRY_MS * 10**attempt)"),
    breaks="SK-L1",
)
mutants.edit(
    "backs-off-too-far",
    "kiosk",
    "Doubles its wait after each attempt, up to 4 seconds.",
    ("while True:\n        office", "for attempt in range(99):\n        office"),
    ("poll(RETRY_MS)", "poll(min(4000, RETRY_MS * 2**attempt))"),
    breaks="SK-L1",
)
