"""The job of the benchmark ``streaming-job``."""

from distlab.streams import read_jsonl, tumbling

job = (
    read_jsonl(time="at", max_delay=5)
    .key_by(lambda event: event["user"])
    .window(tumbling(60))
    .sum(lambda event: event["amount"])
    .map(lambda window: [window.key, int(window.start.timestamp()) // 60, window.value])
)
