"""Finds new commits on the remotes that a clone does not follow.

A student with a fork follows their own ``origin``, while the course's releases arrive on another remote. That remote
may also be a partner's, so it is merged only on request.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

from distlab.course.errors import NotReady
from distlab.course.updates.repository import Repository


def news_of_other_remotes(git: Repository) -> Iterator[str]:
    """Fetch each of them, and yield the lines about those that are ahead or cannot be reached."""
    followed = git.query("config", f"branch.{git.run('branch', '--show-current')}.remote")
    for remote in git.run("remote").splitlines():
        if remote == followed:
            continue
        is_reached = git.run_unattended("fetch", "--quiet", "--no-tags", "--prune", "--", remote)
        if is_reached:
            _record_default_branch(git, remote, git.run_unattended)
        branch = _main_branch(git, remote)
        is_related = branch and git.query("merge-base", "HEAD", f"refs/remotes/{branch}")
        if is_related and git.run("rev-list", "-1", f"HEAD..refs/remotes/{branch}"):
            yield f"{branch} has commits that you do not have. It was not merged."
        elif not is_reached:
            yield f"The remote {remote} could not be checked for new commits."
        else:
            continue
        yield f"If it is your course's, run: make update REMOTE={remote}"


def fetch_remote(git: Repository, remote: str) -> str:
    """Fetch the remote, and return the name of its main branch, such as ``upstream/main``. Raises ``NotReady``."""
    remotes = git.run("remote").splitlines()
    if remote not in remotes:
        raise NotReady(
            f"nothing was changed, because this clone has no remote {remote!r}. "
            f"It has: {', '.join(remotes) or 'none'}. Add one with `git remote add NAME URL`"
        )
    git.fetch(remote, "--prune")
    _record_default_branch(git, remote, git.query)
    if not (branch := _main_branch(git, remote)):
        raise NotReady(
            f"nothing was changed, because the remote {remote} has no default branch. "
            f"Choose one with `git remote set-head {remote} BRANCH`"
        )
    return branch


def _record_default_branch(git: Repository, remote: str, run: Callable[..., object]) -> None:
    """``git remote add`` does not record it. If the remote renames it, ``--prune`` invalidates the record."""
    if not git.resolve(f"refs/remotes/{remote}/HEAD"):
        run("remote", "set-head", "--auto", "--", remote)


def _main_branch(git: Repository, remote: str) -> str:
    """A remote need not have a default branch, so the usual names are tried too."""
    default = git.query("symbolic-ref", "--quiet", f"refs/remotes/{remote}/HEAD")
    usual = (git.run("branch", "--show-current"), "main", "master")
    for name in (default, *(f"refs/remotes/{remote}/{each}" for each in usual)):
        if name and git.resolve(name):
            return name.removeprefix("refs/remotes/")
    return ""
