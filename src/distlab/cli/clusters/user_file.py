"""Imports a user's Python file so that the processes of a live cluster can import it too."""

from __future__ import annotations

import importlib
import importlib.util
import sys
import traceback
from pathlib import Path
from types import ModuleType

import distlab
from distlab.cli.program import usage
from distlab.grade.project.layout import root


def import_file(file: Path) -> ModuleType:
    """Import the file under its own name, or as a module of its package. Raises ``click.UsageError``."""
    if file.suffix != ".py" or "." in file.stem or file.stem.startswith("__"):
        usage(
            f"{file} cannot be imported: if it is your Python file, give it a name such as my_program.py"
        )
    directory = file.absolute().parent.resolve()
    names = [file.stem]
    is_in_labs = "labs" in sys.modules and directory.is_relative_to(root() / "labs")
    while (directory / "__init__.py").is_file() and not is_in_labs:
        names.insert(0, directory.name)
        directory = directory.parent
    # At the end of the path, the user's other files cannot hide a module that distlab needs.
    sys.path.append(str(directory))
    found = importlib.util.find_spec(names[0])
    expected = (directory / f"{names[0]}.py", directory / names[0] / "__init__.py")
    if found is None or Path(found.origin or "").resolve() not in map(Path.resolve, expected):
        usage(f"Python has another module called {names[0]}: rename yours")
    try:
        return importlib.import_module(".".join(names))
    except (Exception, SystemExit) as error:
        usage(f"{file} cannot be imported:\n{_users_traceback(error)}")


def _users_traceback(error: BaseException) -> str:
    hidden = (*distlab.__path__, *importlib.__path__, "<frozen")
    frames = traceback.extract_tb(error.__traceback__)
    lines = traceback.format_list([each for each in frames if not each.filename.startswith(hidden)])
    return "".join([*lines, *traceback.format_exception_only(error)]).rstrip()
