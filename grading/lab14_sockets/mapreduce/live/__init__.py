"""Runs part 14E on real sockets, with the user's ``mr_app.py`` and, with ``INPUT``, the user's texts."""

import os
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from distlab.check import broken, kept, never
from distlab.core import SECOND
from distlab.core.cluster import Cluster, Member
from distlab.faults import Crash, Doing, Fault, Survival
from distlab.grade.lab import Run, Solution
from distlab.grade.live import BadInput, Judged, LiveStage
from distlab.grade.solution import root
from distlab.hosted import Invoke, program
from distlab.hosted.labs import introduced, provided
from distlab.hosted.live import on_real_sockets
from grading.lab14_sockets.mapreduce import PART
from grading.lab14_sockets.mapreduce.cluster import STORE_PORT, members
from grading.lab14_sockets.shared.cluster import GIVEN, PORT
from grading.lab14_sockets.shared.live import FreePorts

MOST_FILES, MOST_MEGABYTES = 1000, 50
"""The store keeps everything in its memory."""
HERE = Path(__file__).parent


def stage(solution: Solution, workspace: Path, folder: Path | None = None) -> LiveStage:
    inputs = (
        _inputs(folder) if folder else {f"in/{f.name}": str(f) for f in sorted(GIVEN.glob("*.py"))}
    )
    own = root() / "labs" / solution.lab.name / "mr_app.py"
    application = own if own.is_file() else GIVEN / "mr_app.py"
    ports, output = FreePorts(), workspace / "output.txt"
    found = members(solution, ports, {"mr_app": application})
    # The client learns from the store when this worker is in a map, and its call then triggers the kill.
    slow = {"mr_users_app": application, "mr_app": HERE / "slow_application.py"}
    found["worker1"] = members(solution, ports, slow)["worker1"]
    modules = {
        "mr_files": GIVEN / "mr_files.py",
        "mr_app": application,
        "mr_job": GIVEN / "mr_job.py",
    }
    found["client"] = provided(program(HERE / "client.py", main=False), modules)
    found = {name: _importing_from(application.parent, one) for name, one in found.items()}
    endpoints = ports("coordinator", PORT), ports("store", STORE_PORT)

    def judge(run: Run) -> Sequence[Judged]:
        entry = run.history.entries[-1]
        if not entry.is_ok:
            return [Judged(PART.promises[-1], never("The job got no reply.", entry.call))]
        return [Judged(PART.promises[0], broken(entry.value) if entry.value else kept())]

    return LiveStage(
        about=[
            f"three workers run mr_app.py on {len(inputs)} files; plain Python then does the same"
        ],
        dangers=[
            "worker1 will be killed (SIGKILL) during its first map, or when the job ends without one"
        ],
        cluster=on_real_sockets(introduced(Cluster(found))),
        rounds=[
            [("client", Invoke("begin", (*endpoints, inputs)))],
            [("client", Invoke("finish", (str(output),)))],
        ],
        faults=[Fault(Doing("client", "finish"), Crash("worker1", SECOND, Survival.ALL))],
        judge=judge,
        keep=lambda run: [os.path.relpath(output)] * output.exists(),
        needs_one_machine=True,
    )


def _importing_from(folder: Path, member: Member) -> Member:
    """The user's application may import the modules next to it."""
    config: Any = member.config
    path = os.pathsep.join([*sys.path, str(folder)])
    return replace(member, config=replace(config, env={"PYTHONPATH": path}))


def _inputs(place: Path) -> dict[str, str]:
    """Return the files by their names in the store. Hidden ones are not texts."""
    if not place.exists():
        raise BadInput(f"there is no {place}; INPUT must be a text file, or a directory of them")
    files = sorted(place.iterdir()) if place.is_dir() else [place]
    files = [file for file in files if file.is_file() and not file.name.startswith(".")]
    if not files:
        raise BadInput(f"{place} has no files; put your texts directly into it")
    if len(files) > MOST_FILES or sum(f.stat().st_size for f in files) > MOST_MEGABYTES * 10**6:
        raise BadInput(
            f"{place} is too large; use at most {MOST_FILES} files and {MOST_MEGABYTES} MB"
        )
    if odd := [file for file in files if not str(file.resolve()).isprintable()]:
        raise BadInput(f"the path {str(odd[0])!a} is not valid text; rename the file")
    return {f"in/{file.name}": str(file.resolve()) for file in files}
