"""The names, operations, messages and probes of the playground. This module loads no other lab."""

from __future__ import annotations

from msgspec import Struct

from distlab.core import Address, Message, Operation
from labs.lab12_pipeline.events import JobConfig, Total

JOB = JobConfig()
TOPICS = {"orders": 3, "prices": 1}
PARTITIONS = tuple(f"{topic}-{n}" for topic, count in TOPICS.items() for n in range(count))
CLIENT, PRODUCER = Address("client"), Address("producer")
OUTPUTS = {"topic": Address("partition"), "table": Address("table")}
"""The node that stores each output."""
DATABASE = "totals.db"


class ListTotals(Operation, frozen=True):
    """Returns a page of an output's committed totals as lines, from the row ``start`` on."""

    start: int


class Audit(Operation, frozen=True):
    """Waits up to ``seconds`` for the closed windows, and returns a ``Report``."""

    seconds: int


class ReadOutput(Message, frozen=True):
    number: int
    start: int


class OutputPage(Message, frozen=True):
    number: int
    totals: tuple[Total, ...]
    prepared: int


class OutputView(Struct, frozen=True):
    rows: int
    prepared: int = 0


class Comparison(Struct, frozen=True):
    """The differences between one output and the right totals, each as a sorted list of ``"USER START"``."""

    rows: int
    problems: dict[str, list[str]]
    findings: dict[str, list[str]]
    """The same according to the solution's audit, which compares with the solution's batch job."""

    @property
    def agrees(self) -> bool:
        """Whether both name the same windows. The unit tests check the kinds of the audit's findings."""
        return set().union(*self.problems.values()) == set().union(*self.findings.values())


class Report(Struct, frozen=True):
    orders: int
    closed: int
    """The number of totals in closed windows."""
    is_batch_right: bool
    prepared: int
    outputs: dict[str, Comparison]

    @property
    def is_clean(self) -> bool:
        has_problems = any(one.problems or one.findings for one in self.outputs.values())
        return self.is_batch_right and not has_problems

    def lines(self) -> list[str]:
        lines = [f"log: {self.orders:,} orders, {self.closed:,} totals in closed windows"]
        if not self.is_batch_right:
            lines.append("the batch job's result is wrong")
        for name, one in self.outputs.items():
            lines.append(
                f"{name}: {one.rows:,} rows; audit: {summary(one.findings)}; "
                f"direct comparison: {summary(one.problems)}"
            )
        return lines


def summary(problems: dict[str, list[str]]) -> str:
    return ", ".join(f"{len(keys):,} {name}" for name, keys in sorted(problems.items())) or "equal"
