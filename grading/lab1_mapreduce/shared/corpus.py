"""The input and the programs of the built-in live jobs.

With one map task per small file, startup costs would dominate (the "small files problem"). All files are therefore
packed into one object. Each of its records has a file's name and a passage of its text, so the index names files.
"""

from __future__ import annotations

import os
import sysconfig
from collections.abc import Iterable, Iterator
from itertools import groupby
from operator import itemgetter
from pathlib import Path
from typing import Any, NamedTuple

from distlab.grade.live import BadInput, NotFit
from distlab.jobs import UnusableJob, find_files, input_lines
from distlab.jobs.text import text_of
from labs.lab1_mapreduce.apps import InvertedIndex, WordCount

WORDS = f"{__name__}:PackedWordCount"
INDEX = f"{__name__}:PackedIndex"
_PASSAGE = 4096


class PackedWordCount(WordCount):
    def map_batch(self, lines: list[bytes], source: str) -> Iterable[tuple[bytes, Any]]:
        return super().map_batch([line.partition(b"\t")[2] for line in lines], source)


class PackedIndex(InvertedIndex):
    def map_batch(self, lines: list[bytes], source: str) -> Iterable[tuple[bytes, Any]]:
        for name, records in groupby((line.split(b"\t", 1) for line in lines), itemgetter(0)):
            yield from super().map_batch([text for _, text in records], name.decode())


class Corpus(NamedTuple):
    mounts: dict[str, Path]
    size: int
    about: list[str]


def pack(folder: Path | None, workspace: Path) -> Corpus:
    """Pack the files under ``folder``, or else Python's own library. Raises ``BadInput`` or ``NotFit``."""
    top = folder or Path(sysconfig.get_path("stdlib"))
    packed = workspace / "input"
    try:
        files, skipped = _users_files(top, workspace) if folder else (sorted(_modules(top)), [])
        workspace.mkdir(parents=True, exist_ok=True)
        with packed.open("wb") as out:
            for file in files:
                name = file.name if file == top else file.relative_to(top).as_posix()
                out.writelines(_records(f"input/{name}", file))
    except UnusableJob as error:
        raise BadInput(str(error)) from None
    if not packed.stat().st_size:
        raise BadInput(f"{top} contains no text. Set INPUT to a directory of text files.")
    return Corpus({"input": packed}, packed.stat().st_size, input_lines(files, skipped))


def _users_files(folder: Path, workspace: Path) -> tuple[list[Path], list[Path]]:
    if not folder.exists():
        raise BadInput(
            f"{folder} does not exist. Set INPUT to a text file or a directory of text files."
        )
    files, skipped = find_files(str(folder), workspace, hidden=(".", "__pycache__"))
    if closed := [file for file in files if not os.access(file, os.R_OK)]:
        names = ", ".join(str(file) for file in closed[:3])
        raise NotFit(
            f"{len(closed)} of {len(files)} files cannot be read ({names}{' ...' * (len(closed) > 3)}). "
            "Run chmod +r on them, or choose another INPUT."
        )
    return files, skipped


def _modules(library: Path) -> Iterator[Path]:
    for parent, folders, names in os.walk(library):
        folders[:] = [name for name in folders if not name.endswith("-packages")]
        paths = (Path(parent, name) for name in names if name.endswith(".py"))
        yield from filter(Path.is_file, paths)


def _records(name: str, file: Path) -> Iterator[bytes]:
    prefix = (name if name.isprintable() else ascii(name)).encode()
    for block in text_of(file):
        start = 0
        while start < len(block):
            end = block.find(b"\n", start + _PASSAGE) + 1 or len(block)
            yield b"%b\t%b\n" % (prefix, block[start:end].replace(b"\n", b" "))
            start = end
