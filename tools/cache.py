"""Caches the slow parts of the site in .cache/ until their inputs change. `make clean` removes them."""

import hashlib
import platform
import re
import shutil
from collections.abc import Callable
from importlib.metadata import distributions
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


def folder_for(name: str, inputs: str) -> Path:
    """Return the cache directory for ``name``, after emptying it if its inputs have changed."""
    folder = ROOT / ".cache" / name
    stamp = folder / "inputs"
    if not stamp.is_file() or stamp.read_text() != inputs:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        stamp.write_text(inputs)
    return folder


def kept(name: str, inputs: str, make: Callable[[Path], None]) -> Path:
    """Return a cached directory, calling ``make`` to fill it unless a complete one exists for these inputs."""
    folder = folder_for(name, inputs)
    whole, begun = folder / "whole", folder / "begun"
    if not whole.exists():
        shutil.rmtree(begun, ignore_errors=True)
        make(begun)
        begun.rename(whole)
    return whole


def inputs_of(lab: str) -> str:
    """Return a hash of everything that can affect this lab's grading results.

    The hash covers distlab except for its command-line interface, the lab, the labs that it mentions, the Python
    version and the installed packages.
    """
    files = {path: text for path, text in _files("src/**/*").items() if "cli" not in path.parts}
    seen, unread = set[str](), {lab.partition("_")[0]}
    while unread:
        seen.add(one := unread.pop())
        own = _files(*(f"{top}/{one}_*/**/*" for top in ("grading", "labs", "solutions")))
        files |= own
        unread |= {name.decode() for name in re.findall(rb"\blab\d+", b" ".join(own.values()))}
        unread -= seen
    installed = sorted(f"{found.name}={found.version}" for found in distributions())
    digest = hashlib.sha256(repr((platform.python_version(), installed)).encode())
    for path, text in sorted(files.items()):
        digest.update(bytes(path) + hashlib.sha256(text).digest())
    return digest.hexdigest()


def _files(*patterns: str) -> dict[Path, bytes]:
    found = (file for pattern in patterns for file in ROOT.glob(pattern) if file.suffix != ".pyc")
    return {file.relative_to(ROOT): file.read_bytes() for file in found if file.is_file()}
