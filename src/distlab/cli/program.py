"""The ``distlab`` program: its table of commands, and the exit code for each exception.

A command's module is imported only when the command is called, so that ``distlab --help`` is fast. The exit codes
are a stable interface (docs/reference/commands.md): 0 all passed, 1 some failed, 2 usage error, 3 machine or
environment not ready, 4 error in distlab, and 130 after Ctrl-C. distlab's own tracebacks are written to
``.distlab/crash.txt``, and are also printed if ``VERBOSE`` is set.
"""

from __future__ import annotations

import contextlib
import errno
import importlib
import keyword
import os
import signal
import sys
import threading
import traceback
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NoReturn

import click

from distlab import __version__
from distlab.cli.terminal import stdio
from distlab.cli.terminal.suggestions import did_you_mean
from distlab.core.errors import DistlabError, HarnessBug
from distlab.course.errors import NotReady as NotReady
from distlab.course.errors import UsageError

PASSED, FAILED, USAGE, SETUP, OUR_FAULT = range(5)
INTERRUPTED = 130
BROKEN_PIPE = 141
"""Exit code after SIGPIPE, as in ``distlab grade | head -1``: 128 + 13."""

MORE_FILES = "ulimit -n 4096, or ask the machine's administrator (Docker: --ulimit nofile=4096)"
"""Advice if the limit of open files is too low."""

COMMANDS = {
    "init": "create a course directory with all labs",
    "demo": "catch a bug in Raft, grade the fix, run a live cluster",
    "course": "show the course's assignments and deadlines",
    "grade": "grade your code in labs/",
    "watch": "grade quickly on every save, last counterexample first",
    "replay": "run a saved counterexample on your current code",
    "play": "steer a simulated cluster in your browser",
    "show": "draw a counterexample as an HTML page",
    "trace": "write a counterexample's events for other tools",
    "hint": "show the next hint",
    "warmup": "predict what happens next in recorded runs",
    "quiz": "write questions about your own code, or sheets for a class",
    "own": "score your own tests by the known bugs that they catch",
    "explore": "model-check a small configuration exhaustively",
    "live": "run a lab as real processes under real faults",
    "serve": "run your own nodes as a cluster that any program can call",
    "combine": "run a capstone on your own earlier labs",
    "plot": "run a lab's experiments on your code and plot the results",
    "drill": "diagnose and repair an outage of a live cluster (lab 9)",
    "log": "use lab 2's log while it runs: topics, produce, consume",
    "jobs": "run commands on lab 3's scheduler: submit, status, logs",
    "sql": "commit SQL in several databases with lab 4's coordinator",
    "check": "check a recorded history from any system",
    "record": "record a history of any Kafka-compatible broker",
    "maelstrom": "test a Maelstrom node in any language",
    "docs": "serve the handouts to your browser",
    "doctor": "check that this machine can run the labs",
    "restore": "restore a starter file, and keep a copy of yours",
    "submit": "make the file to hand in",
    "update": "install a new release and keep your work",
    "skeleton": "regenerate labs/ from the reference solutions",
    "verify-graders": "test the graders with correct solutions and known bugs",
    "class": "grade a folder of submissions, each in a sandbox",
    "release": "create a student repository",
    "gradescope": "create an autograder for Gradescope",
    "classroom50": "create an autograder for Classroom 50",
    "bench": "run the benchmarks",
}
"""The summary of each command. A command is defined in the module of the same name (``verify_graders``, ``class_``)."""

INSTRUCTORS = (
    "skeleton",
    "verify-graders",
    "class",
    "release",
    "gradescope",
    "classroom50",
    "bench",
)
"""Commands for instructors."""

_PACKAGES = dict.fromkeys(("check", "record", "maelstrom"), "histories") | {
    "jobs": "jobs_tool",
    "log": "log_tool",
    "play": "play",
    "quiz": "instructor",
    "serve": "clusters",
    "sql": "sql_tool",
}
"""The package of each command that is neither in ``cli.student`` nor only for instructors."""


class _Commands(click.Group):
    """Imports a command's module when the command is called."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(COMMANDS)

    def get_command(self, ctx: click.Context, name: str) -> click.Command | None:
        if name not in COMMANDS:
            return None
        identifier = name.replace("-", "_") + "_" * keyword.iskeyword(name)
        package = _PACKAGES.get(name, "instructor" if name in INSTRUCTORS else "student")
        module = importlib.import_module(f"distlab.cli.{package}.{identifier}")
        command = getattr(module, identifier)
        assert isinstance(command, click.Command)
        return command

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        if args[1:] and args[0] == "from-make":
            from distlab.cli.make_variables import to_arguments

            _, name, *words = args
            command = self.get_command(ctx, name)
            args = [name, *(to_arguments(name, command, words) if command else ())]
        if args and args[0] not in COMMANDS and not args[0].startswith("-"):
            raise click.UsageError(
                f"there is no command {args[0]!r}.{did_you_mean(args[0], COMMANDS)}", ctx
            )
        return super().resolve_command(ctx, args)

    def invoke(self, ctx: click.Context) -> Any:
        try:
            return super().invoke(ctx)
        except UsageError as error:  # the context makes the message point to the command's --help
            context = click.Context(self, ctx, ctx.invoked_subcommand)
            raise click.UsageError(str(error), context) from None

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        rows = list(COMMANDS.items())
        for title, of_instructors in (("Commands", False), ("For instructors", True)):
            with formatter.section(title):
                formatter.write_dl(
                    [row for row in rows if (row[0] in INSTRUCTORS) == of_instructors]
                )


@click.group(
    cls=_Commands,
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 100},
    epilog="Each command has its own --help. With a Makefile, the same words work: make grade LAB=2 PART=c.",
)
# The metadata of an editable installation keeps its version after `git pull`.
@click.version_option(__version__, message="distlab %(version)s")
def program() -> None:
    """Write distributed programs, test them under faults, and see why they fail."""


def run(arguments: Sequence[str] | None = None) -> int:
    """Run a command line and return its exit code. This function never raises an exception."""
    stdio.mend()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # clean up as after Ctrl-C
    try:
        code = program.main(arguments, prog_name="distlab", standalone_mode=False)
        sys.stdout.flush()
    except BaseException as error:
        try:
            return _failed(error)
        except BrokenPipeError:
            return _reader_has_gone()
    return code if isinstance(code, int) else PASSED


def keep_interrupts() -> None:
    """Repeat a Ctrl-C that arrives during a finalizer, where Python would only print it. Each import ends with one."""
    process, print_error = os.getpid(), sys.unraisablehook

    def hook(ignored: sys.UnraisableHookArgs) -> None:
        if ignored.exc_type is not KeyboardInterrupt or os.getpid() != process:
            print_error(ignored)
            return
        # Without a delay, the signal would interrupt this hook, where it is ignored too. SIGINT may be disabled.
        timer = threading.Timer(0.05, signal.pthread_kill, (threading.get_ident(), signal.SIGTERM))
        timer.daemon = True
        timer.start()

    sys.unraisablehook = hook


def _failed(error: BaseException) -> int:
    """Print one sentence about the exception; returns the exit code."""
    if isinstance(error, SystemExit):
        return error.code if isinstance(error.code, int) else OUR_FAULT
    if isinstance(error, (KeyboardInterrupt, click.Abort)):
        _say("\nstopped. Nothing is left running; saved files are intact.")
        return INTERRUPTED
    if isinstance(error, BrokenPipeError):
        return _reader_has_gone()
    if os.environ.get("VERBOSE"):
        traceback.print_exception(error)
    if isinstance(error, click.ClickException):
        _say(f"distlab: {error.format_message()}")
        context = getattr(error, "ctx", None)
        _say(f"  see: {context.command_path if context else 'distlab'} --help")
        return USAGE
    from distlab.course.assignments.document import CourseFileError
    from distlab.course.publish.course import NoCourse
    from distlab.course.publish.install import DamagedManifest
    from distlab.grade.project.layout import NoSuchThing
    from distlab.grade.project.released import DamagedRelease
    from distlab.grader.failures.counterexample import DamagedCounterexample

    if isinstance(error, NoSuchThing):
        # From a child process, ``name`` is the whole sentence.
        text = error.name if error.name.startswith("there is no ") else str(error)
        _say(f"distlab: {text}.{did_you_mean(error.name, error.known)}")
        return USAGE
    if isinstance(error, CourseFileError):
        _say(f"distlab: {error}")
        return USAGE
    if isinstance(error, (NotReady, NoCourse)):
        _say(f"distlab: {error}")
        return SETUP
    if isinstance(error, OSError) and (text := _environment(error)):
        _say(f"distlab: {text}")
        return SETUP
    if isinstance(error, (DamagedCounterexample, DamagedManifest, DamagedRelease)):
        _say(f"distlab: {error}")
        return SETUP
    if isinstance(error, DistlabError) and not isinstance(error, HarnessBug):
        _say(f"distlab: {error}")
        return OUR_FAULT
    if isinstance(error, HarnessBug) and "No space left on device" in str(error):
        _say(
            "distlab: the disk is full. Free some space and run the command again; nothing is half-written."
        )
        return SETUP
    kept = _keep(error)
    _say(f"distlab: an internal error, not caused by your code: {_first_line(error)}")
    _say(
        f"  the full trace is in {kept}; please report it. VERBOSE=1 prints it."
        if kept
        else "  VERBOSE=1 says more."
    )
    return OUR_FAULT


def _environment(error: OSError) -> str:
    """Return advice for an error that the environment caused, or an empty string for any other error."""
    where = f" ({error.filename})" if error.filename else ""
    match error.errno:
        case errno.ENOSPC | errno.EDQUOT:
            return f"the disk is full{where}. Free some space and run the command again; nothing is half-written."
        case errno.EACCES | errno.EPERM | errno.EROFS:
            return f"not allowed{where}. distlab keeps its state in .distlab/ next to labs/: make that writable."
        case errno.EEXIST | errno.ENOTDIR | errno.EISDIR:
            return f"something is in the way{where}: it is a file where a folder is wanted, or the reverse. Remove it."
        case errno.ENAMETOOLONG:
            return f"a name is too long{where}. Work in a folder with a shorter one; for temporary files: TMPDIR=/tmp"
        case errno.ENOENT if "temporary directory" in str(error):
            return "no folder for temporary files can be written. Name one that can: TMPDIR=folder"
        case errno.EMFILE | errno.ENFILE:
            return f"too many open files: {MORE_FILES}"
        case errno.EAGAIN:
            return "you have reached the system's process limit. End some, or raise the limit: ulimit -u"
    return ""


def _keep(error: BaseException) -> str:
    """Write the traceback to ``.distlab/crash.txt``. Return the path, or an empty string if writing fails."""
    from distlab.grade.project.layout import is_in_project, root

    try:
        if not is_in_project():
            return ""
        file = root() / ".distlab" / "crash.txt"
        file.parent.mkdir(exist_ok=True)
        file.write_text("".join(traceback.format_exception(error)), "utf-8", "replace")
    except OSError:
        return ""
    return os.path.relpath(file, Path.cwd())


def _reader_has_gone() -> int:
    # The interpreter flushes standard output at exit, and would print an error.
    os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
    return BROKEN_PIPE


def _first_line(error: BaseException) -> str:
    first = (str(error).splitlines() or [""])[0][:200]
    # The message of an error from a child process already begins with the exception's class name.
    return first if first.startswith(type(error).__name__) else f"{type(error).__name__}: {first}"


def _say(text: str) -> None:
    with contextlib.suppress(ImportError, OSError):  # the import fails if no file can be read
        from distlab.grade.project.commands import adapt_commands

        text = adapt_commands(text)
    click.echo(text, err=True)


def usage(text: str) -> NoReturn:
    """Raise a usage error: exit code 2."""
    raise click.UsageError(text)
