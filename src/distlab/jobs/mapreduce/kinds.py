"""The kinds of program that a job's file may hold."""

from __future__ import annotations

import sys
from pkgutil import resolve_name
from types import ModuleType
from typing import Any

from msgspec import structs

from distlab.core import Store
from distlab.jobs import UnusableJob
from distlab.jobs.mapreduce.command_program import CommandProgram
from distlab.jobs.mapreduce.functions import PlainProgram
from distlab.jobs.mapreduce.mrjob_steps import MRJobProgram
from distlab.jobs.mapreduce.program import Program, Settings


def program_of(settings: Settings) -> Program:
    """Return the program for one step of the job. Raises ``UnusableJob``."""
    module = settings.job.load()
    mrjob = sys.modules.get("mrjob.job")
    if mrjob and (job := _subclass_in(module, mrjob.MRJob)):
        return MRJobProgram(settings, job)
    apps = sys.modules.get("labs.lab1_mapreduce.apps")
    if apps and (app := _subclass_in(module, apps.App)):
        program: Program = resolve_name("grading.lab1_mapreduce.own_job.programs:AppProgram")(
            settings, app
        )
        return program
    if isinstance(getattr(module, "mapper", None), str):
        return CommandProgram(settings, module)
    if hasattr(module, "map"):
        if settings.args:
            raise UnusableJob(
                "plain functions take no ARGS: define their settings in the job's file"
            )
        return PlainProgram(settings, module)
    raise UnusableJob(
        'the file must define a function called map, a command as in mapper = "cat", or a subclass of App or '
        "MRJob; see docs/labs/lab1-jobs.md"
    )


def prepared(
    settings: Settings, store: Store, inputs: tuple[str, ...], reduces: int, pieces: int = 1
) -> Settings:
    """Return the settings for a step's tasks, given the keys of its splits."""
    settings = structs.replace(settings, maps=len(inputs), reduces=reduces, pieces=pieces)
    return structs.replace(settings, params=program_of(settings).prepare(store, inputs))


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
