"""A pytest plugin that keeps the solution that one test has loaded from reaching another test.

``labs.NAME`` is whichever solution the process loaded last, and modules of ``grading`` keep what they have imported
from it. With this plugin, every test file begins with only the labs' provided modules, also while it is imported.
What a file or one of its shared fixtures loads lasts until the end of that file, and what a test loads lasts until the
end of that test.

Modules that depend on no solution stay loaded, because importing a lab's graders takes longer than most tests.
"""

import sys
from collections.abc import Collection, Generator, Iterator
from pathlib import Path
from types import FunctionType, ModuleType

import pytest

from distlab.core.overlay import overlay, prefer
from distlab.grade.runs.earlier_labs import play

GRADING = Path(__file__).resolve().parent.parent / "grading"


class Imports:
    """What the process has imported of the labs at one moment."""

    def __init__(self) -> None:
        self._modules = _loaded()
        self._finders = [finder for finder in sys.meta_path if _is_of_a_lab(finder)]

    def restore(self) -> bool:
        """Return to this moment, but keep the modules that depend on no solution. Return whether any was dropped."""
        later = {name: m for name, m in _loaded().items() if self._modules.get(name) is not m}
        stale = {name for name in later if name in self._modules or _is_foreign(name, later[name])}
        if stale:  # these modules load a solution while they are imported, and only then
            stale |= {name for name, module in later.items() if vars(module).get("play") is play}
        while stale and (more := {n for n in later.keys() - stale if _uses(n, later[n], stale)}):
            stale |= more
        for name in stale:
            parent, _, leaf = name.rpartition(".")
            getattr(sys.modules.get(parent), "__dict__", {}).pop(leaf, None)
            del sys.modules[name]
        for name in self._modules.keys() - sys.modules.keys():
            sys.modules[name] = self._modules[name]
            parent, _, leaf = name.rpartition(".")
            if parent in self._modules:
                setattr(self._modules[parent], leaf, self._modules[name])
        sys.meta_path[:] = [finder for finder in sys.meta_path if not _is_of_a_lab(finder)]
        prefer(self._finders)
        return bool(stale)


def _loaded() -> dict[str, ModuleType]:
    packages = ("labs", "grading.", "tests.")
    return {name: m for name, m in sys.modules.copy().items() if name.startswith(packages)}


def _is_of_a_lab(finder: object) -> bool:
    return str(getattr(finder, "package", "")).startswith("labs.")


def _is_foreign(name: str, module: ModuleType) -> bool:
    """Return whether the module is a solution's, or belongs to another project, such as a copy of this one."""
    file = Path(vars(module).get("__file__") or "")
    if name.startswith("labs"):
        return file.parent.name != "given" or not file.is_relative_to(GRADING)
    return name.startswith("grading") and not file.is_relative_to(GRADING)


def _uses(name: str, module: ModuleType, others: Collection[str]) -> bool:
    """Return whether the module is inside one of the others, or has imported one or something that one defines."""
    for value in vars(module).values():
        if isinstance(value, ModuleType):
            is_own_part = value.__name__.startswith(f"{name}.")
            home = "" if is_own_part else value.__name__
        else:
            home = (value if isinstance(value, type | FunctionType) else type(value)).__module__
        if home in others:
            return True
    return name.startswith("grading") and name.rpartition(".")[0] in others


_AT_IMPORT = pytest.StashKey[Imports]()


def pytest_configure() -> None:
    """Make the provided modules of every lab importable."""
    for given in GRADING.glob("*/given"):
        overlay(f"labs.{given.parent.name}", [given])


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector: pytest.Collector) -> Generator[None, object, object]:
    """Put aside what a test file loads while it is imported, until its tests run."""
    if not isinstance(collector, pytest.Module):
        return (yield)
    before = Imports()
    report = yield
    own = Imports()
    if before.restore():
        collector.stash[_AT_IMPORT] = own
    return report


@pytest.fixture(scope="module", autouse=True)
def _imports_of_the_file(request: pytest.FixtureRequest) -> Iterator[None]:
    before = Imports()
    if _AT_IMPORT in request.node.stash:
        request.node.stash[_AT_IMPORT].restore()
    yield
    before.restore()


@pytest.fixture(autouse=True)
def _imports_of_the_test() -> Iterator[None]:
    before = Imports()
    yield
    before.restore()
