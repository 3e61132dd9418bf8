"""Builds a Python package from several directories. Each module is loaded from the first directory that has it.

Each lab is such a package. The provided files, such as the protocol, come first, so a student's modified copy of
them is never graded. The selected solution comes next: the student's own, the reference or another one.
A student's own helpers in a replaced file remain available (:mod:`distlab.own_helpers`).

A directory may be replaced by a *pack*, a compressed file named ``folder.pack``. Student releases store solutions
this way so that they do not show up in editors or searches.
"""

from __future__ import annotations

import importlib
import sys
import zlib
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import lru_cache
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

import msgspec

from distlab.old_names import OldNames
from distlab.own_helpers import OwnHelpers, add_fallback

inherited: set[str] = set()
"""In a live node's process: the packages whose overlays come from the supervisor."""


def overlay(
    package: str,
    folders: Sequence[Path],
    pins: Mapping[str, Path] | Mapping[str, Ahead] | None = None,
    keep: Collection[str] = (),
) -> ModuleType:
    """Make ``package`` importable from ``folders``, in order of priority, and unload its previously imported
    modules.

    ``pins`` maps module names to specific files or precompiled modules, which override the directories. ``keep``
    lists modules to leave loaded because other code shares their classes. Missing parent packages are created.
    The ``__init__.py`` files of the directories are not run.
    """
    sys.meta_path[:] = [f for f in sys.meta_path if getattr(f, "package", None) != package]
    if pins:
        prefer([_Pins(package, pins)])
    kept = {f"{package}.{name}" for name in keep}
    if folders and Path(folders[-1]).parent.name == "labs":  # a student's solution
        prefer([OwnHelpers(package, Path(folders[-1]), pins or ())])
        for name in kept & sys.modules.keys():
            add_fallback(sys.modules[name])
    for name in [n for n in sys.modules if n == package or n.startswith(package + ".")]:
        if name not in kept:
            del sys.modules[name]
    parent, _, leaf = package.rpartition(".")
    if parent and parent not in sys.modules:
        overlay(parent, [])
    spec = ModuleSpec(package, loader=None, is_package=True)
    spec.submodule_search_locations = [str(folder) for folder in folders]
    module = module_from_spec(spec)
    sys.modules[package] = module
    if parent:
        setattr(sys.modules[parent], leaf, module)
    importlib.invalidate_caches()
    return module


def prefer(finders: Sequence[Any]) -> None:
    """Let these import finders take precedence over all others, except the one that adds old names to their modules."""
    at = max((n + 1 for n, f in enumerate(sys.meta_path) if isinstance(f, OldNames)), default=0)
    sys.meta_path[at:at] = finders


class Ahead(Loader):
    """A loader for a module whose file has already been read and compiled."""

    def __init__(self, name: str, file: Path) -> None:
        self.file = file
        self._code = code_of(name, file)

    def create_module(self, spec: ModuleSpec) -> ModuleType | None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        module.__file__ = str(self.file)
        exec(self._code, vars(module))


def read_ahead(package: str, pins: Mapping[str, Path]) -> dict[str, Ahead]:
    """Compile the modules in ``pins`` now, so that they can be imported later when their files are not readable."""
    return {name: Ahead(f"{package}.{name}", file) for name, file in pins.items()}


def code_of(name: str, file: Path) -> CodeType:
    """Compile ``file`` as the module ``name``. If ``folder/x.py`` does not exist, read it from ``folder.pack``."""
    if not file.exists():
        return compile(_unpacked(file.parent)[file.name], str(file), "exec", dont_inherit=True)
    code = SourceFileLoader(name, str(file)).get_code(name)
    assert isinstance(code, CodeType)
    return code


def packed(files: Iterable[Path]) -> bytes:
    """Return the contents of a pack with these files. Saved as ``folder.pack``, it replaces their directory."""
    return packed_texts({file.name: file.read_text(encoding="utf-8") for file in files})


def packed_texts(texts: dict[str, str]) -> bytes:
    """Return the contents of a pack, given the source text for each file name."""
    return zlib.compress(msgspec.json.encode(texts), 9)


def packed_code(file: str) -> CodeType:
    """Compile the packed version of ``file``. The file on disk is only a stub."""
    source = _unpacked(Path(file).parent)[Path(file).name]
    return compile(source, file, "exec", dont_inherit=True)


def text_of(file: Path) -> str:
    """Return a module's source from its file or from a pack. Raise ``KeyError`` if neither has it."""
    return file.read_text(encoding="utf-8") if file.exists() else _unpacked(file.parent)[file.name]


def modules_in(folder: Path) -> list[Path]:
    """Return the paths of the modules in a directory or in its pack. Read them with :func:`text_of`."""
    return sorted(folder.glob("*.py")) or [
        folder / name for name in sorted(_unpacked(folder)) if name.endswith(".py")
    ]


def is_there(file: Path) -> bool:
    """Return whether the module exists, either as a file or in a pack."""
    return file.exists() or file.name in _unpacked(file.parent)


class _PackFinder:
    """An import finder for a directory that has been replaced by ``folder.pack``."""

    def __init__(self, folder: str) -> None:
        self._folder = Path(folder)
        if self._folder.exists() or not is_packed(self._folder):
            raise ImportError("no pack", path=folder)  # so that Python asks other finders

    def find_spec(self, fullname: str, target: object = None) -> ModuleSpec | None:
        file = self._folder / f"{fullname.rpartition('.')[2]}.py"
        if not is_there(file):
            return None
        return ModuleSpec(fullname, Ahead(fullname, file), origin=str(file))


sys.path_hooks.append(_PackFinder)


def is_packed(folder: Path) -> bool:
    """Return whether the directory has a pack."""
    return folder.with_suffix(".pack").exists()


@lru_cache(maxsize=8)
def _unpacked(folder: Path) -> dict[str, str]:
    pack = folder.with_suffix(".pack")
    if not pack.exists():
        return {}
    return msgspec.json.decode(zlib.decompress(pack.read_bytes()), type=dict[str, str])


def pins_of(package: str) -> dict[str, Path]:
    """Return the modules of ``package`` that :func:`overlay` has pinned to specific files."""
    pins = [f.files for f in sys.meta_path if isinstance(f, _Pins) and f.package == package]
    return pins[0] if pins else {}


class _Pins(MetaPathFinder):
    """An import finder for the modules of one package that are pinned to specific files."""

    def __init__(self, package: str, pins: Mapping[str, Path] | Mapping[str, Ahead]) -> None:
        self.package = package
        self.files = {
            name: pin.file if isinstance(pin, Ahead) else pin for name, pin in pins.items()
        }
        self._pins = {f"{package}.{name}": pin for name, pin in pins.items()}

    def find_spec(self, fullname: str, path: object, target: object = None) -> ModuleSpec | None:
        pin = self._pins.get(fullname)
        if isinstance(pin, Path) and not pin.exists():
            pin = Ahead(fullname, pin)
        if isinstance(pin, Ahead):
            return ModuleSpec(fullname, pin, origin=str(pin.file))
        return None if pin is None else spec_from_file_location(fullname, pin)
