#!/usr/bin/env python3
"""run_bottleneck.py: compares the bottleneck model with ordinary compression.

Usage: run_bottleneck.py QRES [--check]

Each column of a public dataset acts as a node with an NLMS predictor
(spec/reference/model.py, bit-identical to the C core). A round is 64 samples. Each
round yields a vector of 37 Q16.16 numbers:

- the mean, variance, minimum and maximum of each of the 8 weights over all nodes;
- the mean, minimum and maximum of log2 of the residual scale;
- the fraction of nodes whose predictor bank selects the NLMS predictor;
- the mean error, in units of the residual scale.

`qres gene train-bottleneck` trains on two of every three vectors and is measured on
the third. The standard codec compresses all vectors as a table of 37 columns, both
as warm one-row packets (excluding the schema) and as one file.

Unless --check is given, it also measures the first estimate with the qresd beside QRES
(joining_estimate.py), and writes bench/results/bottleneck.md. Fails if the lossy codes
exceed 22 bytes per vector.
"""
import csv
import json
import math
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

import public_data

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "spec/reference"))
from model import Model, scale_of  # noqa: E402

DATA = public_data.ROOT / "data"
SETS = ("jena_2016h1", "etth1", "daphnet_acc")
ROUND, ROWS_MAX = 64, 26000
ONE = 65536


def columns_of(path):
    """The numeric columns, each cell an integer in units of 10^-4."""
    with open(path, newline="", encoding="utf-8", errors="replace") as file:
        rows = list(csv.reader(file))
    columns = []
    for column in zip(*[r for r in rows[1:ROWS_MAX] if len(r) == len(rows[0])]):
        try:
            cells = [float(cell) for cell in column]
        except ValueError:
            continue
        if len(set(cells)) > 8 and all(map(math.isfinite, cells)):
            columns.append([round(x * 10000) for x in cells])
    return columns


def vectors_of(columns):
    nodes = [Model(c[0], scale_of(c[:1000])) for c in columns]
    vectors = []
    for start in range(1, len(columns[0]) - ROUND, ROUND):
        errors = []
        for node, column in zip(nodes, columns):
            total = 0
            for x in column[start:start + ROUND]:
                total += abs(x - node.predict())
                node.learn(x)
            errors.append(16 * ONE * total // ROUND // max(node.spread(), 1))
        vector = []
        for i in range(8):
            w = [node.w[i] for node in nodes]
            mean = sum(w) // len(w)
            variance = sum((x - mean)**2 for x in w) // len(w) // ONE
            vector += [mean, variance, min(w), max(w)]
        logs = [round(ONE * math.log2(node.spread() + 1)) for node in nodes]
        used = sum(node.error[2] < node.error[0] for node in nodes)
        vector += [sum(logs) // len(logs), min(logs), max(logs),
                   ONE * used // len(nodes),
                   min(sum(errors) // len(errors), 2**31 - 1)]
        vectors.append([max(-2**31, min(2**31 - 1, x)) for x in vector])
    return vectors


def qres(program, *arguments):
    return subprocess.run([program, *map(str, arguments)], check=True,
                          capture_output=True, text=True).stdout


def plain_bytes(program, folder, path, count):
    """Bytes a vector: packets of one row each, and one file."""
    kind = ["--type", "i32", "--channels", 37]
    said = json.loads(qres(program, "packets", "encode", path, *kind, "--rows",
                           1, "-f", "--json", "-o", folder / "p"))
    qres(program, "compress", path, *kind, "-f", "-q", "-o", folder / "q")
    return (said["packet_bytes"] / count,
            (folder / "q").stat().st_size / count)


def measure(program, name):
    vectors = vectors_of(columns_of(DATA / f"{name}.csv"))
    with tempfile.TemporaryDirectory() as folder:
        folder = Path(folder)
        path = folder / "v.i32"
        path.write_bytes(b"".join(struct.pack("<37i", *v) for v in vectors))
        said = json.loads(qres(
            program, "gene", "train-bottleneck", path, "--type", "i32",
            "--channels", 37, "--json", "-f", "-o", folder / "m.gene"))
        said["packets"], said["file"] = plain_bytes(
            program, folder, path, len(vectors))
    return said


INTRODUCTION = """\
# The bottleneck autoencoder

Written by `/usr/bin/python3 bench/run_bottleneck.py build/dev/qres`.

## Compressing swarm summary vectors

This benchmark compares the bottleneck model of `qres gene train-bottleneck` with
ordinary compression. Each vector summarises the predictors of a simulated swarm for
one round in 37 32-bit numbers (148 bytes). Two thirds of the vectors train the
model, and the rest are test vectors. Sizes are mean bytes per vector.

- **lossy**: the model's codes for a test vector. **RMS error** is their error, in
  standard deviations of each number.
- **lossless**: the codes plus the residuals that restore the vector exactly.
- **delta encoding**: Rice-coded differences from the previous vector.
- **one-row packets**, **one file**: the standard QRES codec, measured on all
  vectors. The packet sizes exclude the schema.
- **gene**: the total size of the serialised model in bytes.

| dataset | vectors: all, test | lossy | RMS error | lossless | delta encoding | \
one-row packets | one file | gene |"""


def main():
    public_data.require(*(f"data/{name}.csv" for name in SETS))
    lines = [INTRODUCTION, "|---|---|---|---|---|---|---|---|---|"]
    worst = 0
    for name in SETS:
        m = measure(sys.argv[1], name)
        worst = max(worst, m["lossy_bytes"])
        lines.append(
            f"| {name} | {m['vectors']}, {m['held']} | {m['lossy_bytes']:.1f} "
            f"| {m['error']:.3f} | {m['exact_bytes']:.1f} | "
            f"{m['delta_bytes']:.1f} | {m['packets']:.1f} | {m['file']:.1f} | "
            f"{m['model_bytes']} |")
        print(lines[-1])
    print(f"{'ok' if worst <= 22 else 'not ok'} 1 - lossy codes use "
          f"{worst:.1f} bytes per vector (limit 22)")
    if "--check" not in sys.argv:
        from joining_estimate import measure as measure_estimate  # requires NumPy
        lines += ["", measure_estimate(Path(sys.argv[1]).resolve().parent)]
        out = ROOT / "bench/results/bottleneck.md"
        out.write_text("\n".join(lines) + "\n", encoding="utf-8")
    return worst > 22


if __name__ == "__main__":
    sys.exit(main())
