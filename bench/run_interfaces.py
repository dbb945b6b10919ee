#!/usr/bin/env python3
"""run_interfaces.py: times each interface of QRES beside the tool that it replaces.

Requires Linux, zstd, and the installed Python package with pandas, polars, pyarrow,
duckdb and dask. The part "recorder" also requires influxd and victoria-metrics,
"javascript" npm and the build target wasm_package, and "c" the target time_library,
which requires libsqlite3-dev. The exit code is 1 if an answer differs from the peer's,
and 77 if the data is missing.

Example: run_interfaces.py build/release --parts duckdb --name mean --rows 50000
"""

import argparse
import os
import sys
import tempfile
from collections.abc import Iterator
from importlib import import_module, metadata
from pathlib import Path
from statistics import geometric_mean

import figures
import public_data
from interfaces.timing import Timing, measure
from run_ingest import table

# The title of each part, and the module of its function `PART_cases`.
PARTS = {
    "start": ("Start-up", "commands"),
    "frames": ("DataFrames", "frame_io"),
    "command": ("Commands and conversions", "commands"),
    "duckdb": ("DuckDB", "engines"),
    "lazy": ("Lazy polars and Dask", "engines"),
    "recorder": ("Recorder", "servers"),
    "javascript": ("JavaScript", "languages"),
    "c": ("C", "languages"),
}
PACKAGES = ("pandas", "polars", "pyarrow", "duckdb", "dask")
PAGE = """\
# Speed of each interface

Written by `bench/run_interfaces.py BUILD --write` on {machine}, with
{versions}.

Each timing compares QRES at its default level with the tool that a user would otherwise
choose. **A ratio divides the peer's CPU time by that of QRES, so above 1 favours
QRES.**

{summary}

## Method

- The table has {rows:,} rows from SensorScope's weather stations on the Grand
  St Bernard, in time order: a time, a station name and seven floats with gaps.
  `bench/fetch_data.py corpus/stations` downloads it. The 200 files hold its first
  fifth. The wide and the string tables are derived from it.
- Parquet uses zstd, and the `zstd` command its default level. Libraries and commands
  are limited to one thread where they have such an option. Files are in the page cache.
- A first call warms up each side, and the two answers must agree. Written files are
  read back for that. Start-up, `info`, `verify` and backups only have to succeed.
- A time is the median of the runs (here {runs}), in which the sides alternate. It is
  user and system time of all threads, without disk waits. A run repeats a short call.
- For the recorder, the time is that of the server and its child processes. Each run of
  ingestion sends an equal share of the rows. The queries follow without a restart.
  [Another benchmark](ingest.md) includes compaction, memory and size.
- JavaScript runs in Node, where hyparquet uses Node's native zstd. SQLite has no index,
  and commits once, except for synced rows (`journal_mode=WAL`, `synchronous=FULL`).

{sections}
"""


def show_ratio(ratio: float) -> str:
    return f"{ratio:.2f}" if ratio >= 0.1 else f"{ratio:.3f}"


def summarise(title: str, timings: list[Timing]) -> list[str]:
    ratios = [one.ratio for one in timings]
    counts = len(ratios), sum(ratio < 1 for ratio in ratios)
    spread = geometric_mean(ratios), min(ratios), max(ratios)
    return [title, *map(str, counts), *map(show_ratio, spread)]


def list_timings(timings: list[Timing]) -> Iterator[list[str]]:
    for one in sorted(timings, key=lambda one: one.ratio):
        times = (f"{1000 * seconds:,.1f}" for seconds in (one.own_s, one.peer_s))
        yield [one.name, one.peer, show_ratio(one.ratio), *times]


def format_page(areas: dict[str, list[Timing]], rows: int, runs: int) -> str:
    everything = [one for timings in areas.values() for one in timings]
    return PAGE.format(
        machine=figures.cores(),
        versions=", ".join(f"{name} {metadata.version(name)}" for name in PACKAGES),
        rows=rows,
        runs=runs,
        summary=table(
            ["Area", "Timings", "Slower than the peer", "Geometric mean", "Worst",
             "Best"],
            [summarise(*area) for area in (areas | {"All": everything}).items()]),
        sections="\n\n".join(
            f"## {title}\n\n" + table(["Task", "Peer", "Ratio", "QRES, ms", "Peer, ms"],
                                      list(list_timings(timings)))
            for title, timings in areas.items()))


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("build", type=Path, help="directory with qres and qresd")
    add("--parts", nargs="+", choices=PARTS, default=list(PARTS))
    add("--name", default="", help="time only the tasks whose name contains this text")
    add("--rows", type=int, help="shorten or repeat the table, to at least 5000 rows")
    add("--runs", type=int, default=3, help="timed runs of each task (default: 3)")
    add("--write", action="store_true", help="write bench/results/interfaces.md")
    options = parser.parse_args()
    if options.runs < 1 or (options.rows is not None and options.rows < 5000):
        parser.error("expected at least 1 for --runs, and 5000 for --rows")
    if options.write and (options.name or options.parts != list(PARTS)):
        parser.error("--write requires all tasks; omit --parts and --name")
    return options


def main() -> None:
    options = parse_options()
    source = public_data.require("corpus/stations/st_bernard.npz")
    # These libraries read their limits when they are imported.
    os.environ.update(POLARS_MAX_THREADS="1", OMP_NUM_THREADS="1",
                      OPENBLAS_NUM_THREADS="1")
    from interfaces.inputs import Inputs, read_stations

    areas: dict[str, list[Timing]] = {}
    with tempfile.TemporaryDirectory() as scratch:
        inputs = Inputs(read_stations(source, options.rows), Path(scratch),
                        options.build.resolve(), options.runs)
        for part in options.parts:
            title, module = PARTS[part]
            cases = getattr(import_module(f"interfaces.{module}"), f"{part}_cases")
            for case in cases(inputs):
                if options.name in case.name:
                    print(f"{title}: {case.name}", file=sys.stderr)
                    areas.setdefault(title, []).extend(measure(case, options.runs))
    if not areas:
        sys.exit(f"no task has '{options.name}' in its name; see results/interfaces.md")
    page = format_page(areas, len(inputs.table), options.runs)
    print(page, end="")
    if options.write:
        (figures.HERE / "results/interfaces.md").write_text(page)


if __name__ == "__main__":
    main()
