#!/usr/bin/env python3
"""run_tables.py: compares QRES with xz -9e on complete CSV files.

Usage: run_tables.py QRES [--check]

Compresses every CSV file under data/tables at every level, verifies that it is
restored byte for byte, and writes bench/results/tables.md. --check fails if, at any
level above 0, the geometric mean size exceeds 0.7 times that of `xz -9e`.

Requires the datasets of fetch_data.py, and exits with code 77 without them.
"""

import lzma
import pathlib
import subprocess
import sys
import tempfile

import figures

WANTED = 0.7


def xz_size(text):
    return len(lzma.compress(text, check=lzma.CHECK_CRC64,
                             preset=9 | lzma.PRESET_EXTREME))


def code(qres, path, text, level):
    with tempfile.TemporaryDirectory() as folder:
        coded = pathlib.Path(folder) / "coded.qres"
        back = pathlib.Path(folder) / "back.csv"
        subprocess.run([qres, "compress", "-q", "--level", level, str(path),
                        "-o", str(coded)], check=True)
        subprocess.run([qres, "decompress", "-q", str(coded), "-o",
                        str(back)], check=True)
        if back.read_bytes() != text:
            raise SystemExit(f"{path.name}: restored file differs from the input")
        return coded.stat().st_size


def measure(qres, data, levels):
    rows = []
    for path in sorted((data / "tables").glob("**/*.csv")):
        text = path.read_bytes()
        rows.append((path.stem, len(text), xz_size(text),
                     {level: code(qres, path, text, level)
                      for level in levels}))
    return rows


INTRODUCTION = """\
# Complete CSV files compared with xz

Written by `bench/run_tables.py build/release/qres`. Every file was restored byte for
byte.

The files are compressed as published, with timestamps, text and missing values.
Sizes are in bytes. Each **/ xz** column divides the size of the QRES file by the
size from `xz -9e`, so lower is better. Rows are sorted by the last column, worst
first. It belongs to `standard`, the default level.
"""


def write(rows, levels, means, out):
    print(INTRODUCTION, file=out)
    print("| file | CSV | xz -9e |" + "".join(
        f" level {figures.level_name(level)} | / xz |" for level in levels), file=out)
    print("|---|---:|---:|" + "---:|---:|" * len(levels), file=out)
    for name, size, xz, coded in sorted(
            rows, key=lambda row: -row[3][levels[-1]] / row[2]):
        print(f"| {name} | {size} | {xz} |" + "".join(
            f" {coded[level]} | {coded[level] / xz:.3f} |"
            for level in levels), file=out)
    print(f"| geometric mean of {len(rows)} files | | |" + "".join(
        f" | **{means[level]:.3f}** |" for level in levels), file=out)


def main():
    qres, data = figures.arguments(__doc__, "data/tables")
    levels = figures.levels(qres)
    rows = measure(qres, data, levels)
    means = {level: figures.mean([row[3][level] / row[2] for row in rows])
             for level in levels}
    with open(figures.results("tables.md"), "w") as out:
        write(rows, levels, means, out)
    for level in levels:
        print(f"level {level}: {means[level]:.3f} times the size from xz -9e "
              f"(geometric mean of {len(rows)} files)")
    return "--check" in sys.argv and \
        max(means[level] for level in levels[1:]) > WANTED


sys.exit(main())
