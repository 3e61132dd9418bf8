"""Runs the student's two rounds of map and reduce as jobs of lab 1. Importing this module loads that lab's solution."""

from __future__ import annotations

import importlib
from collections.abc import Iterable
from typing import Any

from distlab.grade.runs.earlier_labs import play
from distlab.grade.simulated import Objects
from distlab.grade.unit_tests import require
from labs.lab12_pipeline.events import Total

play("lab1_mapreduce")

from labs.lab1_mapreduce import apps, sequential  # noqa: E402
from labs.lab1_mapreduce.protocol import JobSpec  # noqa: E402


def _call(name: str, kind: Any, wanted: str, *arguments: Any) -> Any:
    result = getattr(importlib.import_module("labs.lab12_pipeline.audit"), name)(*arguments)
    is_valid = isinstance(result, list) and all(isinstance(item, kind) for item in result)
    if is_valid and kind is tuple:
        is_valid = all([type(part) for part in pair] == [str, str] for pair in result)
    if not is_valid:
        require(False, f"{name}{arguments!r} has a result of the wrong type.", wanted, result)
    return result


class Pricing(apps.App):
    def map(self, line: bytes, source: str) -> Iterable[tuple[bytes, Any]]:
        pairs = _call("map_events", tuple, "a list of pairs of str", line.decode(errors="replace"))
        return [(key.encode(), value) for key, value in pairs]

    def reduce(self, key: bytes, values: list[str]) -> Iterable[bytes]:
        lines = _call("reduce_prices", str, "a list of str", key.decode(), values)
        return [line.encode() for line in lines]


class Summing(apps.App):
    """``params[0]`` is the length of a window."""

    def map(self, line: bytes, source: str) -> Iterable[tuple[bytes, Any]]:
        window = int(self.params[0])
        pairs = _call("map_charges", tuple, "a list of pairs of str", line.decode(), window)
        return [(key.encode(), value) for key, value in pairs]

    def reduce(self, key: bytes, values: list[str]) -> Iterable[bytes]:
        totals = _call("reduce_totals", Total, "a list of Total", key.decode(), values)
        return [str(total).encode() for total in totals]


def _run(app: type[apps.App], text: bytes, *params: bytes) -> bytes:
    store, name = Objects(), f"lab12-{app.__name__}"
    store.put_if_absent("input", text)
    apps.APPS[name] = app
    outputs, _ = sequential.run_sequentially(
        store, JobSpec(name, name, ("input",), 2, 1 << 20, params)
    )
    return b"".join(outputs)


def recomputed(lines: Iterable[str], window: int) -> list[Total]:
    """Return the batch result for these lines of the log."""
    charges = _run(Pricing, "".join(f"{line}\n" for line in lines).encode())
    totals = _run(Summing, charges, str(window).encode())
    return [Total.parse(line) for line in totals.decode().splitlines()]
