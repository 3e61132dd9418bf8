"""The store of part 14E, which keeps files in its memory. Use it through mr_files.py.

python mr_store.py tcp://127.0.0.1:5552
"""

import argparse
import json

import zmq


def perform(files: dict[str, str], verb: str, name: str, text: str) -> str | None:
    """Return the result of one request, or None if it needs a file that is missing."""
    match verb:
        case "read":
            return files.get(name)
        case "names":
            return json.dumps(sorted(each for each in files if each.startswith(name)))
        case "create":
            files[name] = ""
        case "append":
            files[name] = files.get(name, "") + text
        case "rename" if name in files:
            files[text] = files.pop(name)
        case "remove":
            files.pop(name, None)
        case _:
            return None
    return ""


def serve(endpoint: str) -> None:
    files: dict[str, str] = {}
    socket = zmq.Context().socket(zmq.ROUTER)
    socket.bind(endpoint)
    while True:
        frames = socket.recv_multipart()
        if len(frames) > 3:
            result = perform(files, *(frame.decode(errors="replace") for frame in frames[-3:]))
            found = b"" if result is None else b"found"
            socket.send_multipart([*frames[:-3], found, (result or "").encode()])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="A store of files.")
    parser.add_argument("endpoint", help="where to listen")
    serve(parser.parse_args().endpoint)
