#!/usr/bin/env python3
"""run_frames.py: compares the CPU time of DataFrames and NumPy arrays.

Usage: run_frames.py QRES [--write]. Requires the installed Python package and pandas;
polars and pyarrow are measured if they are installed. Prints the report; --write also
writes it to bench/results/frames.md.
"""

import importlib
import importlib.util
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

import figures
import numpy as np
import pandas
import qres

SIZES = (("quick", 1_000_000), ("archive", 1_000_000), ("archive", 100_000))
COLUMNS = 8
REPEATS = 5
RATIO_MAX = 1.5
OPEN_BYTES, OPEN_MS_MAX = 13_000_000, 2
Result = TypeVar("Result")


def timed(call: Callable[[], Result]) -> tuple[Result, float]:
    """The result, and the median CPU time of the process in milliseconds."""
    times = []
    for _ in range(REPEATS):
        start = time.process_time()
        result = call()
        times.append(1000 * (time.process_time() - start))
    return result, statistics.median(times)


def make_numbers(rows: int, dtype: str) -> Any:
    """Random walks with two decimals, as sensors report them."""
    steps = np.random.default_rng(1).normal(0, .3, (rows, COLUMNS))
    return steps.cumsum(0).round(2).astype(dtype)


def make_frames(numbers: Any, has_time: bool) -> Iterator[tuple[str, Any, str]]:
    """The library, its frame, and the method that reads it back."""
    columns = {f"v{i}": numbers[:, i].copy() for i in range(COLUMNS)}
    index = pandas.date_range("2025", periods=len(numbers), freq="s", name="time")
    yield "pandas", pandas.DataFrame(columns, index if has_time else None), "to_pandas"
    if has_time:
        columns = {"time": index.to_numpy(), **columns}
    for library, maker, method in (("polars", "DataFrame", "to_polars"),
                                   ("pyarrow", "table", "to_arrow")):
        if importlib.util.find_spec(library):
            make = getattr(importlib.import_module(library), maker)
            yield library, make(columns), method


def read_frame(path: Path, method: str) -> Any:
    return getattr(qres.open(path, threads=1), method)()


def compare(path: Path, level: str, rows: int, dtype: str,
            has_time: bool) -> Iterator[str]:
    numbers = make_numbers(rows, dtype)
    arrays = [numbers]
    if has_time:
        arrays.append(np.datetime64("2025", "us")
                      + np.arange(len(numbers)).astype("m8[s]"))
    packed, encode = timed(lambda: [qres.compress(one, level=level, threads=1)
                                    for one in arrays])
    _, decode = timed(lambda: [qres.decompress(one, threads=1) for one in packed])
    case = f"{level} | {rows} | {dtype}{' and timestamp' if has_time else ''}"
    yield (f"| {case} | array | {sum(map(len, packed))} | {encode:.0f} | "
           f"{decode:.0f} | | |")
    for library, frame, method in make_frames(numbers, has_time):
        qres.write(path, frame[:10], level=level)  # lazy imports are not measured
        read_frame(path, method)
        _, write = timed(partial(qres.write, path, frame, level=level, threads=1))
        found, read = timed(partial(read_frame, path, method))
        if not found.equals(frame):
            raise SystemExit(f"{case}: the {library} frame changed in a round trip")
        ratios = (figures.checked("write / array", write / encode, RATIO_MAX),
                  figures.checked("read / array", read / decode, RATIO_MAX))
        yield (f"| {case} | {library} | {path.stat().st_size} | {write:.0f} | "
               f"{read:.0f} | {' | '.join(ratios)} |")


def open_times(command: str, directory: Path) -> Iterator[str]:
    """Opening includes the names and types of the columns and the row count."""
    rows = OPEN_BYTES // COLUMNS * 8 // 7
    _, frame, _ = next(make_frames(make_numbers(rows, "float64"), True))
    written, text, compressed = (directory / name
                                 for name in ("w.qres", "c.csv", "c.qres"))
    qres.write(written, frame, level="fast")
    frame.to_csv(text)
    subprocess.run([command, "compress", "-q", "--level", "fast", text,
                    "-o", compressed], check=True)
    for origin, path in (("`qres.write`", written), ("CSV", compressed)):
        shape, spent = timed(partial(lambda one: qres.open(one, threads=1).shape, path))
        if shape != (rows, COLUMNS + 1):
            raise SystemExit(f"{path}: shape is {shape}; expected {rows, COLUMNS + 1}")
        ms = figures.checked("the time to open, in ms,", spent, OPEN_MS_MAX)
        yield f"| {origin} | {path.stat().st_size} | {ms} |"


def report(command: str, directory: Path) -> Iterator[str]:
    yield f"""# DataFrame speed

Written by `bench/run_frames.py QRES --write` on {figures.processor()}.

This benchmark measures the overhead of DataFrames (`qres.write` and `qres.open`)
over NumPy arrays (`qres.compress` and `qres.decompress`). The data consists of
{COLUMNS} random walks with two decimal places. Times are process CPU time on one
thread, the median of {REPEATS} calls on a shared machine.

## Writing and reading

The last two columns divide the DataFrame's time by the array's time.

| level | rows | column types | container | compressed bytes | write, ms | \
read, ms | write / array | read / array |
|---|---:|---|---|---:|---:|---:|---:|---:|"""
    qres.decompress(qres.compress(np.zeros(10)))
    for level, rows in SIZES:
        for dtype, has_time in (("float32", False), ("float64", False),
                                ("float32", True)):
            yield from compare(directory / "a.qres", level, rows, dtype, has_time)
    yield ("\n## Opening a file\n\n"
           "Opening reads the column names, their types and the row count.\n\n"
           "| source | compressed bytes | open, ms |\n|---|---:|---:|")
    yield from open_times(command, directory)


def main() -> None:
    if len(sys.argv) < 2:
        raise SystemExit(__doc__)
    lines = []
    with tempfile.TemporaryDirectory() as directory:
        for line in report(sys.argv[1], Path(directory)):
            print(line, flush=True)
            lines.append(line + "\n")
    if "--write" in sys.argv:
        (figures.HERE / "results" / "frames.md").write_text("".join(lines))


if __name__ == "__main__":
    main()
