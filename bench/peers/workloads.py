"""workloads.py: the CSV files, frames and arrays that are measured."""

import io
import lzma
import warnings
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import numpy as np
import pandas
import public_data
from pyarrow import csv
from real_tables.corpus_files import Array, list_tables, read_arrays

SHORT_COUNT = 1000
REPETITIONS = 20


def whole_arrays(bits: int) -> Iterator[tuple[str, list[Array]]]:
    public_data.require("readme")
    for name in public_data.HEADLINE_SETS:
        columns = csv.read_csv(public_data.ROOT / f"data/{name}.csv").columns
        yield (
            name,
            [np.stack([one.to_numpy().astype(f"float{bits}") for one in columns], 1)],
        )
    yield from read_arrays(bits)


def short_columns() -> Iterator[tuple[str, list[Array]]]:
    for name, arrays in whole_arrays(32):
        yield name, [arrays[0][:SHORT_COUNT, 0].copy()]


def real_csv(directory: Path | None) -> Iterator[tuple[str, bytes]]:
    directory = directory or public_data.require("corpus/tables")
    for path in sorted([*directory.glob("*.csv"), *directory.glob("*.csv.xz")]):
        text = path.read_bytes()
        yield (
            path.name.split(".")[0],
            (lzma.decompress(text) if path.suffix == ".xz" else text),
        )


def make_frame(name: str, text: bytes) -> Any:
    """The table as pandas reads it, with ISO 8601 timestamps converted."""
    layouts = {
        one.name: (one.delimiter, one.header_lines)
        for one in list_tables()
    }
    delimiter, header_lines = layouts.get(name, (",", 1))
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # some rows end with a delimiter
        frame = pandas.read_csv(
            io.BytesIO(text),
            sep=delimiter,
            skiprows=max(header_lines - 1, 0),
            header=0 if header_lines else None,
            index_col=False,
            encoding="latin-1",
            float_precision="round_trip",
            low_memory=False,
        ).rename(columns=str)
    for column in frame.select_dtypes(exclude=["number", "bool"]):
        with suppress(ValueError):
            frame[column] = pandas.to_datetime(frame[column], format="ISO8601")
    return frame


def large_csv() -> Iterator[tuple[str, bytes]]:
    """Repeats the weather rows, with continuing times and noise in the last digit."""
    path = public_data.require("data/jena_2016h1.csv")
    header, body = path.read_bytes().split(b"\n", 1)
    cents = np.rint(100 * np.loadtxt(body.decode().split(), delimiter=",")).astype(int)
    cents = np.tile(cents, (REPETITIONS, 1))
    cents += np.random.default_rng(1).integers(-1, 2, cents.shape)
    cells = [b"%.2f" % (value / 100) for value in range(cents.min(), cents.max() + 1)]
    rows = np.array(cells, object)[cents - cents.min()].tolist()
    times = np.datetime64("2016-01-01T00:00:00") + 600 * np.arange(len(rows))
    yield (
        "weather",
        b"time,"
        + header
        + b"\n"
        + b"".join(
            b",".join([time, *row]) + b"\n"
            for time, row in zip(times.astype("S19").tolist(), rows)
        ),
    )
