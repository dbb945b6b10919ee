#!/usr/bin/env python3
"""run_sizes.py: checks compressed sizes at every level against bench/sizes.csv.

Usage: run_sizes.py QRES [--datasets] [--write]

Compresses the CSV files in samples/. With --datasets, it also compresses each of
the 18 public datasets as float32 and sums the sizes of its files. Any
difference is reported and gives exit code 1. --write records the new sizes and keeps
the rows that were not measured.
"""

import csv
import json
import subprocess
import sys

import figures
import public_data

FILE = figures.HERE / "sizes.csv"
SAMPLES = figures.HERE.parent / "samples"
HEAD = ["name", "as", "level", "raw_bytes", "coded_bytes"]


def sample_sizes(qres):
    for path in sorted(SAMPLES.glob("*.csv")):
        for level in figures.levels(qres):
            coded = subprocess.run([qres, "compress", "-q", "--level", level,
                                    str(path), "-o", "-"],
                                   capture_output=True, check=True).stdout
            yield (path.stem, "csv", level), (str(path.stat().st_size),
                                              str(len(coded)))


def set_sizes(qres, data):
    done = subprocess.run([qres, "bench", "--summary", "--json", str(data)],
                          capture_output=True, text=True, check=True)
    sys.stderr.write(done.stderr)
    for each in json.loads(done.stdout)["sets"]:
        for level in each["levels"]:
            yield ((each["name"], "f32", level["name"].split()[-1]),
                   (str(each["raw_bytes"]), str(level["coded_bytes"])))


def read():
    if not FILE.exists():
        return {}
    with open(FILE, newline="") as file:
        rows = list(csv.reader(file))[1:]
    return {tuple(row[:3]): tuple(row[3:]) for row in rows}


def write(sizes):
    with open(FILE, "w", newline="") as file:
        out = csv.writer(file, lineterminator="\n")
        out.writerow(HEAD)
        out.writerows(key + sizes[key] for key in sorted(sizes))


def main():
    words = [a for a in sys.argv[1:] if not a.startswith("--")]
    if len(words) != 1:
        print(__doc__, file=sys.stderr)
        return 2
    found = dict(sample_sizes(words[0]))
    if "--datasets" in sys.argv:
        found.update(set_sizes(words[0], public_data.require("data")))
    known = read()
    wrong = 0
    for number, (key, sizes) in enumerate(sorted(found.items()), 1):
        good = known.get(key) == sizes
        wrong += not good
        print(f"{'ok' if good else 'not ok'} {number} - {' '.join(key)}"
              f" -> {sizes[1]} bytes"
              + ("" if good else f", expected {known.get(key, ['', 'none'])[1]}"))
    print(f"1..{len(found)}")
    if "--write" in sys.argv:
        write({**known, **found})
        return 0
    if wrong:
        print("# if the change is intended, record the new sizes with "
              "bench/run_sizes.py QRES --write")
    return wrong != 0


sys.exit(main())
