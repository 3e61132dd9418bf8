"""Reads ``ARGS`` as the options of ``mapred streaming``, for a job whose file names commands."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from distlab.jobs import UnusableJob, shown
from distlab.jobs.mapreduce.jobconf import PARTITIONER, REDUCES, unsupported

_SETTINGS = {"-partitioner": PARTITIONER, "-numReduceTasks": REDUCES}
_ELSEWHERE = {
    "-input": "name it with INPUT=",
    "-output": "name it with OUT=",
    **{
        f"-{role}": f'put it in the job\'s file, as in {role} = "cat"'
        for role in ("mapper", "combiner", "reducer")
    },
}
_UNSUPPORTED = (
    "-inputformat",
    "-outputformat",
    "-inputreader",
    "-io",
    "-libjars",
    "-archives",
    "-conf",
)


def parse_arguments(words: Sequence[str], directory: Path) -> tuple[dict[str, str], dict[str, str]]:
    """Return the job's settings and its variables. Raises ``UnusableJob``."""
    settings: dict[str, str] = {}
    variables: dict[str, str] = {}
    remaining = iter(words)
    for word in remaining:
        option, value = ("-D", word[2:]) if word.startswith("-D") else (word, "")
        value = value or next(remaining, "")
        name, sign, text = value.partition("=")
        if option in ("-D", "-jobconf", "-cmdenv"):
            if not (name and sign):
                raise UnusableJob(f"in ARGS, {option} needs name=value, not {shown(value)}")
            (variables if option == "-cmdenv" else settings)[name] = text
        elif option in _SETTINGS and value:
            settings[_SETTINGS[option]] = value
        elif option in ("-file", "-files"):
            _require_files(value, directory)
        elif option in _ELSEWHERE:
            raise UnusableJob(f"{option} does not belong in ARGS: {_ELSEWHERE[option]}")
        elif option in _UNSUPPORTED:
            raise unsupported(option)
        else:
            raise UnusableJob(
                f"{shown(option)} in ARGS is unknown or lacks its value; commands take -D name=value, "
                "-partitioner, -numReduceTasks, -cmdenv and -files"
            )
    return settings, variables


def _require_files(files: str, directory: Path) -> None:
    """Hadoop would copy these files to where the commands run."""
    for file in files.split(","):
        path, _, alias = file.partition("#")
        name = alias or Path(path).name
        there = directory / name
        if not (name and there.exists()) or (Path(path).exists() and not there.samefile(path)):
            raise UnusableJob(
                f"the commands run in {directory}: put {shown(path)} there, as {shown(name)}"
            )
