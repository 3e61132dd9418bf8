"""Makes the project's own environment in .venv: once, and again only when a lock has changed.

Rule: the standard library only, no sudo, nothing outside .venv, and the installer's own words when it
fails. Down to the version check this file must parse *and run* on Python 3.6, so that an old
python3 gets a sentence and not a traceback.

Three ways to an environment; where one fails, the next is tried:

    uv on PATH          uv venv, uv pip install                        fastest
    venv, ensurepip     python3 -m venv, and the pip in it             the ordinary case
    venv, pip           venv --without-pip, pip --python .venv         Debian, no python3-venv

uv does not read pip's configuration: where that names a source of packages, and uv has none, pip is first.

Then two installs, because pip refuses `-e .` beside hashes: the lock, and the project itself,
built by the backend that the lock has just brought (no second download).

There are three locks, for students, for the pages, and for working on distlab. A stamp in .venv for each
says that it was installed. `make` compares its time with the lock's and calls this script when that is
newer; the script compares digests, so a mere touch costs nothing.
Exit: 0 ready, 3 the machine lacks something (one sentence, and the fix).
"""

import os
import shutil
import subprocess
import sys
from typing import NoReturn

OLDEST = (3, 11)


def fail(problem: str, fix: str) -> NoReturn:
    """Say what is missing and how to get it; exit 3."""
    sys.stderr.write("distlab cannot set itself up: " + problem + ".\nFix: " + fix + "\n")
    sys.exit(3)


if sys.version_info < OLDEST:  # the case that this script is here to notice
    for _minor in ("14", "13", "12", "11"):
        _newer = shutil.which("python3." + _minor)
        # A version manager's shim is on PATH even where the version behind it is not chosen.
        if _newer and subprocess.call([_newer, "-c", ""], stderr=subprocess.DEVNULL) == 0:
            os.execv(_newer, [_newer] + sys.argv)  # noqa: RUF005  # in the words of Python 3.6
    fail(
        "it needs Python 3.11 or newer, and this is " + ".".join(map(str, sys.version_info[:3])),
        "install Python 3.11 or newer; if it is not on PATH: make PYTHON=/path/to/python3 ...",
    )

import argparse
import hashlib
import importlib.util
import re
from pathlib import Path
from typing import Literal

Way = Literal["uv", "venv", "pip"]

LOCKS = {
    "stamp": "requirements.lock",
    "stamp-docs": "requirements-docs.lock",
    "stamp-dev": "requirements-dev.lock",
}
"""Stamp -> the lock that it stands for. Each holds what those above it hold."""

ROOT = Path(__file__).resolve().parent.parent
VENV = ROOT / ".venv"
PYTHON = VENV / "bin" / "python"


def main() -> None:
    """Bring .venv up to one of the locks."""
    parser = argparse.ArgumentParser(description="Make .venv from a lock.")
    more = parser.add_mutually_exclusive_group()
    for kind, text in (("docs", "that build the pages"), ("dev", "for working on distlab")):
        more.add_argument(
            f"--{kind}", dest="stamp", action="store_const", const=f"stamp-{kind}",
            default="stamp", help=f"with the tools {text}",
        )  # fmt: skip
    name = parser.parse_args().stamp

    lock, stamp = ROOT / LOCKS[name], VENV / name
    if is_current(stamp, lock):
        stamp.touch()
        return

    ways = choose()
    print(f"Setting up .venv from {lock.name} (once; up to a minute) ...", flush=True)
    failed: list[str] = []
    for way in ways:
        if failed:
            print(f"Trying {way} instead ...", flush=True)
        failed = install(way, lock, stamp)
        if not failed:
            break
    if failed:
        fail(
            f"this step failed, for the reason above: {' '.join(failed)}",
            "see to that, then give the same make command again",
        )
    if name == "stamp-docs" and not (VENV / "stamp-dev").exists():
        drop_unused()
    if sys.dont_write_bytecode:
        # As in many containers. A grading starts two Pythons for each part, and each would compile all this.
        succeeds([str(PYTHON), "-m", "compileall", "-qq", "src", "grading", "solutions"])
    for held, its_lock in LOCKS.items():
        (VENV / held).write_text(stamp_text(ROOT / its_lock))
        if held == name:
            break


def stamp_text(lock: Path) -> str:
    """The digest of all that decides what is installed, and where the tree stands.

    The place counts because the scripts in .venv/bin name it: a tree that was moved gets a new
    environment (the Makefile reads the second line to notice).
    """
    digest = hashlib.sha256()
    for path in (lock, ROOT / "pyproject.toml"):
        digest.update(path.read_bytes())
    return f"{digest.hexdigest()}\n{ROOT}\n"


def is_current(stamp: Path, lock: Path) -> bool:
    """True when the environment holds what the lock says, and works."""
    return stamp.is_file() and stamp.read_text() == stamp_text(lock) and runs("pass")


def was_moved() -> bool:
    """True when .venv was filled while the tree stood elsewhere."""
    stamp = VENV / "stamp"  # a development environment has this one too
    return stamp.is_file() and stamp.read_text().splitlines()[1:] != [str(ROOT)]


def runs(code: str) -> bool:
    """True when .venv has an interpreter in which the code succeeds."""
    try:
        result = subprocess.run([PYTHON, "-c", code], check=False, stderr=subprocess.DEVNULL)
    except OSError:
        return False
    return result.returncode == 0


def choose() -> list[Way]:
    """The ways to an environment that this machine can go, best first."""
    ways: list[Way] = []
    if has_module("venv") and has_module("ensurepip"):
        ways.append("venv")
    elif has_module("venv") and has_module("pip"):
        ways.append("pip")
    if shutil.which("uv"):
        ways.insert(1 if pip_has_a_source() and not uv_has_a_source() else 0, "uv")
    if ways:
        return ways
    fail(
        "python3 has no venv module to make an environment with",
        "sudo apt install python3-venv"
        if shutil.which("apt-get")
        else f"install the venv and ensurepip modules of {sys.executable}, or install uv",
    )


def pip_has_a_source() -> bool:
    """True when pip's configuration or environment says where packages come from."""
    if not has_module("pip"):
        return False
    command = [sys.executable, "-m", "pip", "config", "list"]
    said = subprocess.run(command, check=False, capture_output=True, text=True).stdout
    return bool(re.search(r"\.(index-url|extra-index-url|find-links|no-index)=", said))


def uv_has_a_source() -> bool:
    """True when uv has been told, too."""
    if any(re.match("UV_.*(INDEX|FIND_LINKS|CONFIG_FILE)", name) for name in os.environ):
        return True
    home = Path(os.environ.get("XDG_CONFIG_HOME") or Path.home() / ".config")
    files = [folder / "uv" / "uv.toml" for folder in (home, Path("/etc"))]
    return any(re.search("index|find-links", f.read_text()) for f in files if f.is_file())


def has_module(name: str) -> bool:
    """True when this interpreter can import it (python3-minimal lacks half the library)."""
    return importlib.util.find_spec(name) is not None


def is_usable(way: Way) -> bool:
    """True when the .venv that stands there can be installed into as it is."""
    needs = "import pip" if way == "venv" else "pass"
    return runs(f"import sys; assert sys.version_info >= {OLDEST}; {needs}")


def has_no_icons() -> bool:
    """True when .venv was made for the pages alone: then it cannot become one for writing them."""
    return (VENV / "stamp-docs").exists() and not (VENV / "stamp-dev").exists()


def drop_unused() -> None:
    """Delete what fills most of a disk's blocks and is never read.

    That is the theme's icons, but for those that it or our pages name: 14,000 files, 58 MB. And setuptools, which
    venv brings before Python 3.12, 9 MB.
    """
    if runs("import setuptools, pip"):
        succeeds([str(PYTHON), "-m", "pip", "uninstall", "--quiet", "--yes", "setuptools"])
    for theme in VENV.glob("lib/python*/site-packages/material/templates"):
        pages = [*theme.rglob("*.html"), *theme.glob("*.yml"), ROOT / "mkdocs.yml"]
        text = "".join(page.read_text(encoding="utf-8") for page in pages)
        named = set(re.findall(r"\b(?:material|fontawesome|octicons|simple)/[\w/-]+", text))
        for icon in theme.glob(".icons/*/**/*.svg"):
            if icon.relative_to(theme / ".icons").with_suffix("").as_posix() not in named:
                icon.unlink()


def install(way: Way, lock: Path, stamp: Path) -> list[str]:
    """Fill .venv, made anew if need be; returns the step that failed, nothing if all went well."""
    is_wanting = stamp.name == "stamp-dev" and has_no_icons()
    if (was_moved() or is_wanting or not is_usable(way)) and not succeeds(creator(way)):
        return creator(way)
    stamp.unlink(missing_ok=True)
    steps = (
        ["--require-hashes", "--no-deps", "-r", lock.name],  # it names all that is needed
        ["--no-build-isolation", "--no-deps", "-e", "."],
    )
    for step in steps:
        if not succeeds([*installer(way), *step]):
            return [*installer(way), *step]
    return []


def creator(way: Way) -> list[str]:
    """The command that makes an empty .venv, in place of whatever half-made one stands there."""
    commands = {
        "uv": ["uv", "venv", "--quiet", "--clear", "--python", sys.executable, str(VENV)],
        "venv": [sys.executable, "-m", "venv", "--clear", str(VENV)],
        "pip": [sys.executable, "-m", "venv", "--clear", "--without-pip", str(VENV)],
    }
    return commands[way]


def installer(way: Way) -> list[str]:
    """The command that installs into .venv, less what to install."""
    options = ["install", "--quiet", "--disable-pip-version-check", "--no-input", "--no-user"]
    commands = {
        "uv": ["uv", "pip", "install", "--quiet", "--python", str(PYTHON)],
        "venv": [str(PYTHON), "-m", "pip", *options],
        "pip": [sys.executable, "-m", "pip", "--python", str(PYTHON), *options],
    }
    return commands[way]


def succeeds(command: list[str]) -> bool:
    """Run one step in the project's folder. What it says of errors is shown as it comes.

    All but pip's remark on each place of its configuration that has not the package it looks for: that is one of
    many, and only tells something where none has it.
    """
    ignored: list[bytes] = []
    with subprocess.Popen(command, cwd=ROOT, stderr=subprocess.PIPE) as process:
        assert process.stderr is not None
        for line in process.stderr:
            if re.match(rb"WARNING: Location .* is ignored: ", line):
                ignored.append(line)
            else:
                sys.stderr.buffer.write(line)
                sys.stderr.flush()
    if process.returncode and ignored:
        sys.stderr.write(f"{ignored[-1].decode(errors='replace')}(and {len(ignored) - 1} more)\n")
    return process.returncode == 0


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.stderr.write("\nstopped: the same make command goes on with it\n")
        sys.exit(130)
