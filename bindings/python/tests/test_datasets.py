#!/usr/bin/env python3
"""test_datasets.py: what Python adds to the library's datasets.

Usage: test_datasets.py TREE QRES. One TAP row a test. QRES_SEEDS adds seeds.
"""

import os
import pickle
import sys
import warnings
from decimal import Decimal
from pathlib import Path
from unittest import TestCase, mock

import arrow_samples
import dask.dataframe
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import qres
from frame_checks import noticed, run_module, same
from polars.testing import assert_frame_equal
from qres.datasets import Dataset
from scan_samples import SEEDS, command

raises = TestCase().assertRaisesRegex


def write_all(directory, *parts, name="{}.qres"):
    for number, part in enumerate(parts):
        path = directory / name.format(number)
        path.parent.mkdir(parents=True, exist_ok=True)
        qres.write(path, part, level="quick")


def spy(method):
    return mock.patch.object(Dataset, method, autospec=True,
                             side_effect=getattr(Dataset, method))


def test_columns_from_paths(directory):
    frame = pd.DataFrame([[1.5]], pd.Index(["x"], name="key"))
    write_all(directory, frame, frame, name="top=a/n={}/p.qres")
    top, single = directory / "top=a", directory / "top=a/n=1/p.qres"
    same(qres.open(top).to_pandas(), pd.concat([frame.assign(n=0), frame.assign(n=1)]))
    assert qres.open(top, hive_partitioning=False).names == qres.open(single).names
    assert qres.open(single, hive_partitioning=True).names[2:] == ["top", "n"]
    assert qres.open(single, filename="from")["from"].tolist() == [single.as_posix()]
    assert qres.open(single.read_bytes(), filename=True)["filename"][0] == "memory"
    assert qres.read_dask(top, filters=[("n", "==", 1)]).npartitions == 1
    for options in {"filename": "key"}, {"filename": 3}, {"hive_partitioning": "no"}:
        with raises(qres.UsageError, "key|invalid"):
            qres.open(top, **options)


def test_two_files_have_the_types_of_one(directory):
    path = directory / "a.qres"
    for seed in range(12 * SEEDS):
        qres.write(path, arrow_samples.random_frame(seed)[0], level="quick")
        one, both = qres.open(path), qres.open([path, path])
        assert both.fields == one.fields, seed
        assert pa.table(both).schema.equals(one.to_arrow().schema, True), seed
        same(both.read(rows=slice(len(one), None)).to_pandas(), one.to_pandas())
        for found in both.to_polars(), qres.scan_polars(both).collect():
            assert_frame_equal(found, pl.concat([one.to_polars()] * 2),
                               check_exact=True)


def test_mixed_types_are_those_of_release_0_4(directory):
    samples = [np.array([False, True]), *(np.array([0.1, -9], one) for one in "efd"), *(
        np.array([np.iinfo(one).min, np.iinfo(one).max], one) for one in "bBhHiI")]
    pairs = {f"{a.dtype} {b.dtype}": (a, b) for a in samples for b in samples}
    pairs["time"] = np.array([1, 2], "M8[D]"), np.array([1, 2], "M8[ms]")
    pairs["decimal"] = [Decimal("0.5")] * 2, [1, 2]
    write_all(directory, *(dict(zip(pairs, part)) for part in zip(*pairs.values())))
    for found in qres.open(directory).read(), qres.scan_polars(directory).collect():
        for name, pair in pairs.items():
            np.testing.assert_array_equal(
                np.asarray(found[name]), np.concatenate(pair), name, strict=True)
    assert qres.connect_duckdb().sql(f"FROM '{directory}/*.qres'").select(
        '"int8 uint8", "float32 int16"').types == ["BIGINT", "DOUBLE"]


def test_categories_of_all_files(directory):
    write_all(directory, *(pl.DataFrame({"x": words}, {"x": pl.Enum(words)})
                           for words in (["b", "a"], ["c", "a"])))
    with noticed("do not determine one order"):
        table = qres.open(directory)
    assert list(table.to_pandas()["x"].cat.categories) == list("bca")
    assert table.to_arrow()["x"].chunk(0).dictionary.to_pylist() == list("bca")
    for frame in table.to_polars(), qres.scan_polars(table).collect():
        assert frame.dtypes == [pl.Enum(list("bca"))] and "".join(frame["x"]) == "baca"


def test_a_frame_of_an_early_release_among_typed_tables(directory):
    old = Path(__file__).parent / "frozen/two-row-groups-0.3.qres"
    last = qres.open(old).read(rows=slice(-3, None)).to_pandas()
    qres.write(new := directory / "new.qres", last)
    with warnings.catch_warnings(action="ignore", category=qres.Notice):
        table = qres.open([old, new])
    rows = table.read(rows=slice(-6, None))
    same(rows.to_pandas(), pd.concat([last, last]))
    assert rows.to_polars().rows() == qres.open([new, new]).to_polars().rows()
    same(qres.open([old, old]).read(rows=slice(-3, None)).to_pandas(), last)


def test_values_beyond_the_common_type_are_never_rounded(directory):
    write_all(directory, {"a": [2 ** 60 + 1]}, {"b": [1]}, {"a": [0.5]})
    table = qres.open(directory)
    assert table["a"].tolist() == [2 ** 60 + 1, None, 0.5]
    assert table.to_polars()["a"].to_list() == table.to_arrow()["a"].to_pylist() == [
        str(2 ** 60 + 1), None, "0.5"]
    for read in qres.scan_polars(table).collect, qres.read_dask(table).compute:
        with raises(Exception, r"0\.qres: .* does not fit"):
            read()


def test_pickles_of_files_that_grow(directory):
    os.chdir(directory)
    write_all(directory, {"a": [1, 2]}, {"a": [3, 4]}, name="logs/n={}/p.qres")
    table = qres.open("logs", filename=True)
    rows, frame = table.read(rows=slice(1, 3)), qres.read_dask(table, partition_rows=9)
    saved = pickle.dumps((table, rows))
    qres.append("logs/n=0/p.qres", {"a": [2.0]})
    os.chdir("/")
    table_again, rows_again = pickle.loads(saved)
    assert table_again["n"].tolist() == [0, 0, 0, 1, 1]
    same(rows_again.to_pandas(), rows.to_pandas())
    same(frame.compute(), table.to_pandas())
    assert frame.npartitions == 1
    for replaced in {"a": [1]}, {"b": [1, 2]}:
        qres.write(directory / "logs/n=1/p.qres", replaced)
        with raises(qres.DataError, "n=1/p.qres: the file has changed"):
            pickle.loads(saved)[1].to_numpy()


def test_similar_small_files_cost_no_python_work(directory):
    write_all(directory, {"a": np.arange(1000), "s": ["x", None] * 500})
    with spy("open_member") as opened:
        found = pa.table(qres.open([directory / "0.qres"] * 70))
    assert opened.call_count == 1 and found["a"].num_chunks == 3
    assert found.equals(pa.concat_tables([pa.table(qres.open(directory))] * 70))


def test_repeated_and_empty_strings(directory):
    for cells in (["", ""], ["", None, "é", "", "é\0", "é"], [b"", b"\xff", None, b""],
                  [str(i % 999) for i in range(9000)]):
        write_all(directory, pa.table({"s": cells}), pa.table({"s": cells}))
        assert qres.open(directory)["s"].tolist() == cells * 2


def test_damage_follows_the_rows_before_it(directory):
    values = np.random.default_rng(0).random(1000)
    write_all(directory, {"a": values}, {"a": values})
    data = bytearray((directory / "1.qres").read_bytes())
    (directory / "1.qres").write_bytes(data[:len(data) // 2])
    with raises(qres.DataError, "1.qres: truncated"):
        qres.open(directory)
    with noticed("1.qres: truncated"):
        assert len(qres.open(directory, partial=True)["a"]) == 1000
    data[len(data) // 2] ^= 1
    (directory / "1.qres").write_bytes(data)
    batches = pa.RecordBatchReader.from_stream(qres.open(directory))
    assert len(batches.read_next_batch()) == 1000
    with raises(pa.ArrowInvalid, r"1\.qres: .*checksum"):
        batches.read_next_batch()


def test_dask_answers_from_statistics(directory):
    draw, size = np.random.default_rng(0), 40_000
    frame = pd.DataFrame({
        "time": pd.date_range("2025", periods=size, freq="s", tz="Asia/Tokyo"),
        "real": np.where(draw.random(size) < 0.1, np.nan, draw.normal(size=size)),
        "large": draw.integers(1 << 64, size=size, dtype="u8")})
    write_all(directory, *(frame[i:i + 10_000].reset_index(drop=True)
                           for i in range(0, size, 10_000)))
    lazy = qres.read_dask(directory)
    with spy("gather") as reads:
        assert len(lazy) == lazy["time"].count().compute() == size and not reads.called
    for name in frame:
        for method in "min", "max":
            with spy("gather") as reads:
                found = getattr(lazy[name], method)().compute()
            assert found == getattr(frame[name], method)(), (name, method)
            assert reads.call_count <= 2, (name, method, reads.call_count)
    for query in (lambda one: one.real.count(), lambda one: one.real.max(skipna=False),
                  lambda one: one[one.real < 1].real.max(),
                  lambda one: (one.real - one.real.min()).max(),
                  lambda one: one.real.max() - one.real.min() + one.time.count(),
                  lambda one: one[one.real == one.real.max()].large.min()):
        np.testing.assert_equal(query(lazy).compute(), query(frame))
    for i in range(4):
        part = lazy.partitions[i]
        assert (len(part), part.real.max().compute()) == (
            10_000, frame.real[i * 10_000:][:10_000].max())


def test_dask_divisions(directory):
    times = pd.date_range("2025-06-01", periods=40, freq="7min", tz="Europe/Berlin")
    table = pd.DataFrame({"time": times.repeat(3), "v": np.arange(120.0)})
    early, late = table[:50], table[50:]  # one time is in both
    for files, options, is_known in (
            ((early, late), {}, True),
            ((early, late), {"start": times[9], "filters": [("v", "<", 70)]}, True),
            ((table[:48][::-1], table[48:][::-1]), {}, False),
            ((early[::-1], late), {}, False), ((late, early), {}, False),
            ((early, late.assign(time=late.time.where(late.v != 99))), {}, False)):
        write_all(directory, *(one.set_index("time") for one in files))
        frame = qres.read_dask(directory, **options)
        expected = pd.concat(files).set_index("time")
        expected = expected[27:70] if options else expected
        same(frame.compute(), expected)
        assert frame.known_divisions == is_known and frame.npartitions == 2
        if is_known:
            dask.dataframe.utils.assert_divisions(frame)
            same(frame.resample("10min").sum().compute(),
                 expected.resample("10min").sum())


def test_dask_sorts_within_known_divisions(directory):
    table = pd.DataFrame({"v": np.arange(96.0)}, pd.date_range(
        "2025-06-01", periods=96, freq="h", name="time"))
    days = [table[i:i + 24] for i in range(0, 96, 24)]
    for files, options in (([day[::-1] for day in days], {"index": "time"}),
                           ([days[0], days[1][::-1], *days[2:]], {})):
        write_all(directory, *files)
        frame = qres.read_dask(directory, **options)
        assert frame.known_divisions
        for query in (lambda x: x.loc[table.index[30]:table.index[54]],
                      lambda x: x.loc["2025-06-02"], lambda x: x.resample("6h").sum()):
            assert query(frame).compute().v.tolist() == query(table).v.tolist()


def test_dask_does_not_count_malformed_rows(directory):
    (directory / "a.csv").write_text("a,b\n" + "1,2\n" * 20 + "5,6,7\n" + "3,4\n" * 20)
    command("compress", directory / "a.csv")
    with noticed("1 malformed row"):
        frame = qres.read_dask(directory, partial=True)
        assert len(frame) == frame["a"].count().compute() == 40


if __name__ == "__main__":
    dask.config.set(scheduler="sync")
    sys.exit(run_module(globals()))
