"""Reads the file that ``HOSTS=`` names."""

import click
import msgspec

from distlab.cli.paths import Typed
from distlab.cli.toml_file import read_toml
from distlab.live.hosts.host import Host

hosts_option = click.option("--hosts", type=Typed(), default="", help="a TOML file of machines")


class _File(msgspec.Struct, forbid_unknown_fields=True):
    host: list[Host]

    def __post_init__(self) -> None:
        if len({host.name.lower() for host in self.host}) < len(self.host):
            raise ValueError("each host needs a different name")
        if sum(host.clients for host in self.host) >= min(2, len(self.host)):
            raise ValueError("list at least one host for servers, and at most one for clients")


def read_hosts(path: str) -> list[Host]:
    """Return the hosts in a file, or raise a usage error."""
    advice = (
        'Each machine needs a line [[host]] and a line name = "pc1". '
        f"The optional keys are {', '.join(Host.__struct_fields__[1:])}."
    )
    return read_toml(path, _File, advice).host
