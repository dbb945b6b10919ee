#!/usr/bin/env python3
"""run_speed.py: measures the speed of levels 0 to 2 on the public datasets.

Usage: run_speed.py QRES [DATA]

Runs `qres bench`, which verifies every round trip, on each dataset as float32, and as
int32 if its values fit when scaled. Also compresses the float32 bytes of each column
with zstd -3 and xz -6. Writes bench/results/speed.md.

DATA is the directory of public datasets (default: ../shared/data, relative to the
source tree). If it is missing, nothing is measured and the exit code is 77.
"""

import array
import csv
import json
import lzma
import math
import pathlib
import subprocess
import sys
import tempfile

import figures

DECIMALS = 4
RUNS = 3
GOALS = {"0": (120, 120), "1": (40, 40), "2": (1.2, 1.2)}


def number(cell):
    if cell.strip() in ("", "NA", "NaN", "nan"):
        return math.nan
    try:
        return float(cell)
    except ValueError:
        return None


def columns_of(path):
    """Columns of numbers; a first row of names is left out."""
    with open(path, newline="") as file:
        rows = [row for row in csv.reader(file) if row]
    if any(number(cell) is None for cell in rows[0]) and \
            any(number(cell) is not None for cell in rows[-1]):
        rows = rows[1:]
    turned = list(zip(*rows))
    return [column for column in turned
            if not any(number(cell) is None for cell in column)]


def float_bytes(column):
    return array.array("f", map(number, column)).tobytes()


def peers(files):
    """Bytes of all columns: as they are, by zstd -3 and by xz -6."""
    raw, zstd, xz = 0, 0, 0
    for path in files:
        for column in columns_of(path):
            data = float_bytes(column)
            raw += len(data)
            xz += len(lzma.compress(data, preset=6))
            zstd += len(subprocess.run(["zstd", "-3", "-c"], input=data,
                                       capture_output=True,
                                       check=True).stdout)
    return raw / zstd, raw / xz


def bench(qres, words, level):
    """The fastest of some runs, as a figure of the code, not of the load."""
    best = None
    for _ in range(1 if level == "2" else RUNS):
        done = subprocess.run(
            [qres, "bench", "--summary", "--json", "--level", level] + words,
            capture_output=True, text=True, check=True)
        mine = json.loads(done.stdout)["coders"][0]
        if best is None:
            best = mine
        for key in ("encode_mb_s", "decode_mb_s"):
            best[key] = max(best[key], mine[key])
    return best


def as_integers(path, folder):
    """The set as int32, or None: its decimals times a power of ten."""
    columns = columns_of(path)
    digits = max((len(cell.partition(".")[2]) for column in columns
                  for cell in column), default=0)
    cells = [[number(cell) * 10 ** digits for cell in column]
             for column in columns]
    if digits > DECIMALS or any(not abs(x) < 2 ** 31 for c in cells
                                for x in c):
        return None
    file = pathlib.Path(folder) / "integers.raw"
    file.write_bytes(array.array(
        "i", [round(x) for row in zip(*cells) for x in row]).tobytes())
    return ["--type", "i32", "--channels", str(len(columns)), str(file)]


def row(name, mine, goal):
    def mark(value, least):
        return f"{value:.1f}" if value >= least else f"**{value:.1f}**"
    return (f"{name} | {mine['ratio']:.2f} | "
            f"{mark(mine['encode_mb_s'], goal[0])} | "
            f"{mark(mine['decode_mb_s'], goal[1])}")


def head(out, level, what):
    print(f"\n## Level {level}{what}\n", file=out)
    print("| dataset | ratio | encode, MB/s | decode, MB/s | zstd -3 ratio "
          "| xz -6 ratio |", file=out)
    print("|---|" + "---:|" * 5, file=out)


def means(rows, out):
    print("| geometric mean | " + " | ".join(
        f"{figures.mean([r[key] for r in rows]):.2f}"
        for key in ("ratio", "encode_mb_s", "decode_mb_s", "zstd", "xz")) +
        " |", file=out)


def write_level(qres, data, level, beside, out):
    rows = []
    head(out, level, "")
    for name in figures.SETS:
        files = [str(f) for f in figures.files_of(data, name)]
        mine = bench(qres, files, level)
        mine["zstd"], mine["xz"] = beside[name]
        rows.append(mine)
        print(f"| {row(name, mine, GOALS[level])} | {mine['zstd']:.2f} | "
              f"{mine['xz']:.2f} |", file=out)
    means(rows, out)


def write_integers(qres, data, beside, out):
    rows = []
    head(out, "0", ", integers")
    with tempfile.TemporaryDirectory() as folder:
        for name in figures.SETS:
            files = figures.files_of(data, name)
            words = as_integers(files[0], folder) if len(files) == 1 else None
            if words is not None:
                mine = bench(qres, words, "0")
                mine["zstd"], mine["xz"] = beside[name]
                rows.append(mine)
                print(f"| {row(name, mine, (150, 150))} | "
                      f"{mine['zstd']:.2f} | {mine['xz']:.2f} |", file=out)
    means(rows, out)


INTRODUCTION = """\
# Speed of levels 0 to 2

Written by `bench/run_speed.py build/release/qres`. All round trips were verified.

Speeds are MB of float32 (int32 in the integer table) per second of CPU time, on one
core of a shared machine. Each is the fastest of three runs, except that level 2 runs
once. For level 3, the default, see the [summary](summary.md).

Bold speeds miss the target: 120 MB/s at level 0 (150 for integers), 40 at level 1
and 1.2 at level 2. The last two columns are the compression ratios of zstd and xz on
the float32 bytes of each column."""


def main():
    qres, data = figures.arguments(__doc__)
    beside = {name: peers(figures.files_of(data, name))
              for name in figures.SETS}
    with open(figures.results("speed.md"), "w") as out:
        print(INTRODUCTION, file=out)
        for level in ("0", "1", "2"):
            write_level(qres, data, level, beside, out)
            if level == "0":
                write_integers(qres, data, beside, out)


if __name__ == "__main__":
    main()
