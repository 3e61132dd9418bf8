"""Files are read and written as UTF-8 in every locale, also if distlab is a library in a user's own process."""

import ast
import re
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[1] / "src/distlab"
POSITION_OF_ENCODING = {"read_text": 0, "write_text": 1}


def uses_the_locale(call: ast.AST) -> bool:
    """Ruff's PLW1514 finds such a call only if it can infer that the object is a path."""
    return (
        isinstance(call, ast.Call)
        and isinstance(call.func, ast.Attribute)
        and len(call.args) == POSITION_OF_ENCODING.get(call.func.attr)
        and all(keyword.arg != "encoding" for keyword in call.keywords)
    )


def test_text_files_have_an_explicit_encoding() -> None:
    found = [
        f"{file.relative_to(SOURCE)}:{call.lineno}"
        for file in SOURCE.rglob("*.py")
        if re.search(rb"(read|write)_text\(", source := file.read_bytes())
        for call in filter(uses_the_locale, ast.walk(ast.parse(source)))
    ]
    assert found == [], 'add encoding="utf-8"'
