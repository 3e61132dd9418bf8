"""Other correct programs for part 14A."""

from distlab.grade.mutants import Variants

variants = Variants("A")

variants.edit("patient-kiosk", "kiosk", "Retries once a second.", ("= 300", "= 1000"))
variants.edit(
    "relaxed-req-socket",
    "kiosk",
    "Retries every 100 ms, on a REQ socket that discards late replies by itself.",
    ("= 300", "= 100"),
    ("zmq.DEALER)", "zmq.REQ)\n    office.req_relaxed = office.req_correlate = 1"),
    ('[b"", json', "[json"),
    # poll() also reports a reply that recv() then discards.
    (
        "reply = json.loads(office.recv_multipart()[-1])",
        "try:\n                reply = office.recv_json(zmq.NOBLOCK)\n"
        "            except zmq.Again:\n                continue",
    ),
)
variants.edit(
    "concurrent-kiosk",
    "kiosk",
    "Serves all purchases at once, with IDs from uuid1, a set of open orders, and a new socket for each round.",
    ("import uuid", "import time\nimport uuid"),
    ("zmq.REP", "zmq.ROUTER"),
    (
        "    while True:\n        purchase =",
        """    waiting = set()
    while True:
        customers.poll(0 if waiting else None)
        while customers.poll(0):
            *envelope, body = customers.recv_multipart()
            waiting.add((str(uuid.uuid1()), tuple(envelope), body))
        office.close()  # Its unsent orders linger, and may arrive much later.
        office = context.socket(zmq.DEALER)
        office.connect(office_endpoint)
        print(office, id(office))
        for name, _, body in waiting:
            order = json.dumps({**json.loads(body), "id": name}, indent=1)
            office.send_multipart([b"", order.encode()])
        time.sleep(0.9)
        while office.poll(0):
            reply = json.loads(office.recv_multipart()[-1])
            for each in {each for each in waiting if each[0] == reply["id"]}:
                waiting.remove(each)
                customers.send_multipart([*each[1], b'{"first": %d}' % reply["first"]])
    while False:
        purchase =""",
    ),
)
variants.edit(
    "batching-office",
    "office",
    "Collects orders for 100 ms, fills the newest first, and sends each reply twice.",
    ("import json", "import json\nimport time"),
    ("zmq.REP", "zmq.ROUTER"),
    ("next_seat = 1", "next_seat = 1\n    batch = []"),
    (
        "order = json.loads(socket.recv())",
        """if not batch:
            socket.poll()
            time.sleep(0.1)
            while socket.poll(0):
                batch.append(socket.recv_multipart())
        *envelope, body = batch.pop()
        order = json.loads(body)""",
    ),
    (
        'socket.send_json({"id": order["id"], "first": filled[order["id"]]})',
        """reply = json.dumps({"first": filled[order["id"]], "id": order["id"]})
        for _ in range(2):
            socket.send_multipart([*envelope, reply.encode()])""",
    ),
)
