"""The job of the benchmark ``streaming-job``, for Bytewax. It reads ``../events.jsonl``."""

from datetime import UTC, datetime, timedelta
from operator import add
from pathlib import Path

import bytewax.operators as op
import msgspec
from bytewax.connectors.files import FileSink, FileSource
from bytewax.dataflow import Dataflow
from bytewax.operators.windowing import EventClock, TumblingWindower, fold_window

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)

# With a constant system time, the watermark depends only on the events, as ours does.
clock = EventClock(
    lambda event: datetime.fromisoformat(event["at"]),
    wait_for_system_duration=timedelta(seconds=5),
    now_getter=lambda: EPOCH,
    to_system_utc=lambda time: None,
)
minutes = TumblingWindower(length=timedelta(seconds=60), align_to=EPOCH)

flow = Dataflow("sums")
lines = op.input("read", flow, FileSource("../events.jsonl", batch_size=10_000))
events = op.key_on("key", op.map("parse", lines, msgspec.json.decode), lambda event: event["user"])
sums = fold_window(
    "sum",
    events,
    clock,
    minutes,
    int,
    lambda total, event: total + event["amount"],
    add,
    ordered=False,
)
rows = op.map(
    "format", sums.down, lambda row: (row[0], msgspec.json.encode([row[0], *row[1]]).decode())
)
op.output("write", rows, FileSink(Path("results.jsonl")))
