"""For a part whose students write whole programs. It sets ``has_scripts`` or ``accepts_script``."""

from __future__ import annotations

from collections.abc import Mapping
from importlib.util import find_spec
from pathlib import Path

from msgspec.structs import replace

from distlab.core.cluster import Member
from distlab.core.errors import BadValue
from distlab.core.overlay import pins_of
from distlab.grade.lab import Solution
from distlab.grade.loading.patching import edited_text
from distlab.hosted.decoding import decoded as decoded
from distlab.hosted.decoding import detailed as detailed
from distlab.hosted.members import introduced as introduced
from distlab.hosted.messages import Datagram as Datagram
from distlab.hosted.messages import Frames as Frames
from distlab.hosted.messages import ProgramConfig
from distlab.hosted.messages import payload as payload
from distlab.hosted.node import Program
from distlab.sim.packets import Dial as Dial
from distlab.sim.packets import Packet as Packet
from distlab.sim.packets import Segment as Segment


def script(
    solution: Solution,
    name: str,
    *arguments: object,
    role: str = "",
    directory: str = "",
    modules: Mapping[str, Path] | None = None,
) -> Member:
    """Return a member that runs the solution's file ``name.py`` with these command-line arguments.

    ``directory`` names a directory of its own, which exists in its working directory and is empty at first.
    ``modules`` has the files that it gets for these imports, whatever the student has saved under their names.
    """
    if find_spec("greenlet") is None:
        raise BadValue(
            f"a browser cannot run {name}.py as a script; download it, and use make grade"
        )
    package = solution.lab.package
    pinned = pins_of(package).get(name)
    file = pinned or solution.source_of(name)
    source = None
    if pinned or solution.name != "own":  # ours may be packed or edited
        source = solution.beside(edited_text)(package, str(file)).encode()
    elif not file.is_file():
        raise NotImplementedError(f"there is no {name}.py, but a test needs it")
    texts = tuple(map(str, arguments))
    config = ProgramConfig(
        str(file), texts, path=str(file.parent), source=source, directory=directory
    )
    return Member(solution.node_beside(Program), _with(modules, config), role=role or name)


def provided(member: Member, modules: Mapping[str, Path] | None = None) -> Member:
    """Return one of the lab's own programs, whose variables and lines reports omit. See also :func:`script`."""
    assert isinstance(member.config, ProgramConfig)
    return replace(member, config=replace(_with(modules, member.config), is_provided=True))


def _with(modules: Mapping[str, Path] | None, config: ProgramConfig) -> ProgramConfig:
    """The sources travel with the configuration, because a sandbox may be unable to read them."""
    files = (modules or {}).items()
    return replace(config, provided={name: (str(file), file.read_bytes()) for name, file in files})
