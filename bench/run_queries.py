#!/usr/bin/env python3
"""run_queries.py: compares queries on .qres, Parquet and Vortex files.

Requires the installed Python package with duckdb, pandas, polars and pyarrow. The part
"vortex" also requires vortex-data, and "arrays" requires pcodec. For a short run:

    run_queries.py QRES --parts columns --tables jena --engines DuckDB --columns 2
"""

import argparse
import datetime
import importlib
import math
import os
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from functools import cache, partial
from importlib.metadata import version
from pathlib import Path
from typing import Any, NamedTuple

import figures
import numpy as np
import public_data
import qres

os.environ["POLARS_MAX_THREADS"] = "1"
pl, pyarrow, parquet = map(importlib.import_module, (
    "polars", "pyarrow", "pyarrow.parquet"))

# The file, and the number of rows to which it is repeated.
TABLES = {"jena": ("jena_2016h1.csv", 1_340_000), "ett": ("etth1.csv", 500_000),
          "beijing": ("beijing_prsa.csv", 500_000)}
DAY_ROWS, RARE_ROWS = 1440, 20


class Subject(NamedTuple):
    """The parameters of the five queries."""

    column: str
    other: str
    rare: float  # exceeded in RARE_ROWS rows
    start: datetime.datetime
    stop: datetime.datetime


SQL = {
    "Mean": 'SELECT avg("{column}") FROM {source}',
    "One day": 'SELECT count(*), avg("{column}"), avg("{other}") FROM {source} '
               "WHERE time >= '{start}' AND time < '{stop}'",
    "Rare values": 'SELECT count(*), avg("{other}") FROM {source} '
                   'WHERE "{column}" > {rare}',
    "Hourly means": 'SELECT count(*), max(mean) FROM (SELECT avg("{column}") AS mean '
                    "FROM {source} GROUP BY date_trunc('hour', time))",
    "Min, max": 'SELECT min("{column}"), max("{column}") FROM {source}',
}
LAZY: dict[str, Callable[[Any, Subject], Any]] = {
    "Mean": lambda frame, on: frame.select(pl.mean(on.column)),
    "One day": lambda frame, on: frame.filter(
        pl.col("time") >= on.start, pl.col("time") < on.stop
    ).select(pl.len(), pl.mean(on.column, on.other)),
    "Rare values": lambda frame, on: frame.filter(pl.col(on.column) > on.rare).select(
        pl.len(), pl.mean(on.other)),
    "Hourly means": lambda frame, on: frame.group_by(
        pl.col("time").dt.truncate("1h")
    ).agg(pl.mean(on.column)).select(pl.len(), pl.max(on.column)),
    "Min, max": lambda frame, on: frame.select(low=pl.min(on.column),
                                               high=pl.max(on.column)),
}
SCANS = ("Mean", "Hourly means")  # no statistics can shorten these
FILES = {"Parquet": "a.parquet", "default": "a.qres", "from CSV": "csv.qres",
         "quick": "quick.qres"}
TARGETS = {"default": 2.0, "from CSV": 2.0, "quick": 1.0}
SCAN_TARGET, DAILY_TARGET, QUICK_SIZE_TARGET = 4.0, 1.5, 0.5
HEADER = (f"| Table | Engine | File | Size | {' | '.join(SQL)} | All | Slowest scan |\n"
          f"|---|---|---|{'---:|' * 7}---|")


def race(calls: dict[str, Callable[[], Any]], repeats: int = 9,
         clock: Callable[[], float] = time.process_time) -> dict[str, float]:
    """Median milliseconds. The calls alternate, so that noise affects all alike."""
    times: dict[str, list[float]] = {name: [] for name in calls}
    for _ in range(repeats):
        for name, call in calls.items():
            start = clock()
            call()
            times[name].append(1000 * (clock() - start))
    return {name: statistics.median(found) for name, found in times.items()}


def make_table(data: Path, name: str, rows: int = 0) -> Any:
    """The numeric columns at one row per minute, repeated to `rows` if it is given."""
    real = pl.read_csv(data / "tables" / TABLES[name][0], null_values="NA",
                       infer_schema_length=None).select(pl.selectors.numeric())
    index = np.arange(rows or len(real))
    rare = len(index) * 2 // 3 + np.arange(RARE_ROWS)
    times = np.datetime64("2016-01-01", "us") + index * 60_000_000
    return pl.DataFrame([pl.Series("time", times), *(
        column.scatter(rare, math.ceil(column.max()) + 1)
        for column in real[index % len(real)])])


def subjects_of(frame: Any) -> list[Subject]:
    names = frame.columns[1:]
    start = frame["time"][len(frame) // 2 // DAY_ROWS * DAY_ROWS]
    return [Subject(name, other, frame[name].max() - 1, start,
                    start + datetime.timedelta(1))
            for name, other in zip(names, names[1:] + names[:1])]


def write_file(command: str, frame: Any, kind: str, path: Path) -> Path:
    if kind == "Parquet":
        parquet.write_table(frame.to_arrow(), path, compression="zstd",
                            row_group_size=122_880)
    elif kind == "Vortex":
        importlib.import_module("vortex").io.VortexWriteOptions.compact().write(
            frame.to_arrow(), str(path))
    elif kind == "from CSV":
        text = path.with_suffix(".csv")
        frame.write_csv(text, datetime_format="%Y-%m-%d %H:%M:%S")
        subprocess.run([command, "compress", "-q", text, "-o", path], check=True)
        text.unlink()
    else:
        qres.write(path, frame, level="quick" if kind == "quick" else "archive")
    return path


def write_files(options: argparse.Namespace, frame: Any,
                files: dict[str, str]) -> dict[str, Path]:
    directory = Path(tempfile.mkdtemp(dir=options.scratch))
    return {kind: write_file(options.qres, frame, kind, directory / name)
            for kind, name in files.items()}


@cache
def connect(threads: int) -> Any:
    return qres.connect_duckdb(config={"threads": threads})


def run_duckdb(path: Path, query: str, subject: Subject) -> Any:
    source = f"'{path}'"
    if path.suffix == ".vortex":
        connect(1).register(source := "vortex", importlib.import_module(
            "vortex").open(str(path)).to_dataset())
    return connect(1).execute(
        SQL[query].format(source=source, **subject._asdict())).fetchall()[0]


def run_polars(path: Path, query: str, subject: Subject) -> Any:
    frame = (qres.scan_polars(path) if path.suffix == ".qres"
             else pl.scan_parquet(path) if path.suffix == ".parquet"
             else importlib.import_module("vortex").open(str(path)).to_polars())
    return LAZY[query](frame, subject).collect().row(0)


ENGINES = {"DuckDB": run_duckdb, "polars": run_polars}


def time_query(engine: str, query: str, subject: Subject, paths: dict[str, Path],
               repeats: int) -> dict[str, float]:
    """Milliseconds for each file. Exits unless all give Parquet's answer."""
    answers = {}

    def run(kind: str) -> None:
        answers[kind] = ENGINES[engine](paths[kind], query, subject)

    ms = race({kind: partial(run, kind) for kind in paths}, repeats)
    for kind, answer in answers.items():
        if not all(a == b or math.isclose(a, b)
                   for a, b in zip(answer, answers["Parquet"])):
            raise SystemExit(f"{engine}, {query} of {subject.column}, {kind}: "
                             f"expected {answers['Parquet']}, got {answer}")
    return ms


def table_row(cells: Iterable[str]) -> str:
    return f"| {' | '.join(cells)} |"


def show_ratio(ratio: float, target: float = math.inf) -> str:
    return figures.checked("a ratio in the next row", ratio, target)


def compare(options: argparse.Namespace, table: str, subjects: list[Subject],
            paths: dict[str, Path], targets: dict[str, float]) -> Iterator[str]:
    mean = statistics.geometric_mean
    sizes = {kind: sum(one.stat().st_size for one in path.parent.glob(path.name))
             for kind, path in paths.items()}
    for engine in options.engines:
        time_query(engine, "One day", subjects[0], paths, 1)  # loads the engine
        ms = {query: [time_query(engine, query, one, paths, options.repeats)
                      for one in subjects] for query in SQL}
        yield table_row([
            table, engine, "Parquet", f"{sizes['Parquet'] / 1e6:.1f} MB",
            *(f"{mean(one['Parquet'] for one in ms[query]):.1f} ms" for query in SQL),
            "", ""])
        for kind in list(paths)[1:]:
            ratios = {query: [one[kind] / one["Parquet"] for one in ms[query]]
                      for query in SQL}
            means = [mean(ratios[query]) for query in SQL]
            worst, column = max((ratio, one.column) for query in SCANS
                                for ratio, one in zip(ratios[query], subjects))
            yield table_row([
                "", "", kind,
                show_ratio(sizes[kind] / sizes["Parquet"],
                           QUICK_SIZE_TARGET if kind == "quick" else math.inf),
                *map(show_ratio, means),
                show_ratio(mean(means), targets.get(kind, math.inf)),
                show_ratio(worst, SCAN_TARGET if kind in targets else math.inf)
                + f" `{column}`"])


def compare_columns(options: argparse.Namespace, is_long: bool) -> Iterator[str]:
    yield ("## Long tables\n\nThe rows are repeated, which both formats can exploit."
           if is_long else "## Short tables\n\nThe tables have their original length.")
    yield "\n" + HEADER
    for name in options.tables:
        frame = make_table(options.data, name,
                           (options.rows or TABLES[name][1]) if is_long else 0)
        yield from compare(options, f"{name}, {len(frame):,} rows",
                           subjects_of(frame)[:options.columns],
                           write_files(options, frame, FILES), TARGETS)


def load_pandas(path: Path) -> Any:
    source = path.parent if path.stem == "*" else path
    if path.suffix == ".qres":
        return qres.open(source, threads=1).to_pandas()
    return parquet.read_table(source, use_threads=False).to_pandas(use_threads=False)


def compare_daily(options: argparse.Namespace) -> Iterator[str]:
    frame = make_table(options.data, "jena", options.days * DAY_ROWS)
    files = {kind: name for kind, name in FILES.items() if kind != "quick"}
    daily = {}
    for kind, name in files.items():
        directory = Path(tempfile.mkdtemp(dir=options.scratch))
        daily[kind] = directory / ("*" + Path(name).suffix)
        for day, rows in enumerate(frame.iter_slices(DAY_ROWS)):
            write_file(options.qres, rows, kind, daily[kind].with_stem(f"{day:04}"))
    yield (f"## Daily files\n\n{options.days} files of {DAY_ROWS:,} rows. The queries "
           f"read temperature and humidity.\n\n{HEADER}")
    yield from compare(options, "jena", subjects_of(frame)[1:5:3], daily,
                       dict.fromkeys(files, DAILY_TARGET))
    load_pandas(daily["Parquet"])  # loads pandas
    yield f"\n| All columns into pandas | {' | '.join(files)} |\n|---|---:|---:|---:|"
    for name, paths in (("Daily files", daily),
                        ("One file", write_files(options, frame, files))):
        first, *others = race({kind: partial(load_pandas, path) for kind, path
                               in paths.items()}, options.repeats).values()
        yield table_row([name, f"{first:.0f} ms",
                         *(show_ratio(ms / first) for ms in others)])


def long_jena(options: argparse.Namespace) -> Any:
    return make_table(options.data, "jena", options.rows or TABLES["jena"][1])


def compare_vortex(options: argparse.Namespace) -> Iterator[str]:
    frame = long_jena(options)
    yield (f"## Vortex\n\nVortex {version('vortex-data')} is compact, and reaches "
           f"DuckDB as an Arrow dataset.\nThe queries read temperature.\n\n{HEADER}")
    yield from compare(options, "jena", subjects_of(frame)[1:2], write_files(
        options, frame,
        {"Parquet": "a.parquet", "Vortex": "a.vortex", "default": "a.qres"}), {})


def stream(path: Path, threads: int) -> None:
    for _ in pyarrow.RecordBatchReader.from_stream(qres.open(path, threads=threads)):
        pass


def compare_threads(options: argparse.Namespace) -> Iterator[str]:
    path = write_files(options, long_jena(options), {"default": "a.qres"})["default"]
    reads: dict[str, Callable[[int], Any]] = {
        "Arrow stream": partial(stream, path),
        "`to_numpy`": lambda n: qres.open(path, threads=n).to_numpy(),
        "DuckDB": lambda n: connect(n).execute(
            f"SELECT avg(COLUMNS(* EXCLUDE time)) FROM '{path}'").fetchall()}
    yield "## Threads\n"
    yield "| All columns of jena | 1 thread, wall ms | 2 threads | Speed-up |"
    yield "|---|---:|---:|---:|"
    for name, read in reads.items():
        one, two = race({str(n): partial(read, n) for n in (1, 2)},
                        options.repeats, time.perf_counter).values()
        yield f"| {name} | {one:.0f} | {two:.0f} | {one / two:.2f} |"


def decompression_ratio(arrays: list[Any]) -> float:
    """The speed of qres.decompress divided by that of pcodec."""
    pcodec = importlib.import_module("pcodec")
    ours = [qres.compress(one) for one in arrays]
    theirs = [pcodec.standalone.simple_compress(one, pcodec.ChunkConfig())
              for one in arrays]
    ms = race({
        "qres": lambda: [qres.decompress(one, threads=1).size for one in ours],
        "pcodec": lambda: [pcodec.standalone.simple_decompress(one).size
                           for one in theirs]})
    return ms["pcodec"] / ms["qres"]


def compare_arrays(options: argparse.Namespace) -> Iterator[str]:
    data, long = options.data, long_jena(options).drop("time")
    files_of: Callable[[Path, str], list[Path]] = figures.files_of
    sets = [[column for path in files_of(data, name)
             for column in np.genfromtxt(path, delimiter=",", skip_header=1, ndmin=2).T]
            for name in figures.SETS]
    yield ("## Arrays\n\nSpeed of `qres.decompress` relative to pcodec "
           f"{version('pcodec')} at its default level, with one\ncall per column.\n\n"
           "| Type | The columns of jena | "
           f"{len(sets)} public datasets, geometric mean |\n|---|---:|---:|")
    for dtype in ("float32", "float64"):
        ratios = [decompression_ratio([np.ascontiguousarray(one, dtype) for one in own])
                  for own in (long, *sets)]
        yield (f"| {dtype} | {ratios[0]:.2f} | "
               f"{statistics.geometric_mean(ratios[1:]):.2f} |")


PARTS: dict[str, Callable[[argparse.Namespace], Iterator[str]]] = {
    "columns": partial(compare_columns, is_long=True),
    "short": partial(compare_columns, is_long=False), "daily": compare_daily,
    "vortex": compare_vortex, "threads": compare_threads, "arrays": compare_arrays}


def report(options: argparse.Namespace) -> Iterator[str]:
    versions = ", ".join(f"{name} {version(name)}" for name in (
        "duckdb", "polars", "pandas", "pyarrow"))
    yield f"""# Query speed

Written by `bench/run_queries.py QRES --write` on {figures.processor()},
with {versions}.

The tables are the numeric columns of Jena's weather, of an electricity transformer
(ETTh1) and of Beijing's air quality, at one row per minute. In {RARE_ROWS} rows, the
values are replaced by rare high ones. Parquet uses zstd and DuckDB's row group size.
`qres.write` wrote the files "default" and "quick", and `qres compress` "from CSV".

Each query runs on every column. Its time is CPU time on one thread, including opening
the files, as the median of {options.repeats} runs. Cells are geometric means over the
columns, and **numbers without a unit are multiples of Parquet's**. "All" is the
geometric mean of the five queries. The slowest scan is the highest ratio of any
column's mean or hourly means."""
    for part in options.parts:
        with tempfile.TemporaryDirectory() as options.scratch:
            yield ""
            yield from PARTS[part](options)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("qres", help="the qres command")
    for name, choices in (("parts", list(PARTS)), ("tables", list(TABLES)),
                          ("engines", list(ENGINES))):
        parser.add_argument("--" + name, nargs="+", choices=choices, default=choices)
    parser.add_argument("--columns", type=int, help="query only the first columns")
    parser.add_argument("--rows", type=int, help="rows of each long table")
    parser.add_argument("--days", type=int, default=365, help="number of daily files")
    parser.add_argument("--repeats", type=int, default=3, help="runs of each query")
    parser.add_argument("--write", action="store_true",
                        help="also write the report to bench/results/queries.md")
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    options.data = public_data.require("data")
    lines = []
    for line in report(options):
        print(line, flush=True)
        lines.append(line + "\n")
    if options.write:
        (figures.HERE / "results" / "queries.md").write_text("".join(lines))


if __name__ == "__main__":
    main()
