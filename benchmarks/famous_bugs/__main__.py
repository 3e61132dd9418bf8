"""Searches for each famous bug with three seeds, and stores the simplest run and its report beside the protocol."""

from unittest.mock import patch

import click

from benchmarks.famous_bugs.gallery import FOLDER, NAMES, find_bug
from distlab.cli import protocol_test


@click.command(help=__doc__)
@click.argument("names", nargs=-1, type=click.Choice(NAMES))
@click.option("--seconds", type=click.IntRange(min=1), default=60, help="CPU time for each search")
def main(names: tuple[str, ...], seconds: int) -> None:
    protocol_test.WIDTH = 80  # the width of a folded block on the site
    protocol_test.IS_WHOLE = True  # the reader cannot ask for the steps that are left out
    for name in names or NAMES:
        # Otherwise, the report's header has the path of this program.
        with patch.object(protocol_test, "running_test", return_value=f"test_{name}.py"):
            found = [find_bug(name, seconds=seconds, seed=seed) for seed in (1, 2, 3)]
        failure = min(
            filter(None, found), key=lambda each: len(each.scenario.plan.faults), default=None
        )
        if failure is None:
            raise click.ClickException(f"the bug in {name} was not found. Try more --seconds.")
        # The closing commands refer to a saved run, which the reader does not have.
        report = str(failure).partition("\n  replay ")[0].strip()
        (FOLDER / f"{name}.txt").write_text(f"{report}\n", encoding="utf-8")
        (FOLDER / f"{name}.json").write_bytes(failure.scenario.to_json() + b"\n")
        print(f"{name}: {failure.scenario.size()}, after {failure.summary.seconds:.2f} CPU s")


if __name__ == "__main__":
    main()
