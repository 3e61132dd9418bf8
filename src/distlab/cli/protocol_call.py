"""Names one call of ``check_protocol`` in a user's test or script, and gives the command that reaches it."""

from __future__ import annotations

import inspect
import os
import re
import sys
from importlib.util import find_spec
from pathlib import Path

from msgspec import Struct

from distlab.core.errors import ScenarioError
from distlab.grade.project.layout import root_of_own_tests
from distlab.grader.failures.counterexample import Counterexample, SavedTest, known, project_of

_DEFINES_A_TEST = re.compile(rb"^(def test|class Test|class .*TestCase\))", re.MULTILINE)


class ProtocolCall(Struct, frozen=True):
    """The first call that has the given position and code. The calls before it run as usual."""

    file: str
    test: str | None
    """The name of a pytest test. It is empty for any test of the file, and None for a script."""
    position: int = 0
    """The least number of calls that its test has made before it."""
    code: str = ""
    """The code of its part, or empty for any."""
    project: str = ""
    """The directory from which the test's name, and thus its code, was computed. It is empty for the usual one."""
    command_line: tuple[str, ...] = ()
    is_module: bool = False
    """How a script was started, as in :class:`SavedTest`."""

    @staticmethod
    def named(text: str, position: int) -> ProtocolCall:
        """Return a call in the ``file`` or ``file::test`` that the user typed. Raises ``ScenarioError``."""
        file, colons, test = text.partition("::")
        path = Path(file).resolve()
        if not (path.is_file() and path.suffix == ".py"):
            raise ScenarioError(
                f"there is no Python file {file!r}; name one, as in test_counter.py::test_counter"
            )
        is_test = colons or _DEFINES_A_TEST.search(path.read_bytes())
        return ProtocolCall(str(path), test if is_test else None, position)

    @staticmethod
    def of(saved: Counterexample) -> ProtocolCall:
        """Return the call that saved a run. Raises ``ScenarioError`` if its file is not in this project."""
        file, colons, test = (saved.test.node if saved.test else "").partition("::")
        project = root_of_own_tests()
        # Earlier releases saved such runs in distlab's clone, if it was installed as editable.
        if saved.id in known():
            project = project_of(saved.id)
        path = (project / file).resolve()
        is_near = path.is_relative_to(project) or path.is_relative_to(Path.cwd())
        if not (saved.test and is_near and path.is_file() and path.suffix == ".py"):
            raise ScenarioError(
                f"{saved.id} needs its test, {file!r}; run this where you ran pytest"
            )
        return ProtocolCall(
            *(str(path), test if colons else None, saved.test.call, saved.part, str(project)),
            command_line=saved.test.command_line,
            is_module=saved.test.is_module,
        )

    def environment(self) -> dict[str, str]:
        """Return the variables that :meth:`command` needs."""
        is_usual = self.project in ("", str(root_of_own_tests()))
        return {} if is_usual else {"DISTLAB_ROOT": self.project}

    def matches(self, position: int, code: str) -> bool:
        return position >= self.position and self.code in ("", code)

    def command(self) -> list[str]:
        if self.test is None:
            return [sys.executable, *self._script(), *self.command_line]
        target = f"{self.file}::{self.test}" if self.test else self.file
        in_one_process = ["-n0"] if find_spec("xdist") else []
        return [sys.executable, "-m", "pytest", "-q", "--tb=short", *in_one_process, target]

    def _script(self) -> list[str]:
        module = Path(self.file).with_suffix("")
        if self.is_module and module.is_relative_to(Path.cwd()):
            return ["-m", ".".join(module.relative_to(Path.cwd()).parts)]
        return [self.file]


def saved_call(name: str, position: int) -> SavedTest:
    """Return what a counterexample must store in order to repeat a call of the running test or script."""
    if "::" in name:
        return SavedTest(name, position, "", None)
    spec = getattr(sys.modules["__main__"], "__spec__", None)
    script = spec.name.removesuffix(".__main__") if spec else sys.argv[0]
    arguments = sys.argv[1:]
    if script in sys.orig_argv:  # the script may have removed from sys.argv what it has read
        arguments = sys.orig_argv[sys.orig_argv.index(script) + 1 :]
    return SavedTest(name, position, "", None, tuple(arguments), spec is not None)


def running_test() -> str:
    """Return the running test as ``file::name``, or else the script. The path is relative to the project."""
    file, name = _pytest_test() or _unittest_test() or (_script(), "")
    path = os.path.relpath(Path(file).resolve(), root_of_own_tests())
    return f"{path}::{name}" if name else path


def _pytest_test() -> tuple[str, str] | None:
    file, _, name_and_phase = os.environ.get("PYTEST_CURRENT_TEST", "").partition("::")
    name = name_and_phase.rpartition(" (")[0]
    for caller in inspect.stack(0):
        if Path(caller.filename).name == Path(file).name:
            return caller.filename, name
        # A test that is inherited from another file has no frame in its own.
        if caller.function == "pytest_runtest_call" and (item := caller.frame.f_locals.get("item")):
            return str(item.path), name
    return None


def _unittest_test() -> tuple[str, str] | None:
    """Name a test of unittest as pytest does, because pytest will replay it."""
    for caller in inspect.stack(0):
        if caller.frame.f_code.co_qualname == "TestCase.run":
            case = caller.frame.f_locals["self"]
            if type(case).__module__ != "__main__":  # a script can run its own tests again
                method = case.id().rpartition(".")[2]
                return inspect.getfile(type(case)), f"{type(case).__name__}::{method}"
    return None


def _script() -> str:
    """Return the main module's file. A prompt or a notebook has none."""
    return getattr(sys.modules["__main__"], "__file__", "<stdin>")
