#!/usr/bin/env python3
"""run_queries.py: compares queries on .qres, Parquet and Vortex files.

Usage: run_queries.py QRES [DATA] [--small] [--write]. Requires the installed Python
package with duckdb, pcodec, polars, pyarrow and vortex-data. --small omits the larger
table; --write also writes the report to bench/results/queries.md.
"""

import datetime
import importlib
import math
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from importlib.metadata import version
from pathlib import Path
from typing import Any

import figures
import numpy as np
import qres

os.environ["POLARS_MAX_THREADS"] = "1"
pcodec, pl, parquet, vortex = map(importlib.import_module, (
    "pcodec", "polars", "pyarrow.parquet", "vortex"))

ROWS, REPEATS = 1_340_000, 9
DAY = datetime.datetime(2017, 3, 1)
SQL = {
    "Mean": "SELECT avg(temp) FROM {}",
    "One day": "SELECT count(*), avg(temp), avg(rh) FROM {} "
               "WHERE time >= '2017-03-01' AND time < '2017-03-02'",
    "Rare values": "SELECT count(*), avg(rh) FROM {} WHERE temp > 45",
    "Hourly means": "SELECT count(*), max(mean) FROM (SELECT avg(temp) AS mean "
                    "FROM {} GROUP BY date_trunc('hour', time))",
    "Min, max": "SELECT min(temp), max(temp) FROM {}",
}
LAZY: dict[str, Callable[[Any], Any]] = {
    "Mean": lambda frame: frame.select(pl.mean("temp")),
    "One day": lambda frame: frame.filter(
        pl.col("time") >= DAY, pl.col("time") < DAY + datetime.timedelta(1)
    ).select(pl.len(), pl.mean("temp", "rh")),
    "Rare values": lambda frame: frame.filter(pl.col("temp") > 45).select(
        pl.len(), pl.mean("rh")),
    "Hourly means": lambda frame: frame.group_by(pl.col("time").dt.truncate("1h")).agg(
        pl.mean("temp")).select(pl.len(), pl.max("temp")),
    "Min, max": lambda frame: frame.select(low=pl.min("temp"), high=pl.max("temp")),
}


def race(calls: dict[str, Callable[[], Any]],
         clock: Callable[[], float] = time.process_time) -> dict[str, float]:
    """Median milliseconds. The calls alternate, so that noise affects all alike."""
    times: dict[str, list[float]] = {name: [] for name in calls}
    for _ in range(REPEATS):
        for name, call in calls.items():
            start = clock()
            call()
            times[name].append(1000 * (clock() - start))
    return {name: statistics.median(found) for name, found in times.items()}


def make_table(data: Path, rows: int) -> Any:
    jena = pl.read_csv(data / "tables/jena_2016h1.csv").rename(
        {"Date Time": "time", "T (degC)": "temp", "rh (%)": "rh"})
    frame = jena.drop("time")[np.arange(rows) % len(jena)]
    times = np.datetime64("2016-01-01", "us") + np.arange(rows) * 60_000_000
    return frame.with_columns(frame["temp"].scatter(range(900_000, 900_020), 47.5)
                              ).insert_column(0, pl.Series("time", times))


def write_files(command: str, frame: Any, directory: Path) -> dict[str, Path]:
    paths = {"Parquet": directory / "a.parquet", "Vortex": directory / "a.vortex",
             "QRES": directory / "a.qres", "QRES from CSV": directory / "csv.qres"}
    parquet.write_table(frame.to_arrow(), paths["Parquet"], compression="zstd",
                        row_group_size=122_880)
    vortex.io.VortexWriteOptions.compact().write(frame.to_arrow(), str(paths["Vortex"]))
    qres.write(paths["QRES"], frame)
    frame.write_csv(directory / "a.csv", datetime_format="%Y-%m-%d %H:%M:%S")
    subprocess.run([command, "compress", "-q", directory / "a.csv", "-o",
                    paths["QRES from CSV"]], check=True)
    return paths


def run_duckdb(connection: Any, path: Path, query: str) -> Any:
    source = f"'{path}'"
    if path.suffix == ".vortex":
        connection.register(source := "vortex", vortex.open(str(path)).to_dataset())
    return connection.execute(SQL[query].format(source)).fetchall()[0]


def run_polars(path: Path, query: str) -> Any:
    frame = (qres.scan_polars(path) if path.suffix == ".qres"
             else pl.scan_parquet(path) if path.suffix == ".parquet"
             else vortex.open(str(path)).to_polars())
    return LAZY[query](frame).collect().row(0)


def compare(engine: str, run: Callable[[Path, str], Any],
            paths: dict[str, Path]) -> Iterator[str]:
    cells: dict[str, list[str]] = {name: [] for name in paths}
    for query in SQL:
        for path in paths.values():
            if not all(map(math.isclose, run(path, query),
                           run(paths["Parquet"], query))):
                raise SystemExit(f"{engine}, {query}: {path.name} gives another result")
        ms = race({name: partial(run, path, query) for name, path in paths.items()})
        limits = {"V": 2 * ms["Vortex"], "P": max(2 * ms["Parquet"], 10)}
        for name in paths:
            missed = [key for key, limit in limits.items()
                      if ms[name] > limit and "QRES" in name]
            cells[name].append(f"**{ms[name]:.1f}** ({', '.join(missed)})" if missed
                               else f"{ms[name]:.1f}")
    for name, path in paths.items():
        yield (f"| {engine} | {name} | {path.stat().st_size / 1e6:.1f} | "
               f"{' | '.join(cells[name])} |")


def stream(path: Path, threads: int) -> None:
    pyarrow = importlib.import_module("pyarrow")
    for _ in pyarrow.RecordBatchReader.from_stream(qres.open(path, threads=threads)):
        pass


def compare_threads(path: Path) -> Iterator[str]:
    connections = {n: qres.connect_duckdb(config={"threads": n}) for n in (1, 2)}
    reads: dict[str, Callable[[int], Any]] = {
        "Arrow stream": partial(stream, path),
        "`to_numpy`": lambda n: qres.open(path, threads=n).to_numpy(),
        "DuckDB": lambda n: connections[n].execute(
            f"SELECT avg(COLUMNS(* EXCLUDE time)) FROM '{path}'").fetchall()}
    yield "\n| All columns | 1 thread, wall ms | 2 threads | Speed-up |"
    yield "|---|---:|---:|---:|"
    for name, read in reads.items():
        one, two = race({str(n): partial(read, n) for n in (1, 2)},
                        time.perf_counter).values()
        yield f"| {name} | {one:.0f} | {two:.0f} | {one / two:.2f} |"


def decompression_ratio(arrays: list[Any]) -> float:
    """The speed of qres.decompress divided by that of pcodec."""
    ours = [qres.compress(one) for one in arrays]
    theirs = [pcodec.standalone.simple_compress(one, pcodec.ChunkConfig())
              for one in arrays]
    ms = race({
        "qres": lambda: [qres.decompress(one, threads=1).size for one in ours],
        "pcodec": lambda: [pcodec.standalone.simple_decompress(one).size
                           for one in theirs]})
    return ms["pcodec"] / ms["qres"]


def compare_arrays(data: Path) -> Iterator[str]:
    long = make_table(data, ROWS).drop("time")
    files_of: Callable[[Path, str], list[Path]] = figures.files_of
    sets = [[column for path in files_of(data, name)
             for column in np.genfromtxt(path, delimiter=",", skip_header=1, ndmin=2).T]
            for name in figures.SETS]
    yield ("\n## Arrays\n\nSpeed of `qres.decompress` relative to pcodec at its "
           "default level, with one\ncall per column.\n\n"
           "| Type | The table's columns | "
           f"{len(sets)} public datasets, geometric mean |\n|---|---:|---:|")
    for dtype in ("float32", "float64"):
        ratios = [decompression_ratio([np.ascontiguousarray(one, dtype) for one in own])
                  for own in (long, *sets)]
        yield (f"| {dtype} | {ratios[0]:.2f} | "
               f"{statistics.geometric_mean(ratios[1:]):.2f} |")


def report(command: str, data: Path) -> Iterator[str]:
    versions = ", ".join(f"{name} {version(name)}" for name in (
        "duckdb", "polars", "vortex-data", "pcodec"))
    yield f"""# Query speed

Written by `bench/run_queries.py QRES --write`, with
{versions}.

The table repeats the 14 Jena weather columns at one row per minute, with 20 inserted
temperatures as the rare values. Parquet uses zstd and DuckDB's row group size. Vortex
is compact, and reaches DuckDB as an Arrow dataset. Query times are CPU milliseconds on
one thread, including opening the file; each is the median of {REPEATS} runs.

Bold times miss a target: (V) twice Vortex, or (P) twice Parquet, but at least 10 ms."""
    connection = qres.connect_duckdb(config={"threads": 1})
    for rows in (ROWS,) if "--small" in sys.argv else (ROWS, 10 * ROWS):
        yield (f"\n## {rows:,} rows\n\n| Engine | File | MB | {' | '.join(SQL)} |\n"
               f"|---|---|{'---:|' * 6}")
        with tempfile.TemporaryDirectory() as directory:
            paths = write_files(command, make_table(data, rows), Path(directory))
            yield from compare("DuckDB", partial(run_duckdb, connection), paths)
            yield from compare("polars", run_polars, paths)
            yield from compare_threads(paths["QRES"])
    yield from compare_arrays(data)


def main() -> None:
    arguments: Callable[[str], tuple[str, Path]] = figures.arguments
    lines = []
    for line in report(*arguments(__doc__)):
        print(line, flush=True)
        lines.append(line + "\n")
    if "--write" in sys.argv:
        (figures.HERE / "results" / "queries.md").write_text("".join(lines))


if __name__ == "__main__":
    main()
