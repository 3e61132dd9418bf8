"""Mutants that confuse two timeouts, or ignore a configured one."""

from __future__ import annotations

from msgspec import structs

from distlab.grade.mutants import Mutants
from labs.lab3_scheduler.manager import ResourceManager
from labs.lab3_scheduler.master import ApplicationMaster
from labs.lab3_scheduler.node_manager import NodeManager

mutant = Mutants("A")


@mutant("SC-L1")
class LeasesGetTheNodeTimeout(ResourceManager):
    """The RM applies config.node_lease to unused leases as well."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, unused_lease=self.config.node_lease)
        super().on_start()


@mutant("SC-L1")
class NodesGetTheLeaseTimeout(ResourceManager):
    """The RM declares a node dead after config.unused_lease instead of config.node_lease."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, node_lease=self.config.unused_lease)
        super().on_start()


@mutant("SC-L1", part="E1")
class NodeIgnoresPatience(NodeManager):
    """The NodeManager ignores config.patience and always tries the next RM after five unanswered messages."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, patience=5)
        super().on_start()


@mutant("SC-L1", part="E1")
class MasterIgnoresPatience(ApplicationMaster):
    """The ApplicationMaster ignores config.patience and always tries the next RM after five unanswered messages."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, patience=5)
        super().on_start()


@mutant("SC-L1")
class VoidsTooLate(ResourceManager):
    """The RM cancels an unused lease only after two and a half times config.unused_lease."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, unused_lease=self.config.unused_lease * 5 // 2)
        super().on_start()
