#!/usr/bin/env python3
"""convert_memory.py: the peak memory of a conversion does not grow with its input.

Usage: convert_memory.py [NAME...]. Converts two sizes of each input, prints the peak
resident memory, and fails if the larger one needs much more. Prints TAP.
"""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

FACTOR = 4  # between the sizes
GROWTH_MAX_MIB = 40
ROWS = 4_000_000  # of 36 bytes, so the larger table has 412 MiB more
SHEET_ROWS = 40_000
# The name, the rows of the smaller table, the input, and the files made in turn.
CASES = [("parquet", ROWS, "in.parquet", ["a.qres", "out.parquet"]),
         ("arrow", ROWS, "in.arrow", ["a.qres", "out.arrow"]),
         ("directory", ROWS // 2, "lake", ["archive", "back", "out.parquet"]),
         ("csv", ROWS // 2, "in.csv", ["out.parquet"]),
         ("xlsx", SHEET_ROWS, "in.parquet", ["a.xlsx", "out.qres"])]


def make_input(path, count):
    """Parquet has a single row group, and Arrow a single record batch."""
    import numpy as np
    import pyarrow as pa
    import pyarrow.csv
    import pyarrow.parquet
    rng = np.random.default_rng(1)
    table = pa.table({
        "time": pa.array(1_735_689_600_000 + 1000 * np.arange(count), "timestamp[ms]"),
        "temp": rng.normal(20, 1, count).round(2), "noise": rng.random(count),
        "count": rng.integers(0, 1 << 40, count),
        "device": pa.DictionaryArray.from_arrays(rng.integers(0, 3, count, "i4"),
                                                 ["north", "east", "west"])})
    if path.endswith(".parquet"):
        pyarrow.parquet.write_table(table, path, row_group_size=count)
    elif path.endswith("lake"):
        pyarrow.parquet.write_to_dataset(table, path, ["device"], use_threads=False)
    elif path.endswith(".csv"):
        pyarrow.csv.write_csv(table, path)
    else:
        with pa.ipc.new_file(path, table.schema) as writer:
            writer.write_table(table)


def peak_mib(source, target, count):
    child = subprocess.Popen(
        [sys.executable, "-m", "qres", "convert", "--threads", "2", source, target],
        stderr=subprocess.PIPE, text=True)
    said = child.stderr.read()
    _, status, usage = os.wait4(child.pid, 0)
    assert status == 0 and f": {count} rows" in said, said
    return usage.ru_maxrss // 1024


def measure(count, names):
    with tempfile.TemporaryDirectory() as scratch:
        paths = [str(Path(scratch, name)) for name in names]
        # In another process, because a child inherits the peak of its parent.
        subprocess.run([sys.executable, __file__, "--make", paths[0], str(count)],
                       check=True)
        return [peak_mib(*pair, count) for pair in zip(paths, paths[1:])]


def main(wanted):
    number = failures = 0
    for name, count, source, targets in CASES:
        if wanted and name not in wanted:
            continue
        names = [source, *targets]
        for before, after, small, large in zip(names, targets, measure(count, names),
                                               measure(FACTOR * count, names)):
            number, is_ok = number + 1, large - small <= GROWTH_MAX_MIB
            failures += not is_ok
            print(f"{'ok' if is_ok else 'not ok'} {number} - {before} to {after}: "
                  f"{small} MiB for {count} rows, {large} MiB for {FACTOR * count}",
                  flush=True)
    return int(failures != 0)


if __name__ == "__main__":
    if sys.argv[1:2] == ["--make"]:
        make_input(sys.argv[2], int(sys.argv[3]))
    else:
        sys.exit(main(sys.argv[1:]))
