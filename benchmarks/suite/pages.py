"""Generates the tables and the plot in ``docs/benchmarks`` from the results file.

A page contains a pair of markers for each of its benchmarks, and the text between them is replaced with the main
tables. The site adds the others (:func:`with_details`). Figures that were measured on a busy machine are never shown.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from html import escape
from pathlib import Path
from statistics import median
from textwrap import indent

from benchmarks.common.plot import Line, Panel, plot
from benchmarks.suite.results import RESULTS, Cell, Load, Result, Table, read

PAGES = RESULTS.parent
PLOTS = {
    "checkers.svg": ("checkers", "", "time of a verdict"),
    "actor-recovery.svg": ("ray-paper", "calls before the crash", "calls executed again"),
    "locality.svg": ("ray-paper", "bytes of the argument", "latency of a task"),
}
"""The benchmark, the table ("" for all tables) and the title of each plot."""
BLOCK = re.compile(r"(<!-- BEGIN GENERATED: ([\w-]+) -->\n).*?(<!-- END GENERATED -->)", re.DOTALL)
MAIN_TABLES = {
    "class": ("class",),
    "commands": ("total", "start"),
    "famous-bugs": ("found", "walks"),
    "log": ("produce", "p50"),
    "streaming-job": ("rate", "cpu", "memory"),
    "tasks": ("rate",),
    "tail": ("rate", "p99"),
}
"""The main tables of each benchmark, if they are not just its first."""
HEADLINES = (
    ("mapreduce-job", "plain, 12,000,000 words", "Dask", "MapReduce counts {} words"),
    ("quorum", "32 clients", "etcd", "With 32 clients, Raft commits {} synced writes"),
    ("streaming-job", "1,000,000 events", "Bytewax", "The stream processor sums {} events"),
)
"""The benchmark, row, peer and wording of each figure on the front pages."""
FRONT_PAGES = (PAGES.parents[1] / "README.md", PAGES.parent / "index.md")
Results = Mapping[str, Result]


def generate(results: Results, folder: Path = PAGES) -> dict[Path, str | None]:
    """Return the correct content of each page and plot. None means that the file must not exist."""
    pages = [*sorted(folder.glob("*.md")), *(FRONT_PAGES if folder == PAGES else ())]
    texts = {page: page.read_text(encoding="utf-8") for page in pages}
    shown = [found[2] for text in texts.values() for found in BLOCK.finditer(text)]

    def replace(block: re.Match[str]) -> str:
        if block[2] == "runs":
            content = _machines({name: results[name] for name in shown if name in results})
        elif block[2] == "headlines":
            content = _headlines(results)
        else:
            content = "\n\n".join(_benchmark(block[2], results.get(block[2])))
        return f"{block[1]}\n{content}\n\n{block[3]}"

    files: dict[Path, str | None] = {page: BLOCK.sub(replace, text) for page, text in texts.items()}
    for name, (benchmark, table, title) in PLOTS.items():
        files[folder / name] = _plot(results.get(benchmark), table, title)
    return files


def write(results: Results, folder: Path = PAGES) -> None:
    for file, text in generate(results, folder).items():
        if text is None:
            file.unlink(missing_ok=True)
        else:
            file.write_text(text, encoding="utf-8")


def with_details(page: str, results: Results | None = None) -> str:
    """Add each benchmark's other tables, and the conditions of its run, in a folded block."""
    found = read(RESULTS) if results is None else results

    def extend(block: re.Match[str]) -> str:
        name, result = block[2], found.get(block[2])
        if result is None or result.load.busy:
            return block[0]
        versions = ", ".join(" ".join(pair) for pair in result.measurements.versions.items())
        conditions = (
            f"Measured with `make bench ONLY={name}` on {result.date} at commit {result.commit}, on {result.machine} "
            f"({result.fsync_ms} ms per fsync); {describe_load(result.load)}. Versions: {versions}."
        )
        details = "\n\n".join([*tables_of(name, result, main=False), conditions])
        return f'{block[0]}\n\n??? note "Details of this run"\n\n{indent(details, "    ")}'

    return BLOCK.sub(extend, page)


def describe_load(load: Load) -> str:
    capacity = max(load.elapsed_seconds, 0.01) * load.cores
    others, steal = load.other_cpu_seconds / capacity, load.steal_seconds / capacity
    return f"other processes used {others:.1%} of the cores, and steal time was {steal:.1%}"


def _benchmark(name: str, result: Result | None) -> Iterator[str]:
    """Yield the paragraphs of a benchmark's block."""
    if result is None:
        yield f"This benchmark has not been run. Run `make bench ONLY={name}`."
        return
    if result.load.busy:
        yield (
            f"No figures are shown, because the machine was busy: {describe_load(result.load)}. "
            f"Run `make bench ONLY={name}` on a quiet machine."
        )
        return
    yield from tables_of(name, result, main=True)
    if name == "checkers" and not result.measurements.failures:
        yield "![Checking time by the length of the history and by the number of clients](checkers.svg)"
    for failure in result.measurements.failures:
        yield f"**Incomplete:** {_text(failure)}"


def tables_of(name: str, result: Result, *, main: bool) -> Iterator[str]:
    tables = result.measurements.tables
    for key, table in tables.items():
        if table.rows and main == (key in MAIN_TABLES.get(name, list(tables)[:1])):
            yield f"{table.caption}, in **{table.unit}**:"
            yield _table(table)


def _table(table: Table) -> str:
    first, *others = columns = list(
        dict.fromkeys(name for row in table.rows.values() for name in row)
    )
    compared = others if table.has_ratios else []
    rows = [
        [
            title,
            *(_cell(row.get(name, "")) for name in columns),
            *(_ratio(row.get(first, ""), row.get(name, "")) for name in compared),
        ]
        for title, row in table.rows.items()
    ]
    header = ["", *columns, *(f"{first} ÷ {name}" for name in compared)]
    return _markdown(header, rows, "l" + "r" * (len(header) - 1))


def _headlines(results: Results) -> str:
    lines = ["Our solutions, next to other systems on the same machine:", ""]
    for name, title, peer, wording in HEADLINES:
        result = results.get(name)
        if result is None or result.load.busy or result.measurements.failures:
            continue
        row = result.measurements.tables["rate"].rows.get(title, {})
        if peer in row:
            ours = wording.format(f"**{_median(row['distlab'])}**")
            lines.append(f"- {ours} per second ({peer.partition('(')[0]}: {_median(row[peer])}).")
    return "\n".join(lines)


def _machines(results: Results) -> str:
    names: dict[str, list[str]] = {}
    for name, result in sorted(results.items()):
        names.setdefault(result.machine, []).append(f"`{name}`")
    return "\n".join(f"- {machine}: {', '.join(each)}" for machine, each in names.items())


def _plot(result: Result | None, only: str, title: str) -> str | None:
    if result is None or result.load.busy or result.measurements.failures:
        return None

    tables = {key: one for key, one in result.measurements.tables.items() if only in ("", key)}
    unit = next(iter(tables.values())).unit
    is_time = unit == "ms"

    def line(name: str, row: Mapping[str, Cell]) -> Line:
        points = [
            (float(size.replace(",", "")), median(cell) / (1000 if is_time else 1))
            for size, cell in row.items()
            if not isinstance(cell, str)
        ]
        return Line(name, points, [True] * len(points))

    panels = [Panel(key, [line(*row) for row in one.rows.items()]) for key, one in tables.items()]
    return plot(panels, title, "" if is_time else unit)


def _markdown(header: Sequence[str], rows: Iterable[Sequence[str]], alignments: str) -> str:
    rule = ["---" if alignment == "l" else "--:" for alignment in alignments]
    return "\n".join(f"| {' | '.join(cells)} |" for cells in (header, rule, *rows))


def _cell(cell: Cell) -> str:
    if isinstance(cell, str) or len(cell) == 1:
        return _median(cell)
    return f"{_median(cell)} <small>({_number(min(cell))}&ndash;{_number(max(cell))})</small>"


def _median(cell: Cell) -> str:
    return _text(cell) if isinstance(cell, str) else _number(median(cell))


def _ratio(ours: Cell, theirs: Cell) -> str:
    if isinstance(ours, str) or isinstance(theirs, str) or not median(theirs):
        return ""
    ratio = median(ours) / median(theirs)
    return f"{ratio:.2f}" if ratio >= 0.1 else _number(ratio)


def _number(value: float) -> str:
    """Round to three significant digits, without an exponent."""
    rounded = float(f"{value:.3g}")
    decimals = 2 - math.floor(math.log10(rounded)) if rounded > 0 else 0
    return f"{rounded:,.{max(0, decimals)}f}"


def _text(message: str) -> str:
    """Escape an error message, so that it cannot change the page's structure."""
    return re.sub(r"[|\[\]*_`]", r"\\\g<0>", escape(message, quote=False))
