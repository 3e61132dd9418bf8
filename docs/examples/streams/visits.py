"""Counts each page's visits per minute."""

from distlab.streams import read_jsonl, tumbling

job = (
    read_jsonl(time="at", max_delay=10)
    .filter(lambda click: click["status"] == 200)
    .key_by(lambda click: click["page"])
    .window(tumbling(60))
    .count()
)
