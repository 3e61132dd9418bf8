"""Merges a release's changes to a file into the user's edited copy (a three-way merge).

Git and diff3 treat changes to adjacent lines as a conflict. That would reject the most common case, in which an
update corrects the docstring directly above the student's code. Here, only overlapping changes conflict.
"""

from __future__ import annotations

import ast
import codecs
import difflib
import re
from collections.abc import Collection
from typing import NamedTuple

from distlab.course.publish.install import normalized
from distlab.course.publish.merge_check import damage
from distlab.course.publish.names import Import, Names, names_in

MOST_LINES = 5_000
"""Longer files are neither merged nor compared, because a comparison can take quadratic time."""

_PLACEHOLDER = re.compile(r' *raise NotImplementedError\((?:".*"|\'.*\'|\n(?: *["\'].*\n)+ *)\)\n')
_UNIT = re.compile(rf"{_PLACEHOLDER.pattern}|.*\n")
"""The unit of comparison: a whole placeholder of a skeleton, or else one line."""
_TODO = re.compile(r" *# TODO \w+: .*\n")
"""The placeholder in a class or a module."""
_DEFINITION = re.compile(r" *(?:async )?def (\w+)")


class Conflict(Exception):
    """The changes cannot be combined safely. The message is the reason, as a clause."""


class _Edit(NamedTuple):
    """A replacement of the original's units from ``start`` up to ``end``. If both are equal, it is an insertion."""

    start: int
    end: int
    units: tuple[str, ...]

    def conflicts_with(self, other: _Edit) -> bool:
        return self[:2] == other[:2] or (self.start < other.end and other.start < self.end)


def merged(path: str, original: bytes, edited: bytes, new: bytes) -> bytes:
    """Return ``edited`` with the changes from ``original`` to ``new``. Raises :class:`Conflict`.

    The result has the line endings and the byte order mark of ``edited``, and still defines the global names it uses.
    """
    texts = [_text(content, "strict") or "" for content in (original, edited, new)]
    if not all(texts):
        raise Conflict(f"the file is not UTF-8 text of at most {MOST_LINES:,} lines")
    base, mine, theirs = map(_UNIT.findall, texts)
    edits, taken = _edits(base, mine), []
    for edit in _edits(base, theirs):
        conflicts = [other for other in edits if edit.conflicts_with(other)]
        if not conflicts:
            taken.append(edit)
        elif conflicts != [edit] and not _rewords_placeholder(base, edit):
            raise Conflict("it changes lines that you have changed too")
    for start, end, units in sorted([*edits, *taken], reverse=True):
        base[start:end] = units
    text = "".join(base)
    if path.endswith(".py") and (reason := damage(texts[0], texts[1], texts[2], text)):
        raise Conflict(reason)
    content = _encoded_like(edited, text)
    return with_names(edited, content) if path.endswith(".py") else content


def with_names(old: bytes, new: bytes | None, wanted: Collection[str] = ()) -> bytes:
    """Return the module ``new`` with those imports of ``old`` that it still uses, or that provide a ``wanted`` name.

    Raises :class:`Conflict` if any other kind of definition is missing. The update may have renamed that class or
    constant, and a restored copy would silently differ from the one that the rest of the code uses.
    """
    text = None if new is None else _text(new, "strict")
    if text is None:
        raise Conflict("the new version is missing or is not text")
    try:
        before = names_in(old.decode("utf-8-sig", "replace"))
        after = names_in(text)
    except SyntaxError:
        raise Conflict("the file has a syntax error") from None
    removed = before.defined.keys() - after.defined.keys()
    # An import that has moved under ``if TYPE_CHECKING`` no longer runs.
    for name, place in after.defined.items():
        if (
            place in after.imports
            and place not in after.tree.body
            and before.defined.get(name) in before.tree.body
        ):
            removed.add(name)
    lost = (removed & after.used).union(wanted)
    if after.unbound & before.unbound:
        lost |= {name for name in removed if name.endswith("*")}
    imports = set()
    for name in sorted(lost):
        # An import under ``if`` or ``try`` may fail outside of that statement.
        is_unconditional = before.defined.get(name) in before.tree.body
        if not (is_unconditional and (statement := before.import_of(name))):
            raise Conflict(f"it would remove {name}, which your code uses")
        imports.add(statement)
    lines = text.split("\n")
    end = _end_of_imports(after)
    lines[end:end] = sorted(imports)
    return _encoded_like(old, "\n".join(lines))


def _end_of_imports(module: Names) -> int:
    """Return the last line of the docstring and imports with which the module begins."""
    end = 0
    for statement in module.tree.body:
        is_text = isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)
        if not (is_text or isinstance(statement, Import)):
            break
        end = statement.end_lineno or end
    return end


def _encoded_like(edited: bytes, text: str) -> bytes:
    content = (text.replace("\n", "\r\n") if b"\r\n" in edited else text).encode()
    return codecs.BOM_UTF8 + content if edited.startswith(codecs.BOM_UTF8) else content


def difference(old: bytes, new: bytes, old_name: str, new_name: str) -> list[str]:
    """Return the lines of a unified diff, or no lines if one of the files is binary or too long."""
    before, after = _text(old, "replace"), _text(new, "replace")
    if before is None or after is None:
        return []
    lines = before.split("\n")[:-1], after.split("\n")[:-1]
    return list(difflib.unified_diff(*lines, old_name, new_name, n=2, lineterm=""))


def _text(content: bytes, errors: str) -> str | None:
    """Return the text of a UTF-8 file, ending with a newline, or None if the file is not one or is too long."""
    if b"\0" in content or content.count(b"\n") > MOST_LINES:
        return None
    try:
        return normalized(content).decode(errors=errors).removesuffix("\n") + "\n"
    except UnicodeDecodeError:
        return None


def _edits(old: list[str], new: list[str]) -> list[_Edit]:
    """Return the edits that turn ``old`` into ``new``. A reworded placeholder is always an edit of its own."""
    edits = []
    matcher = difflib.SequenceMatcher(None, _comparable(old), _comparable(new), autojunk=False)
    for tag, start, end, first, last in matcher.get_opcodes():
        if tag != "equal":
            edits.append(_Edit(start, end, tuple(new[first:last])))
        else:
            pairs = zip(range(start, end), new[first:last], strict=True)
            edits += [_Edit(at, at + 1, (unit,)) for at, unit in pairs if unit != old[at]]
    return edits


def _comparable(units: list[str]) -> list[str]:
    """Replace each placeholder by its function's name, so that it matches only a placeholder of the same function."""
    found, function = [], ""
    for unit in units:
        if definition := _DEFINITION.match(unit):
            function = definition[1]
        found.append(f"placeholder of {function}" if _PLACEHOLDER.fullmatch(unit) else unit)
    return found


def _rewords_placeholder(base: list[str], edit: _Edit) -> bool:
    """Return whether the edit changes only a placeholder's text, which is irrelevant once a student has replaced it."""
    units = (*base[edit.start : edit.end], *edit.units)
    are_placeholders = any(all(map(kind.fullmatch, units)) for kind in (_PLACEHOLDER, _TODO))
    return len(units) == 2 == 2 * len(edit.units) and are_placeholders
