"""Compares a job's output with that of a plain computation, for ``CHECK=1``."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from distlab.jobs.errors import shown


def difference(lines: Iterable[bytes], expected: Iterable[bytes]) -> str:
    """Describe how the lines differ, apart from their order. Return "" if they do not."""
    counts = Counter(lines)
    counts.subtract(expected)
    findings = []
    for title, found in (("missing lines", -counts), ("wrong or repeated lines", +counts)):
        if found:
            example = min(found).decode(errors="replace").rstrip("\n")
            findings.append(f"  {title}: {found.total():,}, such as {shown(example)}")
    return "\n".join(findings)
