#!/usr/bin/env python3
"""run_bound.py: compares lossy compression with SZ3 and zfp.

Usage: run_bound.py QRES [--check]

Compresses nine public datasets as float32 with --max-error-rel 1e-2, 1e-3 and 1e-4 at
every level, checks the decompressed values in float64, and writes
bench/results/bound.md. Results for other codecs come from bench/peers.csv.

Requires the datasets of fetch_data.py, and exits with code 77 without them.

--check fails if a value exceeds its bound, or if level 2 has a lower ratio
than SZ3 on a real (not synthetic) dataset.
"""

import array
import csv
import pathlib
import subprocess
import sys
import tempfile

import figures

SETS = {"smoothsine_proxy": 1, "jena_2016h1": 14, "etth1": 7, "ecg5000": 1,
        "wafer": 1, "motestrain": 1, "italypower": 1, "household": 7,
        "mitbih_100": 2}
BOUNDS = ("1e-2", "1e-3", "1e-4")
BEST = "2"  # the level with the smallest files
IDEAL = "quant+proto-max"


def read_set(path):
    with open(path, newline="") as file:
        rows = list(csv.reader(file))[1:]
    return array.array("f", (float(cell) for row in rows for cell in row))


def distance(samples, channels, bound, back):
    """The largest distance over what is allowed."""
    worst = 0.0
    for c in range(channels):
        mine = samples[c::channels]
        ordered = sorted(mine)
        cut = len(ordered) // 200
        allowed = bound * (ordered[-1 - cut] - ordered[cut])
        off = max(abs(a - b) for a, b in zip(mine, back[c::channels]))
        worst = max(worst, off / allowed)
    return worst


def code(qres, samples, channels, bound, level):
    with tempfile.TemporaryDirectory() as folder:
        raw, coded, back = (pathlib.Path(folder) / name
                            for name in ("raw", "coded", "back"))
        raw.write_bytes(samples.tobytes())
        subprocess.run([qres, "compress", "-q", "--type", "f32le",
                        "--channels", str(channels), "--level", level,
                        "--max-error-rel", bound, str(raw), "-o", str(coded)],
                       check=True)
        subprocess.run([qres, "decompress", "-q", str(coded), "-o",
                        str(back)], check=True)
        came = array.array("f", back.read_bytes())
        return (4 * len(samples) / coded.stat().st_size,
                distance(samples, channels, float(bound), came))


def published():
    with open(figures.HERE / "peers.csv", newline="") as file:
        return {(row["table"][6:], row["peer"], row["set"]):
                float(row["ratio"]) for row in csv.DictReader(file)
                if row["table"].startswith("bound_")}


INTRODUCTION = """\
# Lossy compression with an error bound

Written by `bench/run_bound.py build/release/qres`.

Nine public datasets are compressed as float32 with `--max-error-rel`, then
decompressed and checked against the bound in float64. The columns for the levels and
the other codecs are compression ratios: float32 bytes divided by compressed bytes.

- **bound**: the error bound, as a fraction of the range that contains the central
  99% of a column's values.
- **max error / bound**: the largest error at any level, divided by the bound. It
  must not exceed 1. A value of 0 means that the result was lossless.
- **SZ3**, **zfp**, **quantised + pco-12**: stored results from `bench/peers.csv` at
  the same bounds. The last is Pcodec at level 12 on quantised values.
- **ideal**: the ratio calculated from the code length of an experimental mixing
  model on quantised values. That experiment writes no file.
- **QRES / ideal**: the ratio of level `best` divided by the ideal ratio.
"""


def write(results, levels, peers, out):
    print(INTRODUCTION, file=out)
    print("| bound | dataset | " + " | ".join(
        f"level {figures.level_name(x)}" for x in levels)
          + " | max error / bound | SZ3 | zfp | quantised + pco-12 | ideal "
          "| QRES / ideal |", file=out)
    print("|---|---|" + "---:|" * (len(levels) + 6), file=out)
    for bound in BOUNDS:
        for name in SETS:
            ratios = [results[name, bound, level][0] for level in levels]
            off = max(results[name, bound, level][1] for level in levels)
            others = [peers[bound, peer, name]
                      for peer in ("SZ3", "zfp", "quant+pco-12", IDEAL)]
            print(f"| {bound} | {name} | "
                  + " | ".join(f"{x:.2f}" for x in ratios) + f" | {off:.4f} | "
                  + " | ".join(f"{x:.2f}" for x in others)
                  + f" | {ratios[levels.index(BEST)] / others[-1]:.3f} |", file=out)
        best = [results[name, bound, BEST][0]
                / peers[bound, IDEAL, name] for name in SETS]
        print(f"| {bound} | geometric mean |" + " |" * (len(levels) + 5)
              + f" {figures.mean(best):.3f} |", file=out)


def main():
    qres, data = figures.arguments(__doc__)
    levels = figures.levels(qres)
    peers, results = published(), {}
    for name, channels in SETS.items():
        samples = read_set(data / f"{name}.csv")
        for bound in BOUNDS:
            for level in levels:
                results[name, bound, level] = code(qres, samples, channels,
                                                   bound, level)
    with open(figures.results("bound.md"), "w") as out:
        write(results, levels, peers, out)
    far = [key for key, (_, off) in results.items() if off > 1]
    below = [(name, bound) for name in SETS for bound in BOUNDS
             if "sine" not in name and results[name, bound, BEST][0]
             < peers[bound, "SZ3", name]]
    print(f"error bound exceeded: {far or 'none'}; ratio below SZ3 on real "
          f"datasets: {below or 'none'}")
    return "--check" in sys.argv and bool(far or below)


sys.exit(main())
