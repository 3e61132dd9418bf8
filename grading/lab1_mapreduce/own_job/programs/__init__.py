"""The one kind of program that needs the lab's files. :mod:`distlab.jobs.mapreduce` has the others."""

from __future__ import annotations

import functools
import os
from collections.abc import Iterable
from random import Random
from typing import Any, cast

from distlab.core import Store
from distlab.jobs import UnusableJob
from distlab.jobs.mapreduce.functions import FunctionProgram
from distlab.jobs.mapreduce.program import Partitioner, Settings
from distlab.jobs.mapreduce.splits import WithoutHeaders
from labs.lab1_mapreduce.apps import App
from labs.lab1_mapreduce.protocol import JobSpec


class AppProgram(FunctionProgram):
    def __init__(self, settings: Settings, cls: type[App]) -> None:
        super().__init__(settings)
        if cls.spreads:
            raise UnusableJob(
                f"{cls.__name__} sets spreads, which is not supported in your own job"
            )
        self.kind = f"the App {cls.__name__}"
        self.has_reducer = (cls.reduce, cls.reduce_batch) != (App.reduce, App.reduce_batch)
        self._cls = cls

    @functools.cached_property
    def _app(self) -> App:
        """The instance, which can be created only after ``prepare`` has computed its parameters."""
        app = self._cls(self.settings.params, Random())
        self.counters = app.counters
        return app

    def prepare(self, store: Store, inputs: tuple[str, ...]) -> tuple[bytes, ...]:
        params = tuple(map(os.fsencode, self.settings.args))
        name = f"step-{self.settings.step + 1}"
        app = f"{self._cls.__module__}:{self._cls.__name__}"
        size = max(map(store.size, inputs))
        spec = JobSpec(name, app, inputs, self.settings.reduces, split_size=size, params=params)
        return self._cls.prepare(cast(Store, WithoutHeaders(store)), spec)

    def pairs(self, file: str, line: bytes) -> list[Any]:
        return list(self._app.map_batch([line], file))

    def sort_key(self, key: Any) -> bytes:
        if not isinstance(key, bytes):
            raise TypeError(f"an App's keys must be bytes, not {type(key).__name__}")
        return key

    def partitions(self, keys: list[bytes], partition_of: Partitioner) -> list[list[bytes]]:
        return self._app.partitions(sorted(keys), self.settings.reduces) or super().partitions(
            keys, partition_of
        )

    def combined(self, key: Any, values: list[Any]) -> list[Any]:
        return self._app.combine(key, values) if self._cls.combines else values

    def rows(self, key: Any, values: list[Any]) -> Iterable[bytes]:
        for line in self._app.reduce_batch([(key, values)]):
            if not isinstance(line, bytes):
                raise TypeError(f"an App's reduce must yield bytes, not {type(line).__name__}")
            yield line + b"\n"
