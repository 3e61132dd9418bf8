"""Reads the ``idle.toml`` of a solution, for older programs. distlab itself does not use these files."""

from __future__ import annotations

import tomllib
from importlib import import_module
from typing import Any


def idle_with_reason(lab: Any, solution: str = "reference") -> dict[tuple[str, str, str], str]:
    """Return the reason for each listed (module, function, statement)."""
    directory = import_module("distlab.grade.solution").solutions_folder(lab.name)
    file = directory / solution / "idle.toml"
    listed = tomllib.loads(file.read_text(encoding="utf-8")) if file.exists() else {}
    return {
        (module, function, statement): reason
        for module, functions in listed.items()
        for function, statements in functions.items()
        for statement, reason in statements.items()
    }
