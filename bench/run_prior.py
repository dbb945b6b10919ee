#!/usr/bin/env python3
"""run_prior.py: measures how much priors help on datasets they were not trained on.

Usage: run_prior.py QRES TRAIN_PRIOR

QRES is the qres executable, and TRAIN_PRIOR is the program built from train_prior.c.
Each dataset is compressed as float32 at level 1 with no prior, a prior trained on the
other datasets, and the built-in prior. Its second half is also compressed with a
prior trained on its first half. Writes bench/results/prior.md.

Requires the datasets of fetch_data.py, and exits with code 77 without them.
"""
import math
import pathlib
import subprocess
import sys
import tempfile

import public_data

sys.dont_write_bytecode = True
from run_sets import SETS, files_of  # noqa: E402
from train_prior import compress, to_floats  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
GROUPS = (256, 16384)
NAMED = 23  # bytes of the chunk that names a prior


def size_of(qres, raw, columns, group, prior=None):
    words = [qres, "compress", "-qf", "--level", "1", "--type", "f32le",
             "--channels", str(columns), "--group", str(group), "-o",
             f"{raw}.out", raw]
    if prior is not None:
        words += ["--prior", prior, "--prior-by-digest"]
    subprocess.run(words, check=True)
    size = pathlib.Path(f"{raw}.out").stat().st_size
    return size - (NAMED if prior is not None else 0)


def halves(raw, columns, folder):
    """Rows of a file, the first half and the second."""
    data = pathlib.Path(raw).read_bytes()
    middle = len(data) // (8 * columns) * 4 * columns
    for name, part in (("first", data[:middle]), ("second", data[middle:])):
        pathlib.Path(f"{raw}.{name}").write_bytes(part)


def own_gain(qres, files, folder):
    """Second halves of 256-row groups: with the shipped prior, and its own."""
    prior = f"{folder}/own.qprior"
    first = []
    for raw, columns in files:
        halves(raw, columns, folder)
        subprocess.run([qres, "compress", "-qf", "--type", "f32le",
                        "--channels", str(columns), "-o", f"{raw}.first.qres",
                        f"{raw}.first"], check=True)
        first.append(f"{raw}.first.qres")
    subprocess.run([qres, "train", "-qf", "-o", prior, *first], check=True)
    return tuple(sum(size_of(qres, f"{raw}.second", columns, GROUPS[0], own)
                     for raw, columns in files) for own in (None, prior))


def measure(qres, data, folder):
    results = {}
    for name in SETS:
        files = []
        for file in files_of(data, name):
            raw = f"{folder}/{name}.{file.stem}.raw"
            files.append((raw, to_floats(file, raw)))
        for group in GROUPS:
            for key, prior in (("none", "none"), ("left", name),
                               ("all", "all"), ("shipped", None)):
                results[name, group, key] = sum(
                    size_of(qres, raw, columns, group,
                            prior and f"{folder}/{prior}.qprior")
                    for raw, columns in files)
        results[name, "own"] = own_gain(qres, files, folder)
        print(name, results[name, 256, "none"], results[name, 256, "left"],
              results[name, 256, "shipped"], file=sys.stderr)
    return results


def percent(size, base):
    return 100 * (size / base - 1)


def mean(pairs):
    return 100 * (math.exp(sum(math.log(a / b) for a, b in pairs)
                           / len(pairs)) - 1)


INTRODUCTION = """\
# Effect of priors on file size

Written by `bench/run_prior.py build/release/qres build/release/bench/train_prior`.

A *prior* supplies the entropy coder's initial probabilities. Each dataset is
compressed as float32 at level `edge`, with row groups of 256 and 16,384 rows. Percentages
are changes in file size, so negative is better. They exclude the 23 bytes that
identify a prior in a file.

- **no prior**: the file size with uniform initial probabilities. It is the baseline
  for the next two columns.
- **held out**: a prior trained on the other 17 datasets.
- **built-in**: the prior that ships with QRES, trained on all 18 datasets. Only
  with it may long pages use the faster swift coder, which writes more bytes.
- **custom**: a prior that `qres train` learned from the first half of the dataset,
  measured on the second half. Its baseline is the built-in prior.

| dataset | 256 rows: no prior, bytes | held out, % | built-in, % | \
16,384 rows: no prior, bytes | held out, % | built-in, % | 256 rows: custom, % |"""


def write(results, out):
    print(INTRODUCTION, file=out)
    print("|---|" + "---:|" * 7, file=out)
    for name in SETS:
        cells = []
        for group in GROUPS:
            none = results[name, group, "none"]
            cells.append(f"{none:,}")
            cells += [f"{percent(results[name, group, key], none):+.2f}"
                      for key in ("left", "shipped")]
        shipped, own = results[name, "own"]
        cells.append(f"{percent(own, shipped):+.2f}")
        print(f"| {name} | " + " | ".join(cells) + " |", file=out)
    cells = []
    for group in GROUPS:
        cells.append("")
        cells += [f"{mean([(results[n, group, key], results[n, group, 'none']) for n in SETS]):+.2f}"
                  for key in ("left", "shipped")]
    own = mean([tuple(reversed(results[n, "own"])) for n in SETS])
    print("| geometric mean | " + " | ".join(cells) + f" | {own:+.2f} |",
          file=out)


def main():
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)
        return 2
    data = public_data.require("data")
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([sys.argv[2], folder, "--leave-out",
                        *compress(sys.argv[1], data, folder)], check=True)
        results = measure(sys.argv[1], data, folder)
    with open(HERE / "results/prior.md", "w") as out:
        write(results, out)
    for group in GROUPS:
        print(f"row groups of {group} rows: size with a prior retrained on all "
              "datasets, relative to the built-in prior: "
              f"{mean([(results[n, group, 'all'], results[n, group, 'shipped']) for n in SETS]):+.2f} %")
    return 0


if __name__ == "__main__":
    sys.exit(main())
