"""The kinds of program that a job's file may hold."""

from __future__ import annotations

import sys
from types import ModuleType
from typing import Any

from distlab.jobs import UnusableJob
from grading.lab1_mapreduce.own_job.programs.functions import AppProgram, PlainProgram
from grading.lab1_mapreduce.own_job.programs.mrjob_steps import MRJobProgram
from grading.lab1_mapreduce.own_job.programs.program import Program, Settings
from grading.lab1_mapreduce.own_job.programs.streaming import CommandProgram
from labs.lab1_mapreduce.apps import App


def program_of(settings: Settings) -> Program:
    """Return the program for one step of the job. Raises ``UnusableJob``."""
    module = settings.job.load()
    mrjob = sys.modules.get("mrjob.job")
    if mrjob and (job := _subclass_in(module, mrjob.MRJob)):
        return MRJobProgram(settings, job)
    if app := _subclass_in(module, App):
        return AppProgram(settings, app)
    if settings.args:
        raise UnusableJob("only an mrjob program or an App takes arguments: remove ARGS")
    if isinstance(getattr(module, "mapper", None), str):
        return CommandProgram(settings, module)
    if hasattr(module, "map"):
        return PlainProgram(settings, module)
    raise UnusableJob(
        'the file must define a function called map, a command as in mapper = "cat", or a subclass of App or '
        "MRJob; see docs/labs/lab1-jobs.md"
    )


def _subclass_in(module: ModuleType, base: type) -> Any:
    found = {
        name: value
        for name, value in vars(module).items()
        if isinstance(value, type) and issubclass(value, base) and value is not base
    }
    if "job" in found:
        return found["job"]
    own = {cls for cls in found.values() if cls.__module__ == module.__name__} or {*found.values()}
    leaves = own - {parent for cls in own for parent in cls.__mro__[1:]}
    if len(leaves) > 1:
        names = sorted(cls.__name__ for cls in leaves)
        raise UnusableJob(
            f"the file has several programs ({', '.join(names)}): choose one with the line job = {names[0]}"
        )
    return next(iter(leaves), None)
