#!/usr/bin/env python3
"""test_whole_reads.py: every interface returns all requested rows, or fails.

Usage: test_whole_reads.py TREE QRES. One TAP row a test.
"""

import pickle
import subprocess
import sys
import warnings
from unittest import TestCase

import dask
import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
import qres
from frame_checks import run_module

raises = TestCase().assertRaisesRegex
ERRORS = (qres.DataError, duckdb.Error, pa.ArrowException, pl.exceptions.PolarsError)
ROWS, GROUP = 3000, 500
TIMES = pd.date_range("2025-06-01", periods=ROWS, freq="min")


def command(*arguments):
    done = subprocess.run([sys.argv[2], *map(str, arguments)], capture_output=True,
                          text=True, check=False)
    if done.returncode:
        raise qres.DataError(f"exit {done.returncode}: {done.stderr}")
    if done.stderr:
        warnings.warn(done.stderr, qres.Notice, stacklevel=1)
    return done.stdout


def make_file(directory, changes=()):
    lines = [f"{time},{i},ok{i * 7919 % 1000}" for i, time in enumerate(TIMES)]
    for row, line in dict(changes).items():
        lines[row] = line
    text, path = directory / "table.csv", directory / "table.qres"
    text.write_text("time,n,note\n" + "\n".join(lines) + "\n")
    with warnings.catch_warnings(action="ignore"):  # about malformed rows
        command("compress", "-qf", "--group", GROUP, text, "-o", path)
    text.unlink()
    return path


def counters(path, partial):
    """Functions that count the rows of a table, by the name of their interface."""
    flag = ["--partial"] * partial
    output = path.parent / "output"
    output.mkdir(exist_ok=True)

    def table(**options):
        return qres.open(path, partial=partial, **options)

    def sql(query):
        source = f"read_qres('{path}', partial={partial})"
        return qres.connect_duckdb().sql(query.format(source)).fetchall()

    def scan():
        return qres.scan_polars(path, partial=partial)

    def converted(name):
        return qres.convert(path, output / name, partial=partial, replace=True).rows

    def copied(write, name):
        write(output / name, table())
        return len(qres.open(output / name))

    return {
        "len": lambda: len(table()),
        "pandas": lambda: len(table(threads=1).to_pandas()),
        "text": lambda: len(table().text("note")),
        "timestamps": lambda: len(table().timestamps()),
        "arrow": lambda: pa.table(table()).num_rows,
        "pickle": lambda: len(pickle.loads(pickle.dumps(table()))["n"]),
        "dataset": lambda: len(table(filename=True).to_polars()),
        "dataset len": lambda: len(table(filename=True)),
        "polars": lambda: len(scan().collect()),
        "polars len": lambda: scan().select(pl.len()).collect().item(),
        "dask": lambda: len(qres.read_dask(path, partial=partial).compute()),
        "dask len": lambda: len(qres.read_dask(path, partial=partial)),
        "duckdb": lambda: len(sql("FROM {}")),
        "duckdb count": lambda: sql("SELECT count(*) FROM {}")[0][0],
        "parquet": lambda: converted("a.parquet"),
        "jsonl": lambda: converted("a.jsonl"),
        "write": lambda: copied(qres.write, "written.qres"),
        "append": lambda: copied(qres.append, "appended.qres"),
        "cat": lambda: command("cat", path, "--jsonl", *flag).count("\n"),
        "cat files": lambda: command("cat", path, "--filename", *flag).count("\n") - 1,
    }


def check_interfaces(path, cause, count, omit=lambda name: False):
    for name, counter in counters(path, False).items():
        if not omit(name):
            with raises(ERRORS, f"{cause}.*partial", msg=name):
                counter()
    assert not list((path.parent / "output").iterdir())
    for name, counter in counters(path, True).items():
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            assert omit(name) or counter() == count, name
        assert omit(name) or name.startswith("duckdb") or any(
            "the result is partial" in str(one.message) for one in caught), name


def test_malformed_row(directory):
    path = make_file(directory, {1700: f"{TIMES[1700]},1700,ok, but late"})
    check_interfaces(path, "line 1702 is malformed, with 4 cells instead of", ROWS - 1)
    assert command("cat", path).count("\n") == ROWS + 1  # the original is complete


def test_truncated_file(directory):
    path = make_file(directory)
    path.write_bytes(path.read_bytes()[:path.stat().st_size * 3 // 5])
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        count = len(qres.open(path, partial=True))
    assert 0 < count < ROWS and count % GROUP == 0
    check_interfaces(path, "truncated file", count)
    assert len(qres.open(path).read(rows=slice(0, count))) == count
    for rows in slice(0, count + 1), slice(-5, None), slice(-5, count), slice(0, -5):
        with raises(qres.DataError, "truncated file"):
            qres.open(path).read(rows=rows)


def test_damaged_row_group(directory):
    path = make_file(directory)
    data = bytearray(path.read_bytes())
    middle = len(data) // 2
    data[middle] ^= 1
    path.write_bytes(data)
    # Intact pages and the index still answer the other queries.
    check_interfaces(path, "checksum", ROWS - GROUP, lambda name: name.endswith(
        ("len", "count", "text", "timestamps", "pickle")))


def test_statistics_hide_no_malformed_row(directory):
    path = make_file(directory, {10: "2025-07-01 00:00:00,99999,ok, but late"})
    late, sql = pd.Timestamp("2025-06-30"), qres.connect_duckdb().sql
    for query in (
            lambda: qres.open(path).read(start=late).to_numpy(),
            lambda: qres.scan_polars(path).filter(pl.col("n") > 5000).collect(),
            lambda: qres.read_dask(path, filters=[("n", ">", 5000)]).compute(),
            lambda: qres.read_dask(path)["n"].max().compute(),
            lambda: sql(f"FROM read_qres('{path}') WHERE time > '{late}'").fetchall(),
            lambda: sql(f"SELECT max(n) FROM read_qres('{path}')").fetchall(),
            lambda: sql(f"FROM read_qres('{path}', aggregate='max')").fetchall(),
            lambda: command("cat", path, "--from", late)):
        with raises(ERRORS, "line 12 is malformed"):
            query()
    for rows in slice(0, 10), slice(11, 21):
        assert qres.open(path).read(rows=rows)["n"].tolist() == [*range(ROWS)][rows]


def test_time_range_needs_valid_timestamps(directory):
    path = make_file(directory, {5: ",5,null", 900: "2025-02-30 00:00:00,900,invalid"})
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert len(qres.open(path).read("n", start="2025-06-01", rows=slice(20))) == 19
    with raises(qres.DataError, 'line 902 has an invalid timestamp in column "time"'):
        qres.open(path).read("n", start="2025-06-03").to_numpy()
    with TestCase().assertWarnsRegex(qres.Notice, "skipped 1 row"):
        rows = qres.open(path, partial=True).read("n", start="2025-06-01")
        assert len(rows) == ROWS - 2


def test_blank_lines_are_not_counted(directory):
    table = qres.open(make_file(directory, {5: "", 900: "# restarted"}))
    assert len(table) == ROWS - 2
    parts = [table.read(rows=slice(first, min(first + 700, len(table))))["n"]
             for first in range(0, len(table), 700)]
    assert sum(map(len, parts)) == len(table) and parts[-1][-1] == ROWS - 1


def test_slices_skip_extras(directory):
    extras = {5: "", 900: "# restarted", **dict.fromkeys(range(2510, ROWS), ",,")}
    path = make_file(directory, extras)
    clean = [i for i in range(ROWS) if i not in extras]
    for paths, numbers in ((path, clean), ([path, path], clean * 2)):
        for rows in (slice(10), slice(-1, None), slice(-3, -1), slice(5, 6),
                     slice(899, 901), slice(len(clean) + 1), slice(7, 3)):
            assert list(qres.open(paths).read(rows=rows)["n"]) == numbers[rows], rows
    assert list(qres.scan_polars(path).tail(2).collect()["n"]) == clean[-2:]
    assert list(qres.scan_polars(path).slice(4, 3).collect()["n"]) == clean[4:7]
    frame = qres.read_dask(path)
    assert list(frame["n"].compute()) == clean and len(frame) == len(clean)
    assert list(frame.head(10)["n"]) == clean[:10]
    assert list(frame.tail(2)["n"]) == clean[-2:]


def test_bounds_are_in_the_zone_of_the_first_file(directory):
    times = pd.date_range("2025-10-26", periods=6, freq="h", tz="Europe/Berlin")
    for name, zone, first in ("a", times.tz, 0), ("b", "America/New_York", 10):
        qres.write(directory / f"{name}.qres", pd.DataFrame(
            {"time": times.tz_convert(zone), "v": range(first, first + 6)}))
    bounds = {"start": "2025-10-26 01:00", "stop": "2025-10-26 03:00"}
    expected = [1, 2, 3, 11, 12, 13]
    assert list(qres.open(directory).read(**bounds)["v"]) == expected
    assert list(qres.read_dask(directory, **bounds).v.compute()) == expected


if __name__ == "__main__":
    dask.config.set(scheduler="sync")
    sys.exit(run_module(globals()))
