"""workloads.py: the CSV files, frames and arrays that are measured."""

import io
import lzma
import warnings
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import numpy as np
import pandas
import public_data
from pyarrow import csv
from real_tables.corpus_files import Array, list_tables, read_arrays

SHORT_COUNT = 1000
FILE_COUNT = 20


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


def csv_inputs(
    workload: str, tables: Path | None, scratch: Path
) -> Iterator[tuple[str, Path]]:
    """Writes each file or directory that the commands compress into `scratch`."""
    directory = tables if workload == "csv" else public_data.require("corpus/large")
    for name, text in real_csv(directory):
        with TemporaryDirectory(dir=scratch) as place:
            path = Path(place, "table.csv")
            if workload == "many":
                write_short_files(text, path)
            else:
                path.write_bytes(text)
            yield name, path


def write_short_files(text: bytes, directory: Path) -> None:
    header, *rows = text.splitlines(keepends=True)
    directory.mkdir()
    for index in range(FILE_COUNT):
        part = rows[index * SHORT_COUNT : (index + 1) * SHORT_COUNT]
        (directory / f"{index:02}.csv").write_bytes(header + b"".join(part))
