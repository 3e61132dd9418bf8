"""Completes a ``git pull`` that has stopped at conflicts in ``labs/``.

A pull can stop in a merge, in a rebase, or when stashed work is applied. Aborting it would discard the conflicts that
the student has already resolved, so it is completed instead. The working files already include the new release's
code, so no handover is needed.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from distlab.atomic_files import write_atomically
from distlab.course.errors import NotReady
from distlab.course.publish.backups import back_up
from distlab.course.updates.delivery import Delivery
from distlab.course.updates.repository import GitFailed, Repository
from distlab.course.updates.tree_merge import TreeMerge, changed_skeletons

_CONFLICT_MARKER = re.compile(rb"^(<{7}|>{7}) ", re.MULTILINE)
_OPERATIONS = ("MERGE_HEAD", "CHERRY_PICK_HEAD", "REVERT_HEAD", "rebase-merge", "rebase-apply")


class _Pull(NamedTuple):
    """The three revisions that Git could not merge, and the command that continues afterward."""

    base: str
    yours: str
    new: str
    skeletons: set[str]
    next_command: tuple[str, ...]


def complete_pull(git: Repository) -> Iterator[Delivery]:
    """Resolve the conflicts, and yield a result for each time that Git stopped. Raises ``NotReady``."""
    while pull := _stopped_pull(git):
        yield _resolve(git, pull)
        if remaining := _unmerged(git):
            raise NotReady(
                f"the conflicts in {', '.join(sorted(remaining))} cannot be resolved automatically. "
                "Edit these files, run `git add` on them, and run `make update` again"
            )
        try:
            git.run(*pull.next_command)
        except GitFailed:
            if not _unmerged(git):  # otherwise, a rebase has reached the next commit's conflicts
                raise


def _stopped_pull(git: Repository) -> _Pull | None:
    operations = [name for name in _OPERATIONS if git.state_file(name).exists()]
    unmerged = _unmerged(git)
    if not operations and not unmerged:
        return None
    if operations == ["MERGE_HEAD"] and _is_fetched(git, "MERGE_HEAD"):
        base = git.run("merge-base", "HEAD", "MERGE_HEAD")
        skeletons = changed_skeletons(git, base, "MERGE_HEAD")
        commit = ("commit", "--no-edit", "--cleanup=strip")
        return _Pull(base, "HEAD", "MERGE_HEAD", skeletons, commit)
    if operations == ["rebase-merge"] and git.resolve("REBASE_HEAD"):
        state = git.state_file("rebase-merge")
        onto = (state / "onto").read_text("utf-8").strip()
        base = git.run("merge-base", onto, (state / "orig-head").read_text("utf-8").strip())
        # If the rebase brings no new commits, the user is editing their own history.
        if base != onto and _is_fetched(git, onto):
            skeletons = changed_skeletons(git, base, onto)
            return _Pull("REBASE_HEAD^", "REBASE_HEAD", "HEAD", skeletons, ("rebase", "--continue"))
    # Git does not record which stash it applied, but stage 3 of a conflict is the stashed version.
    if not operations and git.resolve("refs/stash"):
        is_latest = all(git.resolve(f":3:{p}") == git.resolve(f"refs/stash:{p}") for p in unmerged)
        if is_latest:
            skeletons = changed_skeletons(git, "refs/stash^", "HEAD")
            return _Pull("refs/stash^", "refs/stash", "HEAD", skeletons, ("reset", "--quiet"))
    raise NotReady(
        "Git is in the middle of an operation that is not a pull. "
        "Finish or abort it as `git status` explains, and run `make update` again"
    )


def _resolve(git: Repository, pull: _Pull) -> Delivery:
    """Replace Git's results in ``labs/`` with ours, except in files that the student has resolved by hand."""
    merge = TreeMerge(git, pull.base, pull.yours, pull.new, pull.skeletons)
    paths = [
        path for path in merge.files if path.startswith("labs/") and path not in merge.conflicts
    ]
    results = git.read({path: merge.entries[path] for path in paths})
    unmerged = _unmerged(git)
    # A file that Git merged without a conflict may have lost a name. Recent versions of Git record those results.
    by_git = git.read(git.entries(git.resolve("AUTO_MERGE") or pull.new, "labs"))
    files = []
    backups = 0
    for path in paths:
        file = git.folder / path
        content = file.read_bytes() if file.is_file() else None
        if content == by_git.get(path) or _CONFLICT_MARKER.search(content or b""):
            if content is not None:
                back_up(git.folder, path)
                backups += 1
            merge.files[path].save_backup_and_diff()
            merge.files[path].save_new_version()
            write_atomically(file, results[path])
            files.append(merge.files[path])
        elif path not in unmerged:
            continue
        git.run("update-index", "--add", "--remove", "--", path)
    kept = sum(each.merged is None for each in files)
    return Delivery(len(files) - kept, kept, [], files, backups)


def _unmerged(git: Repository) -> set[str]:
    lines = git.run("ls-files", "-z", "--unmerged").split("\0")[:-1]
    return {line.partition("\t")[2] for line in lines}


def _is_fetched(git: Repository, commit: str) -> bool:
    is_on_remote = bool(git.run("for-each-ref", "--contains", commit, "refs/remotes"))
    return is_on_remote or git.resolve(commit) == git.resolve("FETCH_HEAD")
