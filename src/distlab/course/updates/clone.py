"""Brings a Git clone up to its upstream branch, and merges the student's work.

``git pull`` reports a conflict wherever a docstring above a solved function has changed, so the merge is our own. The
last commit, the staging area and the working files are merged separately, so uncommitted work stays uncommitted. All
three results are computed before anything changes, and no commit is rewritten.
"""

from __future__ import annotations

import os

from distlab.course.errors import NotReady
from distlab.course.publish.backups import back_up
from distlab.course.updates.delivery import Delivery
from distlab.course.updates.other_remotes import fetch_remote
from distlab.course.updates.repository import Repository
from distlab.course.updates.tree_merge import TreeMerge, changed_skeletons
from distlab.grade.limits.signals import uninterrupted


def fetch_upstream(git: Repository, remote: str = "") -> str:
    """Fetch the upstream branch, or else the main branch of ``remote``, and return its name. Raises ``NotReady``."""
    branch = git.run("branch", "--show-current")
    if not branch:
        raise NotReady(
            "nothing was changed, because this clone is not on a branch. Run `git switch main` first, or "
            "`git switch -c NAME` to keep commits that you made here"
        )
    if remote:
        return fetch_remote(git, remote)
    if remote := git.query("config", f"branch.{branch}.remote"):
        git.fetch(remote)
    if not git.resolve("@{upstream}"):
        raise NotReady(
            f"nothing was changed, because the branch {branch} has no upstream branch. "
            "Set one, for example with `git branch --set-upstream-to origin/main`"
        )
    return git.run("rev-parse", "--abbrev-ref", "@{upstream}")


def update_clone(git: Repository, target: str) -> Delivery:
    """Merge the commit ``target`` into the current branch and the working files. Raises ``NotReady``."""
    head = git.resolve("HEAD")
    base = git.query("merge-base", head, target)
    if not base:
        raise NotReady(
            "nothing was changed, because your branch and its upstream branch have no common commit. "
            "In a shallow clone, run `git fetch --unshallow` first"
        )
    skeletons = changed_skeletons(git, base, target)
    committed = git.resolve("HEAD^{tree}")
    staged = git.run("write-tree")
    with git.temporary_index() as snapshot:
        working = _store_working_files(snapshot, staged, target)
        merges = {}
        results = {}
        for tree in dict.fromkeys([working, staged, committed]):
            merges[tree] = TreeMerge(git, base, tree, target, skeletons)
            _refuse_conflicts(git, merges[tree], target)
            results[tree] = git.store_tree(merges[tree].entries)
        commit = target
        if head != base:
            message = "Merge the new release of distlab"
            commit = git.run(
                "commit-tree", results[committed], "-p", head, "-p", target, "-m", message
            )

        files = list(merges[working].files.values())
        changed = merges[working].changed
        replaced = [p for p in changed if p.startswith("labs/") and (git.folder / p).is_file()]
        for path in replaced:
            back_up(git.folder, path)
        for file in files:
            file.save_backup_and_diff()
            file.save_new_version()
        with uninterrupted():
            # This changes nothing if a file was saved after the snapshot, or if an untracked file is in the way.
            snapshot.run("read-tree", "-m", "-u", working, results[working])
            git.run("read-tree", "--reset", results[staged])
            git.run("update-ref", "-m", "distlab update", "HEAD", commit, head)
    git.query("update-index", "-q", "--refresh")
    kept = sum(file.merged is None for file in files)
    return Delivery(len(changed), kept, [], files, len(replaced))


def _store_working_files(snapshot: Repository, staged: str, target: str) -> str:
    """Return a tree of the tracked files, the student's new modules, and files whose paths the update needs."""
    snapshot.run("read-tree", staged)
    snapshot.run("add", "--update")
    folder = snapshot.folder
    paths = set(snapshot.entries(target).keys() - snapshot.entries(staged).keys())
    paths.update(snapshot.run("ls-files", "-z", "--others", "--", "labs/*.py").split("\0"))
    present = "".join(f"{path}\0" for path in sorted(paths) if (folder / path).is_file())
    snapshot.run("update-index", "--add", "-z", "--stdin", data=os.fsencode(present))
    return snapshot.run("write-tree")


def _refuse_conflicts(git: Repository, merge: TreeMerge, target: str) -> None:
    if merge.conflicts:
        is_followed = git.resolve("@{upstream}") == target
        command = "git pull --no-rebase" if is_followed else f"git merge {target[:12]}"
        raise NotReady(
            f"nothing was changed, because your changes to {', '.join(sorted(merge.conflicts))} conflict with the "
            f"upstream branch. Either undo them, or commit your work, run `{command}`, and resolve the "
            "conflicts in only these files. Then run `make update` again"
        )
