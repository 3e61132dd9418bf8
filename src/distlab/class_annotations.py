"""Reads the annotations of a class in the same way on every version of Python."""

import sys
from typing import Any

if sys.version_info >= (3, 14):
    from annotationlib import Format, get_annotations

    def annotations_of(cls: type) -> dict[str, Any]:
        """Return the annotations of ``cls`` without inherited ones. Undefined names stay forward references."""
        return get_annotations(cls, format=Format.FORWARDREF)

else:

    def annotations_of(cls: type) -> dict[str, Any]:
        """Return the annotations of ``cls`` without inherited ones."""
        found: dict[str, Any] = vars(cls).get("__annotations__", {})
        return found
