"""Runs a step of an unchanged mrjob program as a Hadoop Streaming job, in the attempt's own process."""

from __future__ import annotations

import codecs
import contextlib
import os
import re
from pathlib import Path
from typing import Any, BinaryIO

from distlab.core import Store
from distlab.jobs import UnusableJob, failure_in_job
from distlab.jobs.mapreduce.commands import run_command
from distlab.jobs.mapreduce.program import Settings
from distlab.jobs.mapreduce.streaming import ROLES, StreamingProgram

_UNSUPPORTED = ("hadoop_input_format", "hadoop_output_format", "partitioner", "libjars", "archives")
_CHANGES_RESULTS = re.compile(
    r"stream\.|map(red|reduce)?\..*(partition|comparator|separator|delimiter)|textinputformat\."
)
_RUNNER_OPTIONS = (
    "args",
    "runner",
    "output_dir",
    "setup",
    "conf_paths",
    "py_files",
    "upload_archives",
)


class MRJobProgram(StreamingProgram):
    def __init__(self, settings: Settings, cls: Any) -> None:
        super().__init__(settings)
        self.kind = f"the mrjob program {cls.__name__}"
        self._cls = cls
        self._directory = Path(settings.work, "files")
        try:
            job = cls(list(settings.args))
        except ValueError as error:
            raise UnusableJob(f"{cls.__name__} needs other ARGS: {error}") from None
        # mrjob has no public way to ask for its steps, files or arguments.
        steps = job._steps_desc()
        options = job._job_kwargs()
        self.steps = len(steps)
        if not steps:
            raise UnusableJob(f"{cls.__name__} has no steps: define mapper, reducer or steps")
        self._step = steps[settings.step]
        conf = options["jobconf"] | self._step.get("jobconf", {})
        if name := _unsupported(job, self._step, conf):
            raise UnusableJob(f"{name} is not supported; this program needs one of mrjob's runners")
        self.roles = self._step.keys() & ROLES
        self.sorts_values = bool(options["sort_values"])
        reduces = conf.get("mapreduce.job.reduces", conf.get("mapred.reduce.tasks"))
        self.reduces = None if reduces is None else int(reduces)
        self.has_reducer = "reducer" in self.roles and self.reduces != 0
        self._files: list[str] = options["upload_files"] + options["upload_dirs"]
        self._args = [
            str(_existing(each["path"])) if isinstance(each, dict) else each
            for each in job._non_option_kwargs()["extra_args"]
        ]
        self._environment = {
            key.replace(".", "_"): str(value).lower() if isinstance(value, bool) else str(value)
            for key, value in (conf | (job.options.cmdenv or {})).items()
            if value is not None
        }

    def prepare(self, store: Store, inputs: tuple[str, ...]) -> tuple[bytes, ...]:
        """Link the program's FILES and DIRS into its working directory."""
        self._directory.mkdir(exist_ok=True)
        for file in self._files:
            path, _, name = file.partition("#")
            with contextlib.suppress(FileExistsError):
                (self._directory / Path(name or path).name).symlink_to(_existing(path))
        return ()

    def execute(self, role: str, stdin: BinaryIO, stdout: BinaryIO, stderr: BinaryIO) -> None:
        how = self._step[role]
        os.environ.update(self._environment)
        with contextlib.chdir(self._directory), contextlib.ExitStack() as stack:
            if how["type"] == "command":
                run_command(how["command"], stdin, stdout, stderr)
                return
            if "pre_filter" in how:
                filtered = stack.enter_context(self.settings.temporary_file())
                # Such a filter is usually grep, whose exit code is 1 if nothing matches.
                run_command(how["pre_filter"], stdin, filtered, stderr, accepted=1)
                stdin = filtered
                stdin.seek(0)
            as_text: Any = codecs.getwriter("utf-8")(stderr)
            stack.enter_context(contextlib.redirect_stderr(as_text))
            try:
                job = self._cls([f"--{role}", f"--step-num={self.settings.step}", *self._args])
                job.sandbox(stdin, stdout, stderr).execute()
            except (Exception, SystemExit) as error:
                failure = error
            else:
                return
        # This is outside the working directory, because the message has paths relative to the user's.
        raise failure_in_job(failure, None, [f"in the {role} of step {self.settings.step + 1}"])


def _existing(name: str) -> Path:
    path = Path(os.path.expandvars(name)).expanduser().absolute()
    if not path.exists():
        raise UnusableJob(f"the program needs {name}, which does not exist")
    return path


def _unsupported(job: Any, step: dict[str, Any], conf: dict[str, Any]) -> str | None:
    if step["type"] != "streaming":
        return f"a {step['type']} step"
    if step.get("input_manifest"):
        return "mapper_raw"
    for name in _UNSUPPORTED:
        if getattr(job, name)():
            return name.upper()
    for name in _RUNNER_OPTIONS:
        if value := getattr(job.options, name, None):
            return f"{name}={value} in ARGS"
    return next((f"the jobconf {key}" for key in conf if _CHANGES_RESULTS.match(key)), None)
