"""Runs a step of an unchanged mrjob program as a Hadoop Streaming job, in the attempt's own process."""

from __future__ import annotations

import codecs
import contextlib
import inspect
import io
import os
import shutil
import sys
from pathlib import Path
from typing import Any, BinaryIO

from distlab.core import Store
from distlab.jobs import UnusableJob, failure_in_job
from distlab.jobs.errors import FULL_DISK
from distlab.jobs.mapreduce.commands import run_command
from distlab.jobs.mapreduce.jobconf import PARTITIONER, SORT_VALUES, JobConf
from distlab.jobs.mapreduce.program import Settings
from distlab.jobs.mapreduce.streaming import ROLES, StreamingProgram

_PRINTED = "printed lines, which are in the log here, but would be output on Hadoop"
_UNSUPPORTED = ("hadoop_input_format", "hadoop_output_format", "libjars", "archives")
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
        if name := _unsupported(job, self._step):
            raise UnusableJob(f"{name} is not supported; this program needs one of mrjob's runners")
        self.roles = self._step.keys() & ROLES
        given = options["jobconf"] | self._step.get("jobconf", {})
        if job.partitioner():
            given[PARTITIONER] = job.partitioner()
        conf = JobConf(given)
        if options["sort_values"]:
            with_sorting = JobConf(SORT_VALUES | given)
            # Without settings of its own, sorting whole lines has the same effect, and leaves them unchanged.
            self.sorts_values = not (conf.sets_keys or conf.notes)
            conf = conf if self.sorts_values else with_sorting
        self.configure(conf)
        self.reduces = conf.reduces
        if conf.reduces is None and (
            conf.sets_keys or _reduces_across_keys(job.steps()[settings.step])
        ):
            self.reduces = 1  # Hadoop's default
        self.has_reducer = "reducer" in self.roles and self.reduces != 0
        self._files: list[str] = options["upload_files"] + options["upload_dirs"]
        self._args = [
            str(_existing(each["path"])) if isinstance(each, dict) else each
            for each in job._non_option_kwargs()["extra_args"]
        ]
        self._environment = conf.environment | (job.options.cmdenv or {})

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
        with self.settings.temporary_file() as printed:
            self._execute(how, role, (stdin, stdout, stderr), printed)

    def _execute(
        self, how: Any, role: str, files: tuple[BinaryIO, BinaryIO, BinaryIO], printed: BinaryIO
    ) -> None:
        stdin, stdout, stderr = files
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
            text = io.TextIOWrapper(printed, "utf-8", "surrogateescape", newline="")
            stack.callback(text.detach)
            stack.enter_context(contextlib.redirect_stdout(text))
            failure: BaseException | None
            try:
                job = self._cls([f"--{role}", f"--step-num={self.settings.step}", *self._args])
                job.sandbox(stdin, stdout, stderr).execute()
            except (Exception, SystemExit) as error:
                if isinstance(error, OSError) and error.errno in FULL_DISK:
                    raise  # no record is to blame, so none may be skipped
                failure = error
            else:
                failure = None
        printed.seek(0)
        if (
            failure is None
            and self._prints_its_output(job, role)
            and not stdout.seek(0, os.SEEK_END)
        ):
            shutil.copyfileobj(printed, stdout)
        for line in printed:
            sys.stdout.write(line.decode(errors="replace"))
            self.counters[_PRINTED] += 1
        if failure is None:
            return
        # This is outside the working directory, because the message has paths relative to the user's.
        raise failure_in_job(failure, None, [f"in the {role} of step {self.settings.step + 1}"])

    def _prints_its_output(self, job: Any, role: str) -> bool:
        """On Hadoop, all printed text is output. In a role that also yields, it is more likely meant for the log."""
        step = job.steps()[self.settings.step]
        functions = (step[f"{role}{suffix}"] for suffix in ("_init", "", "_final"))
        own = (
            each
            for each in functions
            if each and not getattr(each, "__module__", "").startswith("mrjob.")
        )
        return not any(map(inspect.isgeneratorfunction, own))


def _reduces_across_keys(step: Any) -> bool:
    return any(step[name] for name in ("reducer_init", "reducer_final", "reducer_cmd"))


def _existing(name: str) -> Path:
    path = Path(os.path.expandvars(name)).expanduser().absolute()
    if not path.exists():
        raise UnusableJob(f"the program needs {name}, which does not exist")
    return path


def _unsupported(job: Any, step: dict[str, Any]) -> str | None:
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
    return None
