"""``distlab restore``: replaces files in ``labs/`` with their starter versions, and keeps copies of the old ones."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Iterator
from pathlib import Path

import click

from distlab.atomic_files import write_atomically
from distlab.cli.paths import expanded
from distlab.cli.program import PASSED, NotReady, usage
from distlab.cli.state_folder import require_project, shown
from distlab.cli.terminal.suggestions import did_you_mean
from distlab.course.assignments.loading import load_course
from distlab.course.publish import release
from distlab.course.publish.backups import back_up
from distlab.course.publish.install import MANIFEST, has_digest, normalized, read_manifest
from distlab.course.publish.lab_readme import README, with_readmes
from distlab.course.publish.skeleton import Style, derived_tree
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.released import released_assignments, selected_parts


@click.command()
@click.argument("file", nargs=-1)
def restore(file: tuple[str, ...]) -> int:
    """Restore starter files in labs/, and keep a copy of your versions.

    FILE is a path, or a name that only one lab has, such as framing.py. Separate several by spaces or commas.
    """
    project = require_project()
    names = list(_split(file))
    if not names:
        usage(adapt_commands("name a file, for example: make restore FILE=labs/lab0_rpc/client.py"))
    known = set(derived_tree(project / "grading"))
    known |= {f"{path.partition('/')[0]}/{README}" for path in known}
    if selected_parts(project) is not None:
        installed = read_manifest(project / release.MANIFEST)
        known = {p for p in known if f"labs/{p}" in installed or (project / "labs" / p).exists()}
    # Check all names before the first change.
    paths = dict.fromkeys(_find(project, name, known) for name in names)
    starters = _starter_files(project, {path.partition("/")[0] for path in paths}, known)
    for path in paths:
        _restore(project, f"labs/{path}", starters[path])
    return PASSED


def _split(arguments: Collection[str]) -> Iterator[str]:
    """Split the arguments at commas, except for a path whose directory has a comma in its name."""
    for argument in arguments:
        directory = Path(expanded(argument)).parent
        is_one_path = "," in str(directory) and directory.is_dir()
        yield from filter(None, [argument] if is_one_path else argument.split(","))


def _find(project: Path, name: str, known: Collection[str]) -> str:
    """Return the starter file that ``name`` means, relative to ``labs/``. Raises ``click.UsageError``."""
    labs, typed = project / "labs", Path(expanded(name))
    places = {_location(labs / path): path for path in known}
    if found := places.get(_location(typed)):
        return found
    if typed.is_dir():
        usage(f"{name} is a directory: name the files to restore")
    if typed.exists() and _location(typed).is_relative_to(labs.resolve()):
        usage(f"{name} is your own file, so it has no starter version")
    if typed.exists() or typed.is_absolute() or ".." in typed.parts:
        usage(f"{name} is not a starter file in {shown(labs)}/, so it cannot be restored")
    endings = (f"/{typed.as_posix()}", f"/{typed.as_posix()}.py")
    matches = sorted(path for path in known if f"/labs/{path}".endswith(endings))
    if len(matches) > 1:
        listed = ", ".join(f"labs/{path}" for path in matches)
        usage(f"several starter files are called {name}, so give one of these paths: {listed}")
    if not matches:
        similar = did_you_mean(typed.name, {Path(path).name for path in known} - {typed.name})
        usage(f"there is no starter file {name}. Files that you created have none.{similar}")
    return matches[0]


def _location(file: Path) -> Path:
    """Return the absolute path of a file, without following the file itself if it is a link."""
    return file.parent.resolve() / file.name


def _starter_files(
    project: Path, labs: Collection[str], known: Collection[str]
) -> dict[str, bytes]:
    """Return the labs' starter files, in the style that the manifest shows to be installed."""
    digests = read_manifest(project / "labs" / MANIFEST)
    for path, digest in read_manifest(project / release.MANIFEST).items():
        if path.startswith("labs/"):
            digests[path.removeprefix("labs/")] = digest
    tree = max(
        (derived_tree(project / "grading", style, labs) for style in Style),
        key=lambda tree: sum(has_digest(tree[path], digests.get(path, "")) for path in tree),
    )
    course, released = load_course(project), released_assignments(project) or ()
    assigned = [name for each in released if course for name in course.assignment(each).parts]
    tree = {path: content for path, content in tree.items() if path in known}
    return {
        path: adapt_commands(content.decode()).encode() if path.endswith(".md") else content
        for path, content in with_readmes(project, tree, assigned, selected_parts(project)).items()
    }


def _restore(project: Path, path: str, starter: bytes) -> None:
    file = project / path
    if file.is_file() and normalized(file.read_bytes()) == normalized(starter):
        click.echo(f"{shown(file)} is already the starter file.")
        return
    try:
        copy = back_up(project, path) if file.exists() else None
        write_atomically(file, starter)
    except OSError as error:
        raise NotReady(
            f"{shown(file)} was not changed: {error}. Fix that, and run the command again"
        ) from None
    click.echo(f"Restored {shown(file)}.")
    if copy:
        click.echo(f"  Your version is in {shown(copy)}. To undo, run:")
        click.echo(f"  {shlex.join(['cp', shown(copy), shown(file)])}")
