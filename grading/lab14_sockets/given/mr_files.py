"""The files of part 14E, which all programs share through the store."""

import json
import threading

import zmq


class Files:
    """Each method waits for the store. Threads may share one object."""

    def __init__(self, store: str) -> None:
        self._lock = threading.Lock()
        self._socket: zmq.Socket[bytes] = zmq.Context.instance().socket(zmq.REQ)
        self._socket.setsockopt(zmq.LINGER, 0)
        self._socket.connect(store)

    def read(self, name: str) -> str:
        """Return the file's text, or raise FileNotFoundError."""
        return self._request("read", name)

    def write(self, name: str, text: str) -> None:
        """Make the file empty, and then fill it. Other programs can see it in between."""
        self._request("create", name)
        self._request("append", name, text)

    def append(self, name: str, text: str) -> None:
        """Add to the end of the file, which is created if necessary."""
        self._request("append", name, text)

    def rename(self, old: str, new: str) -> None:
        """Move a file in one step, and replace any file ``new``. Raise FileNotFoundError if ``old`` is missing."""
        self._request("rename", old, new)

    def remove(self, name: str) -> None:
        """Remove the file, if it exists."""
        self._request("remove", name)

    def names(self, prefix: str = "") -> list[str]:
        """Return the names that begin with the prefix, sorted."""
        found: list[str] = json.loads(self._request("names", prefix))
        return found

    def _request(self, verb: str, name: str, text: str = "") -> str:
        if not (isinstance(name, str) and isinstance(text, str)):
            raise TypeError("the store's names and texts must be of type str")
        with self._lock:
            self._socket.send_multipart([verb.encode(), name.encode(), text.encode()])
            found, result = self._socket.recv_multipart()
        if not found:
            raise FileNotFoundError(f"the store has no file {name!r}")
        return result.decode()
