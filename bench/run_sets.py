#!/usr/bin/env python3
"""run_sets.py: measures compression ratio and speed on the 18 public datasets.

Usage: run_sets.py QRES [--check]

Runs `qres bench`, which verifies every round trip, on each dataset as float32 at
levels 0 and 1 with row groups of 256, 4,096, 16,384 and 65,536 rows. Compares the
ratios with zstd -19 on the raw bytes of each column and with the pco-12 results in
bench/peers.csv. Writes bench/results/sets.md. --check fails if a target is missed.

Requires the datasets of fetch_data.py, and exits with code 77 without them.
"""

import csv
import json
import math
import pathlib
import subprocess
import sys

from figures import arguments, files_of, processor

HERE = pathlib.Path(__file__).resolve().parent
GROUPS = (256, 4096, 16384, 65536)
DEFAULT = 16384
SETS = ("smoothsine_proxy", "published_proxies", "jena_2016h1", "italypower",
        "wafer", "ecg5000", "motestrain", "etth1", "nab_known", "nab_aws",
        "household", "beijing_pm25", "beijing_nan", "airquality_uci",
        "wsn_tmote", "daphnet_acc", "mitbih_100", "alp_samples")
ZSTD_WINS, PCO_WINS = 17, 9


def bench(qres, files, level, group, peers=""):
    command = [qres, "bench", "--summary", "--json", "--level", str(level),
               "--group", str(group)]
    if peers:
        command += ["--peers", peers]
    done = subprocess.run(command + [str(f) for f in files],
                          capture_output=True, text=True, check=True)
    report = json.loads(done.stdout)
    coders = {each["name"]: each for each in report["coders"]}
    mine = coders[f"qres level {level}"]
    mine["own"] = report["own_width_bytes"] / mine["coded_bytes"]
    mine["zstd"] = coders.get("zstd -19", {}).get("ratio")
    return mine


def measure(qres, data):
    results = {}
    for name in SETS:
        files = files_of(data, name)
        for level in (0, 1):
            for group in GROUPS:
                peers = "zstd" if (level, group) == (1, DEFAULT) else ""
                results[name, level, group] = bench(qres, files, level, group,
                                                    peers)
        best = results[name, 1, DEFAULT]
        print(f"{name:18} {best['ratio']:7.2f} "
              f"{results[name, 0, DEFAULT]['ratio']:7.2f}", file=sys.stderr)
    return results


def published():
    with open(HERE / "peers.csv", newline="") as file:
        return {(row["peer"], row["set"]): float(row["ratio"])
                for row in csv.DictReader(file)
                if row["table"] == "whole_f32"}


def wins(results, pco):
    rows = [(name, results[name, 1, DEFAULT]) for name in SETS]
    return (sum(r["ratio"] >= r["zstd"] for _, r in rows),
            sum(r["ratio"] >= pco["pco-12", name] for name, r in rows))


def mark(value, other):
    return f"**{value:.2f}**" if value >= other else f"{value:.2f}"


def mean(ratios):
    return math.exp(sum(map(math.log, ratios)) / len(ratios))


INTRODUCTION = """\
# Compression of the 18 public datasets

Written by `bench/run_sets.py build/release/qres`. All round trips were verified.

The compression ratio is float32 bytes divided by file bytes, with row groups of
{rows:,} rows. Speeds are MB of float32 per second of CPU time, on one core of a
shared machine ({processor}).

- **level edge**, **level fast**: QRES ratios. Bold values match or beat both other codecs.
- **level edge, narrowest type**: the ratio relative to the narrowest integer type that
  holds the sensor's decimal values, instead of float32.
- **zstd -19**: the ratio on the raw bytes of each column, measured in the same run.
- **pco-12**: the stored ratio of Pcodec at level 12, from `bench/peers.csv`.

| dataset | level edge | level fast | level edge, narrowest type | zstd -19 | pco-12 | \
level edge encode, MB/s | level edge decode, MB/s | level fast encode, MB/s | \
level fast decode, MB/s |"""


def write_tables(results, pco, out):
    zstd_wins, pco_wins = wins(results, pco)
    print(INTRODUCTION.format(rows=DEFAULT, processor=processor()), file=out)
    print("|---|" + "---:|" * 9, file=out)
    for name in SETS:
        one, zero = (results[name, level, DEFAULT] for level in (1, 0))
        peer = pco["pco-12", name]
        print(f"| {name} | {mark(one['ratio'], max(peer, one['zstd']))} | "
              f"{zero['ratio']:.2f} | {one['own']:.2f} | {one['zstd']:.2f} | "
              f"{peer:.2f} | {one['encode_mb_s']:.0f} | "
              f"{one['decode_mb_s']:.0f} | {zero['encode_mb_s']:.0f} | "
              f"{zero['decode_mb_s']:.0f} |", file=out)
    print("| geometric mean | " + " | ".join(
        f"{mean(column):.2f}" for column in (
            [results[name, 1, DEFAULT]["ratio"] for name in SETS],
            [results[name, 0, DEFAULT]["ratio"] for name in SETS],
            [results[name, 1, DEFAULT]["own"] for name in SETS],
            [results[name, 1, DEFAULT]["zstd"] for name in SETS],
            [pco["pco-12", name] for name in SETS])) + " | | | | |", file=out)
    print(f"\nLevel `edge` matches or beats zstd -19 on {zstd_wins} of {len(SETS)} "
          f"datasets, and pco-12 on {pco_wins}.\n", file=out)
    print("## Compression ratio by row group size\n", file=out)
    print("| dataset | " + " | ".join(
        f"level {level}, {group} rows" for level in ("edge", "fast")
        for group in GROUPS)
        + " |", file=out)
    print("|---|" + "---:|" * (2 * len(GROUPS)), file=out)
    for name in SETS:
        cells = [f"{results[name, level, group]['ratio']:.2f}"
                 for level in (1, 0) for group in GROUPS]
        print(f"| {name} | " + " | ".join(cells) + " |", file=out)


def main():
    qres, data = arguments(__doc__)
    results, pco = measure(qres, data), published()
    (HERE / "results").mkdir(exist_ok=True)
    with open(HERE / "results" / "sets.md", "w") as out:
        write_tables(results, pco, out)
    zstd_wins, pco_wins = wins(results, pco)
    print(f"level `edge` matches or beats zstd -19 on {zstd_wins} datasets, and "
          f"pco-12 on {pco_wins}")
    if "--check" in sys.argv:
        return zstd_wins < ZSTD_WINS or pco_wins < PCO_WINS
    return 0


if __name__ == "__main__":
    sys.exit(main())
