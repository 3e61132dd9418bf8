"""A Hadoop Streaming job whose file names its commands."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path
from types import ModuleType
from typing import BinaryIO

from distlab.jobs import UnusableJob
from distlab.jobs.mapreduce.command_options import parse_arguments
from distlab.jobs.mapreduce.commands import run_command
from distlab.jobs.mapreduce.jobconf import PARTITIONER, JobConf
from distlab.jobs.mapreduce.program import Settings, refuse_names
from distlab.jobs.mapreduce.streaming import ROLES, StreamingProgram


class CommandProgram(StreamingProgram):
    kind = "Hadoop Streaming commands"

    def __init__(self, settings: Settings, module: ModuleType) -> None:
        super().__init__(settings)
        refuse_names(
            module, {"reduce": "reducer", "combine": "combiner"}, ("jobconf", "partitioner")
        )
        self._directory = Path(module.__file__ or "").parent
        self._commands: dict[str, str] = {}
        for role in ROLES:
            command = getattr(module, role, None)
            if command in (None, "NONE"):
                continue
            if not isinstance(command, str) or not command.strip():
                raise UnusableJob(f'{role} must be a command, as in {role} = "cat"')
            if command == "aggregate" or command.startswith("org.apache."):
                raise UnusableJob(
                    f"the Java {role} {command} is not supported: write a command that does the same"
                )
            self._commands[role] = command
        self.roles = self._commands.keys()
        given, variables = parse_arguments(settings.args, self._directory)
        conf = JobConf(_settings_in(module) | given)
        self.configure(conf)
        self._environment = conf.environment | variables
        self.reduces = (
            conf.reduces or 1
        )  # Hadoop's default, on which a reducer such as "wc -l" relies
        # A job that asks for keys or reducers gets Hadoop's default reducer, which only sorts.
        sorts = (conf.sets_keys or conf.reduces) and getattr(module, "reducer", None) != "NONE"
        self.has_reducer = conf.reduces != 0 and ("reducer" in self.roles or bool(sorts))
        if self.has_reducer and "reducer" not in self.roles:
            conf.mapped = conf.mapped._replace(joiner=b"\t")  # no reducer reads its separator

    def execute(self, role: str, stdin: BinaryIO, stdout: BinaryIO, stderr: BinaryIO) -> None:
        os.environ.update(self._environment)
        with contextlib.chdir(self._directory):
            run_command(self._commands[role], stdin, stdout, stderr)


def _settings_in(module: ModuleType) -> dict[str, object]:
    jobconf = getattr(module, "jobconf", {})
    if not isinstance(jobconf, dict) or not all(isinstance(name, str) for name in jobconf):
        raise UnusableJob('jobconf must be a dict, as in {"stream.num.map.output.key.fields": 2}')
    partitioner = getattr(module, "partitioner", None)
    return jobconf | ({PARTITIONER: partitioner} if partitioner else {})
