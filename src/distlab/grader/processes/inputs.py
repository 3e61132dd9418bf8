"""Records which of the student's files a grading child uses, so that its result can be reused until one changes.

Three sources cover the ways to look at a file: an import hook for modules, an audit hook (PEP 578) for opened files and
listed directories, and wrappers for ``os.stat`` and its relatives, which raise no audit event. A file that was looked
for and not found is an input too.
"""

from __future__ import annotations

import contextlib
import functools
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import source_from_cache
from pathlib import Path
from types import CodeType, FrameType, ModuleType
from typing import Any, Literal

from msgspec import Struct

from distlab.core.source import STANDARD_LIBRARY
from distlab.grade.limits.cpu_limit import processor_time
from distlab.grade.project.layout import root
from distlab.grade.solution import Solution
from distlab.grader.processes import external_files
from distlab.grader.processes.cache_files import (
    FILE_EVENTS,
    LISTING_EVENTS,
    file_digest,
    kind_of,
    listing_digest,
)


class Inputs(Struct, frozen=True):
    """The files and directories in ``labs/`` that a child process has accessed."""

    files: dict[str, str]
    """The :func:`file_digest` of each file that was read."""
    kinds: dict[str, str]
    """The result of :func:`kind_of` for each path that was looked up but not read."""
    listings: dict[str, str]
    """The :func:`listing_digest` of each directory that was listed."""
    borrowed: tuple[str, ...]
    """The modules of other parts that were imported from the reference solution instead of ``labs/``."""
    external: dict[str, str] = {}
    """The digests of the grader's :mod:`.external_files`."""

    def are_unchanged(self) -> bool:
        checks = (file_digest, self.files), (kind_of, self.kinds), (listing_digest, self.listings)
        if not external_files.are_unchanged(self.external):
            return False
        return all(now(Path(path)) == was for now, seen in checks for path, was in seen.items())


class InputRecorder(MetaPathFinder):
    """Records the inputs of this process, from :meth:`start` to :meth:`finish`."""

    def __init__(self) -> None:
        self._labs = f"{root() / 'labs'}{os.sep}"
        self._files: dict[str, str] = {}
        self._kinds: dict[str, str] = {}
        self._listings: dict[str, str] = {}
        self._is_recording = False
        self._is_complete = False

    def start(self) -> None:
        self._is_recording = self._is_complete = True
        sys.meta_path.insert(sys.meta_path.index(PathFinder), self)
        sys.addaudithook(self._audit)
        for name in ("stat", "lstat", "access"):
            setattr(os, name, self._recording(getattr(os, name)))

    def finish(self, solution: Solution) -> Inputs | None:
        """Stop recording and return the inputs, or None if the result may depend on more, such as a time limit."""
        self._is_recording = False
        if not self._is_complete or processor_time.has_expired:
            return None
        external = external_files.external_files()
        return Inputs(self._files, self._kinds, self._listings, solution.borrowed(), external)

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        name = fullname.rpartition(".")[2]
        for folder in sys.path if path is None else path:
            is_students = f"{Path(folder).absolute()}{os.sep}".startswith(self._labs)
            if is_students:
                for candidate in (name, f"{name}.py", f"{name}/__init__.py"):
                    self._record(Path(folder, candidate), "find")
            with self._paused():
                spec = PathFinder.find_spec(fullname, [folder], target)
            if spec is not None and spec.loader is not None:
                if is_students and isinstance(spec.loader, SourceFileLoader):
                    spec.loader = _SourceOnlyLoader(fullname, spec.loader.path)
                return spec
        return None

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event in FILE_EVENTS:
            self._record(arguments[0], "list" if event in LISTING_EVENTS else "read")

    def _recording(self, function: Callable[..., Any]) -> Callable[..., Any]:
        @functools.wraps(function)
        def recording(path: Any, *arguments: Any, **options: Any) -> Any:
            self._record(path, "stat")
            return function(path, *arguments, **options)

        return recording

    def _record(self, given: object, use: Literal["find", "stat", "read", "list"]) -> None:
        if not self._is_recording or not isinstance(given, str | bytes | os.PathLike):
            return
        with self._paused():
            path = os.path.abspath(os.fsdecode(given))  # noqa: PTH100 (links must stay unresolved)
            if not f"{path}{os.sep}".startswith(self._labs):
                # Resolving a path in labs/ looks at each of its parent directories.
                is_parent = use == "stat" and self._labs.startswith(path.rstrip(os.sep) + os.sep)
                if not is_parent and given != ":memory:" and self._is_called_by_student():
                    self._is_complete = False
            elif use == "list":
                self._listings.setdefault(path, listing_digest(Path(path)))
            elif use == "find" or (use == "stat" and not self._is_called_by_student()):
                # Record only the kind of the path, because only the student's code may depend on a file's size.
                self._kinds.setdefault(path, kind_of(Path(path)))
            else:
                with contextlib.suppress(ValueError):
                    path = source_from_cache(path)
                if path not in self._files:
                    self._files[path] = file_digest(Path(path))

    def _is_called_by_student(self) -> bool:
        """Return whether the nearest caller outside the standard library is code in ``labs/`` rather than an import."""
        frame: FrameType | None = sys._getframe(3)
        while frame is not None:
            file = frame.f_code.co_filename
            if (
                frame.f_globals.get("__name__") == "gettext"
            ):  # argparse looks for translations of its messages
                return False
            if "importlib" in file or not file.startswith(("<", STANDARD_LIBRARY)):
                return file.startswith(self._labs)
            frame = frame.f_back
        return False

    @contextlib.contextmanager
    def _paused(self) -> Iterator[None]:
        before, self._is_recording = self._is_recording, False
        try:
            yield
        finally:
            self._is_recording = before


class _SourceOnlyLoader(SourceFileLoader):
    """A loader that ignores ``__pycache__``, which misses an edit within one second that keeps the file's size."""

    def get_code(self, fullname: str) -> CodeType:
        return compile(self.get_data(self.path), self.path, "exec", dont_inherit=True)
