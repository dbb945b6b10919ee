"""inputs.py: the table of the benchmark, and the files that hold it."""

from __future__ import annotations

from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

import numpy as np
import polars as pl
import qres
from pyarrow import parquet

from .timing import program

FIELDS = ("ta", "ts", "rh", "sol", "soil", "ws", "wd")  # queries read the first
SCHEMA = {"time": pl.Datetime("us"), "station": pl.String,
          **dict.fromkeys(FIELDS, pl.Float64)}
GROUP_ROWS = 122_880  # of Parquet; DuckDB's default
FILE_COUNT = 200


def read_stations(path: Path, rows: int | None) -> Any:
    """The rows that have an air temperature. More rows repeat them at later times."""
    arrays = np.load(path)
    step_count, station_count = arrays["ta"].shape
    step, station = np.nonzero(~np.isnan(arrays["ta"]))
    lap, row = np.divmod(np.arange(rows or len(step)), len(step))
    minutes = 2 * (step[row] + lap * step_count)
    names = [f"station-{arrays['ids'][number]}" for number in range(station_count)]
    return pl.DataFrame({
        "time": np.datetime64("2007-09-13", "us") + minutes.astype("m8[m]"),
        "station": pl.Series(names).gather(station[row]),
        **{name: arrays[name][step[row], station[row]].round(3) for name in FIELDS},
    }, nan_to_null=True)


def digest(table: Any) -> tuple[int, int, int]:
    """Covers all values and the order of times, but not that of rows with one time."""
    frame = pl.DataFrame(table)
    frame = frame.cast({name: SCHEMA[name] for name in frame.columns})
    return (len(frame), frame.hash_rows().sum(),
            frame.select("time").with_row_index().hash_rows().sum())


class Inputs:
    def __init__(self, table: Any, scratch: Path, build: Path, runs: int) -> None:
        self.table, self.scratch, self.build, self.runs = table, scratch, build, runs
        self.qres = build / "qres"
        # Filters select the middle row, its station or its day.
        self.moment: datetime = table["time"][len(table) // 2]
        self.station: str = table["station"][len(table) // 2]
        self.day = self.moment.replace(hour=0, minute=0)
        self.next_day = self.day + timedelta(days=1)
        self.rare: float = table["ta"].top_k(50).min()

    def write(self, rows: Any, path: Path) -> None:
        if path.suffix == ".csv":
            rows.write_csv(path, datetime_format="%Y-%m-%d %H:%M:%S")
        elif path.suffix == ".parquet":
            parquet.write_table(rows.to_arrow(), path, compression="zstd",
                                row_group_size=GROUP_ROWS)
        else:
            qres.write(path, rows, threads=1,
                       level="quick" if path.stem == "quick" else None)

    def file(self, name: str) -> Path:
        """Writes the table on first use, in the format of the name's extensions."""
        path = self.scratch / name
        if path.exists():
            return path
        if name.endswith(".csv.qres"):
            program(self.qres, "compress", "-q", self.file(path.stem), "-o", path).run()
        elif name.endswith(".csv.zst"):
            program("zstd", "-q", self.file(path.stem), "-o", path).run()
        else:
            self.write(self.table, path)
        return path

    def directory(self, extension: str) -> Path:
        path, size = self.scratch / extension, len(self.table) // (5 * FILE_COUNT)
        if not path.exists():
            path.mkdir()
            for number in range(FILE_COUNT):
                self.write(self.table.slice(number * size, size),
                           path / f"{number:03}.{extension}")
        return path
