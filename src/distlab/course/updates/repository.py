"""Reads and writes the objects of a Git repository, for the update of a clone."""

from __future__ import annotations

import io
import os
import signal
import subprocess
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from distlab.course.errors import NotReady

FETCH_SECONDS = 15


class GitFailed(NotReady):
    """A Git command failed. The text includes Git's own message."""


class Entry(NamedTuple):
    """A file in a Git tree."""

    mode: str
    blob: str

    @property
    def is_regular_file(self) -> bool:
        return self.mode.startswith("100")


class Repository:
    """The clone in ``folder``. With ``index``, commands use that file in place of the user's staging area."""

    def __init__(self, folder: Path, index: Path | None = None) -> None:
        self.folder = folder
        self._environment = os.environ | {"GIT_EDITOR": "true"}
        if index:
            self._environment["GIT_INDEX_FILE"] = str(index)

    def run(self, *arguments: str, data: bytes = b"") -> str:
        """Return a command's output without the final newline. Raises :class:`GitFailed`."""
        return os.fsdecode(self._output(*arguments, data=data)).removesuffix("\n")

    def query(self, *arguments: str) -> str:
        """Return a command's output, or an empty string if it fails."""
        try:
            return self.run(*arguments)
        except GitFailed:
            return ""

    def fetch(self, remote: str, *options: str) -> None:
        """Fetch before an update has changed anything. Git may ask for a password. Raises ``NotReady``."""
        try:
            self.run("fetch", "--quiet", *options, "--", remote)
        except GitFailed as error:
            raise NotReady(f"nothing was changed, because {error}") from None

    def run_unattended(self, *arguments: str) -> bool:
        """Contact a remote without asking for a password, and return whether that has succeeded in time."""
        with subprocess.Popen(
            ["git", *arguments],
            cwd=self.folder,
            env=self._environment | {"GIT_TERMINAL_PROMPT": "0", "GIT_ASKPASS": ""},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,  # ssh asks only if it has a terminal
        ) as git:
            try:
                return git.wait(FETCH_SECONDS) == 0
            except subprocess.TimeoutExpired:
                return False
            finally:
                if git.returncode is None:
                    os.killpg(git.pid, signal.SIGTERM)

    def resolve(self, name: str) -> str:
        """Return the hash of a revision, or an empty string if there is none of this name."""
        return self.query("rev-parse", "--verify", "--quiet", name)

    def state_file(self, name: str) -> Path:
        return self.folder / self.run("rev-parse", "--git-path", name)

    def entries(self, tree: str, *paths: str) -> dict[str, Entry]:
        found = {}
        for line in self.run("ls-tree", "-rz", tree, "--", *paths).split("\0")[:-1]:
            details, _, path = line.partition("\t")
            mode, _, blob = details.split()
            found[path] = Entry(mode, blob)
        return found

    def read(self, entries: Mapping[str, Entry]) -> dict[str, bytes]:
        """Return the contents of the regular files among ``entries``."""
        paths = [path for path, entry in entries.items() if entry.is_regular_file]
        request = "".join(f"{entries[path].blob}\n" for path in paths).encode()
        reply = io.BytesIO(self._output("cat-file", "--batch=%(objectsize)", data=request))
        return {path: reply.read(int(reply.readline()) + 1)[:-1] for path in paths}

    def store(self, content: bytes) -> str:
        return self.run("hash-object", "-w", "--stdin", data=content)

    def store_tree(self, entries: Mapping[str, Entry]) -> str:
        lines = [f"{mode} {blob}\t{path}\0" for path, (mode, blob) in entries.items()]
        with self.temporary_index() as draft:
            draft.run("update-index", "-z", "--index-info", data=os.fsencode("".join(lines)))
            return draft.run("write-tree")

    @contextmanager
    def temporary_index(self) -> Iterator[Repository]:
        with tempfile.TemporaryDirectory(prefix="distlab-index-") as place:
            yield Repository(self.folder, Path(place, "index"))

    def _output(self, *arguments: str, data: bytes) -> bytes:
        try:
            done = subprocess.run(
                ["git", *arguments],
                cwd=self.folder,
                env=self._environment,
                input=data,
                capture_output=True,
                check=False,
                # Ctrl-C must not stop these halfway. Others may need the terminal, to ask for a password.
                start_new_session=arguments[0] in ("read-tree", "update-ref"),
            )
        except FileNotFoundError:
            raise NotReady("this directory is a Git clone, so install git to update it") from None
        if done.returncode:
            message = " ".join(done.stderr.decode(errors="replace").split())
            raise GitFailed(f"git {arguments[0]} failed: {message}")
        return done.stdout
