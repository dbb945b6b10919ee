#!/usr/bin/env python3
"""test_scan_polars.py: lazy frames against Parquet, and the bytes that they read.

Usage: test_scan_polars.py TREE QRES. One TAP row a test. QRES_SEEDS adds seeds.
"""

import datetime
import json
import operator
import sys
import unittest
import warnings
from pathlib import Path

import arrow_samples
import numpy as np
import polars as pl
import qres
from frame_checks import noticed, run_module
from polars.testing import assert_frame_equal
from scan_samples import SEEDS, START, Counted, command, every_type, untidy_csv, weather

pick, col = arrow_samples.pick, pl.col
raises = unittest.TestCase().assertRaisesRegex
COMPARISONS = [operator.eq, operator.ne, operator.lt, operator.le, operator.gt,
               operator.ge]


def random_constant(draw, series):
    """Often an extreme value, which only one row group has."""
    values = series.drop_nulls().sort()
    at = int(pick(draw, [draw.integers(len(values)), draw.integers(-9, 9)]))
    return values[at]


def random_predicate(draw, frame, depth=0):
    form = draw.integers(12 if depth < 2 else 8)
    if form >= 8:
        left, right = (random_predicate(draw, frame, depth + 1) for _ in range(2))
        return [left & right, left & right, left | right, ~left][form - 8]
    series = frame[pick(draw, frame.columns)]
    column, dtype = col(series.name), series.dtype
    values = [random_constant(draw, series) for _ in range(2)]
    low, high = (pl.lit(value, dtype) for value in values)
    if form == 0:
        return pick(draw, [column.is_null(), column.is_not_null()])
    if form == 1:
        closed = pick(draw, ["both", "left", "right", "none"])
        return column.is_between(low, high, closed)
    if form == 2:
        return column.is_in(pl.Series(values, dtype=dtype).implode()
                            if dtype.is_temporal() or dtype.is_decimal() else values)
    if form == 3 and dtype == pl.Datetime:
        return pick(draw, COMPARISONS)(column.dt.date(), values[0].date())
    if form == 3 and dtype.is_numeric():
        return pick(draw, COMPARISONS)(column, float(values[0]) + 0.3)
    return pick(draw, COMPARISONS)(*((low, column) if form == 4 else (column, low)))


def compare_queries(draw, source, frame, directory, count):
    frame.write_parquet(directory / "same.parquet")
    # Without statistics, the reference has no pruning that could go wrong.
    reference = pl.scan_parquet(directory / "same.parquet", use_statistics=False)
    scans = [qres.scan_polars(source, threads=threads) for threads in (1, 3)]
    for i in range(count):
        predicate = random_predicate(draw, frame)
        names = draw.permutation(frame.columns)[:draw.integers(4)].tolist() or pl.len()
        limit = int(draw.integers(len(frame))) if i % 10 == 0 else None
        found, expected = (
            (one if limit is None else one.head(limit)).filter(predicate).select(names)
            .collect(engine=["in-memory", "streaming"][i // 2 % 2])
            for one in (scans[i % 2], reference))
        assert found.schema == expected.schema and found.equals(expected), (
            f"{predicate}, {names}: {len(found)} rows, expected {len(expected)}")


def test_random_queries_on_typed_tables(directory):
    for seed in range(SEEDS):
        print(f"# seed {seed}")
        draw = np.random.default_rng(seed)
        frame = every_type(draw, 90_000)
        qres.write(directory / "1.qres", frame[:50_000], level="fast")
        qres.write(directory / "2.qres", frame[50_000:70_000])
        for first, end in ((70_000, 70_100), (70_100, 90_000)):
            qres.append(directory / "2.qres", frame[first:end])
        compare_queries(draw, directory / "*.qres", frame, directory, 100)


def test_random_queries_on_text_tables(directory):
    path = directory / "a.qres"
    for seed in range(2 * SEEDS):
        print(f"# seed {seed}")
        draw = np.random.default_rng(seed)
        (directory / "a.csv").write_bytes(untidy_csv(draw, 45_000))
        # Small row groups get no page directory.
        command("compress", "-f", "--group", [4000, 500][seed % 2], directory / "a.csv")
        assert (b"pages\n" in path.read_bytes()) == (seed % 2 == 0)
        with warnings.catch_warnings(action="ignore", category=qres.Notice):
            table = qres.open(path, threads=1)
            frame = table.to_polars()
            for name in frame.columns[1:-1]:
                text = pl.Series(table.text(name).tolist(), dtype=pl.String)
                parsed = text.cast(frame[name].dtype, strict=False)
                assert frame[name].eq_missing(parsed).filter(parsed.is_finite()).all()
            assert (frame["fixed"].top_k(3) > 4000).all()
            compare_queries(draw, path, frame, directory, 50)


def test_types_are_those_of_the_eager_frame(directory):
    frozen = Path(__file__).parent / "frozen/two-row-groups-0.3.qres"
    assert_frame_equal(qres.scan_polars(frozen).collect(),
                       qres.open(frozen).to_polars(), check_exact=True)
    for seed in range(30 * SEEDS):
        qres.write(directory / "a.qres", arrow_samples.random_frame(seed)[0])
        assert_frame_equal(qres.scan_polars(directory / "a.qres").collect(),
                           qres.open(directory / "a.qres").to_polars(),
                           check_exact=True)


def test_only_the_needed_bytes_are_read(directory):
    frame, day = weather(), START + datetime.timedelta(100)
    qres.write(directory / "typed.qres", frame)
    frame.write_csv(directory / "text.csv")
    command("compress", directory / "text.csv")
    # Each query with the share of the file that it needs: of 8 columns and 6.1 groups.
    queries = [
        (lambda one: one.select("a"), 1 / 8),
        (lambda one: one.head(5), 1 / 6),
        (lambda one: one.filter(col("temp") > 100), 1 / 6),
        (lambda one: one.filter(col("temp") > 200), 0),
        (lambda one: one.filter(col("temp").is_null()), 0),
        (lambda one: one.filter(col("temp").is_in([150.0, -99.0])).select("a"), 1 / 24),
        (lambda one: one.filter((col("a") > 99) | (col("b") < -99)), 0),
        (lambda one: one.filter(site="s2").select("a"), 1 / 48),
        (lambda one: one.filter(col("time").dt.date() == day.date()).select("a"),
         1 / 48),
        (lambda one: one.filter(col("time").is_between(
            day, day + datetime.timedelta(1))).select("a"), 1 / 48),
    ]
    for path in directory.glob("*.qres"):
        for i, (query, share) in enumerate(queries):
            source = Counted(path)
            found = query(qres.scan_polars(source)).collect()
            assert_frame_equal(found, query(frame), check_dtypes=False)
            if path.stem == "text" and i == 4:
                continue  # cells such as -0.0 are stored like nulls
            assert source.bytes < share * path.stat().st_size + 25_000, (
                path.name, i, source.bytes)


def test_rows_are_counted_from_the_index(directory):
    frame = weather(30_000).rename({"a": "_row", "b": "^_r.*$"})
    text = frame.write_csv()
    for tail in "", "\n\noops\n":
        (directory / "a.csv").write_text(text.rstrip() + tail, "utf-8")
        command("compress", "-f", "--level", "quick", directory / "a.csv")
        with warnings.catch_warnings(action="ignore", category=qres.Notice):
            for copies in 1, 2:
                sources = [Counted(directory / "a.qres") for _ in range(copies)]
                scan = qres.scan_polars(sources if copies > 1 else sources[0])
                before = sources[0].bytes
                assert scan.select(pl.len()).collect().item() == copies * len(frame)
                assert tail or sources[0].bytes - before < 8000
                assert scan.collect().columns == frame.columns
                assert scan.head(7).select(pl.len()).collect().item() == 7


def test_daily_files_from_text_are_pruned(directory):
    sources = []
    for i, part in enumerate(weather(45_000).iter_slices(15_000)):
        part.write_csv(directory / f"{i}.csv")
        command("compress", directory / f"{i}.csv")
        sources.append(Counted(directory / f"{i}.qres"))
    assert len(qres.scan_polars(sources).filter(col("temp") > 100).collect()) == 1
    assert [one.bytes > 16_000 for one in sources] == [False, True, False]


def test_a_column_costs_its_pages_and_those_of_its_predictors(directory):
    jena = pl.read_csv(Path(sys.argv[1]) / "samples/jena.csv").drop("Date Time")
    # `info` gives one set of predictors, so the row groups must resemble each other.
    jena = pl.concat([jena] * 48).head(2 * 65536)
    qres.write(directory / "a.qres", jena)
    columns = json.loads(command("info", "--json", directory / "a.qres"))[0]["columns"]

    def needed(i):
        return {i}.union(*(needed(jena.columns.index(name))
                           for name in columns[i]["refers_to"]))

    assert max(len(needed(i)) for i in range(jena.width)) > 2
    for i, name in enumerate(jena.columns):
        source = Counted(directory / "a.qres")
        assert (qres.open(source)[name] == jena[name].to_numpy()).all()
        assert abs(source.bytes - sum(columns[k]["bytes"] for k in needed(i))) < 16_000


def test_files_with_different_columns(directory):
    parts = [pl.DataFrame({"x": pl.Series([1, 2], dtype=pl.Int8), "y": [1, 20]}),
             pl.DataFrame({"x": [2.5, None], "y": ["3", "b"], "z": [START, None]}),
             pl.DataFrame({"z": pl.Series([1], dtype=pl.Datetime("ns"))})]
    for i, part in enumerate(parts):
        qres.write(directory / f"{i}.qres", part)
    with noticed('column "y" has text'):
        scan = qres.scan_polars(directory)
    whole = scan.collect()
    assert whole["x"].to_list() == [1, 2, 2.5, None, None]
    assert whole["y"].to_list() == ["1", "20", "3", "b", None]
    assert whole["z"].to_physical()[-1] == 1
    for predicate in (col("x") > 1.5, col("y") < "3", col("z").is_null(),
                      (col("x") == 1) | (col("z") < START)):
        assert_frame_equal(scan.filter(predicate).collect(), whole.filter(predicate))


def test_a_file_of_nulls_does_not_decide_the_type(directory):
    qres.write(directory / "2.qres", {"x": [9.5, 10.5]})
    for name, rows in (("1.qres", 2), ("3.qres", 70_000)):
        qres.write(directory / name, pl.DataFrame({"x": [None] * rows}, {"x": str}))
    assert qres.scan_polars(directory).filter(col("x") > 10).collect().item() == 10.5
    assert qres.read_dask(directory)["x"].max().compute() == 10.5
    assert qres.connect_duckdb().sql(
        f"FROM '{directory}/*.qres' WHERE x > 10").fetchall() == [(10.5,)]


def test_appended_categories_and_malformed_rows(directory):
    path = directory / "a.qres"
    qres.write(path, pl.DataFrame({"x": ["b"]}, {"x": pl.Enum(["b", "a"])}))
    qres.append(path, {"x": ["new"]})
    assert qres.scan_polars(path).collect()["x"].to_list() == ["b", "new"]
    with noticed("1 malformed row"):
        text = b"a,b\n" + b"1,2\n" * 20 + b"5,6,7\n" + b"3,4\n" * 20
        assert len(qres.scan_polars(text, partial=True).collect()) == 40


def test_more_row_groups_than_one_frame_has(directory):
    qres.write(path := directory / "a.qres", {"a": np.arange(9000)}, level="quick")
    for count in 7, 8, 17:
        found = qres.scan_polars([path] * count).collect()["a"]
        assert np.array_equal(found, np.tile(np.arange(9000), count))


def test_a_damaged_page_names_its_file_and_column(directory):
    path = directory / "broken.qres"
    for rows in (500, 60_000):  # without and with a page directory
        frame = weather(rows).select("a", "b", "c")
        qres.write(path, frame)
        data = bytearray(path.read_bytes())
        data[len(data) // 2] ^= 0x55
        path.write_bytes(data)
        for names in (["b"], ["a", "b", "c"]):
            with raises(Exception, r'broken\.qres: .*checksum.* column "b"'):
                qres.scan_polars(path).select(names).collect()
    assert qres.scan_polars(path).drop("b").collect().equals(frame.drop("b"))


def test_one_wrong_byte_is_located_in_pages_that_decode(directory):
    path = directory / "broken.qres"
    qres.write(path, weather(2000).select("a", "b", "c"), level="quick")
    intact = path.read_bytes()
    for sixth, name in zip((1, 3, 5), "abc"):
        for error in (1, 2, 0x55, 0x80, 0xFF):
            data = bytearray(intact)
            data[len(data) * sixth // 6 + error] ^= error
            path.write_bytes(data)
            with raises(Exception, f'checksum.* column "{name}"'):
                qres.scan_polars(path).collect()


if __name__ == "__main__":
    sys.exit(run_module(globals()))
