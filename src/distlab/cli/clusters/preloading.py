"""The fork server of a lab's cluster, which imports the lab while the command does the same.

Otherwise, each node would import the lab after the command has, and again after each crash. For a job, the server
also loads the solution. In other runs, a node that restarts reads the student's files again.
"""

from __future__ import annotations

import faulthandler
import importlib
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import NoReturn

from distlab.live.process import node
from distlab.live.supervision.launch_spec import overlays
from distlab.live.system.forkserver import ForkServer, fork_server, using


def preload_definition(lab: str) -> None:
    """Start this process's fork server with the lab's definition, unless it is running."""
    fork_server(__name__, [lab])


@contextmanager
def preloading(
    lab: str, solution: str, ignoring: Sequence[str], modules: Sequence[str]
) -> Iterator[None]:
    """Fork the nodes of live runs from a process that has imported these modules of the lab, if there are any."""
    if not modules:
        yield
        return
    with using(ForkServer(__name__, [lab, solution, ",".join(ignoring), *modules])):
        yield


def begin(*descriptors: int) -> NoReturn:
    faulthandler.enable(2, all_threads=False)  # a user's library may crash the interpreter
    node.begin(*descriptors)


def prepare(lab: str, solution: str = "", ignoring: str = "", *modules: str) -> None:
    from distlab.grade.solution import load_definition, load_whole

    node.prepare()
    try:
        definition = load_definition(lab)
        if solution:
            load_whole(definition, solution, is_prior=True, ignoring=ignoring.split(","))
        for module in modules:
            importlib.import_module(f"grading.{lab}.{module}")
    except (
        Exception,
        SystemExit,
    ):  # the command reports it, or else the node that needs the module
        node.forget_labs()
    else:
        node.preloaded.update(overlays())
