"""The client of part 14E. It runs one job on your files, and compares the outputs with those of plain Python.

python mr_job.py tcp://127.0.0.1:5550 tcp://127.0.0.1:5552 book1.txt book2.txt
"""

import argparse
import codecs
import sys
import unicodedata
from collections import defaultdict
from itertools import zip_longest
from pathlib import Path

import mr_app
import zmq
from mr_files import Files

REDUCERS = 4


def text_of(file: Path) -> str:
    """Read a text as editors save it: in UTF-8, UTF-16 or Windows-1252, with any line ends."""
    data = file.read_bytes()
    is_wide = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    try:
        text = data.decode("utf-16" if is_wide else "utf-8-sig")
    except UnicodeDecodeError:
        text = data.decode("cp1252", errors="replace")
    text = unicodedata.normalize("NFC", text)  # or a separate accent would split its word
    return text.replace("\r\n", "\n").replace("\r", "\n")


def submit(endpoint: str, store: str, texts: dict[str, str], reducers: int) -> zmq.Socket[bytes]:
    """Store the inputs, and send the job. Return the socket on which the reply will come."""
    files = Files(store)
    for name, text in texts.items():
        files.append(name, text)
    socket: zmq.Socket[bytes] = zmq.Context.instance().socket(zmq.REQ)
    socket.linger = 0
    socket.connect(endpoint)
    socket.send_json({"inputs": list(texts), "reducers": reducers})
    return socket


def run(endpoint: str, store: str, texts: dict[str, str], reducers: int) -> str:
    return submit(endpoint, store, texts, reducers).recv().decode(errors="replace")


def plain_outputs(texts: dict[str, str], reducers: int) -> dict[str, list[str]]:
    """Return the lines of each output, as one process computes them."""
    groups = defaultdict(list)
    for name, text in texts.items():
        for key, value in mr_app.map(name, text):
            groups[key].append(value)
    outputs: dict[str, list[str]] = {f"out/{number}": [] for number in range(reducers)}
    for key in sorted(groups):
        line = f"{key} {mr_app.reduce(key, groups[key])}"
        outputs[f"out/{mr_app.partition(key, reducers)}"].append(line)
    return outputs


def collect(store: str, texts: dict[str, str], reducers: int) -> tuple[list[str], str]:
    """Return the lines of all outputs, and their first difference from plain Python's, or ""."""
    files, lines, differences = Files(store), [], []
    for name, expected in plain_outputs(texts, reducers).items():
        try:
            found = [line for line in files.read(name).split("\n") if line]
        except FileNotFoundError:
            differences.append(f"{name} is missing.")
            continue
        lines += found
        wrong = (pair for pair in zip_longest(found, expected) if pair[0] != pair[1])
        if pair := next(wrong, None):
            differences.append("{} has {!r} where plain Python has {!r}.".format(name, *pair))
    return lines, "".join(differences[:1])


def main() -> int:
    parser = argparse.ArgumentParser(description="Run one job, and print its output.")
    parser.add_argument("endpoint", help="where the coordinator listens for its client")
    parser.add_argument("store", help="where the store listens")
    parser.add_argument("files", type=Path, nargs="+", help="texts, each of which is one input")
    arguments = parser.parse_args()
    try:
        texts = {f"in/{file}": text_of(file) for file in arguments.files}
        print("Waiting for the store...", file=sys.stderr)
        if Files(arguments.store).names():
            parser.error("the store has an earlier job's files: start all programs again")
    except (OSError, zmq.ZMQError) as error:
        parser.error(str(error))
    print("Waiting for the coordinator's reply...", file=sys.stderr)
    run(arguments.endpoint, arguments.store, texts, REDUCERS)
    lines, difference = collect(arguments.store, texts, REDUCERS)
    sys.stdout.buffer.write("".join(f"{line}\n" for line in lines).encode())
    sys.stdout.flush()
    print(difference or f"All {len(lines):,} lines equal plain Python's.", file=sys.stderr)
    return 1 if difference else 0


if __name__ == "__main__":
    sys.exit(main())
