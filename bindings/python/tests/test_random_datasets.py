#!/usr/bin/env python3
"""test_random_datasets.py: all readers get one table from a random directory tree.

Usage: test_random_datasets.py TREE QRES. One TAP row a seed. QRES_SEEDS adds seeds.

The expected rows come from the generator, not from a reader. It also writes them as a
tree of Parquet files, on which each engine must give the same answers.
"""

import contextlib
import datetime
import functools
import gzip
import io
import operator
import os
import sys
import tempfile
import warnings
from urllib.parse import quote

import dask
import dask.dataframe as dd
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.dataset
import qres
from arrow_samples import pick
from frame_checks import parquet_files, run
from polars.testing import assert_frame_equal
from qres._native import ffi, lib
from scan_samples import SEEDS, command

STORED = {"time": pl.Datetime("ns"), "id": pl.Int64, "temp": pl.Float64,
          "count": pl.Int64, "state": pl.String, "hum": pl.Float64}
KEYS = {"site": pl.String, "year": pl.Int64, "day": pl.Date}
KEY_VALUES = {"site": ["north", "a b", "x/y=z", "Zürich", None],
              "year": [2024, 2025, 999, -1],
              "day": [datetime.date(2025, 6, 1), datetime.date(1969, 12, 31)]}
FORMS = ("csv", "CSV", "csv.gz", "compressed", "beside", "typed", "appended")
IGNORED = (".hidden.csv", ".cache/a.csv", "_SUCCESS", "README.md", "a.csv.tmp")
COMPARISONS = {"=": operator.eq, "<": operator.lt, ">=": operator.ge}
START = np.datetime64("2025-06-13", "ns")


# ---- the generator ----------------------------------------------------------

def random_rows(draw, first, count):
    """Multiples of a quarter, whose sums do not depend on their order."""
    ids = np.arange(first, first + count)
    frame = pl.DataFrame({
        "time": START + ids.astype("m8[m]"), "id": ids,
        "temp": (draw.integers(-99, 99) + draw.integers(40, size=count)) / 4,
        "count": draw.integers(100, size=count),
        "state": draw.choice(["on", "off", "état"], count),
        "hum": draw.integers(400, size=count) / 4})
    return frame.with_columns(
        frame[name].scatter(np.flatnonzero(draw.random(count) < pick(draw, [0, 0.1])),
                            None) for name in ("temp", "count", "hum"))


def change_schema(draw, frame):
    """Other types, an empty column, fewer columns and another order."""
    changes = (pl.col("temp").cast(pick(draw, [pl.Int32, pl.Float32])),
               pl.col("count").cast(pl.Int8), pl.lit(None, pl.String).alias("hum"))
    frame = frame.with_columns(one for one in changes if draw.random() < 0.3)
    kept = draw.permutation(frame.columns[2:])[:draw.integers(2, 5)]
    return frame.select("time", "id", *kept.tolist())


def write_table(draw, stem, form, frame):
    """Returns the path that the readers should list."""
    packed = stem.with_suffix(".qres")
    if form in ("typed", "appended"):
        cut = len(frame) // 2 if form == "appended" else len(frame)
        qres.write(packed, frame[:cut], level=pick(draw, ["quick", "fast"]))
        if cut < len(frame):
            qres.append(packed, frame[cut:])
        return packed
    text = frame.write_csv(datetime_format="%Y-%m-%d %H:%M:%S").encode()
    is_compressed = form in ("compressed", "beside")
    path = stem.with_suffix(".csv" if is_compressed else f".{form}")
    path.write_bytes(gzip.compress(text) if form == "csv.gz" else text)
    if is_compressed:
        command("compress", "--level", "quick", "--group", len(frame) // 3 + 1, path)
    if form == "compressed":
        path.unlink()
    return packed if is_compressed else path


def random_places(draw, keys):
    """The directory of each file with the values of its keys, in row order."""
    places = []
    for i in range(pick(draw, [3, 6, 12])):
        values = {key: pick(draw, KEY_VALUES[key][:None if i else 2]) for key in keys}
        parts = [key + "=" + ("__HIVE_DEFAULT_PARTITION__" if value is None
                              else quote(str(value), ""))
                 for key, value in values.items()]
        places.append((parts + ["raw", "sub"][:draw.integers(3)], values))
    return sorted(places, key=lambda place: place[0])


class Sample:
    """The two trees, the rows that they hold, and the columns that need a warning."""

    def __init__(self, draw, directory, complete_file):
        self.complete_file = complete_file  # the files before it lack a column
        self.root, self.parquet = directory / "qres", directory / "parquet"
        self.keys = {key: KEYS[key] for key in draw.permutation(list(KEYS))[
            :draw.integers(4)].tolist()}
        self.rows = pl.DataFrame(schema={**STORED, **self.keys, "filename": pl.String})
        for number, (parts, values) in enumerate(random_places(draw, self.keys)):
            self.add_file(draw, number, parts, values)
        for name in IGNORED:
            (self.root / name).parent.mkdir(exist_ok=True)
            (self.root / name).write_text("id,other\n1,2\n3,4\n")

    def add_file(self, draw, number, parts, values):
        """The first file has enough numbers to outweigh the words of all others."""
        form = pick(draw, FORMS if number else FORMS[:5])
        count = pick(draw, [24, 144, 144, 300, 9000]) if number else 4000
        frame = random_rows(draw, len(self.rows), count)
        if number > self.complete_file:
            frame = change_schema(draw, frame)
        written = frame = frame.drop("hum") if number < self.complete_file else frame
        name = pick(draw, ["temp", "count"])
        if form in FORMS[:5] and name in frame and draw.random() < 0.5:
            row = int(draw.integers(3, count))
            written = frame.with_columns(frame[name].cast(str).scatter(row, "ERR"))
            frame = frame.with_columns(frame[name].scatter(row, None))
        if number and "state" in frame and draw.random() < 0.2:
            written = written.rename({"state": "State"})
        stem, twin = (top.joinpath(*parts, f"{number:02}")
                      for top in (self.root, self.parquet))
        for one in stem, twin:
            one.parent.mkdir(parents=True, exist_ok=True)
        values = {**values,
                  "filename": write_table(draw, stem, form, written).as_posix()}
        frame = frame.select(
            (pl.col(name) if name in frame else pl.lit(values.get(name))).cast(dtype)
            .alias(name) for name, dtype in self.rows.schema.items())
        frame[list(STORED)].write_parquet(twin.with_suffix(".parquet"))
        self.rows = pl.concat([self.rows, frame])


# ---- the readers ------------------------------------------------------------

def call(function, *arguments):
    error = ffi.new("struct qres_error *")
    assert function(*arguments, error) == 0, ffi.string(error.text)


def from_cells(cells, count, kind, logical):
    """The layout of struct qres_cells is that of Arrow."""
    def copy(place, size):
        return pa.py_buffer(ffi.buffer(place, size)[:]) if place else None

    if kind == lib.QRES_TEXT:
        data = [copy(cells.offsets, 8 * count + 8),
                copy(cells.values, cells.offsets[count])]
    else:
        data = [copy(cells.values, 8 * count)]
    kind = {lib.QRES_TEXT: pa.large_string(), lib.QRES_F64: pa.float64(),
            lib.QRES_I64: pa.int64(), lib.QRES_TIME: pa.timestamp("ns"),
            lib.QRES_TIME_US: pa.timestamp("us")}[kind]
    array = pa.Array.from_buffers(kind, count,
                                  [copy(cells.present, (count + 7) // 8), *data])
    return array.cast(pa.date32()) if logical.type == lib.QRES_LOGICAL_DATE else array


def read_with_c(root):
    """Uses only qres-scan.h, and none of the package's Python code."""
    path, column = ffi.new("char[]", bytes(root)), ffi.new("char[]", b"filename")
    inputs = ffi.new("struct qres_input[]", [{"path": path}])
    plan = ffi.new("struct qres_dataset_plan *",
                   {"inputs": inputs, "input_count": 1, "filename": column})
    dataset, scan = ffi.new("struct qres_dataset **"), ffi.new("struct qres_scan **")
    batch, frames = ffi.new("const struct qres_batch **"), []
    call(lib.qres_dataset_open_plan, dataset, plan, ffi.NULL)
    call(lib.qres_scan_open, dataset[0], ffi.NULL, scan)
    info = lib.qres_dataset_describe(dataset[0])
    while call(lib.qres_scan_next, scan[0], batch) or batch[0].row_count:
        frames.append(pl.DataFrame({
            ffi.string(field.name).decode(): from_cells(
                batch[0].cells[i], batch[0].row_count, field.kind, info.types[i])
            for i, field in enumerate(info.fields[0:info.field_count])}))
    lib.qres_scan_close(scan[0])
    lib.qres_dataset_close(dataset[0])
    return pl.concat(frames)


def from_pandas(frame):
    """pandas has no type for dates."""
    found = pl.from_pandas(frame)
    return found.cast({"day": pl.Date}) if "day" in found else found


@functools.cache
def database():
    return qres.connect_duckdb(config={"autoinstall_known_extensions": False})


def read_with_duckdb(root):
    result = database().sql(f"FROM read_qres('{root}', filename = true)")
    types = {"TIMESTAMP": pl.Datetime("ns"), "BIGINT": pl.Int64, "DATE": pl.Date,
             "DOUBLE": pl.Float64, "VARCHAR": pl.String}
    schema = {name: types[str(one)] for name, one in zip(result.columns, result.types)}
    return pl.DataFrame(result.fetchall(), schema, orient="row")


READERS = {
    "pandas": lambda root: from_pandas(qres.open(root, filename=True).to_pandas()),
    "Arrow": lambda root: pl.from_arrow(pa.table(qres.open(root, filename=True))),
    "polars": lambda root: qres.open(root, filename=True).to_polars(),
    "lazy polars": lambda root: qres.scan_polars(root, filename=True).collect(),
    "Dask": lambda root: from_pandas(qres.read_dask(root, filename=True).compute()),
    "DuckDB": read_with_duckdb,
}


def same_rows(found, expected, what):
    try:
        assert_frame_equal(found, expected, check_exact=True)
    except AssertionError as error:
        raise AssertionError(f"{what}: {error}") from None


@contextlib.contextmanager
def collected_warnings():
    """Yields a list for the messages. DuckDB prints those of a scan."""
    texts, saved = [], os.dup(2)
    with tempfile.TemporaryFile("w+") as printed, warnings.catch_warnings(
            record=True, action="always") as caught:
        os.dup2(printed.fileno(), 2)
        try:
            yield texts
        finally:
            os.dup2(saved, 2)
            os.close(saved)
        printed.seek(0)
        texts += [*printed, *(str(one.message) for one in caught
                              if one.category is qres.Notice)]


def check_tables(sample):
    same_rows(read_with_c(sample.root), sample.rows, "C")
    printed = command("cat", "--csv", "--filename", sample.root)
    same_rows(pl.read_csv(io.StringIO(printed), schema_overrides=sample.rows.schema),
              sample.rows, "qres cat")
    for name, read in READERS.items():
        with collected_warnings() as texts:
            same_rows(read(sample.root), sample.rows, name)
        assert not texts, (name, texts)


# ---- queries ----------------------------------------------------------------

def random_term(draw, rows):
    name = pick(draw, rows.columns[:-1])
    values = rows[name].drop_nulls().unique().sort()
    return name, pick(draw, list(COMPARISONS)), values[int(draw.integers(len(values)))]


def polars_answers(sample, terms, key):
    scans = qres.scan_polars(sample.root), pl.scan_parquet(
        sample.parquet / "**/*.parquet", hive_partitioning=bool(sample.keys),
        hive_schema=sample.keys or None)
    return [scan.filter(COMPARISONS[sign](pl.col(name), value)
                        for name, sign, value in terms)
            .group_by(key).agg(pl.len(), pl.sum("id"), pl.max("temp"), pl.count("hum"))
            .sort(key).collect().rows() for scan in scans]


def duckdb_answers(sample, terms, key):
    where = " AND ".join(f'"{name}" {sign} ?' for name, sign, _ in terms)
    return [database().execute(
        f"SELECT {key}, count(*), sum(id), max(temp), count(hum) FROM {source} "
        f"WHERE {where} GROUP BY 1 ORDER BY 1", [term[2] for term in terms]).fetchall()
        for source in (f"read_qres('{sample.root}')",
                       f"read_parquet({parquet_files(sample.parquet / '**/*')})")]


def hive_keys(sample):
    return pyarrow.dataset.partitioning(
        sample.rows.select(*sample.keys).to_arrow().schema, flavor="hive")


def dask_answers(sample, terms, _):
    frames = qres.read_dask(sample.root, filters=terms), dd.read_parquet(
        sample.parquet, filters=terms, dataset={
            "partitioning": {"flavor": "hive", "schema": hive_keys(sample).schema}})
    return [from_pandas(frame[["id", "temp"]].compute()).sort("id").rows()
            for frame in frames]


def check_queries(draw, sample):
    for _ in range(3):
        terms = [random_term(draw, sample.rows) for _ in range(draw.integers(1, 3))]
        key = pick(draw, ["state", *sample.keys])
        for answers in polars_answers, duckdb_answers, dask_answers:
            found, expected = answers(sample, terms, key)
            assert found == expected, (answers.__name__, terms, found[:5], expected[:5])
    frame, name = qres.read_dask(sample.root), pick(draw, ["temp", "count", "id"])
    column, known = frame[name], sample.rows[name]
    assert (len(frame), *dask.compute(column.min(), column.max(), column.count())) == (
        len(known), known.min(), known.max(), known.count())


def check_ranges(draw, sample):
    first, end = sorted(draw.integers(len(sample.rows), size=2).tolist())
    start, stop = sample.rows["time"][[first, end]]
    expected = from_pandas(pd.read_parquet(
        sample.parquet, partitioning=hive_keys(sample),
        filters=[("time", ">=", start), ("time", "<", stop)])).cast(STORED).sort("id")
    for source, options in ((sample.root, {"start": start, "stop": stop}),
                            (f"file://{sample.root}", {"rows": slice(first, end)})):
        found = from_pandas(qres.open(source).read(**options).to_pandas())
        same_rows(found.cast(STORED | sample.keys), expected, options)


def check_seed(seed, directory):
    draw = np.random.default_rng(seed)
    sample = Sample(draw, directory, complete_file=seed % 2)
    check_tables(sample)
    with collected_warnings():
        check_queries(draw, sample)
        check_ranges(draw, sample)


if __name__ == "__main__":
    dask.config.set(scheduler="sync")
    sys.exit(run((f"seed {seed}", functools.partial(check_seed, seed))
                 for seed in range(4 * SEEDS)))
