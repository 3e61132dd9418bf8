"""A program's standard streams."""

from __future__ import annotations

import io
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any, NoReturn

from distlab.hosted.current import NotSimulated, refuse
from distlab.hosted.missing import models
from distlab.hosted.repeatable.identity import without_addresses

_OUR_FRAME = re.compile(
    rf'^[ |]*  File "{re.escape(str(Path(__file__).parents[1]))}/.*\n(?:[ |]*    (?! *File ").*\n)*',
    re.MULTILINE,
)
"""An entry of a printed traceback that is in the simulator. On a real machine, it would be in the kernel."""


class _NoDescriptor(NotSimulated, io.UnsupportedOperation):
    """Libraries catch this when they look for a terminal."""


class _Buffer(io.BufferedIOBase):
    def __init__(self, output: Output) -> None:
        self._output = output

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        self._output.write(bytes(data).decode(errors="replace"))
        return len(data)


@models(io.TextIOWrapper, "sys.stdout")
class Output(io.TextIOBase):
    encoding = "utf-8"
    errors = "strict"
    line_buffering = write_through = True
    mode = "w"
    name = ""

    def __init__(self, name: str, forward: Callable[[str], None]) -> None:
        self.name = name
        self._forward = forward
        self._text = io.StringIO()

    def writable(self) -> bool:
        return True

    def write(self, text: str) -> int:
        shown = without_addresses(_OUR_FRAME.sub("", text) if 'File "' in text else text)
        self._text.write(shown)
        self._forward(shown)
        return len(text)

    def fileno(self) -> NoReturn:
        raise _NoDescriptor(f"the file descriptor of {self.name} is not simulated")

    def detach(self) -> Any:
        return _Buffer(self)

    buffer = property(detach)

    def reconfigure(self, **options: object) -> None:
        """Accept a request for line buffering. Nothing is buffered."""

    def lines(self) -> list[str]:
        return self._text.getvalue().splitlines()


class NoInput(io.TextIOBase):
    def read(self, size: int | None = -1) -> NoReturn:
        refuse("reading standard input", "use arguments or Invoke")

    readline = read
    buffer = property(read)
