#!/usr/bin/env python3
"""run_predictors.py: compares the NLMS predictor with simpler predictors.

Usage: run_predictors.py QRES [--check]

Converts each file to interleaved float32 and measures the encoded size of each
predictor's residuals with `qres neuron`. Writes bench/results/predictors.md. --check
fails if, on any dataset, the model needs over 3% more bits than the better of the
last-value and second-difference predictors.

Requires the datasets of fetch_data.py, and exits with code 77 without them.
"""

import json
import pathlib
import subprocess
import sys
import tempfile

import figures
from run_packets import samples

KEYS = ("samples", "last_bytes", "line_bytes", "coded_bytes",
        "surprise_bits")


def measure(qres, data, name, folder):
    """Sums over the columns of a set, and the bytes of its files."""
    sums = dict.fromkeys((*KEYS, "file_bytes"), 0)
    raw, packed = folder / "a.raw", folder / "a.qres"
    for path in figures.files_of(data, name):
        content, columns = samples(path)
        raw.write_bytes(content)
        words = [raw, "--type", "f32le", "--channels", str(columns)]
        text = subprocess.run([qres, "neuron", *words, "--summary", "--json"],
                              capture_output=True, text=True,
                              check=True).stdout
        for column in json.loads(text):
            for key in KEYS:
                sums[key] += column[key]
        subprocess.run([qres, "compress", *words, "--level", "1", "-o", packed,
                        "-fq"], check=True)
        sums["file_bytes"] += packed.stat().st_size
    return sums


INTRODUCTION = """\
# The NLMS predictor compared with simpler predictors

Written by `bench/run_predictors.py build/release/qres`.

Values are bits per sample, so lower is better. The residuals of each predictor are
encoded with the range coder of level `edge`, using a separate coder state and residual
scale. Except in the level `edge` column, floats that do not lie on a decimal grid are
converted to 30-bit integers.

- **last value**: predicts that the previous sample repeats.
- **second difference**: extrapolates a line through the previous two samples.
- **model**: the predictor bank of level `fast`. It uses whichever of the NLMS predictor
  and the two simple predictors has recently been the most accurate.
- **level edge**: complete files, including headers. They also use cross-column
  prediction and coefficients stored in each page.
- **change**: the column to its left, relative to the better simple predictor.
- **anomaly score**: the sum of the anomaly scores, which estimate the bits needed
  for each sample, relative to the bits that the model actually uses.

| dataset | last value | second difference | model | change | level edge | change | \
anomaly score |"""


def write_table(results, out):
    print(INTRODUCTION + "\n|---|" + "---:|" * 7, file=out)
    wins = [0, 0]
    for name, sums in results.items():
        bits = [8 * sums[key] / sums["samples"] for key in
                ("last_bytes", "line_bytes", "coded_bytes", "file_bytes")]
        best = min(bits[:2])
        wins[0] += bits[2] < best
        wins[1] += bits[3] < best
        print(f"| {name} | {bits[0]:.3f} | {bits[1]:.3f} | {bits[2]:.3f} | "
              f"{100 * (bits[2] / best - 1):+.2f} % | {bits[3]:.3f} | "
              f"{100 * (bits[3] / best - 1):+.1f} % | "
              f"{100 * (sums['surprise_bits'] / 8 / sums['coded_bytes'] - 1):+.1f} % |",
              file=out)
    print(f"\nThe model beats both simple predictors on {wins[0]} of "
          f"{len(results)} datasets, and level `edge`\non {wins[1]}. "
          "The anomaly score is within 3% of the actual size on "
          f"{sum(1 for s in results.values() if abs(off(s)) < 0.03)}.",
          file=out)


def off(sums):
    return sums["surprise_bits"] / 8 / sums["coded_bytes"] - 1


def main():
    qres, data = figures.arguments(__doc__)
    with tempfile.TemporaryDirectory() as folder:
        results = {name: measure(qres, data, name, pathlib.Path(folder))
                   for name in figures.SETS}
    with open(figures.results("predictors.md"), "w") as out:
        write_table(results, out)
    print(figures.results("predictors.md").read_text())
    worst = max(s["coded_bytes"] / min(s["last_bytes"], s["line_bytes"])
                for s in results.values())
    return 1 if worst > 1.03 and "--check" in sys.argv else 0


if __name__ == "__main__":
    sys.exit(main())
