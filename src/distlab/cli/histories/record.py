"""``distlab record``: records what a real client sees of a Kafka-compatible broker, for ``distlab check``."""

from __future__ import annotations

import io
import shlex
from pathlib import Path

import click

from distlab.cli.paths import Typed
from distlab.cli.program import PASSED, NotReady
from distlab.cli.state_folder import shown, spared, write
from distlab.grade.classroom.executors import how_to_install


@click.command()
@click.argument("address")
@click.option("--records", type=click.IntRange(1, 2_000_000), default=100_000, show_default=True)
@click.option(
    "--out",
    type=Typed(dir_okay=False, path_type=Path),
    required=True,
    help="the history, as JSON lines",
)
def record(address: str, records: int, out: Path) -> int:
    """Write and read a new topic of the brokers at ADDRESS (host:port), and record what the clients are told."""
    try:
        from distlab.cli.histories.kafka_workload import NoAnswer, Workload
    except ImportError:
        raise NotReady(f"it needs a client: {how_to_install('confluent-kafka')}") from None
    spared(out, b'"invoke"')
    history = io.BytesIO()
    try:
        workload = Workload(address, history)
        click.echo(f"writing {records:,} records to {workload.topic}: now is the time for faults")
        workload.run(records)
    except NoAnswer as error:
        raise NotReady(str(error)) from None
    finally:
        if history.tell():
            write(out, history.getvalue())
    click.echo(
        f"{workload.acknowledged:,} acknowledged; judge it: distlab check --drained {shlex.quote(shown(out))}"
    )
    return PASSED
