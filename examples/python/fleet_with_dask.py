#!/usr/bin/env python3
"""fleet_with_dask.py: the mean of a column over a thousand files, by Dask.

Example. Usage: fleet_with_dask.py [FILES]. Makes a fleet of small files in a
temporary folder, then reads them in one process and in four: the results are
the same, as each file gives integers and their sum has no order.
"""

import sys
import tempfile
from pathlib import Path

import numpy as np
import qres


def make_fleet(folder: Path, count: int) -> None:
    """A day of each sensor, a reading every ten minutes."""
    draw = np.random.default_rng(1)
    time = np.datetime64("2025-06-01", "s") + np.arange(144) * np.timedelta64(10, "m")
    for number in range(count):
        temp = 15 + 8 * np.sin(np.arange(144) / 23) + draw.normal(0, .1, 144)
        qres.write(folder / f"sensor{number:04}.qres",
                   {"time": time, "temp_c": temp.round(2)}, threads=1)


def mean(folder: str, processes: int) -> float:
    hundredths = (qres.read_dask(folder)["temp_c"] * 100).round()
    return float(hundredths.mean().compute(
        scheduler="processes" if processes > 1 else "sync",
        num_workers=processes)) / 100


def main() -> None:
    count = int(sys.argv[1]) if len(sys.argv) > 1 else 1000
    with tempfile.TemporaryDirectory() as folder:
        make_fleet(Path(folder), count)
        alone, together = mean(folder, 1), mean(folder, 4)
    print(f"mean of {count} files: {alone:.6f} with one process, "
          f"{together:.6f} with four")
    if alone != together:
        sys.exit("fleet_with_dask: the two means differ")


if __name__ == "__main__":
    main()
