"""Sums each shop's orders in windows of ten minutes."""

from distlab.streams import read_jsonl, tumbling

job = (
    read_jsonl(time="at")
    .key_by(lambda order: order["shop"])
    .window(tumbling(600))
    .sum(lambda order: order["cents"])
)
