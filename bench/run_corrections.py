#!/usr/bin/env python3
"""run_corrections.py: measures the CPU time of corrections, deletions and compaction.

Usage: run_corrections.py QRES [--write]. Requires the installed Python package, pandas,
DuckDB and 1 GB of temporary space. Prints the report; --write also writes it to
bench/results/corrections.md.
"""

import glob
import os
import resource
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import duckdb
import figures
import numpy as np
import pandas
import qres

ROWS = 5_200_000
SHARE_MAX = 0.05
GROWTH_MAX = 13
DAY = ("2024-06-15", "2024-06-16")
LAYOUTS = (("10min", "M"), ("1min", "D"), ("1min", "M"), ("1min", "Y"))
PERIOD_NAMES = {"D": "day", "M": "month", "Y": "year"}


def measure_ms(call: Callable[[], object]) -> float:
    """The CPU time of this process and its children."""
    def used() -> float:
        return sum(sum(resource.getrusage(who)[:2])
                   for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
    start = used()
    call()
    return 1000 * (used() - start)


def run_ms(command: str, line: str) -> float:
    return measure_ms(partial(subprocess.run, [command, *line.split()], check=True))


def make_table(times: Any) -> Any:
    """Repeats the readings of the sample, with noise in the last digit."""
    sample = pandas.read_csv(figures.HERE.parent / "samples" / "jena.csv")
    draw = np.random.default_rng(1)
    return pandas.DataFrame({"time": times} | {
        name: (np.resize(sample[name], len(times))
               + draw.integers(-3, 4, len(times)) / 100).round(2)
        for name in sample.columns[1:]})


def correct_rows(command: str) -> Iterator[str]:
    table = make_table(pandas.date_range("2023", periods=ROWS, freq="18s"))
    duckdb.from_df(table).write_csv("table.csv")
    whole = run_ms(command, "compress -q table.csv")
    yield f"| Compress {os.path.getsize('table.csv') / 1e6:.0f} MB | {whole:.0f} | |"
    for name, rows in (("adjacent rows, first change", table[ROWS // 4:][:10]),
                       ("adjacent rows", table[ROWS // 2:][:10]),
                       ("scattered rows", table[::ROWS // 10])):
        duckdb.from_df(rows.assign(**{rows.columns[1]: 0.25})).write_csv("fix.csv")
        spent = run_ms(command, "merge -q table.qres fix.csv --update")
        share = figures.checked(f"the share of {name}", spent / whole, SHARE_MAX)
        yield f"| Correct ten {name} | {spent:.0f} | {share} |"


def delete_day(command: str, interval: str, period: str) -> str:
    table = make_table(
        pandas.date_range("2023", "2026", freq=interval, inclusive="left"))
    root = f"{interval}-{period}"
    for key, rows in table.groupby(table.time.dt.to_period(period)):
        os.makedirs(f"{root}/part={key}")
        qres.write(f"{root}/part={key}/a.qres", rows.reset_index(drop=True))
        if key == pandas.Period(DAY[0], period):
            duckdb.from_df(rows).write_parquet("old.parquet")
    file_count = len(os.listdir(root))
    peer = measure_ms(partial(
        duckdb.sql, f"COPY (FROM 'old.parquet' WHERE time < '{DAY[0]}' "
                    f"OR time >= '{DAY[1]}') TO 'new.parquet'"))
    own = run_ms(command, f"merge -q {root} --delete --from {DAY[0]} --to {DAY[1]}")
    if qres.open(root).shape[0] != (table.time.dt.normalize() != DAY[0]).sum():
        raise SystemExit(f"{root}: the deletion did not remove exactly one day")
    ratio = figures.checked(f"the ratio to DuckDB for {root}", own / peer, 1)
    return (f"| {interval} | {PERIOD_NAMES[period]} | {file_count} | "
            f"{own:.0f} | {peer:.0f} | {ratio} |")


def merge_files(command: str, option: str, count: int) -> float:
    """Files of 24 rows: one per sensor for --unique, and otherwise one per day."""
    root = f"{option.lstrip('-')}-{count}"
    os.makedirs(f"{root}-text")
    for number in range(count):
        day, sensor = (0, number) if option == "--unique" else (number, 0)
        start = pandas.Timestamp("2023") + pandas.Timedelta(days=day)
        times = pandas.date_range(start, periods=24, freq="h")
        make_table(times).assign(sensor=f"s{sensor}").to_csv(
            f"{root}-text/{number:04}.csv", index=False)
    run_ms(command, f"compress -q -r {root}-text -o {root}")
    return run_ms(command, f"merge -q {root} {option}")


def grow_files(command: str, option: str) -> str:
    few, many = (merge_files(command, option, count) for count in (100, 1000))
    growth = figures.checked(f"the growth of {option}", many / few, GROWTH_MAX)
    return f"| `{option}` | {few:.0f} | {many:.0f} | {growth} |"


def average_day(command: str, interval: str) -> str:
    """The mean of one column, including the time to open the directory."""
    table = make_table(
        pandas.date_range("2023", "2026", freq=interval, inclusive="left"))
    root, column = f"mean-{interval}", table.columns[1]
    for suffix in ("text", "parquet"):
        os.makedirs(f"{root}-{suffix}")
    for day, rows in table.groupby(table.time.dt.date):
        duckdb.from_df(rows).write_csv(f"{root}-text/{day}.csv")
    for month, rows in table.groupby(table.time.dt.to_period("M")):
        duckdb.from_df(rows).write_parquet(f"{root}-parquet/{month}.parquet")
    run_ms(command, f"compress -q -r {root}-text -o {root}")
    expected = table[table.time.dt.normalize() == DAY[0]][column].mean()

    def read_own() -> float:
        rows = qres.open(root).read([column], start=DAY[0], stop=DAY[1])
        return float(np.mean(rows[column]))

    def read_peer() -> float:
        return float(duckdb.sql(
            f"SELECT avg(\"{column}\") FROM '{root}-parquet/*.parquet' "
            f"WHERE time >= '{DAY[0]}' AND time < '{DAY[1]}'").fetchall()[0][0])

    def measure_mean(read: Callable[[], float]) -> float:
        if not np.isclose(read(), expected):
            raise SystemExit(f"{root}: {read.__name__} returned a wrong mean")
        return measure_ms(read)

    before = measure_mean(read_own)
    spent = run_ms(command, f"merge -q {root} --compact")
    after, peer = measure_mean(read_own), measure_mean(read_peer)
    ratio = figures.checked(f"the ratio to Parquet for {root}", after / peer, 1)
    file_count = len(glob.glob(f"{root}/*"))
    return (f"| {interval} | {before:.1f} | {spent:.0f} | {file_count} | "
            f"{after:.1f} | {peer:.1f} | {ratio} |")


def report(command: str) -> Iterator[str]:
    yield f"""# The cost of corrections

Written by `bench/run_corrections.py QRES --write` on {figures.cores()}.

The tables repeat the 14 columns of `samples/jena.csv`, with noise in the last digit.
Times are the CPU time of one run on a shared machine.

## Correcting rows of one file

`merge --update` encodes only the row groups that change, so ten scattered rows cost
ten row groups. The first change of a file also decodes all of it, to
[record its source](../../spec/undo.md#3-sources). The table has {ROWS:,} rows.

| Operation | ms | Share of compressing |
|---|---:|---:|"""
    yield from correct_rows(command)
    yield f"""
## Deleting one day from three years

QRES runs as a command on the whole directory, and reads the statistics of every file.
DuckDB {duckdb.__version__} is already running, and is told which Parquet file to
rewrite.

| Interval | One file per | Files | QRES, ms | DuckDB, ms | Ratio |
|---|---|---:|---:|---:|---:|"""
    for interval, period in LAYOUTS:
        yield delete_day(command, interval, period)
    yield """
## Ten times the files

Each file has 24 rows: a sensor's for `--unique`, and a day's for `--compact`.

| Option | 100 files, ms | 1,000 files, ms | Ratio |
|---|---:|---:|---:|"""
    for option in ("--unique", "--compact"):
        yield grow_files(command, option)
    yield """
## A day's mean after compaction

Three years in 1,096 daily files, read in Python. DuckDB queries the same rows in
36 monthly Parquet files. Both open the directory in each run; the second run counts.

| Interval | Before, ms | Compaction, ms | Files | After, ms | Parquet, ms | Ratio |
|---|---:|---:|---:|---:|---:|---:|"""
    for interval in ("10min", "1min"):
        yield average_day(command, interval)


def main() -> None:
    if len(sys.argv) < 2:
        raise SystemExit(__doc__)
    command, lines = os.path.abspath(sys.argv[1]), []
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        for line in report(command):
            print(line, flush=True)
            lines.append(line + "\n")
    if "--write" in sys.argv:
        (figures.HERE / "results" / "corrections.md").write_text("".join(lines))


if __name__ == "__main__":
    main()
